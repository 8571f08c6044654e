// Passes a request of the HTTP API to the server's owner, and delays the responses to strangers.
#include <algorithm>
#include <string>
#include <utility>

#include "net/clock.h"
#include "net/http/http.h"

namespace chasqui {

bool HttpConnection::answers_preflight(const HttpRequest& request) {
  const std::string page(request[boost::beast::http::field::origin]);
  if (server_.is_named(page)) foreign_page_ = page;
  if (request.method() != boost::beast::http::verb::options || foreign_page_.empty()) return false;
  respond({204,
           "",
           "",
           {{"Access-Control-Allow-Methods", "GET, POST, PUT, PATCH, DELETE"},
            {"Access-Control-Allow-Headers", "Authorization, Content-Type, Idempotency-Key"},
            {"Access-Control-Max-Age", "86400"}}});
  return true;
}

void HttpConnection::call_api(const HttpRequest& request, std::string body) {
  using boost::beast::http::field;
  const std::string target(request.target());
  ApiRequest api{std::string(request.method_string()),
                 std::string(path_of(target)) + target.substr(std::min(target.find('?'), target.size())),
                 std::move(body)};
  api.authorization = std::string(request[field::authorization]);
  if (const auto key = request.find("Idempotency-Key"); key != request.end()) api.idempotency_key.emplace(key->value());
  api.origin = (stream_.is_tls() ? "https://" : "http://") + std::string(request[field::host]);
  api.address = client_of(request).for_limits();
  api.content_type = std::string(request[field::content_type]);
  if (reader_.state() == HttpReader::State::LargeBody) api.unread_body_bytes = reader_.body_bytes_known();
  api.was_admitted = reserved_bytes_ > 0;
  call_ = server_.new_call();
  server_.calls_.emplace(call_.value(), number());
  enter(Phase::Answering, ms(server_.config_.limits.http_answer_ms));
  server_.owner_.on_api_request(call_, std::move(api));
}

void HttpConnection::on_api_request(HttpRequest request) {
  if (answers_preflight(request)) return;
  call_api(request, std::move(request.body()));
  read();  // to notice when the client disconnects
}

// Nothing more is read until the owner has decided.
void HttpConnection::on_large_body() {
  const HttpRequest& request = reader_.partial_request();
  begin_request(request);
  owes_continue_ = phase_ == Phase::Header && reader_.expects_continue();
  if (!answers_preflight(request)) call_api(request, {});
}

void HttpConnection::admit_body(CallId call, UserId user) {
  if (phase_ != Phase::Answering || call != call_ || reader_.state() != HttpReader::State::LargeBody) return;
  forget_call();
  const std::uint64_t announced = reader_.body_bytes_announced();
  const std::uint64_t bytes = announced > 0 ? announced : server_.config_.limits.api_body_bytes_max;
  if (!server_.bodies_.reserve(user, bytes)) {
    server_.owner_.on_limit_reached(LimitId::http_bodies_bytes_max);
    return respond(problem(8, "too many large requests are being received: try again", 1'000));
  }
  reserved_for_ = user;
  reserved_bytes_ = bytes;
  set_standing(Standing::Authenticated);
  reader_.admit_body();
  std::exchange(owes_continue_, false) ? send_continue([this] { await_body(); }) : await_body();
}

void HttpConnection::hold(CallId call, Duration wait) {
  if (phase_ != Phase::Answering || call != call_) return;
  if (!is_exchanging()) set_standing(Standing::Polling);
  deadline_ = deadline_ + wait;
}

void HttpConnection::release_body() {
  reader_.discard_body();
  if (reserved_bytes_ > 0) server_.bodies_.release(reserved_for_, std::exchange(reserved_bytes_, 0));
}

// A stranger who waits for each response can then send only http_rejections_per_s requests, even from loopback.
bool HttpConnection::delays(const HttpResponse& response) {
  const MonoTime now = mono_now();
  server_.rejections_.take(1, now);
  const Duration wait = server_.rejections_.wait(now);
  if (wait.ns <= 0 || server_.is_stopping_) return false;
  if (!set_standing(Standing::Delayed)) {
    server_.owner_.on_limit_reached(LimitId::http_rejections_delayed_max);
    keep_alive_ = false;
    return false;
  }
  server_.owner_.on_limit_reached(LimitId::http_rejection_burst);
  release_body();
  delayed_ = std::make_unique<HttpResponse>(response);
  enter(Phase::Delaying, wait);
  return true;
}

void HttpConnection::send_delayed() {
  const std::unique_ptr<HttpResponse> response = std::move(delayed_);
  keep_alive_ = false;
  respond(*response);
}

}  // namespace chasqui
