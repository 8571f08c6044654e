// The requests for files that bypass the nodes (runtime/media/direct_objects.h).
#include <boost/json.hpp>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/text.h"
#include "net/clock.h"
#include "runtime/api/file_requests.h"
#include "runtime/api/file_syntax.h"
#include "runtime/base/logging.h"

namespace chasqui {

boost::json::object FileRequests::describe_direct_url(std::string url) {
  return {{"url", std::move(url)}, {"lasts_s", DirectObjects::url_lasts_s}};
}

// Anyone may ask, so this names neither the problem nor the address of a bucket that has one.
BucketDiagnostics FileRequests::bucket_diagnostics() const {
  if (!files_.objects) return {};
  const BucketHealth health = files_.objects->health();
  if (health == BucketHealth::Working) return {"ok", files_.direct->client_url()};
  return {health == BucketHealth::Failing ? "failing" : "unknown", ""};
}

DirectFile FileRequests::direct_file(const DownloadCall& file, const FileAnswer& granted) const {
  return {shard_of(file.conversation, cluster_.shards), file.hash, granted.size_bytes, granted.direct_id};
}

// AWS refuses a Content-MD5 header that the URL's signature does not cover.
void FileRequests::sign_checksum(CallId call, const std::string& id, const storage::UploadAbout& about,
                                 const FileAnswer& granted) {
  constexpr std::size_t md5_bytes = 16;
  const std::string md5 = metadata_of(at(call).request.field("upload-metadata"))["md5"];
  if (md5.size() != md5_bytes) return refuse(call, 400, "md5 in Upload-Metadata must be 16 bytes in base64");
  if (!files_.direct || !files_.direct->gives_urls() || !files_.direct->needs_md5() || !granted.allows_direct)
    return refuse(call, 409, "this server gives no URL for a checksum: upload the file with PATCH");
  const ShardId shard = shard_of(about.conversation, cluster_.shards);
  on_disk(
      call, [=, this] { return files_.direct->upload_url(shard, id, about.size_bytes, md5); },
      [this, call](std::string url) {
        const boost::json::object body{{"direct", describe_direct_url(std::move(url))}};
        answer(call, {200, "application/json", boost::json::serialize(body), {{"Tus-Resumable", tus_version}}});
      });
}

void FileRequests::finish_direct(CallId call, const std::string& id, const storage::UploadAbout& about,
                                 const FileAnswer& granted) {
  const auto hash = file_hash_of(metadata_of(at(call).request.field("upload-metadata"))["hash"]);
  if (!hash) return refuse(call, 400, "Upload-Metadata must contain the file's hash: 64 hexadecimal digits in base64");
  if (!files_.direct) return refuse(call, 409, "this server has no object store: upload the file with PATCH");
  const ShardId shard = shard_of(about.conversation, cluster_.shards);
  adopt(call, about.conversation,
        {files_.direct->staging_name(shard, id), true, {shard, *hash, about.size_bytes}, id + *hash}, granted);
}

// The copy costs the store and this node as much as an upload, so it counts against the same limits.
void FileRequests::copy_direct(CallId call, const DirectFile& source, const ConversationId& to) {
  const DirectObjects::Adoption adoption{files_.direct->name_of(source),
                                         false,
                                         {shard_of(to, cluster_.shards), source.hash, source.size_bytes},
                                         to.str() + source.hash};
  const std::uint64_t charged_bytes = files_.direct->knows(adoption.request) ? 0 : source.size_bytes;
  ask(call, UploadCall{to, charged_bytes}, [this, call, to, adoption](const FileAnswer& granted) {
    granted.code == 0 ? adopt(call, to, adoption, granted) : refuse(call, granted);
  });
}

void FileRequests::adopt(CallId call, const ConversationId& conversation, DirectObjects::Adoption adoption,
                         const FileAnswer& granted) {
  adoption.time_corrected_ms = granted.time_corrected_ms;
  allow_time(call, DirectObjects::adoption_time(adoption.target.size_bytes));
  const auto then = [this, call, conversation, adoption](const absl::StatusOr<std::string>& id) {
    at(call).begun = mono_now();  // The copy must not use up the time in which keep() retries.
    if (id.ok())
      return keep(call, {at(call).proof.user, conversation, adoption.target.size_bytes, adoption.target.hash}, *id);
    if (adoption.is_staged && absl::IsNotFound(id.status()))
      return refuse(call, 409, "the object store does not have this upload: upload the file with PATCH");
    if (adoption.is_staged && absl::IsDataLoss(id.status()))
      return refuse(call, 460, "the uploaded bytes do not match their size and hash: upload the file with PATCH");
    ++files_.objects->counts().failures;
    files_.objects->suspect(adoption.target.hash, id.status());
    logging::log(logging::Level::Warn, "cannot copy a file within the object store",
                 {{"reason", std_view(id.status().message())}});
    refuse_moved(call, id.status());
  };
  files_.direct->adopt(adoption, [this, call, then](const absl::StatusOr<std::string>& id) {
    result_of(call, [id] { return id; }, then)();
  });
}

std::optional<MovedFile> FileRequests::moved_file(const DownloadCall& file, const FileAnswer& granted) const {
  if (!granted.moved_index || !files_.objects) return std::nullopt;
  return MovedFile{shard_of(file.conversation, cluster_.shards), file.hash, granted.size_bytes, granted.moved_index};
}

void FileRequests::open_object(CallId call, const std::string& hash, OpenObject open) {
  const auto then = [this, call, hash](absl::StatusOr<std::shared_ptr<const storage::BlobReader>> reader) {
    files_.objects->suspect(hash, reader.status());
    reader.ok() ? serve(call, hash, *std::move(reader)) : refuse_moved(call, reader.status());
  };
  if (!files_.objects->submit(result_of(call, std::move(open), then)))
    refuse_moved(call, absl::UnavailableError("too many object store requests are queued"));
}

}  // namespace chasqui
