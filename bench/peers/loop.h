// The event loop and the loopback connections of bench_peers.
//
// They use epoll directly, because the minimal broker must show the cost of the kernel alone. Output is buffered until
// Loop::flush, so a connection makes at most one write per turn. Any error invalidates the measurement, and therefore
// ends the process through fail().
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace chasqui::bench::peers {

using Clock = std::chrono::steady_clock;

// Prints the problem and exits with 1.
[[noreturn]] void fail(const std::string& problem);
// Returns the result of a system call, or fails with errno if it is negative.
int checked(int result, const char* action);

// Both return a TCP socket on 127.0.0.1.
[[nodiscard]] int listen_on(std::uint16_t port);
[[nodiscard]] int connect_to(std::uint16_t port);

// The loop keeps pointers to its watchers, so they must live for as long as it runs.
class Watcher {
 public:
  virtual ~Watcher() = default;
  virtual void on_events(std::uint32_t events) = 0;
};

class Connection;

class Loop {
 public:
  Loop();
  Loop(const Loop&) = delete;
  Loop& operator=(const Loop&) = delete;
  ~Loop();

  void watch(int descriptor, Watcher& watcher);
  void schedule(Clock::time_point time, std::function<void()> action) { timers_.emplace(time, std::move(action)); }

  // Waits for input or a timer, at most until `deadline`, and runs the handlers.
  void poll(std::optional<Clock::time_point> deadline);
  // Writes the buffered output of all connections.
  void flush();

  void run_until(Clock::time_point time);
  // Runs until `remaining` returns 0. If its result does not change for 60 s, fails with that number and `problem`.
  void wait(const std::function<std::size_t()>& remaining, const char* problem);

 private:
  friend class Connection;

  int epoll_;
  std::multimap<Clock::time_point, std::function<void()>> timers_;
  std::vector<Connection*> unflushed_;
  std::vector<char> read_buffer_;
};

class Connection : public Watcher {
 public:
  static constexpr std::size_t buffer_bytes_max = 16 << 20;  // in each direction

  explicit Connection(Loop& loop) : loop_(loop) {}
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;
  ~Connection() override;

  // Takes ownership of a connected socket. A connection can be opened again after it has closed.
  void open(int descriptor);
  [[nodiscard]] bool is_open() const { return descriptor_ >= 0; }
  void write(std::string_view bytes);

 protected:
  // Handles the first frame of `input` and returns its size, or returns 0 if that frame is incomplete.
  virtual std::size_t on_frame(std::string_view input) = 0;
  virtual void on_closed() = 0;

  // Discards the buffers and calls on_closed.
  void close();
  [[nodiscard]] Loop& loop() const { return loop_; }

 private:
  friend class Loop;

  void on_events(std::uint32_t events) override;
  void read();
  void flush();

  Loop& loop_;
  int descriptor_ = -1;
  bool is_blocked_ = false;  // the socket's buffer is full, and the loop waits for EPOLLOUT
  std::string input_;
  std::string output_;
};

}  // namespace chasqui::bench::peers
