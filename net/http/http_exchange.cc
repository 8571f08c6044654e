// Requests about files on an HTTP connection: exchange.h.
#include <sys/sendfile.h>

#include <algorithm>
#include <boost/asio/buffer.hpp>
#include <boost/asio/error.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/write.hpp>
#include <boost/beast/http/field.hpp>
#include <cerrno>

#include "absl/strings/numbers.h"
#include "net/http/http.h"

namespace chasqui {

namespace asio = boost::asio;
namespace http = boost::beast::http;

namespace {

// Of a body in small packets so much is gathered, if it is there already.
constexpr std::size_t piece_bytes_least = 64 * 1024;

std::string string_of(boost::beast::string_view s) {
  return {s.data(), s.size()};
}

}  // namespace

void HttpConnection::begin_exchange(HttpRequest request) {
  begin_request(request);  // its owner says what pages may read
  if (request.chunked()) {
    keep_alive_ = false;
    return respond(http_problem(411, "an upload requires a Content-Length header"));
  }
  if (!server_.config_.descriptors->has_room_for_file()) {
    keep_alive_ = false;
    return respond(out_of_descriptors());
  }
  file_claim_.emplace(server_.config_.descriptors);
  ExchangeRequest asked;
  asked.method = string_of(request.method_string());
  asked.target = string_of(request.target());
  for (const auto& field : request) asked.fields.emplace_back(string_of(field.name_string()), string_of(field.value()));
  body_left_ = 0;
  (void)absl::SimpleAtoi(string_of(request[http::field::content_length]), &body_left_);
  asked.body_bytes = body_left_;
  owes_continue_ = wants_continue(request);

  asked.may_send_files = !stream_.is_tls();
  asked.address = client_of(request).for_limits();
  set_standing(Standing::Exchanging);
  const std::uint64_t per_s = server_.config_.limits.exchange_read_bytes_per_s;
  stream_.set_read_rate(per_s, per_s);
  call_ = server_.new_call();
  server_.calls_.emplace(call_.value(), number());
  enter(Phase::Answering, ms(server_.config_.limits.exchange_idle_ms));
  server_.owner_.on_exchange(call_, std::move(asked));
  if (body_left_ == 0) read();  // to notice when the other side goes away
}

void HttpConnection::send_continue(std::function<void()> then) {
  out_ = "HTTP/1.1 100 Continue\r\n\r\n";
  enter(Phase::Writing, ms(server_.close_ms_max()));
  asio::async_write(stream_, asio::buffer(out_),
                    [self = shared_from_this(), then = std::move(then)](ErrorCode error, std::size_t) {
                      error || self->phase_ != Phase::Writing ? self->end() : then();
                    });
}

void HttpConnection::read_body(CallId call) {
  if (phase_ != Phase::Answering || call != call_ || body_left_ == 0 || reading_) return;
  if (std::exchange(owes_continue_, false)) {  // only now, so that the body of a rejected request is never sent
    return send_continue([this, call] {
      phase_ = Phase::Answering;
      read_body(call);
    });
  }

  enter(Phase::Body, ms(server_.config_.limits.exchange_idle_ms));
  body_have_ = 0;
  if (!reader_.has_bytes()) return read_some_body();
  asio::post(stream_.get_executor(), [self = shared_from_this()] {  // that came with the header
    if (self->phase_ == Phase::Body) self->give_body(self->reader_.take_rest(self->body_left_));
  });
}

void HttpConnection::read_some_body() {
  body_.resize(std::min(exchange_piece_bytes, body_left_));
  reading_ = true;
  stream_.async_read_some(
      asio::buffer(body_.data() + body_have_, body_.size() - body_have_),
      [self = shared_from_this()](ErrorCode error, std::size_t bytes) { self->on_body_read(error, bytes); });
}

// What has come counts, even if the line has broken.
void HttpConnection::on_body_read(ErrorCode error, std::size_t bytes) {
  reading_ = false;
  body_have_ += bytes;
  if (phase_ != Phase::Body) return;
  ErrorCode ignored;
  const bool is_little = body_have_ < std::min<std::uint64_t>(piece_bytes_least, body_left_);
  if (!error && is_little && stream_.socket().available(ignored) > 0) return read_some_body();
  body_.resize(body_have_);
  if (body_have_ > 0) give_body(std::exchange(body_, {}));
  if (error) end();
}

void HttpConnection::give_body(std::string bytes) {
  body_left_ -= bytes.size();
  enter(Phase::Answering, ms(server_.config_.limits.exchange_idle_ms));
  server_.owner_.on_exchange_bytes(call_, std::move(bytes));
  if (body_left_ == 0 && phase_ == Phase::Answering) read();
}

void HttpConnection::answer(CallId call, const HttpResponse& response) {
  if (phase_ != Phase::Answering || call != call_) return;
  answer_left_ = is_head_ ? 0 : response.body_bytes.value_or(0);
  if (answer_left_ == 0) forget_call();
  if (body_left_ > 0) keep_alive_ = false;  // nobody reads the rest
  if (response.sender == HttpResponse::Sender::User && !is_exchanging()) set_standing(Standing::Authenticated);
  if (response.sender == HttpResponse::Sender::Stranger && answer_left_ == 0) {
    end_exchange();
    set_standing(Standing::Unknown);
    if (delays(response)) return;
  }
  respond(response);
}

void HttpConnection::write_body(CallId call, BodyPiece piece) {
  if (phase_ != Phase::Writing || call != call_) return;
  out_piece_ = std::move(piece);
  const auto* in_memory = std::get_if<std::shared_ptr<const std::string>>(&out_piece_);
  const std::uint64_t bytes = in_memory != nullptr ? (*in_memory)->size() : std::get<FilePart>(out_piece_).bytes;
  answer_left_ -= std::min(answer_left_, bytes);
  enter(Phase::Writing, ms(server_.config_.limits.exchange_idle_ms));
  if (in_memory == nullptr) return send_file();
  asio::async_write(stream_, asio::buffer(**in_memory),
                    [self = shared_from_this()](ErrorCode error, std::size_t) { self->on_written(error); });
}

// As much as the socket takes, then the rest.
void HttpConnection::send_file() {
  auto& part = std::get<FilePart>(out_piece_);
  while (part.bytes > 0) {
    auto offset = static_cast<off_t>(part.offset);
    const ssize_t sent = ::sendfile(stream_.socket().native_handle(), part.descriptor, &offset, part.bytes);
    if (sent < 0 && errno == EINTR) continue;
    if (sent < 0 && errno == EAGAIN) {
      return stream_.socket().async_wait(asio::socket_base::wait_write, [self = shared_from_this()](ErrorCode error) {
        if (error) return self->on_written(error);
        if (self->phase_ == Phase::Writing) self->send_file();
      });
    }
    if (sent <= 0) return on_written(sent < 0 ? ErrorCode(errno, boost::system::system_category()) : asio::error::eof);
    part.offset += static_cast<std::uint64_t>(sent);
    part.bytes -= static_cast<std::uint64_t>(sent);
    enter(Phase::Writing, ms(server_.config_.limits.exchange_idle_ms));
  }
  on_written({});
}

void HttpConnection::forget_call() {
  server_.calls_.erase(call_.value());
  call_ = CallId();
}

void HttpConnection::end_exchange() {
  if (!is_exchanging()) return;
  file_claim_.reset();
  if (call_) forget_call();
  set_standing(Standing::Unknown);
  body_left_ = answer_left_ = 0;
  body_ = {};
  const Limits& limits = server_.config_.limits;
  stream_.set_read_rate(limits.socket_read_burst_bytes, limits.socket_read_bytes_per_s);
}

}  // namespace chasqui
