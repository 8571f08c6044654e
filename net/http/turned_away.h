// Sockets that are told when to come again before anything is read from them: in plain text also where TLS is spoken,
// since a handshake is what costs most when thousands come back at once.
//
// Each stays open for a moment after its answer, or the reset that follows bytes nobody read could overtake it.
#pragma once

#include <boost/asio/io_context.hpp>
#include <cstddef>
#include <deque>
#include <memory>
#include <utility>

#include "core/base/now.h"
#include "net/http/descriptor_budget.h"
#include "net/http/problem.h"
#include "net/tls/stream.h"

namespace chasqui {

class TurnedAway {
 public:
  TurnedAway(boost::asio::io_context& io, std::shared_ptr<DescriptorBudget> descriptors)
      : descriptors_(std::move(descriptors)), timer_(io.get_executor()) {}

  void tell(Socket socket, const HttpResponse& response);
  void close_all() { open_.clear(); }

 private:
  static constexpr std::size_t open_max = 4096;  // above: the oldest is closed
  static constexpr std::size_t open_over_budget_max = 4;
  static constexpr Duration open_for = seconds(3);

  struct Open {
    Open(MonoTime time, Socket open, std::shared_ptr<DescriptorBudget> budget)
        : until(time), socket(std::move(open)), claim(std::move(budget)) {}
    MonoTime until;
    Socket socket;
    DescriptorBudget::Claim claim;
  };

  void close_later();

  std::shared_ptr<DescriptorBudget> descriptors_;
  std::deque<Open> open_;  // oldest first
  Timer timer_;
  bool is_armed_ = false;
};

}  // namespace chasqui
