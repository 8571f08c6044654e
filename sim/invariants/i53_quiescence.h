// I53. Once a cluster has healed and settled, a shard whose log does not grow stops sending Raft heartbeats.
// A read needs a lease, so a shard is not idle while background jobs such as the retention sweep query it.
// Nor is it idle while a replica copies it, which I34 bounds.
// I22 checks that quiesced shards still fail over in time, and I16 that they serve no stale reads.
#pragma once

#include <map>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "sim/invariants/invariant.h"

namespace chasqui::sim {

class Quiescence : public Invariant {
 public:
  static constexpr Time heartbeats_max = 8 * second;    // without a pause; links may still be reconnecting
  static constexpr Time pause_min = 300 * millisecond;  // longer than any heartbeat interval

  Quiescence() : Invariant(53, "quiescence") {}
  [[nodiscard]] bool tapped() const override { return true; }
  [[nodiscard]] bool needed() const override { return false; }  // a quiesced cluster gives nothing to check

  void see(Time at, const Fact& fact) override {
    if (fact.is<Settled>()) is_settled_ = true;
    if (const auto* query = fact.get_if<ApiQueryLeft>()) series_.erase(query->shard);
    if (const auto* copy = fact.get_if<ReplicaInstalls>()) {
      copies_.erase({copy->shard, copy->node});
      if (copy->on) copies_.emplace(copy->shard, copy->node);
    } else if (const auto* crashed = fact.get_if<NodeCrashed>()) {
      std::erase_if(copies_, [crashed](const auto& one) { return one.second == crashed->node; });
    }
    const auto* heartbeat = fact.get_if<HeartbeatLeft>();
    if (heartbeat == nullptr || !is_settled_) return;
    const auto copy = copies_.lower_bound({heartbeat->shard, 0});
    if (copy != copies_.end() && copy->first == heartbeat->shard) return;
    Series& series = series_[heartbeat->shard];
    if (heartbeat->last > series.last || at - series.latest >= pause_min) series = {heartbeat->last, at, at};
    series.latest = at;
    check(at - series.first <= heartbeats_max, at, [&] {
      return absl::StrCat("node ", heartbeat->node, " has sent heartbeats for ", (at - series.first) / millisecond,
                          " ms, although shard ", heartbeat->shard.value(), " is idle");
    });
  }

 private:
  struct Series {
    RaftIndex last;
    Time first = 0;
    Time latest = 0;
  };

  bool is_settled_ = false;
  std::map<ShardId, Series> series_;
  std::set<std::pair<ShardId, std::uint32_t>> copies_;  // with the node that receives each
};

}  // namespace chasqui::sim
