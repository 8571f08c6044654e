#include "core/meta/placement.h"

#include <algorithm>
#include <map>
#include <utility>

#include "core/base/check.h"

namespace chasqui::meta {

Placement::Placement(const std::vector<Member>& members, std::size_t wanted) {
  std::vector<Member> sorted = members;
  std::ranges::sort(sorted, {}, [](const Member& member) { return std::pair(member.domain, member.node); });
  std::vector<Domain> domains;
  std::vector<std::vector<std::size_t>> zones;  // places in `domains`; by their first one
  std::map<std::uint32_t, std::size_t> place_of_zone;
  for (std::size_t i = 0; i < sorted.size(); ++i) {
    if (i == 0 || sorted[i].domain != sorted[i - 1].domain) {
      const auto [zone, is_new] = place_of_zone.try_emplace(sorted[i].zone, zones.size());
      if (is_new) zones.emplace_back();
      zones[zone->second].push_back(domains.size());
      domains.emplace_back();
    } else {
      CHASQUI_ASSERT(sorted[i].zone == sorted[i - 1].zone, "a process stands in one zone");
    }
    domains.back().push_back(sorted[i].node);
    members_.push_back(sorted[i].node);
  }
  std::ranges::sort(members_);
  domains_ = domains.size();
  replicas_ = std::min(wanted, domains.size());
  keeps_zones_apart_ = replicas_ > 1 && zones.size() >= replicas_;
  if (!keeps_zones_apart_) {
    add_ring(std::move(domains), replicas_);
    return;
  }
  const auto take = [&domains](const std::vector<std::size_t>& zone, std::vector<Domain>& ring) {
    for (const std::size_t place : zone) ring.push_back(std::move(domains[place]));
  };
  std::size_t domains_left = domains.size();
  std::size_t replicas_left = replicas_;
  for (;;) {
    const auto largest = std::ranges::max_element(zones, {}, [](const auto& zone) { return zone.size(); });
    if (largest->size() * replicas_left <= domains_left) break;
    std::vector<Domain> own;
    take(*largest, own);
    domains_left -= own.size();
    --replicas_left;
    add_ring(std::move(own), 1);
    zones.erase(largest);
  }
  std::vector<Domain> shared;
  for (const auto& zone : zones) take(zone, shared);
  add_ring(std::move(shared), replicas_left);
}

void Placement::add_ring(std::vector<Domain> domains, std::size_t replicas) {
  CHASQUI_ASSERT(replicas <= domains.size(), "each replica has a domain of its own");
  if (domains.empty()) return;
  std::size_t nodes = 0;
  for (const Domain& domain : domains) nodes += domain.size();
  rings_.push_back({std::move(domains), replicas, nodes});
}

std::vector<NodeId> Placement::replicas_of(ShardId shard) const {
  // With zones the replicas lead in turn. A round whose length is a multiple of theirs would bring the same ones to
  // lead each time: it begins one further on.
  const auto turn = [this](std::size_t count, std::size_t round) {
    return keeps_zones_apart_ && round % replicas_ == 0 ? count + count / round : count;
  };
  const std::size_t number = shard.value();
  std::vector<NodeId> replicas;
  for (const Ring& ring : rings_) {
    const std::size_t size = ring.domains.size();
    for (std::size_t i = 0; i < ring.replicas; ++i) {
      const std::size_t ahead = keeps_zones_apart_ ? i * size / ring.replicas : i;
      const Domain& nodes = ring.domains[(turn(number, size) + ahead) % size];
      replicas.push_back(nodes[turn(number / size, nodes.size()) % nodes.size()]);
    }
  }
  if (keeps_zones_apart_) {
    std::rotate(replicas.begin(), replicas.begin() + static_cast<std::ptrdiff_t>(number % replicas_), replicas.end());
  }
  return replicas;
}

bool Placement::is_member(NodeId node) const {
  return std::ranges::binary_search(members_, node);
}

bool Placement::is_majority(const std::function<bool(NodeId)>& counts) const {
  // Of each shard they hold `share / whole` replicas on average.
  std::uint64_t share = 0;
  std::uint64_t whole = 1;
  for (const Ring& ring : rings_) {
    std::uint64_t counted = 0;
    for (const Domain& nodes : ring.domains)
      counted += static_cast<std::uint64_t>(std::ranges::count_if(nodes, counts));
    share = share * ring.nodes + counted * ring.replicas * whole;
    whole *= ring.nodes;
  }
  return 2 * share > replicas_ * whole;
}

std::vector<NodeId> replicas_of(ShardId shard, const std::vector<Member>& members, std::size_t wanted) {
  return Placement(members, wanted).replicas_of(shard);
}

}  // namespace chasqui::meta
