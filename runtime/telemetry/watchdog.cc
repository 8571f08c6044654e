#include "runtime/telemetry/watchdog.h"

#include <systemd/sd-daemon.h>

#include <boost/asio/post.hpp>
#include <utility>

namespace chasqui {

namespace asio = boost::asio;

Watchdog::Watchdog(std::vector<asio::io_context*> loops) : loops_(std::move(loops)), timer_(*loops_.front()) {
  std::uint64_t longest_us = 0;
  if (sd_watchdog_enabled(0, &longest_us) > 0) {
    interval_ = std::chrono::microseconds(longest_us / 3);
    ask();
  }
}

void Watchdog::ask() {
  answers_ = std::make_shared<std::size_t>(0);
  for (asio::io_context* loop : loops_) {
    asio::post(*loop, [first = loops_.front(), wanted = loops_.size(), answers = answers_] {
      asio::post(*first, [wanted, answers] {
        if (++*answers == wanted) {
          sd_notify(0, "WATCHDOG=1");
        }
      });
    });
  }
  timer_.expires_after(interval_);
  timer_.async_wait([this](const boost::system::error_code& cancelled) {
    if (!cancelled) {
      ask();
    }
  });
}

}  // namespace chasqui
