#include "net/http/websocket.h"

#include <boost/beast/core/buffers_to_string.hpp>
#include <boost/beast/websocket/rfc6455.hpp>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "net/clock.h"

namespace chasqui {

namespace asio = boost::asio;
namespace websocket = boost::beast::websocket;

namespace {

// The clients send their own Ping after the default interval. The grace period lets it arrive first, so that an idle
// session needs one exchange per interval instead of two.
Duration ping_delay(const Limits& limits) {
  const std::uint64_t slack_ms = std::max(limits.idle_timeout_ms, limits.ping_interval_ms) - limits.ping_interval_ms;
  return ms(limits.ping_interval_ms + std::min(limits.ping_interval_ms, slack_ms) / 15);
}

// Returns when to ping a session that has been silent since `since`. Sessions share these instants, because each would
// otherwise wake the thread once per interval.
MonoTime ping_time(MonoTime since, const Limits& limits) {
  const Duration delay = ping_delay(limits);
  const std::int64_t grid_ns = std::max<std::int64_t>(delay.ns / 128, 1);
  const MonoTime time = since + delay;
  return {time.ns - time.ns % grid_ns};
}

// Returns a whole, unmasked message (RFC 6455, section 5.2), which is valid until the thread's next call. Beast could
// write it only with a completion handler, which costs another turn of the event loop.
std::string_view small_binary_frame(std::string_view payload) {
  CHASQUI_ASSERT(payload.size() <= 0xffff, "a longer message needs another header");
  thread_local std::string frame;
  const auto byte = [](std::size_t value) { return static_cast<char>(value & 0xff); };
  if (payload.size() < 126) {
    frame = {'\x82', byte(payload.size())};
  } else {
    frame = {'\x82', byte(126), byte(payload.size() >> 8), byte(payload.size())};
  }
  return frame.append(payload);
}

}  // namespace

WebSocketSession::WebSocketSession(Server& server, std::uint64_t number, const Address& address, Stream stream)
    : Connection(server, number, address),
      socket_(std::move(stream)),
      control_frames_(server.config_.limits.control_frame_burst,
                      1'000 / std::max<std::uint64_t>(server.config_.limits.control_frame_refill_ms, 1)) {}

void WebSocketSession::start(std::shared_ptr<const HttpRequest> request, std::string subprotocol) {
  socket_.binary(true);
  socket_.auto_fragment(false);  // one frame each: no copy, no 4 KiB of buffer
  socket_.read_message_max(server_.config_.limits.websocket_message_bytes_max);
  socket_.set_option(websocket::stream_base::decorator(
      [server = server_.config_.version, protocol = std::move(subprotocol)](websocket::response_type& response) {
        response.set(boost::beast::http::field::server, server);
        response.set("X-Content-Type-Options", "nosniff");
        if (!protocol.empty()) {
          response.set(boost::beast::http::field::sec_websocket_protocol, protocol);
        }
      }));
  stream().on_shutdown([this] {  // Beast ends it by itself: the other side's close, or a broken frame
    report_closed();
    close_by_ = std::min(close_by_, mono_now() + ms(server_.close_ms_max()));
    server_.wake_at(*this, close_by_);
  });
  socket_.control_callback([this](websocket::frame_type, boost::beast::string_view) { on_control_frame(); });
  const HttpRequest& asked = *request;
  socket_.async_accept(asked, [self = shared_from_this(), request = std::move(request)](ErrorCode error) {
    self->socket_.set_option(websocket::stream_base::decorator([](websocket::response_type&) {}));  // its strings go
    self->on_open(error);
  });
  close_by_ = mono_now() + ms(server_.config_.limits.http_header_ms);
  server_.wake_at(*this, close_by_);
}

// A Beast stream is tied to its event loop, and opens only through an upgrade. A moved connection therefore gets a new
// stream, and a second upgrade that the client does not see.
void WebSocketSession::resume() {
  namespace http = boost::beast::http;
  auto request = std::make_shared<HttpRequest>(http::verb::get, "/", 11);
  request->set(http::field::host, "localhost");
  request->set(http::field::connection, "upgrade");
  request->set(http::field::upgrade, "websocket");
  request->set(http::field::sec_websocket_version, "13");
  request->set(http::field::sec_websocket_key, "AAAAAAAAAAAAAAAAAAAAAA==");
  has_moved_in_ = true;
  stream().discard_writes(true);
  start(std::move(request), "");
}

// The other thread reads everything since the upgrade again, including what Beast has read ahead. The recording
// therefore stops as soon as this thread has anything to write.
bool WebSocketSession::move_elsewhere(std::string_view first_message) {
  if (!stream().is_recording()) return false;
  Server* other = server_.owner_.server_for(first_message);
  if (other == nullptr) {
    stream().stop_recording();
    return false;
  }
  other->adopt(std::move(stream()), address());
  end();
  return true;
}

void WebSocketSession::on_open(ErrorCode error) {
  if (error || is_ended_) {
    return end();
  }
  close_by_ = MonoTime::never();
  is_open_ = true;
  stream().message_ended();
  if (has_moved_in_) {
    stream().discard_writes(false);
    server_.owner_.on_session_moved_in(id(), address());
  } else {
    stream().start_recording();
    server_.owner_.on_session_opened(id(), address());
  }
  server_.cancel_wake(*this);  // the timeout of the upgrade
  server_.wake_at(*this, ping_time(mono_now(), server_.config_.limits));
  server_.wants_read(id());
}

void WebSocketSession::read() {
  if (reading_ || !reading_wanted_ || is_ended_ || !is_open_) {
    return;
  }
  reading_ = true;
  socket_.async_read(in_, [self = shared_from_this()](ErrorCode error, std::size_t) { self->on_read(error); });
}

void WebSocketSession::on_read(ErrorCode error) {
  reading_ = false;
  if (error) {
    if (error == websocket::error::message_too_big) {
      server_.owner_.on_net_event("a session sent a message over the size limit and was closed with code 1009");
    }
    report_closed();
    return close_begun_ ? void() : end();  // else the close under way ends it
  }
  stream().message_ended();
  if (close_by_ != MonoTime::never()) {
    in_.consume(in_.size());
    return server_.wants_read(id());  // on its way out: read only so that the other side's close is seen
  }
  if (socket_.got_text()) {
    report_closed();
    return close(websocket::close_code::unknown_data, "text frames are not supported: send binary messages");
  }
  std::string bytes = boost::beast::buffers_to_string(in_.data());
  if (move_elsewhere(bytes)) return;
  in_.consume(in_.size());
  constexpr std::size_t kept_bytes_max = 4096;
  if (in_.capacity() > kept_bytes_max) {
    in_.shrink_to_fit();
  }
  server_.owner_.on_session_frame(id(), std::move(bytes));
  server_.wants_read(id());
}

void WebSocketSession::on_control_frame() {
  stream().stop_recording();
  if (socket_.is_message_done()) {
    stream().message_ended();  // what came was no part of a message
  }
  if (!control_frames_.try_take(1, mono_now())) {
    // Not from within Beast's own reading.
    asio::post(socket_.get_executor(), [self = shared_from_this()] {
      self->report_closed();
      self->close(websocket::close_code::policy_error, "too many pings");
    });
  }
}

void WebSocketSession::send(std::string bytes) {
  if (close_by_ != MonoTime::never() || !is_open_) {
    return;
  }
  stream().stop_recording();
  const bool joins = out_.size() > (writing_ ? 1U : 0U) &&
                     out_.back().size() + bytes.size() <= server_.config_.limits.websocket_message_bytes_max;
  if (joins) {
    out_.back() += bytes;
  } else {
    out_.push_back(std::move(bytes));
  }
  const bool stops_lingering = is_lingering_ && (!has_small_output() || stream().heard() > busy_write_at_);
  if ((!writing_ && out_.size() == 1 && !joins) || stops_lingering) {
    server_.wants_flush(id());
  }
}

bool WebSocketSession::has_small_output() const {
  const std::uint64_t bytes_max = std::min<std::uint64_t>(16'384, server_.config_.limits.push_budget_bytes_max / 4);
  return out_.size() == 1 && out_.front().size() < bytes_max;
}

bool WebSocketSession::starts_lingering(MonoTime now) {
  const Duration linger = ms(server_.config_.limits.write_linger_ms);
  const bool is_repeated = now < std::exchange(busy_write_at_, now) + linger;
  is_lingering_ = !is_lingering_ && is_repeated && !writing_ && has_small_output() &&
                  stream().heard() + linger <= now && close_by_ == MonoTime::never();
  return is_lingering_;
}

void WebSocketSession::flush() {
  is_lingering_ = false;
  if (writing_ || is_ended_) {
    return;
  }
  if (out_.empty()) {
    return close_by_ != MonoTime::never() && is_open_ ? begin_close() : void();
  }
  const bool is_direct = has_small_output() && stream().is_write_idle() && socket_.is_open();
  if (is_direct && stream().write_now(small_binary_frame(out_.front()))) return on_written({});
  writing_ = true;
  auto done = [self = shared_from_this()](ErrorCode error, std::size_t) { self->on_written(error); };
  if (is_direct) return stream().async_write_some(asio::const_buffer(), std::move(done));  // the rest of the frame
  socket_.async_write(asio::buffer(out_.front()), std::move(done));
}

void WebSocketSession::on_written(ErrorCode error) {
  writing_ = false;
  if (error) {
    return close_begun_ || reading_ ? stream().close() : end();  // the read under way ends it
  }
  const std::size_t bytes = out_.front().size();
  out_.pop_front();
  if (!is_reported_) {
    server_.owner_.on_session_writable(id(), bytes);
  }
  flush();
}

void WebSocketSession::set_reading(bool on) {
  reading_wanted_ = on;
  if (on) {
    server_.wants_read(id());
  }
}

void WebSocketSession::close(std::uint16_t code, std::string reason) {
  if (close_by_ != MonoTime::never() || is_ended_) {
    return;
  }
  close_code_ = code;
  close_reason_ = std::move(reason);
  close_by_ = mono_now() + ms(server_.close_ms_max());
  reading_wanted_ = true;  // or its close frame would never be seen
  server_.wake_at(*this, close_by_);
  server_.wants_flush(id());
  server_.wants_read(id());
}

void WebSocketSession::begin_close() {
  if (close_begun_) {
    return;
  }
  close_begun_ = true;
  constexpr std::size_t reason_bytes_max = 120;  // a control frame holds 125, two of them the code
  websocket::close_reason reason(close_code_);
  reason.reason.assign(close_reason_.data(), std::min(close_reason_.size(), reason_bytes_max));
  socket_.async_close(reason, [self = shared_from_this()](ErrorCode) { self->end(); });
}

MonoTime WebSocketSession::check(MonoTime now) {
  const Limits& limits = server_.config_.limits;
  if (close_by_ != MonoTime::never()) {
    if (now < close_by_) {
      return close_by_;
    }
    abort();
    return MonoTime::never();
  }
  const MonoTime dead = stream().heard() + ms(limits.idle_timeout_ms);
  if (now >= dead) {
    abort();  // nobody is there to read a close frame
    return MonoTime::never();
  }
  const MonoTime late = reading_wanted_ ? stream().message_begun() + ms(limits.message_complete_ms) : MonoTime::never();
  if (now >= late) {
    report_closed();
    close(websocket::close_code::policy_error,
          absl::StrCat("a message was not complete ", limits.message_complete_ms, " ms after its first byte"));
    return close_by_;
  }
  MonoTime next = earlier(dead, late);
  const MonoTime ping_due = ping_time(std::max(stream().heard(), pinged_), limits);
  if (now >= ping_due) {
    ping(now);
    return earlier(next, ping_time(now, limits));
  }
  return earlier(next, ping_due);
}

void WebSocketSession::ping(MonoTime now) {
  pinged_ = now;
  if (pinging_) {
    return;
  }
  pinging_ = true;
  stream().stop_recording();
  socket_.async_ping({}, [self = shared_from_this()](ErrorCode) { self->pinging_ = false; });
}

void WebSocketSession::report_closed() {
  if (is_open_ && !is_reported_) {
    is_reported_ = true;
    server_.owner_.on_session_closed(id());
  }
}

void WebSocketSession::end() {
  if (is_ended_) {
    return;
  }
  is_ended_ = true;
  report_closed();
  stream().close();
  server_.forget(*this);
}

void WebSocketSession::abort() {
  stream().close();
  report_closed();
  if (!reading_ && !writing_ && !close_begun_) {
    end();
  }
}

}  // namespace chasqui
