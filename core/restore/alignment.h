// Brings the surviving replicas of a shard to the same entry, by their logs alone.
//
// A follower applies its own log as far as it provably agrees with the source's, and then the source's entries. One
// that ends anywhere else, or with another rolling hash, is not kept. The running cluster then copies the shard.
#pragma once

#include <functional>

#include "core/restore/survivor_host.h"

namespace chasqui::restore {

// Sends what `follower` lacks of the log of `source`, or nothing if that log no longer reaches back far enough.
[[nodiscard]] absl::Status send_missing_entries(const SurvivorHost& host, ShardId shard, const SurvivingReplica& source,
                                                const SurvivingReplica& follower,
                                                const std::function<void(exchange::LogEntries)>& send);

// `state` has the follower's rows, and `own_log` is its old log. Entries that do not continue the state are ignored.
void apply_sent_entries(const State& state, const ReplicaImage& own_log, const exchange::LogEntries& sent);

// Where the replica in `state` stands.
[[nodiscard]] exchange::Report::Shard end_of(const State& state, ShardId shard, NodeId node);

// Call it after all sent entries. Returns whether the follower now has the same rows as the source.
[[nodiscard]] bool finish_alignment(const State& state, const ReplicaImage& own_log,
                                    const exchange::Report::Shard& source_end);

// Reads the whole shard, and compares it with its checksums.
[[nodiscard]] bool is_intact(const State& state, ShardId shard);

}  // namespace chasqui::restore
