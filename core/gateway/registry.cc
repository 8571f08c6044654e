#include "core/gateway/registry.h"

#include <algorithm>

#include "core/base/check.h"
#include "core/base/points.h"

namespace chasqui::gateway {
namespace {

// SplitMix64's finaliser (Steele, Lea, Flood, OOPSLA'14): so that sums of small numbers do not collide.
std::uint64_t mixed(std::uint64_t x) {
  x += 0x9e3779b97f4a7c15U;
  x = (x ^ (x >> 30)) * 0xbf58476d1ce4e5b9U;
  x = (x ^ (x >> 27)) * 0x94d049bb133111ebU;
  return x ^ (x >> 31);
}

}  // namespace

void SessionSum::add(SessionId session) {
  ++count;
  hash += mixed(session.value());
}
void SessionSum::remove(SessionId session) {
  CHASQUI_ASSERT(count > 0, "only a session that was added is removed");
  --count;
  hash -= mixed(session.value());
}

bool Registry::add(const Registered& entry, Now now, std::vector<Registered>& replaced) {
  if (const std::vector<Registered>* of_user = by_user_.find(entry.user)) {
    for (const Registered& other : *of_user) {
      if (other.device != entry.device) continue;
      if (other.node == entry.node && other.session == entry.session) return true;
      if (other.generation > entry.generation) {
        CHASQUI_MARK("older_session");
        return false;
      }
      replaced.push_back(other);
    }
  }
  if (!replaced.empty()) CHASQUI_MARK("session_replaced");
  for (const Registered& other : replaced) take_out(other);
  Node& node = nodes_[entry.node];
  if (node.sessions.empty()) node.renewed_at = now.mono;
  node.sessions[entry.session] = entry.user;
  node.sum.add(entry.session);
  by_user_[entry.user].push_back(entry);
  ++size_;
  return true;
}

void Registry::take_out(const Registered& entry) {
  std::vector<Registered>* of_user = by_user_.find(entry.user);
  CHASQUI_ASSERT(of_user != nullptr, "a registered session is known by its user");
  const UserId user = entry.user;
  const NodeId node = entry.node;
  const SessionId session = entry.session;
  if (of_user->size() == 1) left_.push_back(of_user->front());
  std::erase_if(*of_user, [&](const Registered& other) { return other.node == node && other.session == session; });
  if (of_user->empty()) by_user_.erase(user);
  Node& at = nodes_[node];
  at.sessions.erase(session);
  at.sum.remove(session);
  CHASQUI_ASSERT(size_ > 0, "a registered session is counted");
  --size_;
}

void Registry::remove(NodeId node, SessionId session) {
  const auto it = nodes_.find(node);
  if (it == nodes_.end()) return;
  const auto found = it->second.sessions.find(session);
  if (found == it->second.sessions.end()) return;
  Registered entry;
  entry.node = node;
  entry.session = session;
  entry.user = found->second;
  take_out(entry);
}

void Registry::drop_node(NodeId node) {
  const auto it = nodes_.find(node);
  if (it == nodes_.end()) return;
  while (!it->second.sessions.empty()) remove(node, it->second.sessions.begin()->first);
  nodes_.erase(it);
}

void Registry::begin_round(NodeId node, std::uint64_t round, Now now) {
  drop_node(node);
  Node& fresh = nodes_[node];
  fresh.round = round;
  fresh.renewed_at = now.mono;
}

void Registry::doubt_round(NodeId node) {
  const auto it = nodes_.find(node);
  if (it != nodes_.end()) it->second.round = 0;
}

std::uint64_t Registry::round(NodeId node) const {
  const auto it = nodes_.find(node);
  return it == nodes_.end() ? 0 : it->second.round;
}

std::size_t Registry::count(NodeId node) const {
  const auto it = nodes_.find(node);
  return it == nodes_.end() ? 0 : it->second.sessions.size();
}

bool Registry::renewed(NodeId node, std::uint64_t round, const SessionSum& sum, std::uint64_t told, Now now) {
  const auto it = nodes_.find(node);
  if (it == nodes_.end()) return sum.count == 0;
  Node& known = it->second;
  if (!CHASQUI_CANARY("renewals_unheeded")) known.renewed_at = now.mono;
  if (known.round != round || known.sum != sum) return false;
  const bool is_on_its_way = known.told_at + told_grace > now.mono && !CHASQUI_CANARY("tells_on_their_way_lost");
  return told >= known.number || is_on_its_way;
}

void Registry::expire(NodeId self, Now now) {
  std::vector<NodeId> gone;
  for (const auto& [id, node] : nodes_) {
    if (id != self && node.renewed_at + lease <= now.mono) gone.push_back(id);
  }
  for (const NodeId node : gone) drop_node(node);
}

std::vector<DeviceId> Registry::devices_of(UserId user) const {
  std::vector<DeviceId> devices;
  if (const std::vector<Registered>* of_user = by_user_.find(user)) {
    for (const Registered& entry : *of_user) devices.push_back(entry.device);
  }
  return devices;
}

bool Registry::online(UserId user, DeviceId device) const {
  const std::vector<Registered>* of_user = by_user_.find(user);
  return of_user != nullptr && std::ranges::find(*of_user, device, &Registered::device) != of_user->end();
}

absl::InlinedVector<NodeId, 4> Registry::nodes_of(UserId user) const {
  absl::InlinedVector<NodeId, 4> nodes;
  const std::vector<Registered>* of_user = by_user_.find(user);
  if (of_user == nullptr) return nodes;
  for (const Registered& entry : *of_user) {
    if (std::find(nodes.begin(), nodes.end(), entry.node) == nodes.end()) nodes.push_back(entry.node);
  }
  return nodes;
}

std::vector<NodeId> Registry::nodes() const {
  std::vector<NodeId> all;
  for (const auto& [id, node] : nodes_) {
    if (!node.sessions.empty()) all.push_back(id);
  }
  return all;
}

Registry::Stamp Registry::stamp(NodeId id, Now now) {
  Node& node = nodes_[id];
  if (node.number == 0) node.renewed_at = now.mono;
  node.told_at = now.mono;
  return Stamp{node.round, ++node.number};
}

void Registry::check_begin(UserId user, DeviceId device, NodeId node, std::uint64_t ask) {
  Check& check = checks_[{user, {node, ask}}];
  check.device = device;
  ++check.under_way;
}

void Registry::device_gone(UserId user, DeviceId device) {
  for (auto it = checks_.lower_bound({user, {NodeId(), 0}}); it != checks_.end() && it->first.first == user; ++it) {
    if (it->second.device == device) it->second.is_void = true;
  }
}

bool Registry::check_end(UserId user, NodeId node, std::uint64_t ask) {
  const auto it = checks_.find({user, {node, ask}});
  if (it == checks_.end()) return true;
  CHASQUI_ASSERT(it->second.under_way > 0, "a check that has ended is forgotten");
  const bool is_void = it->second.is_void;
  if (--it->second.under_way == 0) checks_.erase(it);
  return is_void;
}

void Registry::check_invariants() const {
  std::size_t sessions = 0;
  for (const auto& [id, node] : nodes_) {
    SessionSum sum;
    for (const auto& [session, user] : node.sessions) {
      const std::vector<Registered>* of_user = by_user_.find(user);
      CHASQUI_ASSERT(of_user != nullptr, "a registered session is known by its user");
      const auto is_it = [&, at = id, named = session](const Registered& one) {
        return one.node == at && one.session == named;
      };
      CHASQUI_ASSERT(std::ranges::count_if(*of_user, is_it) == 1, "and once");
      sum.add(session);
    }
    CHASQUI_ASSERT(sum == node.sum, "the sum that nodes compare is that of the sessions");
    sessions += node.sessions.size();
  }
  CHASQUI_ASSERT(sessions == size_, "each session is at one node");
}

}  // namespace chasqui::gateway
