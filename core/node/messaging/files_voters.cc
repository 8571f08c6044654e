// Checks that a new replica has all of its shard's files before it may vote.
#include <algorithm>

#include "core/node/messaging/files.h"
#include "core/node/peer_outbox.h"
#include "core/node/shards.h"

namespace chasqui {
namespace {

// Each request makes the replica compare all of its files, so the interval grows between these bounds.
constexpr Duration all_asked_first = milliseconds(250);
constexpr Duration all_asked_most = seconds(5);

}  // namespace

bool Files::are_all_at(Now now, Shard& shard, ReplicaId replica) {
  const NodeId node = node_of(replica);
  Leading::FilesAt& files = shard.leading->files_at[node];
  if (files.replica != replica) files = {replica, false, now.mono, {}};  // what the last one had is gone with it
  if (files.are_all || now.mono < files.asked_at + files.wait) return files.are_all;
  files.asked_at = now.mono;
  files.wait = std::clamp(Duration{2 * files.wait.ns}, all_asked_first, all_asked_most);
  peers_.to(node).others.emplace_back().mutable_shard_files()->set_shard(static_cast<std::uint32_t>(shard.id.value()));
  return false;
}

void Files::told(NodeId from, const peer::ShardFiles& told, Outputs& out) {
  const ShardId id(told.shard());
  if (told.are_here()) {
    Shard* shard = shards_.led(id);
    if (shard != nullptr && shard->leading->files_at.contains(from)) shard->leading->files_at[from].are_all = true;
  } else if (Shard* learner = shards_.find(id)) {
    // The comparison covers only the files that applied entries name. The leader asks again.
    if (!learner->files_asked_at) learner->files_asked_at = learner->replica.commit_index();
    if (learner->machine.applied_index() < learner->files_asked_at) return;
    all_asked_by_[id] = from;
    out.push_back(CompareBlobs{id, true});
  }
}

void Files::all_here(ShardId shard) {
  const auto asked = all_asked_by_.extract(shard);
  if (asked.empty()) return;
  peer::ShardFiles& yes = *peers_.to(asked.mapped()).others.emplace_back().mutable_shard_files();
  yes.set_shard(static_cast<std::uint32_t>(shard.value()));
  yes.set_are_here(true);
}

}  // namespace chasqui
