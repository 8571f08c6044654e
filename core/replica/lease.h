// Fresh reads without a round (R5; consensus.md): the leader knows until when nobody else can have been
// elected. Each AppendEntries carries the leader's send time; the answer echoes the newest seen from that leader in
// that term. Who echoes stamp t had its election timer reset at or after t, and refuses votes for an election timeout
// from then on. All stamps are the leader's own clock, so no clocks are compared.
//
// It also needs: an entry of this term committed (consensus.md, rule 14), and that a replica just restarted, which has
// forgotten its leader, ignores vote requests for one election timeout (RaftGroup::receive).
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <vector>

#include "core/base/ids.h"
#include "core/base/now.h"

namespace chasqui::replica {

class Lease {
 public:
  void reset() {  // a new term or role
    stamps_.clear();
    transferee_ = ReplicaId();
  }
  void echoed(ReplicaId from, std::uint64_t stamp) {
    std::uint64_t& newest = stamps_[from];
    newest = std::max(newest, stamp);
  }
  // A transfer lets `to` stand at once. It ends the lease, which comes back in this term only when `to` has echoed a
  // later stamp, and so has seen that it does not lead.
  void transfer_began(ReplicaId to, MonoTime now) {
    transferee_ = to;
    transfer_stamp_ = stamp(now);
  }
  // Ends the lease until a majority has echoed a stamp from `now` or later.
  void suspend(MonoTime now) { first_valid_ = stamp(now); }

  [[nodiscard]] bool holds(const std::vector<ReplicaId>& voters, ReplicaId self, MonoTime now,
                           Duration election_timeout) const {
    if (transferee_ && newest(transferee_) <= transfer_stamp_) return false;
    std::vector<std::uint64_t> seen;
    for (ReplicaId voter : voters) seen.push_back(voter == self ? stamp(now) : newest(voter));
    std::sort(seen.begin(), seen.end(), std::greater<>());
    if (seen.empty()) return false;
    const std::uint64_t quorum = seen[seen.size() / 2];  // the majority-th newest
    return quorum >= first_valid_ && stamp(now) < quorum + static_cast<std::uint64_t>(length(election_timeout).ns);
  }
  [[nodiscard]] bool has_echoed_since(ReplicaId from, MonoTime at) const { return newest(from) >= stamp(at); }
  // From a stamp on. Short, since those who see the leader's process refuse connections wait for its end before they
  // elect another (RaftGroup::leader_is_gone); long enough for a heartbeat and its answer from afar.
  [[nodiscard]] static constexpr Duration length(Duration election_timeout) { return {election_timeout.ns / 2}; }
  // What a leader writes into sent_at: > 0, and grows with its clock, whatever sign that has.
  [[nodiscard]] static std::uint64_t stamp(MonoTime now) {
    return static_cast<std::uint64_t>(now.ns) ^ (std::uint64_t{1} << 63);
  }

 private:
  [[nodiscard]] std::uint64_t newest(ReplicaId from) const {
    const auto it = stamps_.find(from);
    return it == stamps_.end() ? 0 : it->second;
  }
  std::map<ReplicaId, std::uint64_t> stamps_;  // the newest stamp that each has echoed in this term
  ReplicaId transferee_;                       // the target of this term's last transfer; 0: there was none
  std::uint64_t transfer_stamp_ = 0;           // when that transfer began
  std::uint64_t first_valid_ = 1;              // older stamps give no lease
};

}  // namespace chasqui::replica
