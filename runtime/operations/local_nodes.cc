#include "runtime/operations/local_nodes.h"

#include <algorithm>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <utility>

#include "net/clock.h"

namespace chasqui {

std::size_t LocalNodes::peers() const {
  return static_cast<std::size_t>(std::ranges::count(plan_.others, false, &PeerProcess::is_removed));
}

std::vector<boost::asio::io_context*> LocalNodes::loops() const {
  std::vector<boost::asio::io_context*> loops;
  for (const auto& reactor : reactors_) loops.push_back(&reactor->io());
  return loops;
}

void LocalNodes::at_each(std::function<void(Reactor&)> visit, std::function<void()> done, std::size_t place) const {
  if (place == reactors_.size()) {
    return boost::asio::post(first().io(), std::move(done));
  }
  boost::asio::post(reactors_[place]->io(), [this, visit = std::move(visit), done = std::move(done), place]() mutable {
    visit(*reactors_[place]);
    at_each(std::move(visit), std::move(done), place + 1);
  });
}

void LocalNodes::after(Duration delay, std::function<void()> then) const {
  const auto timer = std::make_shared<boost::asio::steady_timer>(first().io(), std::chrono::nanoseconds(delay.ns));
  timer->async_wait([timer, then = std::move(then)](ErrorCode) { then(); });
}

void LocalNodes::when(std::function<bool()> is_so, MonoTime until, std::function<void()> then) const {
  if (is_so() || mono_now() >= until) {
    return then();
  }
  after(milliseconds(20),
        [this, until, is_so = std::move(is_so), then = std::move(then)] { when(is_so, until, then); });
}

}  // namespace chasqui
