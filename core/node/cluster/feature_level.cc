#include "core/node/cluster/feature_level.h"

#include <algorithm>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/points.h"
#include "core/node.h"
#include "core/node/cluster/neighbours.h"
#include "core/node/peer_outbox.h"
#include "core/node/service.h"
#include "core/node/shards.h"

namespace chasqui {

bool FeatureLevel::counts(NodeId node) const {
  return node != config_.node && !lost_.contains(node);
}

std::uint32_t FeatureLevel::of_all_programs(const IsLinked& is_linked) {
  std::uint32_t level = config_.level;
  for (const Member& member : config_.members) {
    if (!counts(member.node)) continue;
    if (is_linked(member.node)) {
      level = std::min(level, program_levels_[member.node]);
    } else {
      level = levels::first;
      peers_.knock(member.node);
    }
  }
  return level;
}

std::uint32_t FeatureLevel::of_all_stores() const {
  std::uint32_t level = store_level_;
  for (const Member& member : config_.members) {
    if (!counts(member.node)) continue;
    const auto told = store_levels_.find(member.node);
    level = told == store_levels_.end() ? levels::first : std::min(level, told->second);
  }
  return level;
}

void FeatureLevel::close_store(std::uint32_t level, Outputs& out) {
  level = std::min(level, config_.level);
  if (level <= store_level_asked_) return;
  store_level_asked_ = level;
  out.push_back(RefuseOlder{level, RefuseOlder::At::Store});
}

void FeatureLevel::refuse_older_in_store(const IsLinked& is_linked, Outputs& out) {
  if (store_level_asked_ < config_.level && !config_.confirms_upgrades) close_store(of_all_programs(is_linked), out);
}

absl::Status FeatureLevel::can_rise(const IsLinked& is_linked) {
  if (of_all_programs(is_linked) >= config_.level) return absl::OkStatus();
  const auto is_old = [&](const Member& member) {
    return counts(member.node) && is_linked(member.node) && program_levels_[member.node] < config_.level;
  };
  const auto old = std::ranges::find_if(config_.members, is_old);
  if (old == config_.members.end()) {
    return absl::UnavailableError("a node is unreachable and may run an older version: start that node");
  }
  return absl::OutOfRangeError(absl::StrCat("node ", old->domain, " runs an older version: upgrade it first"));
}

void FeatureLevel::is_confirmed(std::uint32_t level, Outputs& out) {
  if (config_.confirms_upgrades) close_store(level, out);
}

NodeId FeatureLevel::gatherer() const {
  NodeId first = config_.node;
  for (const Member& member : config_.members) {
    if (counts(member.node)) first = std::min(first, member.node);
  }
  return first;
}

void FeatureLevel::gather(const IsLinked& is_linked, Outputs& out) {
  if (level_heard_ >= config_.level || gatherer() != config_.node) return;
  const std::uint32_t of_programs =
      config_.confirms_upgrades ? store_level_asked_ : std::max(of_all_programs(is_linked), store_level_asked_);
  if (of_programs < levels::few_links) return;  // an older one would not answer
  close_store(of_programs, out);
  const std::uint32_t of_stores = of_all_stores();
  const bool is_news = of_stores > level_heard_;
  for (const Member& member : config_.members) {
    if (!counts(member.node) || neighbours_.is_older(member.node)) continue;
    if (!is_news && store_levels_[member.node] >= of_programs) continue;
    peer::Levels& levels = *peers_.to(member.node).others.emplace_back().mutable_levels();
    if (store_levels_[member.node] < of_programs) levels.set_of_programs(of_programs);
    levels.set_agreed(of_stores);
  }
  is_agreed(of_stores, out);
}

void FeatureLevel::told(NodeId from, const peer::Levels& levels, Outputs& out) {
  if (levels.of_store() > 0) peer_store_refuses_older(from, levels.of_store());
  is_agreed(levels.agreed(), out);
  if (levels.of_programs() == 0) return;
  close_store(levels.of_programs(), out);
  if (store_level_ < levels.of_programs()) return;  // it asks again in a second
  peers_.to(from).others.emplace_back().mutable_levels()->set_of_store(store_level_);
}

void FeatureLevel::is_agreed(std::uint32_t level, Outputs& out) {
  neighbours_.level_agreed(level);
  if (level <= level_heard_) return;
  level_heard_ = level;
  close_store(level, out);  // a new one, or one whose level this life does not know
  agree();
}

void FeatureLevel::store_refuses_older(std::uint32_t level) {
  store_level_ = std::max(store_level_, level);
  agree();
}

void FeatureLevel::peer_store_refuses_older(NodeId peer, std::uint32_t level) {
  store_levels_[peer] = std::max(store_levels_[peer], level);
  agree();
}

void FeatureLevel::peer_runs(NodeId peer, std::uint32_t level) {
  program_levels_[peer] = level;
  oldest_program_ = std::min(oldest_program_, level);
}

void FeatureLevel::store_is_lost(NodeId node) {
  if (node != config_.node && lost_.insert(node).second) agree();
}

// The whole process is refused until the new store is in the map, and that may need a higher level first.
void FeatureLevel::process_is_rebuilt(NodeId node) {
  const auto rebuilt = std::ranges::find(config_.members, node, &Member::node);
  for (const Member& member : config_.members) {
    if (rebuilt != config_.members.end() && member.domain == rebuilt->domain) store_is_lost(member.node);
  }
}

void FeatureLevel::agree() {
  std::uint32_t agreed = std::min(store_level_, level_heard_);
  if (!neighbours_.is_large()) agreed = std::max(agreed, of_all_stores());
  if (agreed <= level_agreed_) return;
  level_agreed_ = agreed;
  for (const Shard* shard : shards_.held()) {
    if (shard->led()) shards_.touch(shard->id);
  }
}

void FeatureLevel::propose(Shard& shard, Now now) {
  std::uint32_t level = CHASQUI_CANARY("level_early") ? config_.level : level_agreed_;
  if (shards_.is_of_map(shard.id)) level = std::max(level, levels::moves);  // else it would not have been founded
  const state::Cell* new_cell = shards_.is_unfounded(shard) ? node_.cells().find(shard.id) : nullptr;
  if (new_cell != nullptr) level = std::max(level, levels::cells);
  if (level <= std::max(shard.machine.level(), shard.leading->level_proposed)) return;
  CHASQUI_MARK("level_rises");
  log::Command command;
  command.mutable_raise_level()->set_level(level);
  if (new_cell != nullptr) command.mutable_raise_level()->set_history_epoch(new_cell->history_epoch());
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
                                                            ", but this version supports only levels up to ",
                                                            config_.level, ": run the newer version again")),
                 out);
  }
  if (level <= level_in_force_) return;
  level_in_force_ = level;
  out.push_back(RefuseOlder{level, RefuseOlder::At::Links});
  is_agreed(level, out);  // Perhaps before a restart, and other shards may still lack it.
}

bool FeatureLevel::is_older(NodeId peer) const {
  if (oldest_program_ >= level_in_force_) return false;  // it is asked for each frame
  return runs_below(peer, level_in_force_);
}

bool FeatureLevel::runs_below(NodeId peer, std::uint32_t level) const {
  const auto program = program_levels_.find(peer);
  return program != program_levels_.end() && program->second < level;
}

void FeatureLevel::check_invariants() const {
  CHASQUI_ASSERT(store_level_asked_ <= config_.level, "a store refuses no program that applies what this one does");
  CHASQUI_ASSERT(level_agreed_ <= store_level_, "all have agreed, this node among them");
  CHASQUI_ASSERT(level_heard_ >= level_in_force_, "a shard's level proves an agreement");
  CHASQUI_ASSERT(store_level_asked_ >= std::min(level_heard_, config_.level), "the store follows an agreed level");
  CHASQUI_ASSERT(level_agreed_ >= std::min(store_level_, level_heard_), "an agreement takes effect at once");
  CHASQUI_ASSERT(!lost_.contains(config_.node), "a node's own store always counts");
  CHASQUI_ASSERT(level_in_force_ <= config_.level, "a shard above what this program applies has stopped here");
}

}  // namespace chasqui
