// Persist before send (consensus.md, rule 1): a message waits until every hard state (term, vote) written before it is
// synced. A vote that is sent and then forgotten could be given twice. Order is kept (rule 22).
//
// Bounded: above `waiting_max` the newest is dropped, as a lossy network might.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <utility>
#include <vector>

#include "core/base/check.h"
#include "proto/peer.pb.h"

namespace chasqui::replica {

class SendFence {
 public:
  static constexpr std::size_t waiting_max = 1024;

  void raise(std::uint64_t write) {  // what is sent from now on waits for this write
    CHASQUI_ASSERT(write >= fence_, "writes are numbered in their order");
    fence_ = write;
  }

  [[nodiscard]] bool is_raised(std::uint64_t synced) const { return fence_ > synced; }

  void send(peer::RaftMessage message, std::uint64_t synced, std::vector<peer::RaftMessage>& out) {
    if (waiting_.empty() && !is_raised(synced)) {
      out.push_back(std::move(message));
    } else if (waiting_.size() < waiting_max) {
      waiting_.push_back({fence_, std::move(message)});
    }
  }

  void release(std::uint64_t synced, std::vector<peer::RaftMessage>& out) {
    while (!waiting_.empty() && waiting_.front().fence <= synced) {
      out.push_back(std::move(waiting_.front().message));
      waiting_.pop_front();
    }
  }

  // `given`, `synced`: writes.
  void check_invariants(std::uint64_t given, std::uint64_t synced) const {
    CHASQUI_ASSERT(fence_ <= given, "what is waited for was given to the disk");
    CHASQUI_ASSERT(waiting_.size() <= waiting_max, "one more is lost");
    CHASQUI_ASSERT(waiting_.empty() || waiting_.front().fence > synced, "what need not wait has left");
    CHASQUI_ASSERT(waiting_.empty() || waiting_.front().fence <= waiting_.back().fence, "messages keep their order");
  }

 private:
  struct Waiting {
    std::uint64_t fence = 0;
    peer::RaftMessage message;
  };
  std::uint64_t fence_ = 0;      // the number of the last write with a term or vote; only grows
  std::deque<Waiting> waiting_;  // in the order of sending; each waits for the write `fence`
};

}  // namespace chasqui::replica
