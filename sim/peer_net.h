// All links between the processes of a cluster, and what is cut between them: the state that world/peers.cc moves.
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <vector>

#include "core/base/hash_index.h"
#include "sim/peer_link.h"

namespace chasqui::sim {

class PeerNet {
 public:
  // `processes` of them. Not `on_demand`: each has a link to every other, and a queue of its own, from the start.
  PeerNet(std::uint32_t processes, bool on_demand)
      : count_(processes), of_process_(processes), cuts_(std::size_t{processes} * processes) {
    for (std::uint32_t a = 0; a < processes && !on_demand; ++a) {
      for (std::uint32_t b = a; b < processes; ++b) (void)between(a, b);
    }
  }

  [[nodiscard]] std::deque<PeerLink>& links() { return links_; }  // by number
  [[nodiscard]] std::uint32_t processes() const { return count_; }
  // The numbers of those with an end there.
  [[nodiscard]] std::vector<std::uint32_t> links_of(std::uint32_t process) const { return of_process_[process]; }
  // The link between two processes, in either order. nullptr: nobody has wanted it yet.
  [[nodiscard]] PeerLink* find(std::uint32_t a, std::uint32_t b) {
    PeerLink** link = by_ends_.find(key_of(a, b));
    return link == nullptr ? nullptr : *link;
  }
  [[nodiscard]] PeerLink& between(std::uint32_t a, std::uint32_t b) {
    if (PeerLink* link = find(a, b)) return *link;
    PeerLink& link = links_.emplace_back();
    link.ends = {std::min(a, b), std::max(a, b)};
    link.number = static_cast<std::uint32_t>(links_.size() - 1);
    by_ends_.insert(key_of(a, b), &link);
    of_process_[a].push_back(link.number);
    if (a != b) of_process_[b].push_back(link.number);
    return link;
  }

  // Nothing passes from one to the other, as often as it was cut and not mended. `unnoticed`: the connection stands.
  void cut(std::uint32_t from, std::uint32_t to, bool unnoticed) {
    Cuts& cuts = cuts_[std::size_t{from} * count_ + to];
    ++(unnoticed ? cuts.unnoticed : cuts.noticed);
  }
  void mend(std::uint32_t from, std::uint32_t to, bool unnoticed) {
    Cuts& cuts = cuts_[std::size_t{from} * count_ + to];
    std::uint32_t& count = unnoticed ? cuts.unnoticed : cuts.noticed;
    if (count > 0) --count;
  }
  void mend_all() { cuts_.assign(cuts_.size(), Cuts()); }
  [[nodiscard]] bool is_cut(std::uint32_t from, std::uint32_t to) const {
    const Cuts& cuts = cuts_[std::size_t{from} * count_ + to];
    return cuts.noticed + cuts.unnoticed > 0;
  }
  [[nodiscard]] bool is_noticed(std::uint32_t from, std::uint32_t to) const {
    return cuts_[std::size_t{from} * count_ + to].noticed > 0;
  }

 private:
  struct Cuts {
    std::uint32_t noticed = 0;
    std::uint32_t unnoticed = 0;
  };
  static std::uint64_t key_of(std::uint32_t a, std::uint32_t b) {
    return std::uint64_t{std::min(a, b)} << 32 | std::max(a, b);
  }

  std::uint32_t count_;
  std::deque<PeerLink> links_;
  HashIndex<std::uint64_t, PeerLink*> by_ends_;
  std::vector<std::vector<std::uint32_t>> of_process_;
  std::vector<Cuts> cuts_;  // by from and to
};

}  // namespace chasqui::sim
