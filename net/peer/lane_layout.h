// How many lanes a peer link has, which thread serves each lane, and which lane carries a frame.
//
// A link's connections are numbered. Number 0 is the main connection, on the first thread. A link has either no lanes,
// and the main connection carries everything, or at least two: the last lane carries file transfers, and the others
// carry all remaining frames. Only the number of lanes is negotiated. Each side decides the rest for itself.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "net/peer/peer_queue.h"

namespace chasqui {

// Returns the number of lanes that a process offers to each of its `peers`. One thread offers none. Otherwise there
// are about four lanes per thread for all peers together, at least one per peer and at most one per peer and thread,
// plus the lane for files.
[[nodiscard]] std::uint32_t lanes_wanted(std::size_t threads, std::size_t peers);

// Returns true for a serialized peer.PeerFrame that the runtime handles (BlobFrame in core/io.h). The core relies on
// the order of all other frames between two core nodes, including the chunks of a snapshot.
[[nodiscard]] bool is_file_transfer(std::string_view frame);

struct LaneLayout {
  std::size_t lanes = 0;
  std::size_t threads = 1;    // of this process
  std::size_t peer_rank = 0;  // the peer's position among all peers, so that successive peers use different threads

  // `lane` is from 1 to `lanes`.
  [[nodiscard]] std::size_t thread_of(std::size_t lane) const;
  // Returns the connection for `mail`. It depends only on the sender and on is_file_transfer(). A thread that serves a
  // lane sends its own frames on it.
  [[nodiscard]] std::size_t connection_for(const PeerMail& mail) const;
};

}  // namespace chasqui
