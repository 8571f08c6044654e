#include "core/node/replication/state_check.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/points.h"
#include "core/node.h"
#include "core/node/service.h"
#include "core/node/shards.h"

namespace chasqui {
namespace {

constexpr Duration check_every = seconds(10);
constexpr std::uint64_t entries_unchecked_max = 4'096;

}  // namespace

void StateCheck::applied(Shard& shard, const shard::Applied& applied, Now now, Outputs& out) {
  const auto is_in_first_process = [this](const Member& member) { return member.domain == config_.members[0].domain; };
  if (std::ranges::all_of(config_.members, is_in_first_process)) return;  // there is no other replica
  if (applied.differs) {
    tell(shard, applied.differs->index, applied.differs->hash, out);
    judge(shard, out);
  }
  // Each replica counts: the next leader must know what the last one has left unchecked.
  if (applied.changes) {
    ++shard.check.entries_unchecked;
  } else if (!applied.replies.empty()) {
    shard.check.entries_unchecked = 0;  // a CheckHash, by itself
  }
  if (shard.check.entries_unchecked == 0) return;
  const bool many = shard.check.entries_unchecked >= entries_unchecked_max || CHASQUI_CANARY("each_entry_checked");
  const MonoTime due = many ? now.mono : now.mono + check_every;
  if (shard.check.due <= due) return;
  if (shard.check.due != MonoTime::never()) due_.erase({shard.check.due, shard.id});
  shard.check.due = due;
  due_.insert({due, shard.id});
}

void StateCheck::propose(Now now) {
  while (!due_.empty() && due_.begin()->first <= now.mono) {
    Shard& shard = shards_.at(due_.begin()->second);
    due_.erase(due_.begin());
    shard.check.due = MonoTime::never();
    if (shard.check.entries_unchecked == 0 || shard.check.differs) continue;
    if (!shard.led()) {
      CHASQUI_MARK("hash_check_put_off");
      shard.check.due = now.mono + check_every;
      due_.insert({shard.check.due, shard.id});
      continue;
    }
    CHASQUI_MARK("hash_check_proposed");
    shard.check.entries_unchecked = 0;
    log::Command command;
    command.mutable_check_hash()->set_index(shard.machine.applied_index().value());
    command.mutable_check_hash()->set_hash(shard.machine.numbers().rolling_hash());
    // Refused for want of room: the next entry brings the next one.
    (void)node_.enqueue(shard, command, nullptr, now, MonoTime::never(), false);
  }
}

void StateCheck::forget(Shard& shard) {
  due_.erase({shard.check.due, shard.id});
  shard.check = {};
}

void StateCheck::tell(Shard& shard, RaftIndex index, std::uint64_t hash, Outputs& out) {
  if (shard.check.disputed >= index && shard.check.hashes.contains(config_.node)) return;  // said already
  if (shard.check.disputed < index) {
    shard.check.disputed = index;
    shard.check.hashes.clear();
  }
  shard.check.hashes[config_.node] = hash;
  peer::PeerFrame frame;
  frame.mutable_shard_hash()->set_shard(static_cast<std::uint32_t>(shard.id.value()));
  frame.mutable_shard_hash()->set_index(index.value());
  frame.mutable_shard_hash()->set_hash(hash);
  const std::string bytes = frame.SerializeAsString();
  for (const ReplicaId voter : shard.replica.voters()) {
    if (node_of(voter) != config_.node) out.push_back(PeerSend{node_of(voter), bytes});
  }
}

void StateCheck::told(NodeId from, const peer::ShardHash& told, Outputs& out) {
  Shard* found = shards_.find(ShardId(told.shard()));
  if (found == nullptr) return;
  Shard& shard = *found;
  const std::vector<ReplicaId> voters = shard.replica.voters();
  const bool votes = std::ranges::any_of(voters, [from](ReplicaId voter) { return node_of(voter) == from; });
  const RaftIndex index(told.index());
  const auto ours = shard.machine.hash_at(index);
  // Of an index that we have left behind, or not reached: the next check brings the next one.
  if (shard.check.differs || !votes || !ours || index < shard.check.disputed) return;
  if (*ours != told.hash()) CHASQUI_MARK("state_doubted");
  if (*ours != told.hash() || index == shard.check.disputed) tell(shard, index, *ours, out);
  if (index != shard.check.disputed) return;  // it has what we have, and nobody doubts it
  shard.check.hashes[from] = told.hash();
  judge(shard, out);
}

void StateCheck::judge(Shard& shard, Outputs& out) {
  const std::size_t voters = shard.replica.voters().size();
  const auto own = shard.check.hashes.find(config_.node);
  if (shard.check.differs || own == shard.check.hashes.end() || voters == 0) return;
  std::size_t most_against = 0;
  std::size_t with_us = 0;
  for (const auto& [node, hash] : shard.check.hashes) {
    std::size_t alike = 0;
    for (const auto& [other, theirs] : shard.check.hashes) alike += theirs == hash ? 1 : 0;
    (hash == own->second ? with_us : most_against) = std::max(hash == own->second ? with_us : most_against, alike);
  }
  const bool outvoted = most_against > voters / 2;
  const bool nobody_knows = shard.check.hashes.size() == voters && with_us <= voters / 2;
  if (!outvoted && !nobody_knows) return;
  CHASQUI_MARK("state_differs");
  if (CHASQUI_CANARY("differing_serves")) return;
  const RaftIndex index = shard.check.disputed;
  shard.check.differs = true;
  out.push_back(Note{NoteKind::ReplicaDiffers, shard.id, {}, index.value(), 0});
  stop_(shard,
        absl::DataLossError(
            absl::StrCat("the state at index ", index.value(), " differs from the state of the other replicas")),
        out);
}

void StateCheck::check_invariants() const {
  std::size_t due = 0;
  for (const Shard* shard : shards_.held()) {
    const CheckedShard& check = shard->check;
    if (check.due != MonoTime::never()) ++due;
    CHASQUI_ASSERT(check.due == MonoTime::never() || due_.contains({check.due, shard->id}), "a check has its time");
    CHASQUI_ASSERT(check.hashes.empty() || check.disputed, "hashes are told of one index");
    CHASQUI_ASSERT(!check.differs || check.hashes.contains(config_.node), "who differs has said what it has");
  }
  CHASQUI_ASSERT(due == due_.size(), "and one at a time");
}

}  // namespace chasqui
