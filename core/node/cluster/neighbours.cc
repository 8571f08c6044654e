#include "core/node/cluster/neighbours.h"

#include <algorithm>

#include "core/base/check.h"
#include "core/base/levels.h"
#include "core/meta/neighbours.h"
#include "core/node.h"

namespace chasqui {
namespace {

constexpr std::size_t checked_processes_max = 64;  // for the invariants that visit every node

}  // namespace

Neighbours::Neighbours(const NodeConfig& config, const meta::Placement& placement, bool is_new)
    : config_(config), placement_(placement), is_new_(is_new) {
  follow_map();
}

void Neighbours::follow_map() {
  is_large_ = meta::is_large(placement_.domains()) && config_.level >= levels::few_links;
  if (placement_.is_mapped()) is_agreed_ = true;
  near_.clear();
  if (is_large_ && placement_.is_member(config_.node)) near_ = meta::neighbours_of(config_.node, placement_);
  misses_no_majority_.reset();
}

Duration Neighbours::gone_after() const {
  return milliseconds(static_cast<std::int64_t>(config_.limits.gone_after_ms));
}

bool Neighbours::is_gone(Now now, NodeId node) const {
  return is_missed(node) && now.mono - missed_since(node) >= gone_after();
}

void Neighbours::forget(NodeId node) {
  missed_.erase(node);
}

void Neighbours::level_agreed(std::uint32_t level) {
  if (!is_large_ || level < levels::few_links) return;
  is_agreed_ = true;
  was_older_met_ = false;
  older_.clear();
}

void Neighbours::older_met() {
  if (is_large_ && !is_agreed_) was_older_met_ = true;
}

std::vector<NodeId> Neighbours::all() const {
  if (are_few() || !placement_.is_member(config_.node)) return near_;
  std::vector<NodeId> nodes;
  for (const Member& member : config_.members) {
    if (member.node != config_.node) nodes.push_back(member.node);
  }
  return nodes;
}

bool Neighbours::is_near(NodeId node) const {
  return std::ranges::binary_search(near_, node);
}

void Neighbours::reachable(NodeId node, std::uint32_t level) {
  if (is_large_ && level < levels::few_links) {
    older_.insert(node);
    older_met();
  } else {
    older_.erase(node);
  }
  if (missed_.erase(node) > 0) misses_no_majority_.reset();
}

void Neighbours::unreachable(Now now, NodeId node) {
  if (missed_.try_emplace(node, now.mono).second) misses_no_majority_.reset();
}

MonoTime Neighbours::missed_since(NodeId node) const {
  const auto found = missed_.find(node);
  return found == missed_.end() ? MonoTime::never() : found->second;
}

bool Neighbours::misses_no_majority() const {
  if (!misses_no_majority_) misses_no_majority_ = counts_majority();
  return *misses_no_majority_;
}

bool Neighbours::counts_majority() const {
  return missed_.empty() || placement_.is_majority([this](NodeId node) { return !is_missed(node); },
                                                   placement_.serving_region_of(config_.node));
}

std::vector<NodeId> Neighbours::next_missed(std::size_t most) {
  std::vector<NodeId> nodes;
  auto next = missed_.upper_bound(last_tried_);
  while (nodes.size() < std::min(most, missed_.size())) {
    if (next == missed_.end()) next = missed_.begin();
    last_tried_ = next++->first;
    nodes.push_back(last_tried_);
  }
  return nodes;
}

void Neighbours::check_invariants() const {
  CHASQUI_ASSERT(near_.empty() == (!is_large_ || !placement_.is_member(config_.node)),
                 "exactly the members of a large cluster have a set of near nodes");
  CHASQUI_ASSERT(is_large_ || !meta::is_large(placement_.domains()) || config_.level < levels::few_links,
                 "a cluster that has grown large is known to be large");
  CHASQUI_ASSERT(!is_large_ || is_agreed_ || was_older_met_ || older_.empty(),
                 "an older program is remembered until the level is agreed");
  CHASQUI_ASSERT(!is_large_ || !is_agreed_ || !was_older_met_, "an agreed level ends the full mesh");
  if (placement_.domains() > checked_processes_max) return;
  for (const NodeId node : near_) CHASQUI_ASSERT(placement_.is_member(node), "a removed node is not near");
  for (const auto& [node, since] : missed_) CHASQUI_ASSERT(placement_.is_member(node), "a removed node is not missed");
  CHASQUI_ASSERT(!misses_no_majority_ || *misses_no_majority_ == counts_majority(), "the cached majority is current");
}

}  // namespace chasqui
