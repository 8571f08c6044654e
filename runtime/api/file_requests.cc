// How a request begins and ends, and uploads; what is fetched is in file_downloads.cc.
#include "runtime/api/file_requests.h"

#include <openssl/evp.h>

#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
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
#include "runtime/api/file_syntax.h"
#include "runtime/base/logging.h"
#include "runtime/base/running_digest.h"

namespace chasqui {

namespace asio = boost::asio;

namespace {

constexpr char tus_version[] = "1.0.0";
constexpr std::size_t jobs_max = 100'000;
constexpr Duration patience = seconds(20);  // with a majority that does not hold the bytes yet, or a node that has them
constexpr auto pause = std::chrono::milliseconds(200);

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

FileRequests::FileRequests(asio::io_context& io, Server& server, FileStore& files, BlobPuller& puller,
                           std::function<void(FileCall)> ask)
    : io_(io), server_(server), files_(files), puller_(puller), ask_(std::move(ask)), disk_(2, jobs_max) {}

void FileRequests::ask(CallId call, decltype(FileCall::body) body, std::function<void(const FileAnswer&)> then) {
  at(call).on_answer = std::move(then);
  ask_({call, at(call).proof, std::move(body)});
}

void FileRequests::answered(const FileAnswer& answer) {
  const auto exchange = exchanges_.find(answer.call.value());
  if (exchange == exchanges_.end()) return;
  const auto then = std::exchange(exchange->second.on_answer, nullptr);
  if (then) then(answer);
}

void FileRequests::take_bytes(CallId call, std::string bytes) {
  const auto exchange = exchanges_.find(call.value());
  if (exchange == exchanges_.end() || !exchange->second.on_bytes) return;
  const auto take = exchange->second.on_bytes;  // which may end it
  take(std::move(bytes));
}

void FileRequests::written(CallId call) {
  const auto exchange = exchanges_.find(call.value());
  if (exchange == exchanges_.end() || !exchange->second.on_written) return;
  const auto go_on = exchange->second.on_written;
  go_on();
}

// What a page of another origin may read of it: only if the operator has named that origin.
void FileRequests::answer(CallId call, HttpResponse response) {
  const auto exchange = exchanges_.find(call.value());
  if (exchange == exchanges_.end()) return;
  const std::string_view origin = exchange->second.request.field("origin");
  if (server_.is_named(origin)) {
    response.fields.emplace_back("Access-Control-Allow-Origin", std::string(origin));
    response.fields.emplace_back("Vary", "Origin");
    response.fields.emplace_back("Access-Control-Expose-Headers",
                                 "Location, Upload-Offset, Upload-Length, Upload-Expires, Tus-Resumable, Tus-Version, "
                                 "Tus-Max-Size, Tus-Extension, Chasqui-Blob, Content-Range, Retry-After");
  }
  if (!response.body_bytes) exchanges_.erase(exchange);
  server_.answer(call, response);
}

void FileRequests::refuse(CallId call, const FileAnswer& why) {
  constexpr std::uint32_t out_of_range = 11;
  HttpResponse response =
      why.code == out_of_range ? http_problem(413, why.message) : problem(why.code, why.message, why.retry_after_ms);
  response.fields.emplace_back("Tus-Resumable", tus_version);
  answer(call, std::move(response));
}

void FileRequests::refuse(CallId call, unsigned status, std::string_view why) {
  HttpResponse response = http_problem(status, why);
  response.fields.emplace_back("Tus-Resumable", tus_version);
  answer(call, std::move(response));
}

void FileRequests::refuse_full(CallId call) {
  constexpr std::uint32_t resource_exhausted = 8;
  refuse(call,
         {call, resource_exhausted, "the server has no disk space for this file: try again later", 60'000, 0, {}});
}

bool FileRequests::again_later(CallId call, std::function<void()> again) {
  if (at(call).begun + patience < mono_now()) return false;
  const auto timer = std::make_shared<asio::steady_timer>(io_, pause);
  timer->async_wait([this, call, timer, again = std::move(again)](boost::system::error_code cancelled) {
    if (!cancelled && exchanges_.contains(call.value())) again();
  });
  return true;
}

void FileRequests::begin(CallId call, ExchangeRequest request) {
  Exchange& exchange = exchanges_[call.value()];
  exchange.request = std::move(request);
  exchange.begun = mono_now();
  exchange.method = exchange.request.method;
  const std::string_view path = path_of(exchange.request.target);
  const RouteMatch match = match_route(path).value();
  const bool is_upload = match.route->id == RouteId::Uploads;
  const std::string_view instead = exchange.request.field("x-http-method-override");
  if (is_upload && exchange.method == "POST" && !instead.empty()) exchange.method = std::string(instead);
  if (exchange.method == "OPTIONS") {
    Fields fields{
        {"Tus-Resumable", tus_version},
        {"Tus-Version", tus_version},
        {"Tus-Extension", "creation,termination,checksum,expiration"},
        {"Tus-Checksum-Algorithm", "sha1"},
        {"Access-Control-Allow-Methods", "POST, GET, HEAD, PATCH, DELETE, OPTIONS"},
        {"Access-Control-Allow-Headers",
         "Authorization, Content-Type, Range, Upload-Length, Upload-Offset, Upload-Metadata, Upload-Checksum, "
         "Tus-Resumable, X-HTTP-Method-Override"},
        {"Access-Control-Max-Age", "86400"}};
    return answer(call, {204, "", "", std::move(fields)});
  }
  const auto proof = proof_of(exchange.request.field("authorization"));
  if (!proof && !is_upload && absl::StrContains(exchange.request.target, '?')) return follow_link(call, path);
  if (!proof)
    return refuse(call, 401,
                  "missing or malformed credentials: send Authorization: Bearer USER.DEVICE.SECRET (see "
                  "docs/reference/protocol.md)");
  exchange.proof = *proof;
  if (!is_upload) return exchange.method == "POST" ? give_link(call, path) : download(call, path);
  const std::string_view version = exchange.request.field("tus-resumable");
  if (!version.empty() && version != tus_version) {
    HttpResponse response = http_problem(412, "unsupported tus version: send Tus-Resumable: 1.0.0");
    response.fields.emplace_back("Tus-Version", tus_version);
    return answer(call, std::move(response));
  }
  begin_upload_request(call, match.rest);
}

// ------------------------------------------------------------------------------------------------------------ uploads

void FileRequests::begin_upload_request(CallId call, std::string_view id) {
  const std::string& method = at(call).method;
  if (id.empty())
    return method == "POST" ? create(call) : refuse(call, 405, "method not allowed: create an upload with POST");
  const std::string upload(id);
  if (method == "HEAD") {
    return with_upload(call, upload, [this, call, upload](const auto& about) { say_offset(call, upload, about); });
  }
  if (method == "PATCH") {
    return with_upload(call, upload, [this, call, upload](const auto& about) { patch(call, upload, about); });
  }
  if (method != "DELETE") return refuse(call, 405, "method not allowed: an upload supports HEAD, PATCH and DELETE");
  with_upload(call, upload, [this, call, upload](const storage::UploadAbout&) {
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
  ask(call, UploadCall{*conversation, size_bytes}, [this, call, conversation, size_bytes](const FileAnswer& granted) {
    if (granted.code != 0) return refuse(call, granted);
    const storage::UploadAbout about{at(call).proof.user, *conversation, size_bytes};
    on_disk(
        call, [this, about] { return files_.uploads->begin(about); },
        [this, call](const absl::StatusOr<std::string>& id) {
          if (absl::IsResourceExhausted(id.status())) return refuse_full(call);
          if (!id.ok()) return refuse(call, 503, "the server cannot store the file now: try again later");
          answer(call, {201,
                        "application/json",
                        "{}",
                        {{"Tus-Resumable", tus_version}, {"Location", "/v1/uploads/" + *id}, upload_expires()}});
        });
  });
}

// Whoever may fetch a file may bring it elsewhere, without bringing its bytes.
void FileRequests::copy(CallId call, const DownloadCall& from, const ConversationId& to) {
  ask(call, from, [this, call, from, to](const FileAnswer& granted) {
    granted.code == 0 ? copy_here(call, from, to, granted) : refuse(call, granted);
  });
}

void FileRequests::copy_here(CallId call, const DownloadCall& from, const ConversationId& to,
                             const FileAnswer& granted) {
  on_disk(
      call, [this, hash = from.hash] { return files_.blobs->hold(hash); },
      [this, call, from, to, granted](bool is_here) {
        if (is_here) return keep(call, {at(call).proof.user, to, granted.size_bytes, from.hash});
        puller_.want({from.hash, granted.size_bytes, granted.at});
        if (again_later(call, [this, call, from, to, granted] { copy_here(call, from, to, granted); })) return;
        refuse(call, {call, unavailable, "the file is still being copied to this node: try again", 2'000, 0, {}});
      });
}

// Whose upload it is may go on with it, from any device, as long as he is a member there.
void FileRequests::with_upload(CallId call, const std::string& id, OnUpload then) {
  on_disk(
      call, [this, id] { return files_.uploads->about(id); },
      [this, call, then = std::move(then)](const absl::StatusOr<storage::UploadAbout>& about) {
        if (!about.ok() || about->user != at(call).proof.user) {
          return refuse(call, 404, "the upload does not exist or has expired: start a new upload");
        }
        ask(call, UploadCall{about->conversation, 0}, [this, call, then, about = *about](const FileAnswer& granted) {
          granted.code == 0 ? then(about) : refuse(call, granted);
        });
      });
}

void FileRequests::say_offset(CallId call, const std::string& id, const storage::UploadAbout& about) {
  if (!about.hash.empty()) return keep(call, about);
  on_disk(
      call,
      [this, id]() -> std::optional<std::uint64_t> {
        const auto writing = files_.uploads->write(id);
        return writing.ok() ? std::optional((*writing)->offset()) : std::nullopt;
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
      call, [this, id] { return files_.uploads->write(id).value_or(nullptr); },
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
          if (status.ok()) return patch_bytes(call, patch);
          if (absl::IsResourceExhausted(status)) return refuse_full(call);
          const bool is_taken_over = absl::IsAborted(status);
          if (!is_taken_over)
            logging::log(logging::Level::Warn, "cannot write a file", {{"reason", std_view(status.message())}});
          refuse(call, is_taken_over ? 409 : 503,
                 is_taken_over ? "another request has taken over this upload"
                               : "the server cannot write to its disk: try again later");
        });
  };
  server_.read_body(call);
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
  on_disk(
      call,
      [this, id]() -> absl::StatusOr<std::string> {
        const auto writing = files_.uploads->write(id);
        return writing.ok() ? (*writing)->finish() : writing.status();
      },
      [this, call, about](const absl::StatusOr<std::string>& hash) {
        if (!hash.ok()) {
          logging::log(logging::Level::Warn, "cannot store an uploaded file",
                       {{"reason", std_view(hash.status().message())}});
          return refuse(call, 503, "the server cannot store the file now: try again later");
        }
        storage::UploadAbout whole = about;
        whole.hash = *hash;
        keep(call, whole);
      });
}

// Answered once messages may name it, so that who has brought a file can send it at once.
void FileRequests::keep(CallId call, const storage::UploadAbout& about) {
  ask(call, KeepCall{about.conversation, about.hash, about.size_bytes}, [this, call, about](const FileAnswer& kept) {
    if (kept.code == unavailable && again_later(call, [this, call, about] { keep(call, about); })) return;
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
