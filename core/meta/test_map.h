// A cluster map as the leader of its shard would keep it, with nodes whose moves end when a test says so.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/meta/moves.h"
#include "core/meta/wishes.h"

namespace chasqui::meta {

struct TestMap {
  // Processes 1 to `processes`, going round so many zones; 0: there are none.
  TestMap(std::uint64_t processes, std::uint32_t shard_count, std::uint32_t zone_count = 0)
      : shards{shard_count}, zones(zone_count) {
    std::vector<Member> founders;
    peer::MapWish invite;
    invite.mutable_invite()->set_word_hash(secret(0));
    for (std::uint64_t number = 1; number <= processes; ++number) {
      founders.push_back({NodeId(number), number, zones == 0 ? 0 : static_cast<std::uint32_t>(number % zones)});
      *invite.mutable_invite()->add_known() = process(number);
    }
    map = next_version({}, founders);
    (void)wish(invite);
  }

  static std::string secret(std::uint64_t number) {
    return absl::StrCat(absl::Dec(number, absl::kZeroPad20), "............");
  }
  [[nodiscard]] peer::MapWish::Process process(std::uint64_t number) const {
    peer::MapWish::Process process;
    process.set_number(number);
    process.add_nodes(number);
    process.set_address(absl::StrCat("node-", number));
    if (zones > 0) process.set_zone_name(absl::StrCat("zone-", number % zones));
    process.set_key(secret(number));
    return process;
  }
  [[nodiscard]] Placement placement() const { return {map, {}, shards}; }

  absl::Status wish(const peer::MapWish& wished) {
    map = next_version(std::move(map), {});
    return grant(wished, shards, now, map);
  }
  absl::Status invite(std::uint64_t word) {
    peer::MapWish wished;
    wished.mutable_invite()->set_word_hash(secret(word));
    return wish(wished);
  }
  absl::Status admit(std::uint64_t word, peer::MapWish::Process newcomer) {
    peer::MapWish wished;
    wished.mutable_admit()->set_word_hash(secret(word));
    *wished.mutable_admit()->mutable_process() = std::move(newcomer);
    return wish(wished);
  }
  absl::Status join(const std::string& region = "") {
    const std::uint64_t number = next_process_number(map).value().value();
    (void)invite(number);
    peer::MapWish::Process newcomer = process(number);
    newcomer.set_region_name(region);
    return admit(number, std::move(newcomer));
  }
  absl::Status drain(std::uint64_t number) {
    peer::MapWish wished;
    wished.set_drain(number);
    return wish(wished);
  }

  [[nodiscard]] Life life_of(NodeId node) const { return lives.contains(node) ? lives.at(node) : Life::Fit; }
  Moves begin_moves() {
    const Placement before = placement();
    Moves moves = next_moves(before, [this](NodeId node) { return life_of(node); }, 2);
    map = next_version(std::move(map), {});
    for (const Move& move : moves.next) begin_move(move, before, map);
    return moves;
  }
  void settle(ShardId shard) {
    peer::MapWish wished;
    wished.mutable_settle()->set_shard(static_cast<std::uint32_t>(shard.value()));
    wished.mutable_settle()->set_changed(placement().unsettled_since(shard));
    (void)wish(wished);
  }
  // Until nothing moves any more: how many replicas were made. -1: it does not end.
  int run() {
    int made = 0;
    for (int round = 0; round < 1'000; ++round) {
      bool goes_on = !begin_moves().next.empty();
      const Placement now_placed = placement();
      for (const ShardId shard : now_placed.raft_groups()) {
        for (const Holder& holder : now_placed.holders_of(shard)) made += holder.comes && !holder.goes ? 1 : 0;
        if (now_placed.unsettled_since(shard) == 0) continue;
        settle(shard);
        goes_on = true;
      }
      if (!goes_on) return made;
    }
    return -1;
  }
  [[nodiscard]] std::map<NodeId, int> held() const {
    std::map<NodeId, int> held;
    const Placement now_placed = placement();
    for (const NodeId node : now_placed.members()) held[node] = 0;
    for (const ShardId shard : now_placed.cells().shards()) {
      for (const NodeId node : now_placed.replicas_of(shard)) ++held[node];
    }
    return held;
  }

  ShardCount shards;
  std::uint32_t zones;
  state::ClusterMap map;
  WallTime now{1'000};
  std::map<NodeId, Life> lives;
};

}  // namespace chasqui::meta
