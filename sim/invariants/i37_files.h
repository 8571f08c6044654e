// I37. What a message may name is held by a majority of its conversation's replicas when the log says so, and by all of
// them once all is healed; and whoever is given a file sees a message that names it, and is sent where it is.
//
// Whenever the voters of a shard change, at least half of them hold each of its files, and a new voter holds every file
// that was stored before its replica was assigned. A copy that a disk fault destroyed is not held against the cluster.
#pragma once

#include <map>
#include <set>
#include <string>
#include <utility>

#include "core/base/ids.h"
#include "sim/cluster_shape.h"
#include "sim/invariants/invariant.h"
#include "sim/model/model.h"

namespace chasqui::sim {

class Files : public Invariant {
 public:
  Files(const Model& model, ClusterShape shape, std::uint32_t shards)
      : Invariant(37, "files are where they must be"), model_(model), shape_(std::move(shape)), shards_{shards} {}
  void see(Time at, const Fact& fact) override;
  [[nodiscard]] bool tapped() const override { return true; }
  [[nodiscard]] bool needed() const override { return false; }

 private:
  // A leader goes by a replica's word that it has a file. A fault may destroy it before the log says so, as it may
  // after.
  static constexpr Time word_counts_for = 60 * second;

  void stored(Time at, const EntryCommitted& fact, const LoggedBlob& blob);
  void see_membership(Time at, const Fact& fact);
  void check_voters(Time at, const GroupChanged& fact);
  using Candidates = std::map<std::pair<ShardId, std::uint32_t>, Time>;  // when a node was assigned a new replica
  void check_promotion(Time at, ShardId shard, std::uint32_t node, Candidates& candidates);
  [[nodiscard]] bool is_moved(const std::pair<ConversationId, std::string>& file) const;
  [[nodiscard]] bool held_after(std::uint32_t node, const std::string& hash, Time since) const;
  void given(Time at, const FileGiven& fact);
  [[nodiscard]] bool may_have(const FileAsked& asked) const;

  const Model& model_;
  ClusterShape shape_;
  const ShardCount shards_;
  std::map<std::uint32_t, std::set<std::string>> held_;  // by node
  std::map<std::pair<std::uint32_t, std::string>, Time> destroyed_at_;
  std::map<Model::Blobs::key_type, Time> stored_at_;  // when each file of the model was first committed
  Candidates moving_in_;
  Candidates rebuilding_;  // after a lost disk
  struct Asked {
    FileAsked fact;
    bool might_have = false;  // then
    bool was_moved = false;
  };
  std::map<std::pair<std::uint32_t, CallId>, Asked> asked_;
};

}  // namespace chasqui::sim
