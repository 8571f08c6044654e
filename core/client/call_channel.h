// Carries the latest signal of each device in a call to the other one, although frames are lost, repeated and
// reordered.
//
// A signal replaces the one before it, so there is no queue. It is repeated until the peer has acknowledged its number.
// Numbers follow the server's clock, so they still rise when another instance of the client resumes the call.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "core/base/now.h"
#include "proto/client.pb.h"

namespace chasqui::client {

class CallChannel {
 public:
  void set(std::string data, MonoTime now, WallTime server_time);
  void receive(const CallSignal& signal, MonoTime now);
  void on_connected(MonoTime now);

  // The peer's latest signal, once.
  [[nodiscard]] std::optional<std::string> take_received();
  // The frame that is due, without its addresses.
  [[nodiscard]] std::optional<CallSignal> next_frame(MonoTime now);
  [[nodiscard]] MonoTime next_deadline() const { return due_; }
  void check_invariants() const;

 private:
  std::string data_;
  std::uint64_t number_ = 0;
  std::uint64_t acknowledged_ = 0;
  MonoTime due_ = MonoTime::never();  // of `data_`; never once it is acknowledged
  MonoTime last_sent_;
  std::uint32_t attempts_ = 0;

  std::optional<std::string> received_;
  std::uint64_t received_number_ = 0;
  bool owes_acknowledgement_ = false;
};

}  // namespace chasqui::client
