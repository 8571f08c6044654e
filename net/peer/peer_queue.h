// Frames that wait for a peer: in order, bounded, and Raft's kept longest (design_reference.md, Overload).
//
// Whatever is dropped may be: Raft sends again, and everything else is asked for again by whoever misses it. What stays
// keeps its order. The frames may be divided among several connections, which share the bounds.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/bounds.h"
#include "core/base/ids.h"
#include "core/base/levels.h"

namespace chasqui {

struct PeerMail {
  NodeId from;
  NodeId to;
  std::string bytes;  // a peer.PeerFrame
  // Instead of a frame: a word on `from`, which keeps its place among them and is never dropped.
  enum class Word : std::uint8_t { None, Reachable, Unreachable, Dead, Refused } word = Word::None;
  std::uint32_t level = levels::first;  // of a Reachable: the highest that its program applies
};

class PeerQueue {
 public:
  struct Bounds {
    std::uint64_t bytes_max = bounds::peer_queue_bytes_max;
    std::uint64_t raft_bytes_max = bounds::peer_queue_raft_bytes_max;
  };
  PeerQueue() = default;
  explicit PeerQueue(Bounds bounds) : bounds_(bounds) {}

  // Takes the frame, dropping older ones that are not Raft's if it is Raft's and there is no room. False: it was
  // dropped itself.
  bool push(PeerMail mail, std::size_t connection = 0);
  [[nodiscard]] bool is_empty() const { return bytes_ == 0; }
  [[nodiscard]] bool has_frames_for(std::size_t connection) const { return !mails_[connection].empty(); }
  [[nodiscard]] const PeerMail& front() const { return mails_[0].front(); }
  PeerMail pop(std::size_t connection = 0);
  // Changes the number of connections. Two frames that share a connection before and after keep their order.
  void regroup(std::size_t connections, const std::function<std::size_t(const PeerMail&)>& connection_for);
  void swap(PeerQueue& other) noexcept;  // exchanges the frames; both queues must have the same bounds
  void clear();  // counts nothing as dropped: the link is gone, and so is all that was under way

  [[nodiscard]] std::uint64_t bytes() const { return bytes_; }
  [[nodiscard]] std::uint64_t dropped() const { return dropped_; }  // frames, since the beginning

  // What a frame costs here: its bytes, and what holds them.
  [[nodiscard]] static std::uint64_t cost(const PeerMail& mail);

 private:
  void make_room(std::uint64_t bytes);

  Bounds bounds_;
  std::vector<std::deque<PeerMail>> mails_ = std::vector<std::deque<PeerMail>>(1);  // by connection
  std::uint64_t bytes_ = 0;
  std::uint64_t raft_bytes_ = 0;
  std::uint64_t dropped_ = 0;
};

// Is it a peer.PeerFrame with Raft messages? By its first byte: it has one field.
[[nodiscard]] bool is_raft(std::string_view frame);

}  // namespace chasqui
