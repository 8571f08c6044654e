// Polls sockets and timers, and buffers the input and output of connections.
#include "bench/peers/loop.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <utility>

#include "absl/strings/str_cat.h"

namespace chasqui::bench::peers {
namespace {

// Creates a socket, and passes it to bind or connect with a loopback address.
int loopback_socket(std::uint16_t port, int (*attach)(int, const sockaddr*, socklen_t), const char* action) {
  const int descriptor = checked(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0), "create a socket");
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(port);
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  if (attach(descriptor, reinterpret_cast<const sockaddr*>(&address), sizeof address) < 0) {
    const char* reason = std::strerror(errno);
    fail(absl::StrCat("cannot ", action, " 127.0.0.1:", port, ": ", reason));
  }
  return descriptor;
}

void set_interest(int epoll, int operation, int descriptor, Watcher& watcher, std::uint32_t events) {
  epoll_event event{.events = events, .data = {.ptr = &watcher}};
  checked(::epoll_ctl(epoll, operation, descriptor, &event), "watch a socket");
}

}  // namespace

void fail(const std::string& problem) {
  std::fprintf(stderr, "bench_peers: %s\n", problem.c_str());
  std::exit(1);
}

int checked(int result, const char* action) {
  if (result < 0) fail(absl::StrCat("cannot ", action, ": ", std::strerror(errno)));
  return result;
}

int listen_on(std::uint16_t port) {
  const int descriptor = loopback_socket(port, ::bind, "bind");
  checked(::listen(descriptor, SOMAXCONN), "listen");
  return descriptor;
}

int connect_to(std::uint16_t port) {
  return loopback_socket(port, ::connect, "connect to");
}

Loop::Loop() : epoll_(checked(::epoll_create1(EPOLL_CLOEXEC), "create an epoll instance")), read_buffer_(1 << 16) {}

Loop::~Loop() {
  ::close(epoll_);
}

void Loop::watch(int descriptor, Watcher& watcher) {
  set_interest(epoll_, EPOLL_CTL_ADD, descriptor, watcher, EPOLLIN);
}

void Loop::poll(std::optional<Clock::time_point> deadline) {
  if (!timers_.empty()) deadline = std::min(deadline.value_or(Clock::time_point::max()), timers_.begin()->first);
  timespec timeout{};
  if (deadline) {
    const std::int64_t ns = std::max<std::int64_t>(std::chrono::nanoseconds(*deadline - Clock::now()).count(), 0);
    timeout = {.tv_sec = ns / 1'000'000'000, .tv_nsec = ns % 1'000'000'000};
  }
  std::array<epoll_event, 256> events;
  const int count = ::epoll_pwait2(epoll_, events.data(), events.size(), deadline ? &timeout : nullptr, nullptr);
  if (count < 0 && errno == EINTR) return;
  checked(count, "poll with epoll_pwait2, which needs Linux 5.11");
  for (std::size_t i = 0; std::cmp_less(i, count); ++i) {
    static_cast<Watcher*>(events[i].data.ptr)->on_events(events[i].events);
  }
  for (const auto now = Clock::now(); !timers_.empty() && timers_.begin()->first <= now;) {
    timers_.extract(timers_.begin()).mapped()();
  }
}

void Loop::flush() {
  for (Connection* connection : unflushed_) connection->flush();
  unflushed_.clear();
}

void Loop::run_until(Clock::time_point time) {
  for (flush(); Clock::now() < time; flush()) poll(time);
}

void Loop::wait(const std::function<std::size_t()>& remaining, const char* problem) {
  constexpr std::chrono::seconds patience{60};
  Clock::time_point deadline;
  std::size_t previous = 0;
  while (const std::size_t count = remaining()) {
    if (count != std::exchange(previous, count)) deadline = Clock::now() + patience;
    if (Clock::now() > deadline) fail(absl::StrCat(count, " ", problem));
    flush();
    poll(deadline);
  }
}

Connection::~Connection() {
  if (is_open()) ::close(descriptor_);
}

void Connection::open(int descriptor) {
  descriptor_ = descriptor;
  const int on = 1;
  checked(::setsockopt(descriptor, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on), "set TCP_NODELAY");
  loop_.watch(descriptor, *this);
}

void Connection::write(std::string_view bytes) {
  if (output_.size() > buffer_bytes_max) fail("the other end of a connection has stopped reading: lower the rate");
  if (output_.empty()) loop_.unflushed_.push_back(this);
  output_ += bytes;
}

void Connection::close() {
  ::close(std::exchange(descriptor_, -1));
  is_blocked_ = false;
  input_.clear();
  output_.clear();
  on_closed();
}

void Connection::on_events(std::uint32_t events) {
  if ((events & EPOLLOUT) != 0) loop_.unflushed_.push_back(this);
  if ((events & (EPOLLIN | EPOLLHUP | EPOLLERR)) != 0) read();
}

void Connection::read() {
  std::vector<char>& buffer = loop_.read_buffer_;
  const ssize_t received = ::recv(descriptor_, buffer.data(), buffer.size(), MSG_DONTWAIT);
  if (received < 0 && errno == EAGAIN) return;
  if (received <= 0) return close();
  input_.append(buffer.data(), static_cast<std::size_t>(received));
  std::size_t consumed = 0;
  while (consumed < input_.size()) {
    const std::size_t size = on_frame(std::string_view(input_).substr(consumed));
    if (size == 0) break;
    consumed += size;
  }
  input_.erase(0, consumed);
  if (input_.size() > buffer_bytes_max) fail(absl::StrCat("received a frame of over ", buffer_bytes_max, " bytes"));
}

// A write to a broken connection is not reported here, because the next read fails too.
void Connection::flush() {
  if (output_.empty()) return;
  const ssize_t sent = ::send(descriptor_, output_.data(), output_.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
  if (sent > 0) output_.erase(0, static_cast<std::size_t>(sent));
  const bool was_blocked = std::exchange(is_blocked_, !output_.empty());
  if (was_blocked == is_blocked_) return;
  set_interest(loop_.epoll_, EPOLL_CTL_MOD, descriptor_, *this, is_blocked_ ? EPOLLIN | EPOLLOUT : EPOLLIN);
}

}  // namespace chasqui::bench::peers
