// Sockets that are told when to come again before anything is read from them: in plain text also where TLS is spoken,
// since a handshake is what costs most when thousands come back at once.
//
// Each stays open for a moment after its answer, or the reset that follows bytes nobody read could overtake it.
#pragma once

#include <boost/asio/io_context.hpp>
#include <cstddef>
#include <deque>
#include <utility>

#include "core/base/now.h"
#include "net/tls/stream.h"

namespace chasqui {

class TurnedAway {
 public:
  explicit TurnedAway(boost::asio::io_context& io) : timer_(io.get_executor()) {}

  void tell(Socket socket, Duration come_after);
  void close_all() { open_.clear(); }

 private:
  static constexpr std::size_t open_max = 4096;  // above: the oldest is closed
  static constexpr Duration open_for = seconds(3);

  void close_later();

  std::deque<std::pair<MonoTime, Socket>> open_;  // by when each is closed
  Timer timer_;
  bool is_armed_ = false;
};

}  // namespace chasqui
