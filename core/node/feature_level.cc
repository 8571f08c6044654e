#include "core/node/feature_level.h"

#include <algorithm>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/points.h"
#include "core/node.h"
#include "core/node/peer_outbox.h"
#include "core/node/service.h"
#include "core/node/shards.h"

namespace chasqui {

// Each few seconds, and at the start of a node that stands alone.
void FeatureLevel::refuse_older_in_store(const IsLinked& is_linked, PeerOutbox& peers, Outputs& out) {
  if (store_level_asked_ >= config_.level) return;
  std::uint32_t level = config_.level;
  for (const Member& member : config_.members) {
    if (member.node == config_.node || lost_.contains(member.node)) continue;
    if (is_linked(member.node)) {
      level = std::min(level, program_levels_[member.node]);
    } else {
      level = levels::first;
      peers.to(member.node).first.emplace_back().mutable_leads();  // nothing, so that there is a link
    }
  }
  if (level <= store_level_asked_) return;
  store_level_asked_ = level;
  out.push_back(RefuseOlder{level, RefuseOlder::At::Store});
}

void FeatureLevel::store_refuses_older(std::uint32_t level) {
  store_level_ = std::max(store_level_, level);
  agree();
}

void FeatureLevel::peer_store_refuses_older(NodeId peer, std::uint32_t level) {
  store_levels_[peer] = std::max(store_levels_[peer], level);
  agree();
}

void FeatureLevel::store_is_lost(NodeId node) {
  if (node != config_.node && lost_.insert(node).second) agree();
}

void FeatureLevel::agree() {
  std::uint32_t agreed = store_level_;
  for (const Member& member : config_.members) {
    if (member.node == config_.node || lost_.contains(member.node)) continue;
    const auto told = store_levels_.find(member.node);
    agreed = told == store_levels_.end() ? levels::first : std::min(agreed, told->second);
  }
  if (agreed <= level_agreed_) return;
  level_agreed_ = agreed;
  for (const Shard* shard : shards_.held()) {
    if (shard->led()) shards_.touch(shard->id);
  }
}

void FeatureLevel::propose(Shard& shard, Now now) {
  const std::uint32_t level = CHASQUI_CANARY("level_early") ? config_.level : level_agreed_;
  if (level <= std::max(shard.machine.level(), shard.leading->level_proposed)) return;
  CHASQUI_MARK("level_rises");
  log::Command command;
  command.mutable_raise_level()->set_level(level);
  // Refused for want of room, or dropped for its age: it is proposed again in the shard's next turn.
  const auto proposer = [&shard](Now, Fate& fate, Outputs&) {
    if (shard.led() && std::holds_alternative<Outcome>(fate)) shard.leading->level_proposed = 0;
  };
  if (!node_.enqueue(shard, command, proposer, now, MonoTime::never(), false)) shard.leading->level_proposed = level;
}

// Whenever it may have moved: at a start, by an entry, with a state that came from another node.
void FeatureLevel::see(Shard& shard, Outputs& out) {
  const std::uint32_t level = shard.machine.level();
  if (level > config_.level) {
    return stop_(shard,
                 absl::FailedPreconditionError(absl::StrCat("the shard is at feature level ", level,
                                                            ", this program applies up to ", config_.level,
                                                            ": start the newer one again")),
                 out);
  }
  if (level <= level_in_force_) return;
  level_in_force_ = level;
  out.push_back(RefuseOlder{level, RefuseOlder::At::Links});
}

bool FeatureLevel::is_older(NodeId peer) const {
  const auto program = program_levels_.find(peer);
  return program != program_levels_.end() && program->second < level_in_force_;
}

void FeatureLevel::check_invariants() const {
  CHASQUI_ASSERT(store_level_asked_ <= config_.level, "a store refuses no program that applies what this one does");
  CHASQUI_ASSERT(level_agreed_ <= store_level_, "all have agreed, this node among them");
  CHASQUI_ASSERT(level_in_force_ <= config_.level, "a shard above what this program applies has stopped here");
}

}  // namespace chasqui
