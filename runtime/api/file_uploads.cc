// The tus requests of an upload that this node holds.
#include <openssl/evp.h>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/json.hpp>
#include <chrono>
#include <ctime>
#include <map>
#include <optional>
#include <utility>
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/base/text.h"
#include "net/clock.h"
#include "net/http/http_rules.h"
#include "net/http/routes.h"
#include "net/transfer_time.h"
#include "runtime/api/file_requests.h"
#include "runtime/api/file_syntax.h"
#include "runtime/base/running_digest.h"
#include "runtime/base/status_macros.h"

namespace chasqui {
namespace {

// When one that is not whole by then is removed, if nothing more comes.
std::pair<std::string, std::string> upload_expires() {
  return {"Upload-Expires", http_date(std::time(nullptr) + storage::Uploads::kept_s)};
}

}  // namespace

struct FileRequests::Patch {
  std::string id;
  storage::UploadAbout about;
  std::shared_ptr<storage::Uploads::Writing> writing;
  std::uint64_t left_bytes = 0;  // of the request's body
  std::string checksum;          // that it must have; empty: whatever it has
  RunningDigest sha1{EVP_sha1()};
};

void FileRequests::begin_upload_request(CallId call, std::string_view id) {
  const std::string& method = at(call).method;
  if (id.empty())
    return method == "POST" ? create(call) : refuse(call, 405, "method not allowed: create an upload with POST");
  const std::string upload(id);
  if (method == "HEAD") {
    return with_upload(call, upload,
                       [this, call, upload](const auto& about, const FileAnswer&) { say_offset(call, upload, about); });
  }
  if (method == "PATCH") {
    return with_upload(call, upload,
                       [this, call, upload](const auto& about, const FileAnswer&) { patch(call, upload, about); });
  }
  if (method == "POST" && !at(call).request.field("upload-metadata").empty()) {
    return with_upload(call, upload, [this, call, upload](const auto& about, const FileAnswer& granted) {
      const bool has_md5 = metadata_of(at(call).request.field("upload-metadata")).contains("md5");
      has_md5 ? sign_checksum(call, upload, about, granted) : finish_direct(call, upload, about, granted);
    });
  }
  if (method != "DELETE") return refuse(call, 405, "method not allowed: an upload supports HEAD, PATCH and DELETE");
  with_upload(call, upload, [this, call, upload](const storage::UploadAbout&, const FileAnswer&) {
    on_disk(
        call,
        [this, upload] {
          files_.uploads->remove(upload);
          return true;
        },
        [this, call](bool) { answer(call, {204, "", "", {{"Tus-Resumable", tus_version}}}); });
  });
}

void FileRequests::create(CallId call) {
  const ExchangeRequest& request = at(call).request;
  const auto metadata = metadata_of(request.field("upload-metadata"));
  const auto named = metadata.find("conversation");
  const auto conversation = named == metadata.end() ? std::nullopt : ConversationId::from_hex(named->second);
  if (!conversation) {
    return refuse(call, 400,
                  "Upload-Metadata must contain the conversation ID: 32 hexadecimal digits, encoded in base64");
  }
  if (const auto copied = metadata.find("copy"); copied != metadata.end()) {
    const auto from = file_of(absl::StrSplit(copied->second, '/'));
    return from ? copy(call, *from, *conversation)
                : refuse(call, 400, "invalid source for the copy: use CONVERSATION/SEQ/HASH");
  }
  std::uint64_t size_bytes = 0;
  if (!absl::SimpleAtoi(text(request.field("upload-length")), &size_bytes) || size_bytes == 0) {
    return refuse(call, 400, "Upload-Length must be the size of the file in bytes, at least 1");
  }
  const storage::UploadAbout about{at(call).proof.user, *conversation, size_bytes};
  const bool wants_url = metadata.contains("direct") && files_.direct && files_.direct->gives_urls();
  ask(call, UploadCall{*conversation, size_bytes}, [this, call, about, wants_url](const FileAnswer& granted) {
    if (granted.code != 0) return refuse(call, granted);
    on_disk(
        call,
        [this, about, is_direct = wants_url && granted.allows_direct]() -> absl::StatusOr<HttpResponse> {
          CHASQUI_ASSIGN(id, files_.uploads->begin(about, cluster_.node));
          const bool gives_url = is_direct && files_.objects->store().write_permit().ok();
          boost::json::object body;
          if (gives_url && files_.direct->needs_md5()) {
            body["direct_needs_md5"] = true;
          } else if (gives_url) {
            const ShardId shard = shard_of(about.conversation, cluster_.shards);
            body["direct"] = describe_direct_url(files_.direct->upload_url(shard, id, about.size_bytes));
          }
          return HttpResponse{201,
                              "application/json",
                              boost::json::serialize(body),
                              {{"Tus-Resumable", tus_version}, {"Location", "/v1/uploads/" + id}, upload_expires()}};
        },
        [this, call](absl::StatusOr<HttpResponse> response) {
          if (absl::IsResourceExhausted(response.status())) return refuse_full(call);
          if (!files_.check_write(response.status()))
            return refuse(call, 503, "the server cannot store the file now: try again later");
          answer(call, *std::move(response));
        });
  });
}

// Whoever may fetch a file may bring it elsewhere, without bringing its bytes.
void FileRequests::copy(CallId call, const DownloadCall& from, const ConversationId& to) {
  ask(call, from, [this, call, from, to](const FileAnswer& granted) {
    if (granted.code != 0) return refuse(call, granted);
    const bool is_direct = !granted.direct_id.empty() && files_.direct;
    is_direct ? copy_direct(call, direct_file(from, granted), to) : copy_here(call, from, to, granted);
  });
}

void FileRequests::copy_here(CallId call, const DownloadCall& from, const ConversationId& to,
                             const FileAnswer& granted) {
  on_disk(
      call, [this, hash = from.hash] { return files_.blobs->hold(hash); },
      [this, call, from, to, granted](bool is_here) {
        if (is_here) return keep(call, {at(call).proof.user, to, granted.size_bytes, from.hash});
        FileAnswer source = granted;
        if (const auto moved = moved_file(from, granted)) {
          files_.objects->bring_back(from.hash, [] {}, moved);
          source.at.clear();
        }
        await_arrival(call, from.hash, source, [this, call, from, to, granted] { copy_here(call, from, to, granted); });
      });
}

// Whose upload it is may go on with it, from any device, as long as he is a member there.
void FileRequests::with_upload(CallId call, const std::string& id, OnUpload then) {
  on_disk(
      call, [this, id] { return files_.uploads->about(id); },
      [this, call, id, then = std::move(then)](const absl::StatusOr<storage::UploadAbout>& about) {
        if (!about.ok() && relay_to_holder(call, id)) return;
        if (!about.ok() || about->user != at(call).proof.user) {
          return refuse(call, 404, "the upload does not exist or has expired: start a new upload");
        }
        ask(call, UploadCall{about->conversation, 0}, [this, call, then, about = *about](const FileAnswer& granted) {
          granted.code == 0 ? then(about, granted) : refuse(call, granted);
        });
      });
}

void FileRequests::say_offset(CallId call, const std::string& id, const storage::UploadAbout& about) {
  if (!about.hash.empty()) return keep(call, about);
  allow_time(call, time_for_bytes(about.size_bytes));  // After a restart, the received bytes are hashed again.
  on_disk(
      call,
      [this, id]() -> std::optional<std::uint64_t> {
        const auto writing = files_.uploads->write(id);
        return files_.check_write(writing.status()) ? std::optional((*writing)->offset()) : std::nullopt;
      },
      [this, call, id, about](std::optional<std::uint64_t> offset) {
        if (!offset) return refuse(call, 503, "the server cannot read the file now: try again later");
        if (*offset == about.size_bytes) return finish(call, id, about);
        answer(call, {200,
                      "application/json",
                      "",
                      {{"Tus-Resumable", tus_version},
                       {"Upload-Offset", absl::StrCat(*offset)},
                       {"Upload-Length", absl::StrCat(about.size_bytes)}}});
      });
}

void FileRequests::patch(CallId call, const std::string& id, const storage::UploadAbout& about) {
  const ExchangeRequest& request = at(call).request;
  if (request.field("content-type") != "application/offset+octet-stream") {
    return refuse(call, 415, "Content-Type must be application/offset+octet-stream");
  }
  std::uint64_t offset = 0;
  if (!absl::SimpleAtoi(text(request.field("upload-offset")), &offset)) {
    return refuse(call, 400, "Upload-Offset must be the byte offset at which this chunk starts");
  }
  const auto patch = std::make_shared<Patch>();
  patch->id = id;
  patch->about = about;
  patch->left_bytes = request.body_bytes;
  if (const std::string_view checksum = request.field("upload-checksum"); !checksum.empty()) {
    const std::vector<std::string> words = absl::StrSplit(text(checksum), ' ');
    const bool is_sha1 = words.size() == 2 && words[0] == "sha1" && absl::Base64Unescape(words[1], &patch->checksum);
    if (!is_sha1) return refuse(call, 400, "Upload-Checksum must be sha1, a space, and the digest in base64");
  }
  if (!about.hash.empty()) {  // it is whole, and its answer was lost
    return offset == about.size_bytes && request.body_bytes == 0 ? keep(call, about)
                                                                 : refuse(call, 409, "this upload is already complete");
  }
  on_disk(
      call,
      [this, id] {
        const auto writing = files_.uploads->write(id);
        return files_.check_write(writing.status()) ? *writing : nullptr;
      },
      [this, call, patch, offset](std::shared_ptr<storage::Uploads::Writing> writing) {
        if (!writing) return refuse(call, 503, "the server cannot write the file now: try again later");
        if (writing->offset() != offset) {
          return refuse(call, 409,
                        absl::StrCat("wrong Upload-Offset: the upload is at offset ", writing->offset(),
                                     ", so resume from there"));
        }
        if (offset + patch->left_bytes > patch->about.size_bytes) {
          return refuse(call, 413, "this chunk would make the file larger than its Upload-Length");
        }
        patch->writing = std::move(writing);
        patch_bytes(call, patch);
      });
}

// One piece after the other: as fast as the disk takes them.
void FileRequests::patch_bytes(CallId call, const std::shared_ptr<Patch>& patch) {
  if (patch->left_bytes == 0) return end_patch(call, patch);
  at(call).on_bytes = [this, call, patch](std::string bytes) {
    patch->left_bytes -= std::min<std::uint64_t>(patch->left_bytes, bytes.size());
    on_disk(
        call,
        [patch, bytes = std::move(bytes)] {
          if (!patch->checksum.empty()) patch->sha1.add(bytes);
          return patch->writing->append(bytes);
        },
        [this, call, patch](const absl::Status& status) {
          if (files_.check_write(status)) return patch_bytes(call, patch);
          if (absl::IsResourceExhausted(status)) return refuse_full(call);
          const bool is_taken_over = absl::IsAborted(status);
          refuse(call, is_taken_over ? 409 : 503,
                 is_taken_over ? "another request has taken over this upload"
                               : "the server cannot write to its disk: try again later");
        });
  };
  relayed_.contains(call) ? relayed_.read_body(call) : server_.read_body(call);
}

void FileRequests::end_patch(CallId call, const std::shared_ptr<Patch>& patch) {
  on_disk(
      call,
      [patch] {
        if (patch->checksum.empty() || patch->sha1.end() == patch->checksum) return true;
        return !patch->writing->take_back().ok();
      },
      [this, call, patch](bool is_right) {
        if (!is_right) return refuse(call, 460, "the chunk does not match its Upload-Checksum: send it again");
        const std::uint64_t offset = patch->writing->offset();
        if (offset == patch->about.size_bytes) return finish(call, patch->id, patch->about);
        answer(
            call,
            {204, "", "", {{"Tus-Resumable", tus_version}, {"Upload-Offset", absl::StrCat(offset)}, upload_expires()}});
      });
}

// The last byte is here: under its hash first, then with the conversation.
void FileRequests::finish(CallId call, const std::string& id, const storage::UploadAbout& about) {
  allow_time(call, time_for_bytes(about.size_bytes));
  on_disk(
      call,
      [this, id]() -> absl::StatusOr<std::string> {
        const auto writing = files_.uploads->write(id);
        return writing.ok() ? (*writing)->finish() : writing.status();
      },
      [this, call, about](const absl::StatusOr<std::string>& hash) {
        if (!files_.check_write(hash.status()))
          return refuse(call, 503, "the server cannot store the file now: try again later");
        storage::UploadAbout whole = about;
        whole.hash = *hash;
        keep(call, whole);
      });
}

// Answered once messages may name it, so that who has brought a file can send it at once.
void FileRequests::keep(CallId call, const storage::UploadAbout& about, const std::string& direct_id) {
  allow_time(call, time_for_bytes(about.size_bytes));
  const KeepCall kept_file{about.conversation, about.hash, about.size_bytes, direct_id};
  ask(call, kept_file, [this, call, about, direct_id](const FileAnswer& kept) {
    if (kept.code == unavailable && again_later(call, [=, this] { keep(call, about, direct_id); })) return;
    if (kept.code == unavailable && direct_id.empty() && at(call).allowed) return answer_pending(call);
    if (kept.code != 0) return refuse(call, kept);
    const std::string size = absl::StrCat(about.size_bytes);
    answer(call, {at(call).method == "HEAD" ? 200U : 204U,
                  "application/json",
                  "",
                  {{"Tus-Resumable", tus_version},
                   {"Upload-Offset", size},
                   {"Upload-Length", size},
                   {"Chasqui-Blob", absl::BytesToHexString(about.hash)}}});
  });
}

}  // namespace chasqui
