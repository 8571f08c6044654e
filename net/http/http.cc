#include "net/http/http.h"

#include <openssl/err.h>
#include <openssl/sslerr.h>
#include <sodium.h>

#include <algorithm>
#include <boost/asio/ssl/error.hpp>
#include <boost/asio/write.hpp>
#include <boost/beast/http/field.hpp>
#include <boost/beast/websocket/rfc6455.hpp>
#include <boost/json.hpp>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/base/text.h"
#include "net/clock.h"
#include "net/http/websocket.h"
#include "net/origin.h"

namespace chasqui {

namespace asio = boost::asio;
namespace http = boost::beast::http;

namespace {

constexpr std::string_view subprotocol_spoken = "chasqui.v1";

std::string_view std_text(boost::beast::string_view s) {
  return {s.data(), s.size()};
}

HttpLimits http_limits(const ServerConfig& config) {
  const Limits& limits = config.limits;
  return {limits.http_header_bytes_max, limits.http_fields_max, limits.http_target_bytes_max,
          limits.http_body_bytes_max,   config.has_files,       config.has_api ? limits.api_body_bytes_max : 0};
}

bool is_plain_http(const ErrorCode& handshake) {
  return handshake.category() == asio::error::get_ssl_category() &&
         ERR_GET_REASON(static_cast<unsigned long>(handshake.value())) == SSL_R_HTTP_REQUEST;
}

// RFC 2817, section 4.2.
HttpResponse tls_required() {
  HttpResponse response = http_problem(426, "this port requires TLS: use an https:// URL");
  response.fields.emplace_back("Upgrade", "TLS/1.2, HTTP/1.1");
  return response;
}

HttpResponse ready_response(const std::vector<std::string>& reasons) {
  const boost::json::object body{{"status", reasons.empty() ? "ready" : "not ready"},
                                 {"reasons", boost::json::array(reasons.begin(), reasons.end())}};
  return {reasons.empty() ? 200U : 503U, "application/json", boost::json::serialize(body), {}, false};
}

}  // namespace

HttpConnection::HttpConnection(Server& server, std::uint64_t number, const Address& address, Stream stream)
    : Connection(server, number, address), stream_(std::move(stream)), reader_(http_limits(server.config_)) {}

void HttpConnection::start(Duration wait) {
  enter(Phase::Handshake, ms(server_.config_.limits.http_header_ms));
  if (wait.ns <= 0) {
    return begin();
  }
  auto timer = std::make_shared<Timer>(stream_.get_executor());
  timer->expires_after(std::chrono::nanoseconds(wait.ns));
  timer->async_wait([self = shared_from_this(), timer](ErrorCode) { self->begin(); });
}

void HttpConnection::handshake() {
  stream_.async_handshake([self = shared_from_this()](ErrorCode error) {
    if (is_plain_http(error) && self->phase_ == Phase::Handshake) {
      return self->ask_for_tls();
    }
    if (error || self->phase_ != Phase::Handshake) {
      return self->end();
    }
    self->enter(Phase::Header, ms(self->server_.config_.limits.http_header_ms));
    self->read();
  });
}

// In plain text, or nobody could read it.
void HttpConnection::ask_for_tls() {
  out_ = serialized(tls_required(), false);
  enter(Phase::Writing, ms(server_.close_ms_max()));
  asio::async_write(stream_.socket(), asio::buffer(out_), [self = shared_from_this()](ErrorCode error, std::size_t) {
    if (error || self->phase_ != Phase::Writing) {
      return self->end();
    }
    self->shut_down();
  });
}

void HttpConnection::enter(Phase phase, Duration at_most) {
  phase_ = phase;
  deadline_ = mono_now() + at_most;
  server_.wake_at(*this, deadline_);
}

bool HttpConnection::set_standing(Standing standing) {
  const auto count = [this](Standing of) -> std::size_t& { return server_.standings_[static_cast<std::size_t>(of)]; };
  if (standing_ != Standing::Unknown) --count(std::exchange(standing_, Standing::Unknown));
  const Limits& limits = server_.config_.limits;
  if (standing == Standing::Authenticated && count(standing) >= limits.sockets_before_hello_max) return false;
  if (standing == Standing::Delayed && count(standing) >= limits.http_rejections_delayed_max) return false;
  standing_ = standing;
  if (standing != Standing::Unknown) ++count(standing);
  return true;
}

void HttpConnection::read() {
  if (reading_) {
    return;
  }
  reading_ = true;
  stream_.async_read_some(asio::buffer(in_), [self = shared_from_this()](ErrorCode error, std::size_t bytes) {
    self->on_read(error, bytes);
  });
}

void HttpConnection::on_read(ErrorCode error, std::size_t bytes) {
  reading_ = false;
  if (error) {
    return end();  // also while a call is under way: nobody waits for its answer
  }
  if (phase_ == Phase::Ended || phase_ == Phase::Closing) {
    return;
  }
  if (phase_ == Phase::Header && !reader_.has_bytes() && rejects_proxy_header({in_.data(), bytes})) return end();

  (void)reader_.feed({in_.data(), bytes});
  sodium_memzero(in_.data(), bytes);
  // In the other phases the bytes came early. The reader keeps them until the response has been sent.
  if (phase_ == Phase::Header || phase_ == Phase::Body) advance();
}

void HttpConnection::advance() {
  switch (reader_.state()) {
    case HttpReader::State::NeedHeader: return read();
    case HttpReader::State::NeedBody:
      if (phase_ == Phase::Header)
        return reader_.expects_continue() ? send_continue([this] { await_body(); }) : await_body();
      set_body_deadline();
      return read();
    case HttpReader::State::LargeBody: return on_large_body();
    case HttpReader::State::Failed: keep_alive_ = false; return respond(reader_.refusal());
    case HttpReader::State::Done: return on_request(reader_.take_request());
    case HttpReader::State::HeaderDone: return begin_exchange(reader_.take_request());
  }
}

void HttpConnection::await_body() {
  phase_ = Phase::Body;
  body_begun_ = mono_now();
  advance();
}

// Only the bytes that have arrived earn time, so announcing a large body does not keep a connection open.
void HttpConnection::set_body_deadline() {
  const Limits& limits = server_.config_.limits;
  const std::uint64_t earned_ms =
      reader_.body_bytes_received() * 1'000 / std::max<std::uint64_t>(limits.http_body_bytes_per_s_min, 1);
  deadline_ = body_begun_ + ms(std::min(limits.http_header_ms + earned_ms, limits.http_body_ms_max));
  server_.wake_at(*this, deadline_);
}

void HttpConnection::begin_request(const HttpRequest& request) {
  keep_alive_ = request.keep_alive();
  is_head_ = request.method() == http::verb::head;
  foreign_page_.clear();
  CountedRequest& counted = counted_.emplace(CountedRequest{.begun_at = mono_now()});
  for (const std::string_view method : {"GET", "POST", "PUT", "PATCH", "DELETE", "HEAD", "OPTIONS"}) {
    if (method == std_text(request.method_string())) counted.method = method;
  }
  if (const auto match = match_route(path_of(std_text(request.target())))) counted.route = match->route->path;
}

void HttpConnection::count_request(unsigned status) {
  const MonoTime now = mono_now();
  // A request that could not be parsed has not begun.
  const CountedRequest request = std::exchange(counted_, std::nullopt).value_or(CountedRequest{.begun_at = now});
  RequestTotals& totals = server_.request_counts_[{request.route, request.method, status}];
  ++totals.count;
  totals.time.ns += (now - request.begun_at).ns;
}

void HttpConnection::on_request(HttpRequest request) {
  begin_request(request);
  const std::string_view path = path_of(std_text(request.target()));
  const bool is_get = request.method() == http::verb::get;
  if (const std::optional<RouteMatch> match = match_route(path)) return serve(*match->route, std::move(request));
  if (server_.config_.has_api && is_api_path(path)) return on_api_request(std::move(request));
  if (auto file = answer_web_file(server_.config_.web, path, std_text(request[http::field::accept_encoding]),
                                  std_text(request[http::field::if_none_match]))) {
    set_route("web");
    if (!is_get && !is_head_) return respond(method_not_allowed("GET, HEAD"));
    file->policy = policy_with(std::move(file->policy), server_.config_.addresses, server_.config_.file_origin);
    const std::string_view host = std_text(request[http::field::host]);
    const bool is_known = server_.is_named(normalized_origin(absl::StrCat("https://", text(host)))) ||
                          server_.is_named(normalized_origin(absl::StrCat("http://", text(host))));
    std::string why = path == "/" && !is_known ? why_no_page(host) : "";
    if (!why.empty()) return respond({403, "text/plain; charset=utf-8", std::move(why), {}, false});
    return respond(*file);
  }
  respond(http_problem(404, "this path was not found"));
}

void HttpConnection::serve(const HttpRoute& route, HttpRequest request) {
  // A streamed route gets here only on a server without files.
  if (route.is_streamed) return respond(http_problem(404, "this path was not found"));
  if (!route.allows(std_text(request.method_string()))) return respond(method_not_allowed(route.methods));
  switch (route.id) {
    case RouteId::Health: return respond({200, "application/json", R"({"status":"ok"})", {}, false});
    case RouteId::Ready: return respond(ready_response(server_.owner_.why_not_ready()));
    case RouteId::NodeReady: {
      const std::string_view page = std_text(request[http::field::origin]);
      if (server_.is_named(page)) foreign_page_ = page;  // The SDK chooses its node by this response.
      return respond(ready_response(server_.owner_.why_node_not_ready()));
    }
    case RouteId::Diagnostics: return respond(diagnostics(request));
    case RouteId::Servers: {
      const auto& addresses = server_.config_.addresses;
      const boost::json::object body{{"servers", boost::json::array(addresses.begin(), addresses.end())}};
      return respond({200, "application/json", boost::json::serialize(body), {}, false});
    }
    case RouteId::Connect: {
      std::string subprotocol;
      if (auto refused = refuse_upgrade(request, subprotocol)) return respond(*refused);
      return upgrade(std::move(request), std::move(subprotocol));
    }
    case RouteId::Uploads:
    case RouteId::Files: break;
  }
}

std::optional<HttpResponse> HttpConnection::refuse_upgrade(const HttpRequest& request, std::string& subprotocol) const {
  if (!boost::beast::websocket::is_upgrade(request)) {
    HttpResponse response = http_problem(
        426, "this path requires a WebSocket upgrade: a proxy must pass the Upgrade and Connection headers");
    response.fields.emplace_back("Upgrade", "websocket");
    return response;
  }
  const auto origins = request.equal_range(http::field::origin);
  for (auto origin = origins.first; origin != origins.second; ++origin) {
    const std::string_view given = std_text(origin->value());
    const bool is_ours =
        !server_.config_.web.empty() && is_own_page(given, std_text(request[http::field::host]), stream_.is_tls());
    if (!is_ours && !server_.is_named(given)) {
      return http_problem(403,
                          "this origin is not allowed to connect: add it to http.origins on the server, or to "
                          "http.public if it is the server's own URL");
    }
  }
  const auto offers = request.equal_range(http::field::sec_websocket_protocol);
  for (auto offer = offers.first; offer != offers.second; ++offer) {
    const absl::string_view list(offer->value().data(), offer->value().size());
    for (const absl::string_view name : absl::StrSplit(list, ',')) {
      if (absl::StripAsciiWhitespace(name) == absl::string_view(subprotocol_spoken.data(), subprotocol_spoken.size())) {
        subprotocol = std::string(subprotocol_spoken);
      }
    }
  }
  if (offers.first != offers.second && subprotocol.empty()) {
    return http_problem(400, "unsupported WebSocket subprotocol: offer chasqui.v1");
  }
  if (server_.is_stopping_) {
    return problem(14, "this server is shutting down", 1'000);
  }
  if (const std::string why = server_.owner_.why_elsewhere(); !why.empty()) {
    return problem(14, why + ": try another server", 1'000);
  }
  return std::nullopt;
}

void HttpConnection::upgrade(HttpRequest request, std::string subprotocol) {
  count_request(101);
  stream_.unread(reader_.take_rest());
  phase_ = Phase::Ended;
  set_standing(Standing::Unknown);
  auto session =
      std::make_shared<WebSocketSession>(server_, number(), client_of(request).for_limits(), std::move(stream_));
  server_.replace(*this, session);
  session->start(std::make_shared<const HttpRequest>(std::move(request)), std::move(subprotocol));
}

void HttpConnection::respond(const HttpResponse& response) {
  count_request(response.status);
  if (standing_ == Standing::Polling) set_standing(Standing::Unknown);
  release_body();
  keep_alive_ = keep_alive_ && !response.close && !server_.is_stopping_ && reader_.state() != HttpReader::State::Failed;
  if (foreign_page_.empty()) {
    out_ = serialized(response, keep_alive_, is_head_);
  } else {
    HttpResponse readable = response;
    readable.fields.emplace_back("Access-Control-Allow-Origin", foreign_page_);
    readable.fields.emplace_back("Vary", "Origin");
    out_ = serialized(readable, keep_alive_, is_head_);
  }
  const std::string_view rest = is_head_ ? std::string_view() : response.lasting_body;
  const Limits& limits = server_.config_.limits;
  const bool is_small = rest.empty() && response.body.size() <= limits.http_body_bytes_max;
  enter(Phase::Writing, ms(is_small ? limits.close_ms_max : limits.exchange_idle_ms));
  asio::async_write(stream_, std::array<asio::const_buffer, 2>{asio::buffer(out_), asio::buffer(rest)},
                    [self = shared_from_this()](ErrorCode error, std::size_t) { self->on_written(error); });
}

void HttpConnection::on_written(ErrorCode error) {
  if (phase_ != Phase::Writing) {
    return;
  }
  out_piece_ = {};
  if (error) {
    return end();
  }
  if (is_exchanging() && answer_left_ > 0) {
    enter(Phase::Writing, ms(server_.config_.limits.exchange_idle_ms));
    return server_.owner_.on_exchange_written(call_);
  }
  end_exchange();
  if (!keep_alive_) {
    return shut_down();
  }
  is_head_ = false;
  enter(Phase::Header, ms(server_.config_.limits.http_header_ms));
  (void)reader_.next();
  advance();
}

void HttpConnection::shut_down() {
  enter(Phase::Closing, ms(server_.close_ms_max()));
  stream_.async_shutdown([self = shared_from_this()](ErrorCode) { self->end(); });
}

MonoTime HttpConnection::check(MonoTime now) {
  if (now < deadline_) {
    return deadline_;
  }
  const bool has_begun = reader_.has_bytes() || phase_ == Phase::Body;
  if (phase_ == Phase::Delaying) {
    send_delayed();
    return deadline_;
  }
  if (phase_ == Phase::Answering) {
    keep_alive_ = false;
    const std::optional<HttpResponse> response = server_.owner_.timeout_response(call_);
    server_.abandon(std::exchange(call_, CallId()));
    respond(response ? *response
                     : http_problem(504, "the request timed out and may have been applied: retry the same request"));
    return deadline_;
  }
  if ((phase_ == Phase::Header && has_begun) || phase_ == Phase::Body) {
    keep_alive_ = false;
    if (call_) server_.abandon(std::exchange(call_, CallId()));
    respond(http_problem(408, "timed out waiting for the complete request"));
    return deadline_;
  }
  end();
  return MonoTime::never();
}

void HttpConnection::finish() {
  keep_alive_ = false;
  if (phase_ == Phase::Handshake || phase_ == Phase::Header) {
    end();
  } else if (phase_ == Phase::Delaying) {
    send_delayed();
  } else if (phase_ == Phase::Closing) {
    enter(phase_, ms(server_.close_ms_max()));
  }
}

void HttpConnection::abort() {
  end();
}

void HttpConnection::end() {
  if (phase_ == Phase::Ended) {
    return;
  }
  phase_ = Phase::Ended;
  if (counted_) count_request(abandoned_status);
  if (call_) {
    server_.abandon(std::exchange(call_, CallId()));
  }
  end_exchange();
  release_body();
  set_standing(Standing::Unknown);
  stream_.close();
  server_.forget(*this);
}

}  // namespace chasqui
