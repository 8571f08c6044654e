#include "runtime/media/s3/s3_store.h"

#include <openssl/evp.h>

#include <algorithm>
#include <ctime>
#include <optional>
#include <span>
#include <thread>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "core/base/percent_encoding.h"
#include "core/base/text.h"
#include "net/clock.h"
#include "net/transfer_time.h"
#include "runtime/base/logging.h"
#include "runtime/base/running_digest.h"
#include "runtime/media/s3/s3_retry.h"
#include "runtime/media/s3/s3_xml.h"

namespace chasqui {
namespace {

constexpr Duration s3_connect_timeout = seconds(3);
constexpr Duration s3_bulk_connect_timeout = seconds(15);  // The resolver repeats a query after 5 s.
// The next three grow with the size of the object.
constexpr Duration s3_call_timeout = seconds(20);  // It does not apply to uploads or bulk transfers.
constexpr Duration s3_stall_timeout = seconds(60);
constexpr Duration s3_copy_timeout = seconds(600);  // It ends a copy that only sends keep-alive spaces.
constexpr std::uint64_t s3_piece_bytes = 1 << 20;
constexpr std::uint64_t s3_answer_bytes_max = 4 << 20;  // of what is no part of an object
constexpr std::size_t s3_idle_clients_max = 16;
constexpr std::int64_t away_ns = 2'000'000'000;

std::string s3_time() {
  const std::time_t now = std::time(nullptr);
  std::tm parts{};
  gmtime_r(&now, &parts);
  std::string time(17, '\0');
  time.resize(std::strftime(time.data(), time.size(), "%Y%m%dT%H%M%SZ", &parts));
  return time;
}

// Returns a request body that reads `object` in chunks. A failed read ends the request, and is stored in `status`.
curl::Source s3_source(const ObjectBytes& object, absl::Status& status) {
  auto read = [&object, &status, chunk = std::string(), chunk_offset = std::uint64_t{0}](
                  std::uint64_t offset, std::span<char> buffer) mutable -> std::optional<std::size_t> {
    if (offset < chunk_offset || offset >= chunk_offset + chunk.size()) {
      absl::StatusOr<std::string> next = object.read(offset, s3_piece_bytes);
      status = next.status();
      if (!next.ok()) return std::nullopt;
      chunk = *std::move(next);
      chunk_offset = offset;
    }
    return chunk.copy(buffer.data(), buffer.size(), offset - chunk_offset);
  };
  return {.size_bytes = object.size_bytes, .read = std::move(read), .buffer_bytes = s3_piece_bytes / 2};
}

}  // namespace

struct S3Store::Call {
  const char* method = "GET";
  std::string name = {};  // of the object; empty: the bucket is asked
  std::string query = {};
  std::string range = {};  // as the field says it
  std::uint64_t bytes_max = s3_answer_bytes_max;
  const ObjectBytes* body = nullptr;
  std::string copy_source = {};
  std::uint64_t object_bytes = 0;  // that the store reads or writes for this call
};

S3Store::S3Store(S3Address address, std::string region, std::string key_file, S3Keys keys, std::string ca_file,
                 curl::Proxy proxy, S3Patience patience)
    : address_(std::move(address)),
      region_(std::move(region)),
      key_file_(std::move(key_file), std::move(keys)),
      ca_file_(std::move(ca_file)),
      proxy_(std::move(proxy)),
      patience_(std::move(patience)) {}

absl::Status S3Store::away(const std::string& why) const {
  return absl::UnavailableError(absl::StrCat("the object store ", address_.host, " ", why));
}

bool S3Store::is_retried(const Reply& reply, int attempts, std::chrono::nanoseconds waited) const {
  const bool is_transient = reply.is_complete() || is_transient_s3_failure(reply.failure);
  if (is_transient && attempts < s3_attempts_max) return true;
  // A store that has never responded more likely has a mistyped address, which should not take minutes to report.
  constexpr std::chrono::seconds first_contact_max{10};
  const auto budget = has_responded_ ? patience_.retry_budget : std::min(patience_.retry_budget, first_contact_max);
  return (is_transient || is_s3_timeout(reply.failure)) && waited < budget;
}

absl::StatusOr<S3Store::Reply> S3Store::perform(const Call& call) {
  if (is_stopped_) return absl::CancelledError("the server is shutting down");
  {
    const std::lock_guard lock(mutex_);
    if (mono_now().ns < away_until_ns_) return absl::UnavailableError(why_away_);
  }
  const MonoTime began = mono_now();
  for (int attempts = 1; !is_stopped_; ++attempts) {
    Reply reply;
    const absl::Status status = attempt(call, reply);
    if (reply.status != 0) has_responded_ = true;
    if (status.ok()) return reply;
    if (!absl::IsUnavailable(status)) return status;
    if (!is_retried(reply, attempts, std::chrono::nanoseconds((mono_now() - began).ns))) {
      const std::lock_guard lock(mutex_);
      away_until_ns_ = mono_now().ns + away_ns;
      why_away_ = std::string(status.message());
      return status;
    }
    logging::log(logging::Level::Debug, "retrying an object store request", {{"reason", std_view(status.message())}});
    if (attempts >= s3_attempts_max && patience_.on_retry) patience_.on_retry(std_view(status.message()));
    std::this_thread::sleep_for(s3_retry_delay(attempts));
  }
  return absl::CancelledError("the server is shutting down");
}

// Signs the request with the current time and credentials, and sends it once.
absl::Status S3Store::attempt(const Call& call, Reply& reply) {
  RunningDigest nothing(EVP_sha256());
  const std::string sha256 = call.body != nullptr ? call.body->sha256 : nothing.end();
  S3Request request{
      call.method,
      call.name.empty() && !address_.path.empty() ? address_.path : absl::StrCat(address_.path, "/", call.name),
      call.query,
      {{"host", address_.host}, {"x-amz-content-sha256", absl::BytesToHexString(sha256)}, {"x-amz-date", s3_time()}}};
  const S3Keys keys = key_file_.current();
  if (!keys.session_token.empty()) request.fields["x-amz-security-token"] = keys.session_token;
  // AWS requires a checksum for uploads to a bucket with Object Lock retention.
  if (call.body != nullptr && !call.body->md5.empty())
    request.fields["content-md5"] = absl::Base64Escape(call.body->md5);
  if (!call.copy_source.empty()) {
    request.fields.insert({{"content-type", "application/octet-stream"},
                           {"x-amz-copy-source", call.copy_source},
                           {"x-amz-metadata-directive", "REPLACE"}});
  }

  curl::Request sent{
      .url = absl::StrCat(address_.origin, request.path, call.query.empty() ? "" : "?", call.query),
      .proxy = proxy_,
      .trust = curl::TrustFiles{.ca_file = ca_file_, .includes_system_directory = ca_file_.empty()},
      .timeouts = {.connect = patience_.is_bulk ? s3_bulk_connect_timeout : s3_connect_timeout,
                   .stall = s3_stall_timeout},
      .method = call.method,
      .headers = {"Authorization: " + s3_authorization(request, keys, region_)},
      .response_bytes_max = call.bytes_max,
      .keeps_dot_segments = true,
      .on_progress = [this](std::uint64_t /*sent_bytes*/, std::uint64_t /*received_bytes*/) { return !is_stopped_; }};
  for (const auto& [name, value] : request.fields) sent.headers.push_back(absl::StrCat(name, ": ", value));
  if (!call.range.empty()) sent.headers.push_back("Range: " + call.range);
  absl::Status source_status;
  if (call.body != nullptr) {
    sent.body = s3_source(*call.body, source_status);
  } else if (!call.copy_source.empty()) {
    sent.body = std::string_view();
    sent.timeouts.total = Duration{s3_copy_timeout.ns + time_for_bytes(call.object_bytes).ns};
  } else if (!patience_.is_bulk) {
    sent.timeouts.total = Duration{s3_call_timeout.ns + time_for_bytes(call.object_bytes).ns};
  }
  WriteTimeout timeout(mono_now(), s3_stall_timeout, call.body != nullptr ? call.object_bytes : 0, call.object_bytes);
  if (sent.method == "PUT") {
    sent.timeouts.stall.reset();
    sent.on_progress = [&](std::uint64_t sent_bytes, std::uint64_t received_bytes) {
      return !is_stopped_ && !timeout.has_expired(mono_now(), sent_bytes, received_bytes);
    };
  }

  reply = send(sent);
  if (is_stopped_) return absl::CancelledError("the server is shutting down");
  if (!source_status.ok()) return source_status;
  if (reply.failure == curl::Failure::Stopped) {
    reply.failure = curl::Failure::Timeout;
    reply.reason = "a write has stalled";
  }
  if (reply.failure == curl::Failure::TooLarge)
    return absl::DataLossError("the object store returned more data than requested");
  if (!reply.is_complete()) return unreachable(reply);
  if (reply.status >= 300) return refusal(reply);
  return call.copy_source.empty() ? absl::OkStatus() : copy_outcome(reply);
}

// S3 sends the status 200 before it copies. After a failure, the body has an error or just ends.
absl::Status S3Store::copy_outcome(const Reply& reply) const {
  const auto [code, message] = parse_s3_error(reply.body);
  if (code == "NoSuchKey") return absl::NotFoundError("there is no such object");
  if (!code.empty()) return away(absl::StrCat("failed to copy an object: ", code, ": ", message));
  return is_s3_copy_result(reply.body) ? absl::OkStatus() : away("did not confirm the copy of an object");
}

S3Store::Reply S3Store::send(const curl::Request& request) {
  std::unique_ptr<curl::Client> client;
  if (const std::lock_guard lock(mutex_); !idle_clients_.empty()) {
    client = std::move(idle_clients_.back());
    idle_clients_.pop_back();
  }
  if (!client) client = std::make_unique<curl::Client>();
  Reply reply = client->send(request);
  const std::lock_guard lock(mutex_);
  if (idle_clients_.size() < s3_idle_clients_max) idle_clients_.push_back(std::move(client));
  return reply;
}

absl::Status S3Store::unreachable(const Reply& reply) const {
  if (reply.failure == curl::Failure::Certificate) {
    return away(
        "presented a certificate that is not trusted or is for another host name: check the URL, or set "
        "media.object_store_ca to its CA certificate");
  }
  const std::string reason =
      reply.proxy_status >= 300 ? absl::StrCat("the proxy responded with HTTP ", reply.proxy_status) : reply.reason;
  return away(absl::StrCat("cannot be reached: ", reason,
                           proxy_.url.empty() ? "" : "; a proxy is configured, so check media.object_store_proxy"));
}

absl::Status S3Store::refusal(const Reply& reply) const {
  constexpr long not_found = 404;
  constexpr long beyond = 416;
  constexpr long unauthorized = 401;
  constexpr long forbidden = 403;
  const auto [code, message] = parse_s3_error(reply.body);
  if (reply.status == not_found && code != "NoSuchBucket") return absl::NotFoundError("there is no such object");
  if (reply.status == beyond) return absl::DataLossError("the object is shorter than the uploaded data");
  const std::string said =
      absl::StrCat("returned HTTP ", reply.status, code.empty() ? "" : " ", code, code.empty() ? "" : ": ", message);
  if (is_transient_s3_response(reply.status, code)) return away(said);
  // These are the codes of Cloudflare R2 and of Google Cloud Storage.
  if (code == "ObjectLockedByBucketPolicy" || absl::EqualsIgnoreCase(code, "RetentionPolicyNotMet") ||
      code == "ObjectUnderActiveHold") {
    return absl::AlreadyExistsError(absl::StrCat(
        "the object store ", address_.host, " ", said,
        "; the bucket has a lock or retention policy that forbids replacing and deleting objects, which Chasqui must "
        "do: use a bucket without it, or one that keeps locked versions instead (see docs/operating/backup.md)"));
  }
  if (code == "ExpiredToken" || code == "InvalidToken" || code == "TokenRefreshRequired") {
    return absl::PermissionDeniedError(
        absl::StrCat("the object store ", address_.host, " ", said,
                     "; write new credentials to the file named by media.object_store_keys"));
  }
  if (reply.status == unauthorized || reply.status == forbidden) {
    return absl::PermissionDeniedError(absl::StrCat("the object store ", address_.host, " ", said,
                                                    "; check that media.object_store_keys has the right credentials, "
                                                    "with permission to read, write, delete and list objects"));
  }
  return absl::FailedPreconditionError(absl::StrCat("the object store ", address_.host, " ", said,
                                                    "; check media.object_store and media.object_store_region"));
}

absl::Status S3Store::put(const std::string& name, const ObjectBytes& bytes) {
  Call call{"PUT", name};
  call.body = &bytes;
  call.object_bytes = bytes.size_bytes;
  return perform(call).status();
}

absl::StatusOr<ObjectSeen> S3Store::look(const std::string& name) {
  const absl::StatusOr<Reply> reply = perform({"HEAD", name});
  if (!reply.ok()) return reply.status();
  ObjectSeen seen;
  if (!absl::SimpleAtoi(reply->header("content-length"), &seen.size_bytes)) {
    return absl::DataLossError("the object store's response has no valid Content-Length");
  }
  seen.tag = absl::AsciiStrToLower(absl::StripSuffix(absl::StripPrefix(reply->header("etag"), "\""), "\""));
  return seen;
}

absl::StatusOr<std::string> S3Store::get(const std::string& name, std::uint64_t offset, std::uint64_t bytes) {
  Call call{"GET", name};
  call.range = absl::StrCat("bytes=", offset, "-", offset + bytes - 1);
  call.bytes_max = std::max(bytes, s3_answer_bytes_max);  // of a refusal, too
  call.object_bytes = bytes;
  absl::StatusOr<Reply> reply = perform(call);
  if (!reply.ok()) return reply.status();
  if (reply->body.size() == bytes) return std::move(reply->body);
  return absl::DataLossError(absl::StrCat("the object store returned ", reply->body.size(), " of ", bytes, " bytes"));
}

absl::StatusOr<std::string> S3Store::get_all(const std::string& name, std::uint64_t bytes_max) {
  Call call{"GET", name};
  call.bytes_max = call.object_bytes = bytes_max;
  absl::StatusOr<Reply> reply = perform(call);
  if (!reply.ok()) return reply.status();
  return std::move(reply->body);
}

absl::StatusOr<ObjectPage> S3Store::list(const std::string& prefix, const std::string& token) {
  Call call;
  // The signature requires the parameters in alphabetical order.
  if (!token.empty()) call.query = absl::StrCat("continuation-token=", percent_encode(token), "&");
  absl::StrAppend(&call.query, "list-type=2&prefix=", percent_encode(prefix));
  const absl::StatusOr<Reply> reply = perform(call);
  if (!reply.ok() && !absl::IsNotFound(reply.status())) return reply.status();
  if (std::optional<ObjectPage> page = reply.ok() ? parse_s3_listing(reply->body) : std::nullopt)
    return *std::move(page);
  return absl::FailedPreconditionError(
      absl::StrCat("the object store ", address_.host,
                   " returned an invalid object listing; check that media.object_store is the URL of a bucket"));
}

// A host name does not show where the bucket's name ends, because that name may contain dots. A listing states it.
absl::StatusOr<std::string> S3Store::bucket_path(const std::string& listable_prefix) {
  if (const std::lock_guard lock(mutex_); !bucket_path_.empty()) return bucket_path_;
  const absl::StatusOr<ObjectPage> page = list(listable_prefix, "");
  if (!page.ok()) return page.status();
  const std::lock_guard lock(mutex_);
  bucket_path_ = "/" + (page->bucket.empty() ? address_.host.substr(0, address_.host.find('.')) : page->bucket);
  return bucket_path_;
}

absl::Status S3Store::copy(const std::string& from, const std::string& to, std::uint64_t size_bytes) {
  const absl::StatusOr<std::string> bucket = bucket_path(from);
  if (!bucket.ok()) return bucket.status();
  Call call{"PUT", to};
  call.copy_source = absl::StrCat(*bucket, "/", from);
  call.object_bytes = size_bytes;
  return perform(call).status();
}

std::string S3Store::signed_url(const ObjectGrant& grant, const ClientAccess& access) {
  const S3Address& signed_for = access.is_signed_for_store ? address_ : access.address;
  S3Request request{grant.upload_bytes ? "PUT" : "GET",
                    absl::StrCat(signed_for.path, "/", grant.name),
                    "",
                    {{"host", signed_for.host}}};
  if (grant.upload_bytes) {
    request.fields["content-length"] = absl::StrCat(*grant.upload_bytes);
    if (!grant.md5.empty()) request.fields["content-md5"] = absl::Base64Escape(grant.md5);
  } else {
    request.query = "response-cache-control=no-store&response-content-disposition=attachment";
  }
  return absl::StrCat(access.address.origin, access.address.path, "/", grant.name, "?",
                      s3_signed_query(request, s3_time(), grant.lasts_s, key_file_.current(), region_));
}

absl::Status S3Store::remove(const std::string& name) {
  const absl::StatusOr<Reply> reply = perform({"DELETE", name});
  if (!reply.ok()) return absl::IsNotFound(reply.status()) ? absl::OkStatus() : reply.status();
  // Old versions may be the operator's backup, so the server does not delete them.
  if (reply->header("x-amz-delete-marker") == "true" && !has_warned_of_versions_.exchange(true)) {
    // One attempt, because a store that lacks this request must not count as unreachable.
    Reply rules;
    const absl::Status read = attempt({"GET", "", "lifecycle="}, rules);
    if (absl::IsCancelled(read) || (read.ok() && expires_noncurrent_versions(rules.body, name)))
      return absl::OkStatus();
    logging::log(logging::Level::Warn,
                 "the bucket is versioned, so deleted files remain stored: make sure that a lifecycle rule expires "
                 "noncurrent versions, and that this server may read the bucket's lifecycle configuration",
                 {{"bucket", address_.host + address_.path}});
  }
  return absl::OkStatus();
}

}  // namespace chasqui
