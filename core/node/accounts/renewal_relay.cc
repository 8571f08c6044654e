#include "core/node/accounts/renewal_relay.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/base/points.h"
#include "core/node/peer_outbox.h"

namespace chasqui {
namespace {

// The node of a process that relays to and from another process.
NodeId relay_for(std::span<const Member> other, std::span<const Member> process) {
  return process[other.front().domain % process.size()].node;
}

}  // namespace

RenewalRelay::RenewalRelay(NodeId self, const meta::Placement& placement, PeerOutbox& peers)
    : self_(self), placement_(placement), peers_(peers) {
  follow_map();
}

void RenewalRelay::follow_map() {
  by_process_.clear();
  if (placement_.domains() == placement_.members().size()) return;
  by_process_ = placement_.described();
  std::ranges::stable_sort(by_process_, {}, &Member::domain);
}

std::span<const Member> RenewalRelay::process_of(NodeId node) const {
  const std::vector<Member>& members = placement_.described();
  const auto member = std::ranges::lower_bound(members, node, {}, &Member::node);
  if (member == members.end() || member->node != node) return {};
  if (by_process_.empty()) return {member, 1};
  return std::ranges::equal_range(by_process_, member->domain, {}, &Member::domain);
}

bool RenewalRelay::is_worthwhile(NodeId leader) const {
  const std::span<const Member> ours = process_of(self_);
  const std::span<const Member> theirs = process_of(leader);
  return !ours.empty() && !theirs.empty() && ours.data() != theirs.data() && ours.size() * theirs.size() > 1;
}

NodeId RenewalRelay::next_hop(NodeId leader) const {
  const std::span<const Member> ours = process_of(self_);
  const std::span<const Member> theirs = process_of(leader);
  if (ours.empty() || theirs.empty()) return {};
  if (ours.data() == theirs.data()) return leader;
  const NodeId relay = relay_for(theirs, ours);
  return relay != self_ ? relay : relay_for(ours, theirs);
}

void RenewalRelay::send(Now now, NodeId leader, peer::RenewedShard renewed) {
  CHASQUI_ASSERT(is_worthwhile(leader), "other renewals are sent directly");
  peer::RelayedRenewal entry;
  entry.set_gateway(self_.value());
  entry.set_leader(leader.value());
  *entry.mutable_renewed() = std::move(renewed);
  const NodeId to = next_hop(leader);
  const bool is_relay = process_of(to).data() != process_of(self_).data();
  add(to, is_relay ? now.mono + collect_for : now.mono, std::move(entry));
}

std::vector<peer::RelayedRenewal> RenewalRelay::take(Now now, peer::RelayedRenewals& frame) {
  std::vector<peer::RelayedRenewal> own;
  const Member* ours = process_of(self_).data();
  for (peer::RelayedRenewal& entry : *frame.mutable_entries()) {
    const NodeId leader(entry.leader());
    const std::span<const Member> origin = process_of(NodeId(entry.gateway()));
    // An entry leaves its gateway's process once, for its leader's. It therefore cannot circle.
    if (origin.empty() || (origin.data() == ours) == (process_of(leader).data() == ours)) continue;
    if (leader == self_) {
      own.push_back(std::move(entry));
    } else if (const NodeId to = next_hop(leader)) {
      CHASQUI_MARK("renewal_relayed");
      add(to, now.mono + collect_for, std::move(entry));
    }
  }
  return own;
}

void RenewalRelay::add(NodeId to, MonoTime due, peer::RelayedRenewal entry) {
  peer::RelayedRenewals& frame = collected_[to];
  *frame.add_entries() = std::move(entry);
  due_.set_earlier(to, due);
  if (frame.entries_size() == frame_entries_max) flush(to);
}

void RenewalRelay::flush(NodeId to) {
  due_.clear(to);
  *peers_.to(to).others.emplace_back().mutable_relayed_renewals() = std::move(collected_.extract(to).mapped());
}

void RenewalRelay::send_due(Now now) {
  while (due_.next() <= now.mono) flush(due_.next_key());
}

void RenewalRelay::check_invariants() const {
  due_.check_invariants();
  for (const auto& [to, frame] : collected_) {
    CHASQUI_ASSERT(to != self_ && due_.contains(to), "collected entries leave for another node in time");
    CHASQUI_ASSERT(frame.entries_size() > 0 && frame.entries_size() < frame_entries_max, "a full frame leaves at once");
  }
}

}  // namespace chasqui
