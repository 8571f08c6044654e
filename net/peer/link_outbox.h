// The frames that wait for one peer process, sorted by the connection that will carry them (lane_layout.h).
//
// Any thread may call any function. All connections share the bounds of one PeerQueue. While the peer has no link, or
// a link without lanes, everything waits for the main connection. When lanes come or go, the waiting frames move to
// their new connection and keep their order.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <vector>

#include "core/base/now.h"
#include "net/peer/lane_layout.h"
#include "net/peer/peer_queue.h"

namespace chasqui {

class PeerLane;

class LinkOutbox {
 public:
  using Lanes = std::vector<std::shared_ptr<PeerLane>>;

  explicit LinkOutbox(PeerQueue::Bounds bounds) : queue_(bounds) {}

  // Queues `mail`, or drops it if the outbox is full or closed. Returns the lane that the caller must flush, or null
  // for the main connection. Returns nullopt if a flush is already due: a connection is returned only once until its
  // next take().
  [[nodiscard]] std::optional<std::shared_ptr<PeerLane>> push(PeerMail mail);
  // Removes frames for one write. `lane` is null for connection 0. A lane that was detached gets nothing.
  [[nodiscard]] std::vector<PeerMail> take(std::size_t connection, const PeerLane* lane);
  // Reports that a flush found no main connection, so that the next push() asks for another flush.
  void flush_failed();

  // Starts a link. The caller must then flush each of its connections.
  void attach(const LaneLayout& layout, Lanes lanes);
  // Ends a link. The frames stay queued.
  void detach();
  // Detaches and returns true if nothing is queued, and nothing was taken for `idle`.
  [[nodiscard]] bool detach_if_idle(Duration idle);

  void set_closed(bool is_closed);
  void clear();

  struct State {
    std::uint64_t bytes = 0;
    std::uint64_t dropped_frames = 0;
    MonoTime last_taken;  // or else the start of the latest link
  };
  [[nodiscard]] State state() const;

 private:
  void set_lanes(const LaneLayout& layout, Lanes lanes);  // with the mutex held

  mutable std::mutex mutex_;
  PeerQueue queue_;
  LaneLayout layout_;
  Lanes lanes_;                                            // lane 1 is first
  std::vector<bool> is_flush_due_ = std::vector<bool>(1);  // by connection
  MonoTime last_taken_;
  bool is_closed_ = false;
};

}  // namespace chasqui
