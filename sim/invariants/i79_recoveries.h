// I79. A recovery loses nothing of a shard that has kept its majority.
//
// - The survivors finish under faults, agree, and keep their replicas (core/testing/recovering_nodes.h).
// - Every event and account that such a shard had committed is there. That holds for each shard that has a majority of
//   its voters, and for each that the recovery does not report as being at risk.
#pragma once

#include "absl/strings/str_cat.h"
#include "core/base/keys.h"
#include "core/shard/records.h"
#include "sim/disk/sim_store.h"
#include "sim/invariants/invariant.h"
#include "sim/model/model.h"

namespace chasqui::sim {

class RecoveriesLoseNothing : public Invariant {
 public:
  explicit RecoveriesLoseNothing(const Model& model) : Invariant(79, "recoveries"), model_(model) {}
  [[nodiscard]] bool needed() const override { return false; }  // only clusters are recovered
  [[nodiscard]] bool tapped() const override { return true; }

  void see(Time at, const Fact& fact) override {
    const auto* done = fact.get_if<ClusterRecovered>();
    if (done == nullptr) return;
    check(done->violation.empty(), at, [&] { return "in a recovery, " + done->violation; });
    if (done->recovered == nullptr) return;
    for (const auto& [id, conversation] : model_.conversations()) {
      if (done->intact_shards.contains(shard_of(id, done->shards))) check_events(at, *done, id, conversation);
    }
    for (const auto& account : model_.accounts().all()) {
      const UserId user = account.first;
      const ShardId home = shard_of(user, done->shards);
      if (!done->intact_shards.contains(home)) continue;
      check(done->recovered->get(keys::account(home, user)) || done->recovered->get(shard::deleted_key(home, user)), at,
            [&] { return absl::StrCat("a recovery has lost user ", user.value(), " of shard ", home.value()); });
    }
  }

 private:
  void check_events(Time at, const ClusterRecovered& done, const ConversationId& id,
                    const Model::Conversation& conversation) {
    const ShardId shard = shard_of(id, done.shards);
    state::Floor floor;  // It may have risen by an entry that was not committed yet.
    if (!floor.ParseFromString(done.recovered->get(keys::floor(shard, id)).value_or(""))) floor.Clear();
    for (std::uint64_t seq = floor.seq() + 1; seq <= conversation.events.size(); ++seq) {
      const Model::Event& expected = conversation.events[seq - 1];
      client::Event event;
      const bool is_there = event.ParseFromString(done.recovered->get(keys::event(shard, id, Seq(seq))).value_or("")) &&
                            event.digest() == expected.digest && UserId(event.sender()) == expected.sender;
      check(is_there, at, [&] {
        return absl::StrCat("a recovery has lost event ", seq, " of a conversation in shard ", shard.value(),
                            ", which has kept its majority");
      });
    }
  }

  const Model& model_;
};

}  // namespace chasqui::sim
