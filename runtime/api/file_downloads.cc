// Files on their way to who may have them: FileRequests, its second half.
#include <algorithm>
#include <boost/json.hpp>
#include <optional>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/base/text.h"
#include "net/clock.h"
#include "net/http/file_type.h"
#include "net/http/http_rules.h"
#include "net/http/routes.h"
#include "runtime/api/file_links.h"
#include "runtime/api/file_requests.h"
#include "runtime/api/file_syntax.h"

namespace chasqui {
namespace {

// While more requests are under way, no piece of a download is read before it is wanted, and pieces are small.
constexpr std::size_t ahead_max = 64;
constexpr std::uint64_t small_piece_bytes = 64 * 1'024;
constexpr std::uint64_t file_part_bytes = 4 * 1'024 * 1'024;  // what leaves from its file takes no memory

// Browsers use signed links. A copy in their HTTP cache would outlive the message, and no page could erase it.
void set_download_policy(const ExchangeRequest& request, HttpResponse& response) {
  const bool is_link = request.field("authorization").empty();
  response.allows_embedding = is_link;
  response.caching = is_link ? "no-store" : "private, max-age=31536000, immutable";
}

}  // namespace

struct FileRequests::Download {
  std::string hash;
  std::shared_ptr<const storage::BlobReader> reader;
  std::uint64_t next = 0;  // to be read
  std::uint64_t end = 0;
  std::optional<BodyPiece> ready;  // and not yet given
  bool is_reading = false;
  bool is_wanted = false;  // the socket waits for it
};

// What is in the object store is waited for on threads of its own, so that the disk's go on.
template <class Job, class Then>
void FileRequests::where_it_is(CallId call, const Download& download, Job job, Then then) {
  if (download.reader->is_here()) return on_disk(call, std::move(job), std::move(then));
  const bool is_taken = files_.objects->submit(result_of(call, std::move(job), std::move(then)));
  if (!is_taken) refuse_moved(call, absl::UnavailableError("too many object store requests are queued"));
}

void FileRequests::with_file(CallId call, std::string_view path, OnFile then) {
  const auto file = file_of(absl::StrSplit(text(match_route(path).value().rest), '/'));
  if (!file) return refuse(call, 404, "invalid file path: use /v1/files/CONVERSATION/SEQ/HASH");
  ask(call, *file, [this, call, file = *file, then = std::move(then)](const FileAnswer& granted) {
    granted.code == 0 ? then(file, granted) : refuse(call, granted);
  });
}

void FileRequests::download(CallId call, std::string_view path) {
  const std::string& method = at(call).method;
  if (method != "GET" && method != "HEAD")
    return refuse(call, 405, "method not allowed: download a file with GET or HEAD");
  with_file(call, path,
            [this, call](const DownloadCall& file, const FileAnswer& granted) { open(call, file, granted); });
}

void FileRequests::follow_link(CallId call, std::string_view path) {
  const absl::StatusOr<DeviceProof> proof = proof_of_link(at(call).request.target, now().wall.ms / 1'000);
  if (!proof.ok())
    return refuse(call, absl::IsUnauthenticated(proof.status()) ? 401 : 403, std_view(proof.status().message()));
  at(call).proof = *proof;
  download(call, path);
}

void FileRequests::give_link(CallId call, std::string_view path) {
  with_file(call, path, [this, call, path = std::string(path)](const DownloadCall& file, const FileAnswer& granted) {
    const boost::json::object body{{"url", make_link(path, at(call).proof, now().wall.ms / 1'000)},
                                   {"lasts_s", link_lasts_s}};
    const auto respond = [this, call](const boost::json::object& links) {
      answer(call, {201, "application/json", boost::json::serialize(links), {}});
    };
    const bool wants_url = at(call).request.target.ends_with("?direct=1");
    if (!wants_url || granted.direct_id.empty() || !files_.direct || !files_.direct->gives_urls()) return respond(body);
    const auto add_url = [this, links = body, object = direct_file(file, granted)]() mutable {
      links["direct"] = describe_direct_url(files_.direct->download_url(object));
      return links;
    };
    on_disk(call, add_url, respond);
  });
}

void FileRequests::open(CallId call, const DownloadCall& file, const FileAnswer& granted) {
  if (!granted.direct_id.empty() && files_.direct) {
    return open_object(call, file.hash,
                       [this, object = direct_file(file, granted)] { return files_.direct->reader(object); });
  }
  on_disk(
      call, [this, hash = file.hash] { return files_.read(hash); },
      [this, call, file, granted](std::shared_ptr<const storage::BlobReader> reader) {
        if (reader) return serve(call, file.hash, std::move(reader));
        if (const auto moved = moved_file(file, granted))
          return open_object(call, file.hash, [this, moved] { return files_.objects->open(*moved); });
        await_arrival(call, file.hash, granted, [this, call, file, granted] { open(call, file, granted); });
      });
}

void FileRequests::serve(CallId call, const std::string& hash, std::shared_ptr<const storage::BlobReader> reader) {
  at(call).allowed.reset();
  const auto download = std::make_shared<Download>();
  download->hash = hash;
  download->reader = std::move(reader);
  const ExchangeRequest& request = at(call).request;
  const std::string tag = absl::StrCat("\"", absl::BytesToHexString(download->hash), "\"");
  const std::uint64_t size = download->reader->size_bytes();
  if (absl::StrContains(text(request.field("if-none-match")), tag)) {
    HttpResponse response{304, "", "", {{"ETag", tag}}};
    set_download_policy(request, response);
    return answer(call, std::move(response));
  }
  const std::string_view if_range = request.field("if-range");
  const auto range = if_range.empty() || if_range == tag ? range_of(request.field("range"), size) : std::nullopt;
  if (range && range->begin >= range->end) {
    HttpResponse response = http_problem(416, "the requested range starts beyond the end of the file");
    response.fields.emplace_back("Content-Range", absl::StrCat("bytes */", size));
    return answer(call, std::move(response));
  }
  download->next = range ? range->begin : 0;
  download->end = range ? range->end : size;
  const bool is_part = range.has_value();
  where_it_is(
      call, *download,
      [download]() -> absl::StatusOr<std::string> {
        const storage::BlobReader& file = *download->reader;
        absl::StatusOr<std::string> first_bytes = file.read(0, file_type_bytes);
        if (file.is_here()) return first_bytes.value_or("");
        const absl::Status wanted = file.read(download->next, 1).status();  // as long as it can be refused in words
        return wanted.ok() ? std::move(first_bytes) : wanted;
      },
      [this, call, download, tag, size, is_part](const absl::StatusOr<std::string>& first_bytes) {
        if (!first_bytes.ok()) return refuse_moved(call, first_bytes.status());
        const std::string_view type = shown_type(*first_bytes);
        HttpResponse response;
        response.status = is_part ? 206 : 200;
        response.content_type = type.empty() ? "application/octet-stream" : std::string(type);
        set_download_policy(at(call).request, response);
        response.body_bytes = download->end - download->next;
        response.fields = {
            {"ETag", tag},
            {"Accept-Ranges", "bytes"},
            {"Content-Disposition",
             disposition_of_link(at(call).request.target).value_or(type.empty() ? "attachment" : "inline")},
            {"Content-Security-Policy", "sandbox"}};
        if (is_part) {
          response.fields.emplace_back("Content-Range",
                                       absl::StrCat("bytes ", download->next, "-", download->end - 1, "/", size));
        }
        const bool has_body = at(call).method == "GET";
        at(call).on_written = [this, call, download] { give(call, download); };
        if (has_body) read_ahead(call, download);
        answer(call, std::move(response));
        if (!has_body) exchanges_.erase(call.value());
      });
}

// Its object is away for now, or for good.
void FileRequests::refuse_moved(CallId call, const absl::Status& why) {
  constexpr std::uint32_t data_loss = 15;  // client::DATA_LOSS
  const bool is_lost = absl::IsDataLoss(why) || absl::IsNotFound(why);
  is_lost
      ? refuse(call, {call, data_loss, "this file is damaged on the server: contact the server's operator", 0, 0, {}})
      : refuse(call, {call,
                      unavailable,
                      "the server cannot reach the object store that holds this file: try again later",
                      5'000,
                      0,
                      {}});
}

// The next piece is read while the last one leaves.
void FileRequests::read_ahead(CallId call, const std::shared_ptr<Download>& download) {
  if (download->is_reading || download->ready || download->next >= download->end) return;
  download->is_reading = true;
  const bool from_file = at(call).request.may_send_files && download->reader->is_here();
  const std::uint64_t piece_bytes = from_file                        ? file_part_bytes
                                    : exchanges_.size() <= ahead_max ? exchange_piece_bytes
                                                                     : small_piece_bytes;
  const std::uint64_t bytes = std::min(piece_bytes - download->next % piece_bytes, download->end - download->next);
  where_it_is(
      call, *download,
      [this, download, bytes, from_file]() -> absl::StatusOr<BodyPiece> {
        const storage::BlobReader& file = *download->reader;
        if (!from_file) return pieces_.read(download->hash, file, download->next, bytes);
        absl::Status checked = pieces_.check(download->hash, file, download->next, bytes);
        if (!checked.ok()) return checked;
        return FilePart{download->reader, file.descriptor(), download->next, bytes};
      },
      [this, call, download, bytes](absl::StatusOr<BodyPiece> read) {
        download->is_reading = false;
        if (!read.ok()) {
          if (download->reader->is_here()) files_.discard_damaged(download->hash);
          exchanges_.erase(call.value());
          return server_.cut(call);
        }
        download->next += bytes;
        download->ready = *std::move(read);
        if (download->is_wanted) give(call, download);
      });
}

void FileRequests::give(CallId call, const std::shared_ptr<Download>& download) {
  download->is_wanted = !download->ready;
  if (download->is_wanted) return read_ahead(call, download);
  BodyPiece piece = *std::exchange(download->ready, std::nullopt);
  const bool is_last = download->next >= download->end;
  if (exchanges_.size() <= ahead_max) read_ahead(call, download);  // else once this piece is written
  if (is_last) exchanges_.erase(call.value());
  server_.write_body(call, std::move(piece));
}

}  // namespace chasqui
