// How a request begins and ends. Uploads are in file_uploads.cc, and downloads in file_downloads.cc.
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

constexpr std::size_t jobs_max = 100'000;
constexpr Duration patience = seconds(20);  // with a majority that does not hold the bytes yet, or a node that has them
constexpr auto pause = std::chrono::milliseconds(200);

}  // namespace

FileRequests::FileRequests(asio::io_context& io, Server& server, FileStore& files, BlobPuller& puller,
                           std::function<void(FileCall)> ask, Cluster cluster)
    : io_(io),
      server_(server),
      files_(files),
      puller_(puller),
      ask_(std::move(ask)),
      cluster_(std::move(cluster)),
      disk_(2, jobs_max) {}

void FileRequests::ask(CallId call, decltype(FileCall::body) body, std::function<void(const FileAnswer&)> then) {
  at(call).on_answer = std::move(then);
  at(call).has_asked = true;
  ask_({call, at(call).proof, std::move(body), at(call).request.address});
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
  // The node that the client is connected to counts a relayed request.
  const bool is_rejection = response.status >= 400 && response.status <= 404;
  if (is_rejection && !exchange->second.has_asked && !relayed_.contains(call))
    return count_and_answer(call, std::move(response));
  const std::string_view origin = exchange->second.request.field("origin");
  if (server_.is_named(origin)) {
    response.fields.emplace_back("Access-Control-Allow-Origin", std::string(origin));
    response.fields.emplace_back("Vary", "Origin");
    response.fields.emplace_back(
        "Access-Control-Expose-Headers",
        "Location, Upload-Offset, Upload-Length, Upload-Expires, Tus-Resumable, Tus-Version, "
        "Tus-Max-Size, Tus-Extension, Chasqui-Blob, Content-Range, Retry-After, Chasqui-Pending-Ms");
  }
  if (!response.body_bytes) exchanges_.erase(exchange);
  relayed_.contains(call) ? relayed_.respond(call, response) : server_.answer(call, response);
}

// The request has not proved a token. The node counts a call without a proof against its address, and refuses it.
void FileRequests::count_and_answer(CallId call, HttpResponse response) {
  constexpr std::uint32_t unauthenticated = 16;
  at(call).proof = {};
  at(call).on_bytes = nullptr;
  response.sender = HttpResponse::Sender::Stranger;
  ask(call, UploadCall{}, [this, call, response = std::move(response)](const FileAnswer& counted) {
    counted.code == unauthenticated ? answer(call, response) : refuse(call, counted);
  });
}

void FileRequests::refuse(CallId call, const FileAnswer& why) {
  constexpr std::uint32_t out_of_range = 11;
  HttpResponse response =
      why.code == out_of_range ? http_problem(413, why.message) : problem(why.code, why.message, why.retry_after_ms);
  if (why.is_to_stranger) response.sender = HttpResponse::Sender::Stranger;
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
  if (is_upload && match.rest == "probe" && exchange.method == "PATCH") return discard_probe(call);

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

// Lets `chasqui doctor` test a proxy's body limit without an account. Only the latest probe stays open.
void FileRequests::discard_probe(CallId call) {
  constexpr std::uint64_t probe_bytes_max = 32 << 20;
  const std::uint64_t size = at(call).request.body_bytes;
  if (size == 0 || size > probe_bytes_max) return refuse(call, 400, "a probe must have from 1 byte to 32 MiB");
  server_.cut(std::exchange(probe_, call));
  at(call).on_bytes = [this, call](const std::string& bytes) {
    at(call).request.body_bytes -= bytes.size();
    at(call).request.body_bytes > 0 ? server_.read_body(call) : answer(call, {204, "", "", {}});
  };
  server_.read_body(call);
}

}  // namespace chasqui
