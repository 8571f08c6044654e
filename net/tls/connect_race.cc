#include "net/tls/connect_race.h"

#include <algorithm>
#include <boost/asio/error.hpp>
#include <boost/asio/post.hpp>
#include <chrono>
#include <utility>

namespace chasqui {

namespace asio = boost::asio;

ConnectRace::Endpoints in_turns(const ConnectRace::Endpoints& endpoints) {
  ConnectRace::Endpoints sorted = endpoints;
  if (endpoints.empty()) return sorted;
  const bool first_is_v6 = endpoints.front().address().is_v6();
  const auto others = std::stable_partition(
      sorted.begin(), sorted.end(), [&](const auto& endpoint) { return endpoint.address().is_v6() == first_is_v6; });
  const ConnectRace::Endpoints kinds[] = {{sorted.begin(), others}, {others, sorted.end()}};
  sorted.clear();
  for (std::size_t i = 0; sorted.size() < endpoints.size(); ++i) {
    for (const ConnectRace::Endpoints& kind : kinds) {
      if (i < kind.size()) sorted.push_back(kind[i]);
    }
  }
  return sorted;
}

ConnectRace::ConnectRace(asio::io_context& io, Endpoints endpoints, Done done)
    : io_(io), endpoints_(in_turns(endpoints)), done_(std::move(done)), head_start_(io.get_executor()) {}

std::shared_ptr<ConnectRace> ConnectRace::start(asio::io_context& io, Endpoints endpoints, Done done) {
  const std::shared_ptr<ConnectRace> race(new ConnectRace(io, std::move(endpoints), std::move(done)));
  race->sockets_.reserve(race->endpoints_.size());
  asio::post(io, [race] { race->next(); });
  return race;
}

void ConnectRace::cancel() {
  done_ = nullptr;
  head_start_.cancel();
  sockets_.clear();
}

void ConnectRace::next() {
  if (!done_) return;
  if (failed_ == endpoints_.size()) {
    return end(first_error_ ? first_error_ : asio::error::host_not_found, Socket(io_.get_executor()));
  }
  if (sockets_.size() == endpoints_.size()) return;
  const std::size_t number = sockets_.size();
  sockets_.emplace_back(io_.get_executor());
  sockets_.back().async_connect(
      endpoints_[number], [self = shared_from_this(), number](ErrorCode error) { self->on_connected(number, error); });
  head_start_.expires_after(std::chrono::milliseconds(250));
  head_start_.async_wait([self = shared_from_this()](ErrorCode cancelled) {
    if (!cancelled) self->next();
  });
}

void ConnectRace::on_connected(std::size_t number, ErrorCode error) {
  if (!done_) return;
  if (!error) return end({}, std::move(sockets_[number]));
  if (!first_error_ || number == 0) first_error_ = error;
  ++failed_;
  next();  // at once; the timer of the one before is replaced
}

void ConnectRace::end(ErrorCode error, Socket socket) {
  const Done done = std::exchange(done_, nullptr);
  cancel();
  done(error, std::move(socket));
}

}  // namespace chasqui
