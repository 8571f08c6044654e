// Delivered and read marks of members, on their way into the log of the conversation's shard.
//
// Many acks become one command: they merge by max until a background tick (the next one if a sender may be waiting for
// the receipt, and otherwise one within a second), and join any entry that leaves before. Each session that sent an ack
// receives the committed watermarks.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "core/base/background_tick.h"
#include "core/base/bounds.h"
#include "core/base/ids.h"
#include "core/base/now.h"
#include "proto/log.pb.h"

namespace chasqui::fanout {

struct AckOrigin {
  NodeId node;  // where its session is
  SessionId session;
  std::uint64_t request_id = 0;
};

struct DueMark {
  log::Mark command;
  std::vector<AckOrigin> origins;
};

class Marks {
 public:
  Marks(const Limits& limits, ShardTick tick) : limits_(limits), tick_(tick) {}

  // False: no room; the device says it again.
  bool add(const ConversationId& conversation, UserId user, Seq delivered, Seq read, HistoryEpoch epoch,
           AckOrigin origin, bool somebody_looks, Now now, bool read_is_private = false);
  // What is due, at most `most`; `at_once`: all that waits.
  void take(Now now, bool at_once, std::size_t most, std::vector<DueMark>& due);
  [[nodiscard]] MonoTime next_deadline() const { return waiting_.empty() ? MonoTime::never() : due_at_; }
  [[nodiscard]] std::size_t size() const { return waiting_.size(); }

  void check_invariants() const;

  static constexpr std::size_t waiting_max = 16'384;
  static constexpr std::size_t origins_max = 16;  // of one mark: sessions of one user; the oldest are forgotten

 private:
  const Limits& limits_;
  ShardTick tick_;
  std::map<std::pair<ConversationId, UserId>, DueMark> waiting_;  // not proposed yet; at most waiting_max
  MonoTime due_at_ = MonoTime::never();  // when the shortest linger ends; never() exactly if none waits
};

}  // namespace chasqui::fanout
