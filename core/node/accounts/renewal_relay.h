// Carries session renewals between processes, in one frame for each pair of them
// (docs/decisions/0056-renewal-relay.md).
//
//   gateway --> relay in its process --> relay in the leader's process --> leader
//
// All nodes renew at the same wall-clock instants, and a relay collects entries briefly before it passes them on. A
// relayed entry is not ordered with the gateway's other frames, so a mismatch proves nothing. The leader then asks the
// gateway for a direct renewal (sessions.h).
#pragma once

#include <cstddef>
#include <map>
#include <span>
#include <vector>

#include "core/base/member.h"
#include "core/base/timers.h"
#include "core/meta/placement.h"
#include "proto/peer.pb.h"

namespace chasqui {

class PeerOutbox;

class RenewalRelay {
 public:
  static constexpr Duration collect_for = milliseconds(100);
  static constexpr int frame_entries_max = 4'096;

  // `placement` and `peers` must outlive this object.
  RenewalRelay(NodeId self, const meta::Placement& placement, PeerOutbox& peers);

  void follow_map();
  // False if a direct frame is as cheap: the leader is in this process, or both processes have only one node.
  [[nodiscard]] bool is_worthwhile(NodeId leader) const;

  // For this node's own sessions. Requires is_worthwhile(leader).
  void send(Now now, NodeId leader, peer::RenewedShard renewed);
  // Passes on the entries for other nodes, and returns those for this one.
  [[nodiscard]] std::vector<peer::RelayedRenewal> take(Now now, peer::RelayedRenewals& frame);

  [[nodiscard]] MonoTime next_deadline() const { return due_.next(); }
  void send_due(Now now);
  void check_invariants() const;

 private:
  [[nodiscard]] std::span<const Member> process_of(NodeId node) const;  // empty unless it is a member
  [[nodiscard]] NodeId next_hop(NodeId leader) const;
  void add(NodeId to, MonoTime due, peer::RelayedRenewal entry);
  void flush(NodeId to);

  NodeId self_;
  const meta::Placement& placement_;
  PeerOutbox& peers_;
  std::vector<Member> by_process_;  // empty if every process has one node
  std::map<NodeId, peer::RelayedRenewals> collected_;
  Timers<NodeId> due_;  // one for each element of collected_
};

}  // namespace chasqui
