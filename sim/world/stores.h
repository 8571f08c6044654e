// Which store each process's nodes have, and for which the others take them (runtime/cluster/peer_memory.h); and the
// operator who puts a new disk into a machine, and says so until the cluster has heard it.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/io.h"
#include "core/meta/shared_map.h"
#include "proto/state.pb.h"
#include "sim/virtual_node.h"
#include "sim/world/part.h"

namespace chasqui::sim {

class Stores : public Part {
 public:
  Stores(Course& course, Parts& world);

  // Its process's disk is empty when it starts next. Nobody takes it in if some programs stay too old for that.
  void empty(VirtualNode& node);
  void quarantine(VirtualNode& node);  // like empty(), but the process keeps its files and what it knows of the cluster
  void lose_replicas(const VirtualNode& node);
  [[nodiscard]] bool lacks_a_vote(std::uint32_t node) const;
  [[nodiscard]] bool can_spare(std::uint32_t node) const;  // each of its shards has a majority of voters without it
  [[nodiscard]] std::string store_of(std::uint32_t node) const;
  [[nodiscard]] bool minds_store(std::uint32_t process, std::uint32_t other) const;  // that the other has now
  // Whether the node has lost a store, and that map does not name its new one.
  [[nodiscard]] bool awaits_replacement(std::uint32_t node, const state::ClusterMap& map) const;
  [[nodiscard]] bool can_be_replaced() const;
  void say_so(const Item& item);  // an operator, now and every few seconds

  // The nodes of a process ask for it one by one: it is kept once all have.
  void keep(VirtualNode& node, const KeepClusterMap& keep);
  [[nodiscard]] const std::string& map_of(std::uint32_t process) const { return processes_[process].map->bytes; }
  void welcome(std::uint32_t process, const std::string& map) { set_map(processes_[process], map); }  // it joins
  [[nodiscard]] std::shared_ptr<meta::MapCache> map_cache() const;  // null if this run does not share maps
  void process_crashed(std::uint32_t process) { processes_[process].asked.clear(); }

  // Whoever is to be taken in with a new store, and is not yet; empty: nobody.
  [[nodiscard]] std::size_t replicas_out() const { return out_.size(); }
  [[nodiscard]] std::string who_is_out() const;
  [[nodiscard]] bool has_lost_replica(std::uint32_t node, ShardId shard) const { return out_.contains({node, shard}); }
  [[nodiscard]] bool has_lost_replicas(std::uint32_t node) const;  // that it should still hold
  void taken_in(std::uint32_t node, ShardId shard) { out_.erase({node, shard}); }

  [[nodiscard]] bool is_member(std::uint32_t process, std::uint32_t other) const;  // as the first one sees it
  // Whether a link between them may stand.
  [[nodiscard]] bool know_each_other(std::uint32_t process, std::uint32_t other) const;
  [[nodiscard]] bool has_lost_a_store(std::uint32_t process) const { return processes_[process].lost > 0; }
  // False: its node has lost that store.
  [[nodiscard]] bool stands(ReplicaId replica) const;

 private:
  struct KeptMap {
    std::string bytes;
    state::ClusterMap parsed;
    std::set<std::uint32_t> members;  // processes; empty: the founders
  };
  struct Process {
    std::uint64_t lost = 0;  // stores of each of its nodes
    std::shared_ptr<const KeptMap> map;
    std::map<std::uint32_t, std::uint64_t> asked;  // by node: the version that it wants kept
    Time lost_at = 0;                              // the last store
  };
  void set_map(Process& process, const std::string& map);
  [[nodiscard]] bool knows(std::uint32_t process, std::uint32_t other) const;

  std::shared_ptr<meta::MapCache> map_cache_ = std::make_shared<meta::MapCache>();
  std::vector<std::shared_ptr<const KeptMap>> kept_maps_{std::make_shared<const KeptMap>()};  // the distinct ones
  std::vector<Process> processes_;
  std::set<std::pair<std::uint32_t, ShardId>> out_;  // replicas
};

}  // namespace chasqui::sim
