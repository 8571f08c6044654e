// Which nodes hold a shard: where the cluster map has put it, and else where the founders did. The latter is a pure
// function of their list, and stores depend on it: what it says of a list must never change.
//
// Replicas of a shard lie in different failure domains (processes) and, where there are as many zones as replicas, in
// different zones. The first one named is its home leader: it leads the shard when nothing speaks against it.
//
// Domains stand in a ring, zone after zone, and shards go round it. Without zones a shard takes neighbours. With zones
// it takes domains a third of the ring apart, which no zone is long enough to span (systematic sampling); a zone that
// is, has a ring of its own, with one replica of each shard. So the load is as even as the zones let it be.
//
// That rule places cell 0, on the founders in region 0. The map names every replica of the other cells.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <vector>

#include "core/base/ids.h"
#include "core/base/member.h"
#include "core/wire/cells.h"
#include "proto/state.pb.h"

namespace chasqui::meta {

inline constexpr std::size_t replicas_wanted = 3;

// A node that keeps a replica of a shard.
struct Holder {
  NodeId node;
  std::uint64_t since = 0;  // version of the map that put it there
  bool comes = false;       // by the move under way: it may not vote yet
  bool goes = false;        // once the others vote
  bool is_pinned = false;   // by an operator
};

// Copies share their tables, and may be used on different threads.
class Placement {
 public:
  // `members`: in any order, no node twice. Which of them share a zone counts, its number does not. It does not know
  // the number of shards, so cells() and raft_groups() need the other constructor.
  explicit Placement(const std::vector<Member>& members, std::size_t wanted = replicas_wanted);
  // As the map says; `configured` counts only where it names no process.
  Placement(const state::ClusterMap& map, const std::vector<Member>& configured, ShardCount shards);

  // Who shall vote. At most `wanted` nodes, each of another domain; an even number of domains below `wanted` still
  // gives one replica each. Empty only if there are no members.
  [[nodiscard]] std::vector<NodeId> replicas_of(ShardId shard) const;
  [[nodiscard]] std::vector<NodeId> first_replicas_of(ShardId shard) const;  // when its Raft group began
  [[nodiscard]] std::vector<Holder> holders_of(ShardId shard) const;         // replicas_of(), then those that go
  [[nodiscard]] std::vector<NodeId> nodes_of(ShardId shard) const;           // likewise
  [[nodiscard]] bool holds(NodeId node, ShardId shard) const;
  [[nodiscard]] std::span<const ShardId> shards_at(NodeId node) const;  // the raft_groups() that it holds
  // Holder::since, in constant time for a shard that has never moved; nullopt: it has, and that node holds none.
  [[nodiscard]] std::optional<std::uint64_t> since_at(NodeId node, ShardId shard) const;
  // The version of the map with which its move began; 0: none is under way.
  [[nodiscard]] std::uint64_t moves_since(ShardId shard) const;

  // Which one keeps the map: 0, or its own from the version map_founded() on (core/meta/map_shard.h).
  [[nodiscard]] ShardId shard_of_map() const { return tables_->shard_of_map; }
  [[nodiscard]] std::uint64_t map_founded() const { return tables_->map_founded; }
  // The shards of all cells, and that of the map if it is there, in ascending order.
  [[nodiscard]] std::vector<ShardId> raft_groups() const;

  [[nodiscard]] const wire::Cells& cells() const { return tables_->cells; }
  // The version of the map that is part of the IDs of the shard's first replicas.
  [[nodiscard]] std::uint64_t founded(ShardId shard) const;
  // Whether a first replica of the shard may still lack its log, without having lost its store.
  [[nodiscard]] bool is_founding(ShardId shard) const;
  // The version that the shard's leader names to report the end of its move or founding; 0: there is none to report.
  [[nodiscard]] std::uint64_t unsettled_since(ShardId shard) const;
  [[nodiscard]] std::uint32_t region_of(NodeId node) const;  // 0 unless it is a member
  // The region whose shards the node needs to be of use: its own, or region 0 until its own has a cell.
  [[nodiscard]] std::uint32_t serving_region_of(NodeId node) const;

  [[nodiscard]] bool is_mapped() const { return !tables_->held.empty(); }  // the map names the processes
  [[nodiscard]] bool is_member(NodeId node) const;
  [[nodiscard]] bool drains(NodeId node) const { return tables_->draining.contains(node); }
  // members(), with their domains, zones and regions.
  [[nodiscard]] const std::vector<Member>& described() const { return tables_->described; }
  [[nodiscard]] const std::vector<NodeId>& members() const { return tables_->members; }  // sorted
  [[nodiscard]] std::size_t domains() const { return tables_->domains; }                 // how many
  // Whether the members for which `counts` says so are meant to hold more than half of a region's replicas.
  [[nodiscard]] bool is_majority(const std::function<bool(NodeId)>& counts, std::uint32_t region = 0) const;

 private:
  using Domain = std::vector<NodeId>;
  struct Ring {
    std::vector<Domain> domains;
    std::size_t replicas = 0;  // of each shard
    std::size_t nodes = 0;
  };
  struct Moved {
    std::vector<Holder> holders;
    std::uint64_t moves_since = 0;
    std::uint64_t founding_since = 0;
  };
  struct Tables {
    std::vector<NodeId> members;  // sorted
    std::vector<Member> described;
    std::set<NodeId> draining;
    std::map<ShardId, Moved> moved;
    std::map<ShardId, std::vector<NodeId>> founders;  // of the shards outside cell 0
    // By region, the replicas of each member, but for those that come. Empty: it is not mapped.
    std::map<std::uint32_t, std::map<NodeId, std::size_t>> held;
    wire::Cells cells;
    std::vector<Ring> rings;  // of the founders
    ShardId shard_of_map;
    std::uint64_t map_founded = 0;
    std::size_t domains = 0;
    std::size_t replicas = 0;  // of each shard
    bool keeps_zones_apart = false;
    std::map<NodeId, std::vector<ShardId>> shards_at;
  };
  void read_processes(const state::ClusterMap& map);
  void add_ring(std::vector<Domain> domains, std::size_t replicas);

  std::shared_ptr<Tables> tables_ = std::make_shared<Tables>();  // constant after construction
};

// Whether a Placement can be made of it: no node is of two processes, and each shard lies at members of its region, at
// none twice.
[[nodiscard]] bool is_whole(const state::ClusterMap& map, ShardCount shards);

// For who asks once.
std::vector<NodeId> replicas_of(ShardId shard, const std::vector<Member>& members,
                                std::size_t wanted = replicas_wanted);

}  // namespace chasqui::meta
