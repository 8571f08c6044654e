// Tells systemd that all threads of a process turn, as long as they do (WatchdogSec= of its unit): a server that hangs
// is then started again.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <cstddef>
#include <memory>
#include <vector>

namespace chasqui {

class Watchdog {
 public:
  // `loops`: of the threads; the first one's has the timer. Does nothing where nobody asks for it.
  explicit Watchdog(std::vector<boost::asio::io_context*> loops);

 private:
  void ask();

  std::vector<boost::asio::io_context*> loops_;
  boost::asio::steady_timer timer_;
  std::chrono::microseconds interval_{0};
  std::shared_ptr<std::size_t> answers_;  // to the last question; on the first loop
};

}  // namespace chasqui
