// Why a running process turns all clients away. Its replicas, its health routes and its admin socket keep working.
#pragma once

#include <cstdint>

namespace chasqui {

enum class Withdrawal : std::uint8_t { None, Forming, CheckingData, WrongData, DiskHung };

// Whether it is a fault, and not a step of the start.
[[nodiscard]] constexpr bool is_lasting(Withdrawal why) {
  return why == Withdrawal::WrongData || why == Withdrawal::DiskHung;
}

// Anyone can read this text.
[[nodiscard]] constexpr const char* withdrawal_reason(Withdrawal why) {
  switch (why) {
    case Withdrawal::Forming: return "the new cluster is waiting for all of its nodes to start";
    case Withdrawal::CheckingData: return "the node is comparing its data with the backup";
    case Withdrawal::WrongData: return "the node has the wrong data, and is waiting for its operator";
    case Withdrawal::DiskHung: return "the node's disk does not respond";
    case Withdrawal::None: break;
  }
  return "";
}

}  // namespace chasqui
