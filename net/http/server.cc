#include "net/http/server.h"

#include <sys/socket.h>

#include <algorithm>
#include <cerrno>

#include "absl/strings/str_cat.h"
#include "net/clock.h"
#include "net/http/http.h"
#include "net/http/websocket.h"

namespace chasqui {

namespace asio = boost::asio;

Server::Server(asio::io_context& io, ServerConfig config, ServerOwner& owner)
    : io_(io),
      config_(std::move(config)),
      owner_(owner),
      acceptor_(io.get_executor()),
      accept_timer_(io.get_executor()),
      timer_(io.get_executor()),
      handshakes_(config_.limits.tls_handshakes_per_s, config_.limits.tls_handshakes_per_s),
      turned_away_(io, config_.descriptors) {}

Server::~Server() = default;

namespace {

absl::Status cannot_listen(const Endpoint& endpoint, const ErrorCode& error) {
  return absl::UnavailableError(
      absl::StrCat("cannot listen on ", endpoint_text(endpoint), ": ", error.message(),
                   error == asio::error::access_denied
                       ? ": grant CAP_NET_BIND_SERVICE, or choose a port of 1024 or above"
                       : ": choose another address with --listen, or stop the process that is using this one"));
}

}  // namespace

absl::Status check_free(asio::io_context& io, const Endpoint& endpoint) {
  ErrorCode error;
  asio::ip::tcp::acceptor probe(io);
  probe.open(endpoint.protocol(), error);
  if (!error) {
    probe.set_option(asio::socket_base::reuse_address(true), error);
  }
  if (!error) {
    probe.bind(endpoint, error);
  }
  return error ? cannot_listen(endpoint, error) : absl::OkStatus();
}

absl::Status Server::listen(const Endpoint& endpoint, bool is_shared) {
  ErrorCode error;
  acceptor_.open(endpoint.protocol(), error);
  if (!error) {
    acceptor_.set_option(asio::socket_base::reuse_address(true),
                         error);  // else a restart waits a minute for old sockets
  }
  if (!error && is_shared) {
    const int on = 1;
    if (setsockopt(acceptor_.native_handle(), SOL_SOCKET, SO_REUSEPORT, &on, sizeof on) != 0) {
      error = ErrorCode(errno, asio::error::get_system_category());
    }
  }
  if (!error) {
    acceptor_.bind(endpoint, error);
  }
  if (!error) {
    acceptor_.listen(asio::socket_base::max_listen_connections, error);
  }
  if (!error) {
    acceptor_.non_blocking(true, error);
  }
  if (!error) {  // otherwise Asio's accept() blocks after an aborted connection, even in non-blocking mode
    acceptor_.set_option(asio::socket_base::enable_connection_aborted(true), error);
  }
  if (error) {
    return cannot_listen(endpoint, error);
  }
  accept();
  return absl::OkStatus();
}

Endpoint Server::endpoint() const {
  ErrorCode ignored;
  return acceptor_.local_endpoint(ignored);
}

void Server::replace(HttpConnection& connection, std::shared_ptr<WebSocketSession> by) {
  forget(connection);
  sessions_.emplace(by->number(), std::move(by));
}

// The claim bounds the connections that wait for this thread.
void Server::adopt(Stream stream, const Address& address) {
  stream.rewind_and_move(io_.get_executor());
  auto claim = std::make_unique<DescriptorBudget::Claim>(config_.descriptors);
  asio::post(io_, [this, address, stream = std::move(stream), claim = std::move(claim)]() mutable {
    const auto session = std::make_shared<WebSocketSession>(*this, ++next_connection_, address, std::move(stream));
    sessions_.emplace(session->number(), session);
    session->resume();
  });
}

void Server::forget(HttpConnection& connection) {
  cancel_wake(connection);
  https_.erase(connection.number());
}

void Server::forget(WebSocketSession& session) {
  cancel_wake(session);
  sessions_.erase(session.number());
}

void Server::abandon(CallId call) {
  if (calls_.erase(call.value()) != 0) {
    owner_.on_call_abandoned(call);
  }
}

bool Server::is_named(std::string_view origin) const {
  return std::ranges::find(config_.origins, origin) != config_.origins.end() ||
         std::ranges::find(config_.addresses, origin) != config_.addresses.end();
}

void Server::stop_accepting() {
  is_stopping_ = true;
  ErrorCode ignored;
  acceptor_.close(ignored);
  accept_timer_.cancel();
  turned_away_.close_all();
  const auto open = https_;  // a copy: they leave the map as they end
  for (const auto& [number, connection] : open) {
    connection->finish();
  }
}

void Server::close_sessions(const std::string& reason) {
  for (const auto& [number, session] : sessions_) {
    session->close(boost::beast::websocket::close_code::going_away, reason);
  }
}

void Server::abort_all() {
  const auto https = https_;
  for (const auto& [number, connection] : https) {
    connection->abort();
  }
  const auto sessions = sessions_;
  for (const auto& [number, session] : sessions) {
    session->abort();
  }
}

void Server::send(SessionId session, std::string bytes) {
  if (const auto found = sessions_.find(session.value()); found != sessions_.end()) {
    found->second->send(std::move(bytes));
  }
}

void Server::close(SessionId session, std::uint16_t code, std::string reason) {
  if (const auto found = sessions_.find(session.value()); found != sessions_.end()) {
    found->second->close(code, std::move(reason));
  }
}

void Server::set_reading(SessionId session, bool on) {
  if (const auto found = sessions_.find(session.value()); found != sessions_.end()) {
    found->second->set_reading(on);
  }
}

std::shared_ptr<HttpConnection> Server::connection_of(CallId call) const {
  const auto found = calls_.find(call.value());
  const auto connection = found == calls_.end() ? https_.end() : https_.find(found->second);
  return connection == https_.end() ? nullptr : connection->second;
}

void Server::answer(CallId call, const HttpResponse& response) {
  if (const auto connection = connection_of(call)) connection->answer(call, response);
}

void Server::admit_body(CallId call, UserId user) {
  if (const auto connection = connection_of(call)) connection->admit_body(call, user);
}

void Server::hold(CallId call, Duration wait) {
  if (const auto connection = connection_of(call)) connection->hold(call, wait);
}

void Server::set_route(CallId call, std::string_view pattern) {
  if (const auto connection = connection_of(call)) connection->set_route(pattern);
}

void Server::read_body(CallId call) {
  if (const auto connection = connection_of(call)) connection->read_body(call);
}

void Server::write_body(CallId call, BodyPiece piece) {
  if (const auto connection = connection_of(call)) connection->write_body(call, std::move(piece));
}

void Server::cut(CallId call) {
  if (const auto connection = connection_of(call)) connection->abort();
}

void Server::flush_later(SessionId session) {
  lingering_.push_back(session);
  if (lingering_.size() > 1) return;
  linger_timer_.expires_after(std::chrono::milliseconds(config_.limits.write_linger_ms));
  linger_timer_.async_wait([this](ErrorCode cancelled) {
    if (cancelled) return;
    to_flush_.insert(to_flush_.end(), lingering_.begin(), lingering_.end());
    lingering_.clear();
  });
}

void Server::flush(bool held, bool is_saturated) {
  // A busy group would otherwise cost one system call per message and member.
  constexpr std::size_t many_sessions = 32;
  const bool is_busy = is_saturated && to_flush_.size() >= many_sessions;
  const MonoTime now = is_busy ? mono_now() : MonoTime();
  // By index: a flush may end a session, which may ask for more.
  for (std::size_t i = 0; i < to_flush_.size(); i++) {
    if (const auto found = sessions_.find(to_flush_[i].value()); found != sessions_.end()) {
      const auto kept = found->second;
      if (is_busy && kept->starts_lingering(now)) {
        flush_later(to_flush_[i]);
      } else {
        kept->flush();
      }
    }
  }
  to_flush_.clear();
  if (held) {
    return;
  }
  for (std::size_t i = 0; i < to_read_.size(); i++) {
    if (const auto found = sessions_.find(to_read_[i].value()); found != sessions_.end()) {
      const auto kept = found->second;
      kept->read();
    }
  }
  to_read_.clear();
}

std::uint64_t Server::close_ms_max() const {
  constexpr std::uint64_t stopping_ms_max = 500;
  const std::uint64_t usual = config_.limits.close_ms_max;
  return is_stopping_ ? std::min(usual, stopping_ms_max) : usual;
}

void Server::wake_at(Connection& connection, MonoTime time) {
  if (time >= connection.wake_) {
    return;
  }
  cancel_wake(connection);
  connection.wake_ = time;
  wakes_.emplace(time, connection.number());
  arm_timer();
}

void Server::cancel_wake(Connection& connection) {
  if (connection.wake_ != MonoTime::never()) {
    wakes_.erase({connection.wake_, connection.number()});
    connection.wake_ = MonoTime::never();
  }
}

void Server::arm_timer() {
  const MonoTime first = wakes_.empty() ? MonoTime::never() : wakes_.begin()->first;
  if (first >= timer_armed_) {
    return;  // it rings early enough, and looks again then
  }
  timer_armed_ = first;
  timer_.expires_after(std::chrono::nanoseconds(std::max<std::int64_t>((first - mono_now()).ns, 0)));
  timer_.async_wait([this](ErrorCode cancelled) {
    if (!cancelled) {
      on_timer();
    }
  });
}

void Server::on_timer() {
  timer_armed_ = MonoTime::never();
  const MonoTime now = mono_now();
  while (!wakes_.empty() && wakes_.begin()->first <= now) {
    const std::uint64_t number = wakes_.begin()->second;
    std::shared_ptr<Connection> connection;
    if (const auto http = https_.find(number); http != https_.end()) {
      connection = http->second;
    } else if (const auto session = sessions_.find(number); session != sessions_.end()) {
      connection = session->second;
    } else {
      wakes_.erase(wakes_.begin());
      continue;
    }
    cancel_wake(*connection);
    // Never the same instant again: a check that moves nothing must not keep us here.
    wake_at(*connection, std::max(connection->check(now), now + milliseconds(1)));
  }
  arm_timer();
}

}  // namespace chasqui
