#include "sim/world/operators.h"

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/digest.h"
#include "core/base/keys.h"
#include "core/meta/moves.h"
#include "core/meta/wishes.h"
#include "sim/world/parts.h"

namespace chasqui::sim {
namespace {

constexpr Time wished_again = second;

std::uint32_t index_of(NodeId node) {
  return static_cast<std::uint32_t>(node.value() - 1);
}

std::string hash_of(std::string_view what, std::uint32_t process) {
  return std::string(view(blake2b_256(what, absl::StrCat(process))));
}

}  // namespace

Operators::Operators(Course& course, Parts& world)
    : Part(course, world), placement_({}, members_of(plan_), {plan_.shards}) {
  for (const auto& node : world_.nodes) node->is_outside = !plan_.is_founder(plan_.process_of(node->index));
}

void Operators::say(const Item& item) {
  if (!plan_.is_cluster()) return;
  const std::uint32_t process = plan_.process_of(item.subject % plan_.nodes);
  // Like the command line, the operator of a scenario repeats a request until it has a response.
  const bool is_one_request =
      item.kind != ItemKind::Join && item.kind != ItemKind::Remove && item.kind != ItemKind::AddCell;
  if (plan_.is_scenario() && is_one_request && world_.outcomes.has_response(item)) return;
  bool goes_on = plan_.is_scenario();
  if (item.kind == ItemKind::Join) {
    goes_on = join(process, item);
  } else if (item.kind == ItemKind::Remove) {
    goes_on = remove(process, item);
  } else if (item.kind == ItemKind::Move || item.kind == ItemKind::MoveFrom) {
    move(item);
  } else if (item.kind == ItemKind::AddCell) {
    goes_on = add_cell(process, item);
  } else if (item.kind == ItemKind::CloseCell) {
    peer::MapWish said;
    item.size == 0 ? said.set_close_cell(item.object) : said.set_open_cell(item.object);
    wish(said, &item);
  } else {
    peer::MapWish said;
    item.size == 0 ? said.set_drain(process + 1) : said.set_undrain(process + 1);
    wish(said, &item);
  }
  if (goes_on) push(now() + wished_again, EventKind::ItemEnds, 0, number_of(item));
}

// The word of the last second lets it in, if that has come through.
bool Operators::join(std::uint32_t process, const Item& item) {
  const auto nodes = world_.nodes.of_process(process);
  if (!nodes.front()->is_outside) return false;
  if (const state::Process* known = meta::find_process(map_, process + 1)) {
    if (known->standing() == state::Process::REMOVED) return false;
    world_.stores.welcome(process, map_.SerializeAsString());
    for (const auto& node : nodes) node->is_outside = false;
    for (const auto& node : nodes) world_.nodes.rises(*node);
    return false;
  }
  if (healed()) return false;
  const auto describe = [this](std::uint32_t which, peer::MapWish::Process& described) {
    described.set_number(which + 1);
    described.set_address(absl::StrCat("machine-", which));
    if (!plan_.zones.empty()) described.set_zone_name(absl::StrCat("zone-", plan_.zone_of(which)));
    if (!plan_.regions.empty()) described.set_region_name(region_name(plan_.region_of(which)));
  };
  const std::string word_hash = hash_of("word", process);
  peer::MapWish said;
  if (std::ranges::count(map_.invitations(), word_hash, &state::Invitation::word_hash) == 0) {
    said.mutable_invite()->set_word_hash(word_hash);
    for (std::uint32_t one = 0; plan_.is_founder(one); ++one) describe(one, *said.mutable_invite()->add_known());
  } else {
    said.mutable_admit()->set_word_hash(word_hash);
    peer::MapWish::Process& newcomer = *said.mutable_admit()->mutable_process();
    describe(process, newcomer);
    newcomer.set_key(hash_of("key", process));
    for (const auto& node : nodes) newcomer.add_nodes(node->index + 1);
  }
  wish(said, &item);
  return true;
}

bool Operators::remove(std::uint32_t process, const Item& item) {
  const state::Process* known = meta::find_process(map_, process + 1);
  if (known != nullptr && known->standing() == state::Process::REMOVED) {
    switch_off(process);
    return false;
  }
  if (healed() && !plan_.is_scenario()) return true;  // what was said last may still come through
  const bool is_in_a_hurry = item.size == 1;
  if (plan_.is_scenario() && world_.outcomes.is_refused(item)) return false;
  peer::MapWish said;
  const bool drains = known != nullptr && known->standing() == state::Process::DRAINS;
  drains || is_in_a_hurry ? said.set_remove(process + 1) : said.set_drain(process + 1);
  wish(said, drains && !is_in_a_hurry ? nullptr : &item);
  return true;
}

// It waits for the cells before it, and for the nodes of its region.
bool Operators::add_cell(std::uint32_t process, const Item& item) {
  if (healed() || cells().find(CellId(item.object)) != nullptr) return false;
  peer::MapWish said;
  said.mutable_add_cell()->set_number(item.object);
  said.mutable_add_cell()->set_shards(static_cast<std::uint32_t>(item.size));
  if (!plan_.regions.empty()) said.mutable_add_cell()->set_region_name(region_name(plan_.region_of(process)));
  wish(said, &item);
  return true;
}

void Operators::move(const Item& item) {
  const std::vector<ShardId> shards = cells().shards();
  const ShardId shard = cells().has_added() ? shards[(item.object + number_of(item)) % shards.size()]
                                            : shards[item.object % shards.size()];
  const std::vector<NodeId> replicas = placement_.replicas_of(shard);
  peer::MapWish said;
  said.mutable_move()->set_shard(static_cast<std::uint32_t>(shard.value()));
  said.mutable_move()->set_from(plan_.process_of(index_of(replicas[item.size % replicas.size()])) + 1);
  said.mutable_move()->set_to(plan_.process_of(item.subject % plan_.nodes) + 1);
  if (item.kind == ItemKind::MoveFrom) {
    said.mutable_move()->set_shard(item.object);
    said.mutable_move()->set_from(plan_.process_of(static_cast<std::uint32_t>(item.size % plan_.nodes)) + 1);
  }
  wish(said, &item);
}

void Operators::wish(const peer::MapWish& wish, const Item* decides) {
  std::vector<VirtualNode*> up;
  for (const auto& node : world_.nodes) {
    if (node->up()) up.push_back(node.get());
  }
  if (up.empty()) return;
  const CallId call(course_.next_token());
  VirtualNode& told = *up[static_cast<std::size_t>(below(noise(Concern::Operators, 0, call.value()), up.size()))];
  if (decides != nullptr) world_.outcomes.requested(*decides, call);
  if (tracing()) {
    const auto* request = peer::MapWish::descriptor()->FindFieldByNumber(wish.what_case());
    trace(absl::StrCat("an operator requests ", request->name(), " at node ", told.index));
  }
  world_.nodes.feed(told, ChangeMapCall{call, wish.SerializeAsString()});
}

void Operators::switch_off(std::uint32_t process) {
  const auto nodes = world_.nodes.of_process(process);
  if (nodes.front()->up()) world_.processes.crash(*nodes.front(), plan_.is_scenario() ? 3'600 * second : second, true);
  for (const auto& node : nodes) node->refused = true;
}

// Only where the others are a majority, and stay one: more is beyond the promise.
void Operators::vanish(const Item& item) {
  if (!plan_.is_cluster()) return;
  const std::uint32_t process = plan_.process_of(item.subject % plan_.nodes);
  const auto is_enough = [&](const std::vector<std::uint32_t>& voters) {
    const auto left = std::ranges::count_if(
        voters, [&](std::uint32_t node) { return plan_.process_of(node) != process && !world_.nodes[node]->refused; });
    return 2 * left > std::ssize(voters);
  };
  const ClusterShape& shape = course_.shape();
  for (std::uint32_t shard = 0; shard < shape.replicas.size(); ++shard) {
    if (shape.replicas[shard].empty()) continue;  // no shard has this number
    if (!is_enough(shape.replicas[shard]) || !is_enough(shape.logged(shard)) || !is_enough(shape.wanted(shard)) ||
        shape.replicas[shard].size() < meta::replicas_wanted) {
      return world_.outcomes.impossible(
          item, absl::StrCat("shard ", shard, " would lose its majority. To play that, use `destroy` in a scenario"));
    }
  }
  switch_off(process);
}

void Operators::map_kept(const state::ClusterMap& kept) {
  if (kept.version() <= map_.version() || kept.processes().empty()) return;
  const std::uint64_t before = std::exchange(map_, kept).version();
  const meta::Placement earlier = std::exchange(placement_, meta::Placement(map_, {}, {plan_.shards}));
  std::map<std::uint32_t, std::set<std::uint32_t>> zones;  // by region
  for (const Member& member : placement_.described()) {
    // A move may have been planned before a process that was admitted in the same version of the map.
    if (before > 0 && !earlier.is_member(member.node)) continue;
    if (!placement_.drains(member.node)) zones[member.region].insert(member.zone);
  }
  std::vector<Fact> facts;
  for (const state::Cell& cell : cells().all()) {
    if (cell.changed() <= before) continue;
    const std::uint32_t host = index_of(placement_.replicas_of(cells().shards_of(cell).front()).front());
    facts.emplace_back(CellListed{CellId(cell.number()), plan_.region_of(plan_.process_of(host)), wire::is_open(cell)});
  }
  for (const state::ShardPlace& place : map_.places()) {
    if (place.changed() <= before) continue;
    ShardPlaced fact{ShardId(place.shard()), {}, {}, {}, false};
    // Of a map that nobody has kept it is not known how many zones it had.
    fact.has_three_zones =
        zones[placement_.region_of(NodeId(place.replicas(0).node()))].size() >= meta::replicas_wanted &&
        place.changed() == map_.version();
    if (place.founded() > 0) fact.has_three_zones = false;  // it may have five replicas
    for (const meta::Holder& holder : placement_.holders_of(fact.shard)) {
      (holder.goes ? fact.leaving : fact.wanted).push_back(index_of(holder.node));
      if (holder.since == place.changed() && !holder.goes) fact.newcomers.push_back(index_of(holder.node));
    }
    for (const std::uint64_t founder : place.founders()) fact.founders.push_back(index_of(NodeId(founder)));
    facts.emplace_back(fact);
    if (earlier.cells().contains(fact.shard) || !cell_of(fact.shard, {plan_.shards})) continue;
    // A new cell can be placed on a node before the cluster knows that its store is lost.
    for (const std::uint32_t node : fact.wanted) {
      if (world_.stores.awaits_replacement(node, map_)) facts.emplace_back(ReplicaLost{node, fact.shard, true});
    }
  }
  see_all(facts);
}

std::string Operators::unsettled(ShardId shard) const {
  const auto number = static_cast<std::uint32_t>(shard.value());
  if (placement_.moves_since(shard) != 0) return absl::StrCat("shard ", shard.value(), " still moves");
  const auto is_up = [this](NodeId node) { return world_.nodes[index_of(node)]->up(); };
  if (placement_.is_founding(shard) && std::ranges::all_of(placement_.replicas_of(shard), is_up))
    return absl::StrCat("shard ", shard.value(), " is still being founded");
  if (!std::ranges::is_permutation(course_.shape().replicas[number], course_.shape().wanted(number))) {
    return absl::StrCat("the voters of shard ", shard.value(), " are not those that the map wants");
  }
  for (const auto& node : world_.nodes) {
    const NodeId id(node->index + 1);
    if (!node->up() || !placement_.is_member(id) || placement_.holds(id, shard)) continue;
    const auto row = node->store.all().lower_bound(keys::shard_begin(shard));
    const bool has_rows =
        row != node->store.all().end() && row->first < keys::shard_end(shard) && row->first != keys::ingested(shard);
    if (has_rows || node->log.durable(shard) != nullptr) {
      return absl::StrCat("node ", node->index, " keeps shard ", shard.value(), ", which lies elsewhere");
    }
  }
  return {};
}

std::string Operators::unsettled() const {
  if (!plan_.changes()) return {};
  for (const ShardId shard : placement_.is_mapped() ? placement_.raft_groups() : std::vector<ShardId>()) {
    if (std::string why = unsettled(shard); !why.empty()) return why;
  }
  // Whose clock stays wrong is given nothing.
  const auto spoils_clock = [](const Item& item) { return item.kind == ItemKind::WallJump; };
  if (plan_.knobs.drift_ppm > 1'000 || std::ranges::any_of(plan_.items, spoils_clock)) return {};
  const auto life_of = [this](NodeId node) {
    return world_.nodes[index_of(node)]->up() ? meta::Life::Fit : meta::Life::Gone;
  };
  const auto is_old = [](const auto& node) { return node->level < levels::moves; };
  const bool is_whole =
      std::ranges::all_of(placement_.members(), [&](NodeId node) { return life_of(node) == meta::Life::Fit; });
  if (!placement_.is_mapped() && (is_whole || std::ranges::any_of(world_.nodes, is_old))) return {};
  if (model().level({0, ShardId(0)}) < levels::moves) return {};  // it waits for a machine that has vanished
  const meta::Moves moves = meta::next_moves(placement_, life_of, plan_.limits.moves_node_max);
  return moves.next.empty() ? "" : absl::StrCat("shard ", moves.next.front().shard.value(), " is still to move");
}

}  // namespace chasqui::sim
