#include "net/http/turned_away.h"

#include <boost/asio/buffer.hpp>
#include <chrono>
#include <string>

#include "net/clock.h"

namespace chasqui {

void TurnedAway::tell(Socket socket, const HttpResponse& response) {
  const std::string answer = serialized(response, false);
  ErrorCode error;
  socket.non_blocking(true, error);
  if (!error) socket.send(boost::asio::buffer(answer), 0, error);  // a new socket has room for all of it
  if (!error) socket.shutdown(Socket::shutdown_send, error);
  if (error) return;
  if (open_.size() >= open_max) open_.pop_front();
  while (open_.size() >= open_over_budget_max && !descriptors_->has_room_for_connection()) open_.pop_front();
  open_.emplace_back(mono_now() + open_for, std::move(socket), descriptors_);
  close_later();
}

void TurnedAway::close_later() {
  if (open_.empty() || is_armed_) return;
  is_armed_ = true;
  timer_.expires_after(std::chrono::nanoseconds((open_.front().until - mono_now()).ns));
  timer_.async_wait([this](ErrorCode cancelled) {
    if (cancelled) return;
    is_armed_ = false;
    while (!open_.empty() && open_.front().until <= mono_now()) open_.pop_front();
    close_later();
  });
}

}  // namespace chasqui
