// The Ack frames that this gateway has forwarded, and for which it has seen no Acked.
//
// Clients repeat an Ack too, but back off to 30 s, or to their ping interval. The gateway repeats it sooner, so that
// the receipt follows shortly after a fault. A refused Ack gets no response, so the attempts are limited.
#pragma once

#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "core/gateway/gateway.h"
#include "core/router/router.h"

namespace chasqui {

class PendingAcks {
 public:
  static constexpr std::size_t acks_max = 65'536;  // further ones are repeated only by their clients
  static constexpr std::size_t repeats_per_second_max = 4'096;
  static constexpr Duration repeat_after = seconds(3);
  static constexpr std::uint8_t repeats_max = 10;  // time without a leader does not count

  // Replaces the session's previous Ack for that conversation.
  void add(Now now, const gateway::Request& request);
  void confirmed(SessionId session, std::uint64_t request_id, const client::Acked& acked);
  // Returns the requests to forward again, with their shards. Forgets those of closed sessions.
  [[nodiscard]] std::vector<std::pair<ShardId, gateway::Request>> take_due(Now now, const router::Router& router,
                                                                           const gateway::Gateway& gateway);

  [[nodiscard]] MonoTime next_deadline() const { return acks_.empty() ? MonoTime::never() : sweep_due_; }
  [[nodiscard]] std::size_t memory_bytes() const { return acks_.size() * 120; }

 private:
  struct Pending {
    UserId user;
    DeviceId device;
    std::uint64_t request_id = 0;
    std::uint64_t delivered = 0;
    std::uint64_t read = 0;
    MonoTime due;
    std::uint32_t history_epoch = 0;
    bool read_is_private = false;
    std::uint8_t repeats = 0;
  };

  absl::btree_map<std::pair<SessionId, ConversationId>, Pending> acks_;
  MonoTime sweep_due_;
};

}  // namespace chasqui
