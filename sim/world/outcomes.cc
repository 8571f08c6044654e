#include "sim/world/outcomes.h"

#include <algorithm>
#include <initializer_list>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/levels.h"
#include "core/meta/wishes.h"
#include "sim/world/parts.h"

namespace chasqui::sim {
namespace {

using ItemState = ItemOutcome::State;

constexpr Time outcomes_sampled_every = 100 * millisecond;

bool is_one_of(ItemKind kind, std::initializer_list<ItemKind> kinds) {
  return std::ranges::count(kinds, kind) > 0;
}

bool needs_a_cluster(ItemKind kind) {
  using enum ItemKind;
  return changes_the_map(kind) || is_cut(kind) ||
         is_one_of(kind, {LinkBreak, LinkStall, NoQuorum, LeaderParts, Wipe, Rot, StaleDisk, Vanish});
}

bool needs_a_running_node(ItemKind kind) {
  using enum ItemKind;
  return is_one_of(kind, {Crash, PowerOff, Pause, Stop, Wipe, Rot, Damage, LostSyncs, Verify, TrimLogs, BreakAll});
}

bool only_hinders(ItemKind kind) {
  using enum ItemKind;
  return is_one_of(kind, {StuckDisk, StuckPrefetch, FullDisk, Degrade, FrozenClock});
}

// Returns what is missing if the run ends first, or nullptr if the item takes effect immediately.
const char* awaited_effect(ItemKind kind) {
  if (kind == ItemKind::SyncError) return "the node never synced its log";
  if (kind == ItemKind::StaleDisk) return "the node wrote nothing that its peers knew of, so the copy was not put back";
  if (kind == ItemKind::Wipe) return "the node had not regained all its replicas when the run ended";
  return changes_the_map(kind) ? "the change was not complete when the run ended" : nullptr;
}

}  // namespace

Outcomes::Outcomes(Course& course, Parts& world) : Part(course, world), all_(plan_.items.size()) {}

std::string Outcomes::obstacle(const Item& item) const {
  const VirtualNode& node = *world_.nodes[item.subject % plan_.nodes];
  const std::string name = absl::StrCat("node ", node.index);
  if (needs_a_cluster(item.kind) && !plan_.is_cluster()) return "it needs a cluster";
  if (object_is_node(item.kind) && item.kind != ItemKind::CutRanges &&
      plan_.process_of(node.index) == plan_.process_of(item.object % plan_.nodes))
    return absl::StrCat("both ends of the link are on the machine of ", name);
  if (item.kind == ItemKind::Join) return node.is_outside ? "" : name + " is already a member";
  if (item.kind == ItemKind::Destination && !world_.archives.is_on()) return "the plan has no backup";
  if (!subject_is_node(item.kind) || changes_the_map(item.kind) || is_cut(item.kind)) return "";
  if (node.is_outside) return name + " has not joined";
  if (node.refused) return name + " is permanently down";
  const bool is_crash = item.kind == ItemKind::Crash || item.kind == ItemKind::PowerOff;
  const bool prolongs = is_crash && plan_.is_scenario() && now() + item.length > node.down_until;
  if (needs_a_running_node(item.kind) && !node.up() && !prolongs) return name + " is not running";
  const bool is_down_throughout = !node.up() && node.down_until >= now() + item.length;
  if (plan_.is_scenario() && only_hinders(item.kind) && is_down_throughout) return name + " is not running";
  return item.kind == ItemKind::Stop && node.is_stopping ? name + " is already stopping" : "";
}

bool Outcomes::starts(const Item& item) {
  if (std::string why = is_deed(item.kind) ? "" : obstacle(item); !why.empty()) {
    impossible(item, std::move(why));
    return false;
  }
  if (item.kind == ItemKind::Upgrade && world_.nodes[item.subject % plan_.nodes]->store_level > item.size) {
    all_[number_of(item)] = {ItemState::Refused, 0, "the upgrade is final, so the old version cannot open the store"};
  } else if (const char* awaited = awaited_effect(item.kind)) {
    all_[number_of(item)] = {ItemState::Unfinished, 0, awaited};
    pending_.insert(number_of(item));
  } else {
    done(item);
  }
  return true;
}

void Outcomes::done(const Item& item) {
  all_[number_of(item)] = {ItemState::Done, now()};
  pending_.erase(number_of(item));
}

void Outcomes::impossible(const Item& item, std::string why) {
  all_[number_of(item)] = {ItemState::Impossible, 0, std::move(why)};
  pending_.erase(number_of(item));
}

void Outcomes::responded(const MapAnswer& answer) {
  const auto request = requests_.extract(answer.call);
  const bool is_temporary =
      answer.code == client::UNAVAILABLE || answer.code == client::ABORTED || answer.code == client::DEADLINE_EXCEEDED;
  if (request.empty() || is_temporary || !pending_.contains(request.mapped())) return;
  ItemOutcome& outcome = all_[request.mapped()];
  const ItemKind kind = plan_.items[request.mapped()].kind;
  responded_.insert(request.mapped());
  if (answer.code == client::OK) {
    outcome = {ItemState::Unfinished, 0, awaited_effect(kind)};
    return;
  }
  outcome = {ItemState::Refused, 0, answer.message};
  const bool keeps_trying =
      kind == ItemKind::Join || kind == ItemKind::AddCell || (kind == ItemKind::Remove && !plan_.is_scenario());
  if (!keeps_trying) pending_.erase(request.mapped());
}

bool Outcomes::votes(std::uint32_t process, std::uint32_t shard) const {
  const auto is_there = [&](std::uint32_t node) { return plan_.process_of(node) == process; };
  return shard < course_.shape().replicas.size() && std::ranges::any_of(course_.shape().replicas[shard], is_there);
}

bool Outcomes::votes_anywhere(std::uint32_t process) const {
  for (std::uint32_t shard = 0; shard < course_.shape().replicas.size(); ++shard) {
    if (votes(process, shard)) return true;
  }
  return false;
}

bool Outcomes::has_taken_effect(const Item& item) const {
  const VirtualNode& node = *world_.nodes[item.subject % plan_.nodes];
  const std::uint32_t process = plan_.process_of(node.index);
  const bool is_granted = has_response(item) && !is_refused(item);
  if (item.kind == ItemKind::SyncError) return !node.sync_fails && !healed();
  if (item.kind == ItemKind::StaleDisk) return false;  // StaleDisks reports it.
  if (item.kind == ItemKind::Wipe) return node.up() && !world_.stores.has_lost_replicas(node.index);
  if (item.kind == ItemKind::Join) return !node.is_outside;
  if (item.kind == ItemKind::AddCell) return world_.operators.cells().find(CellId(item.object)) != nullptr;
  if (item.kind == ItemKind::Drain && item.size == 0) return is_granted && !votes_anywhere(process);
  if (item.kind == ItemKind::MoveFrom) {
    return is_granted && votes(process, item.object) &&
           !votes(plan_.process_of(static_cast<std::uint32_t>(item.size % plan_.nodes)), item.object);
  }
  if (item.kind != ItemKind::Remove) return is_granted;
  const state::Process* known = meta::find_process(world_.operators.map(), process + 1);
  return known != nullptr && known->standing() == state::Process::REMOVED;
}

void Outcomes::find_lost_majorities() {
  std::uint32_t shards = 0;
  bool is_any_lost = !plan_.is_cluster() && world_.nodes[0]->refused;
  if (is_any_lost) shards = plan_.shards;
  for (std::uint32_t shard = 0; shard < course_.shape().replicas.size(); ++shard) {
    const std::vector<std::uint32_t>& voters = course_.shape().replicas[shard];
    const auto has_its_disk = [&](std::uint32_t node) {
      return !world_.nodes[node]->refused && !world_.stores.has_lost_replica(node, ShardId(shard));
    };
    if (voters.empty() || 2 * std::ranges::count_if(voters, has_its_disk) > std::ssize(voters)) continue;
    is_any_lost = true;
    if (world_.operators.cells().contains(ShardId(shard))) ++shards;
  }
  if (is_any_lost) loss_ = {loss_.at == 0 ? now() : loss_.at, shards};
}

void Outcomes::sample() {
  if (now() < next_sample_at_) return;
  next_sample_at_ = now() + outcomes_sampled_every;
  for (const std::uint64_t number : std::set(pending_)) {
    if (has_taken_effect(plan_.items[number])) done(plan_.items[number]);
  }
  if (plan_.is_scenario()) find_lost_majorities();
}

}  // namespace chasqui::sim
