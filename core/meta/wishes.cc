#include "core/meta/wishes.h"

#include <algorithm>
#include <functional>
#include <map>
#include <set>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "core/base/bounds.h"
#include "core/meta/cell_changes.h"
#include "core/meta/moves.h"
#include "core/meta/placement.h"
#include "core/wire/map_delta.h"

namespace chasqui::meta {
namespace {

using Wish = peer::MapWish;

bool is_in(const state::Process& process) {
  return process.standing() != state::Process::REMOVED;
}

bool serves_in(std::uint32_t region, const state::Process& process) {
  return process.standing() == state::Process::SERVES && process.region() == region;
}

bool has_node(const state::Process& process, NodeId node) {
  return std::ranges::count(process.nodes(), node.value()) > 0;
}

absl::Status no_such(std::uint64_t number) {
  return absl::NotFoundError(absl::StrCat("this cluster has no node ", number));
}

class Granting {
 public:
  Granting(state::ClusterMap& map, ShardCount shards, WallTime now) : map_(map), shards_(shards), now_(now) {}

  absl::Status invite(const Wish::Invite& invite);
  absl::Status admit(const Wish::Admit& admit);
  absl::Status stand(std::uint64_t number, state::Process::Standing standing);
  absl::Status move(const Wish::Move& move);
  absl::Status set_address(const Wish::Process& moved);

  void settle(const Wish::Settle& settle);

 private:
  [[nodiscard]] absl::Status check_newcomer(const Wish::Process& newcomer, std::uint32_t region) const;
  [[nodiscard]] absl::StatusOr<std::uint32_t> region_named(const std::string& name) const;
  [[nodiscard]] std::uint32_t zone_named(const std::string& name) const;
  [[nodiscard]] absl::Status check_leaving(const state::Process& process, bool is_for_good) const;
  [[nodiscard]] std::set<std::uint32_t> zones_without(std::uint64_t number, std::uint32_t region) const;
  [[nodiscard]] NodeId emptiest_node(const state::Process& process, const Placement& placement) const;

  state::ClusterMap& map_;
  ShardCount shards_;
  WallTime now_;
};

absl::Status Granting::invite(const Wish::Invite& invite) {
  if (invite.word_hash().size() != bounds::digest_bytes)
    return absl::InvalidArgumentError("an invitation requires the 32-byte hash of a join token");
  for (const Wish::Process& said : invite.known()) {
    const state::Process* known = find_process(map_, said.number());
    if (known == nullptr || !is_in(*known)) continue;
    state::Process process = *known;
    if (!said.address().empty()) process.set_address(said.address());
    if (!said.zone_name().empty()) process.set_zone_name(said.zone_name());
    if (!said.region_name().empty() && map_.processes_size() == 1) process.set_region_name(said.region_name());
    if (process.key().empty()) process.set_key(said.key());
    if (process.SerializeAsString() != known->SerializeAsString()) wire::put(std::move(process), map_);
  }
  auto& open = *map_.mutable_invitations();
  if (std::ranges::count(open, invite.word_hash(), &state::Invitation::word_hash) > 0) return absl::OkStatus();
  while (!open.empty() && (open.size() >= invitations_max || open[0].until_ms() <= now_.ms)) open.erase(open.begin());
  state::Invitation& invitation = *open.Add();
  invitation.set_word_hash(invite.word_hash());
  invitation.set_until_ms(now_.ms + invitation_lasts_ms);
  return absl::OkStatus();
}

absl::Status Granting::check_newcomer(const Wish::Process& newcomer, std::uint32_t region) const {
  const std::set<std::uint64_t> nodes(newcomer.nodes().begin(), newcomer.nodes().end());
  if (nodes.empty() || *nodes.begin() == 0 || *nodes.rbegin() > UINT32_MAX ||
      std::ssize(nodes) != newcomer.nodes_size() || newcomer.number() == 0 || newcomer.address().empty()) {
    return absl::InvalidArgumentError("a joining node must have a node ID, distinct core nodes and an address");
  }
  for (const state::Process& process : map_.processes()) {
    const bool shares_node =
        std::ranges::any_of(process.nodes(), [&](std::uint64_t one) { return nodes.contains(one); });
    const bool has_slot = slot_of(ProcessId(process.number())) == slot_of(ProcessId(newcomer.number())) &&
                          (is_in(process) || process.number() >= newcomer.number());
    if (has_slot || shares_node) {
      return absl::AbortedError("another node joined at the same time: try again");
    }
    if (!is_in(process)) continue;
    if (process.address() == newcomer.address()) {
      return absl::AlreadyExistsError(absl::StrCat("node ", process.number(), " already has the address ",
                                                   process.address(),
                                                   ": use another address, or drain and remove that node first"));
    }
    if (process.region() == region && process.zone_name().empty() != newcomer.zone_name().empty()) {
      return absl::InvalidArgumentError(
          process.zone_name().empty()
              ? "the nodes of this cluster have no zones: join without --zone"
              : absl::StrCat("the nodes of this cluster have zones, such as ", process.zone_name(), ": pass --zone"));
    }
  }
  return absl::OkStatus();
}

std::uint32_t Granting::zone_named(const std::string& name) const {
  std::uint32_t unused = 0;
  for (const state::Process& process : map_.processes()) {
    if (is_in(process) && process.zone_name() == name) return process.zone();
    unused = std::max(unused, process.zone() + 1);
  }
  return unused;
}

absl::StatusOr<std::uint32_t> Granting::region_named(const std::string& name) const {
  if (name.empty()) {
    const std::string regions = list_of_regions(map_);
    if (regions.empty()) return 0;
    return absl::InvalidArgumentError(absl::StrCat("this cluster has the regions ", regions, ": pass --region"));
  }
  return find_region(map_, name).value_or(std::ranges::max(map_.processes(), {}, &state::Process::region).region() + 1);
}

absl::Status Granting::admit(const Wish::Admit& admit) {
  const Wish::Process& newcomer = admit.process();
  if (newcomer.key().size() != bounds::digest_bytes)
    return absl::InvalidArgumentError("a joining node must have a key");
  const auto same = std::ranges::find(map_.processes(), newcomer.key(), &state::Process::key);
  if (same != map_.processes().end()) {
    if (is_in(*same)) return absl::OkStatus();  // its answer was lost
    return absl::PermissionDeniedError(
        "this key belongs to a node that was removed: join with an empty data directory");
  }
  auto& open = *map_.mutable_invitations();
  const auto invitation = std::ranges::find(open, admit.word_hash(), &state::Invitation::word_hash);
  if (invitation == open.end() || invitation->until_ms() <= now_.ms) {
    return absl::PermissionDeniedError(
        "this join token was already used or is older than 10 minutes: create a new one with `chasqui cluster invite`");
  }
  const absl::StatusOr<std::uint32_t> region = region_named(newcomer.region_name());
  if (!region.ok()) return region.status();
  if (absl::Status status = check_newcomer(newcomer, *region); !status.ok()) return status;
  open.erase(invitation);
  state::Process process;
  process.set_region(*region);
  const auto fellow = std::ranges::find(map_.processes(), *region, &state::Process::region);
  process.set_region_name(fellow != map_.processes().end() ? fellow->region_name() : newcomer.region_name());
  process.set_number(newcomer.number());
  *process.mutable_nodes() = newcomer.nodes();
  process.set_zone(zone_named(newcomer.zone_name()));
  process.set_zone_name(newcomer.zone_name());
  process.set_address(newcomer.address());
  process.set_key(newcomer.key());
  wire::put(std::move(process), map_);
  return absl::OkStatus();
}

// Of those that serve.
std::set<std::uint32_t> Granting::zones_without(std::uint64_t number, std::uint32_t region) const {
  std::set<std::uint32_t> zones;
  for (const state::Process& process : map_.processes()) {
    if (serves_in(region, process) && process.number() != number) zones.insert(process.zone());
  }
  return zones;
}

absl::Status Granting::check_leaving(const state::Process& process, bool is_for_good) const {
  const Placement placement(map_, {}, shards_);
  std::size_t held = 0;
  const std::uint32_t region = process.region();
  bool are_three_needed = placement.map_founded() > 0 && region == 0;
  for (const ShardId shard : placement.cells().shards()) {
    if (placement.cells().find(shard)->region() != region) continue;
    const std::vector<NodeId> nodes = placement.nodes_of(shard);
    are_three_needed = are_three_needed || nodes.size() > 1 || placement.drains(nodes.front());
    if (std::ranges::any_of(nodes, [&](NodeId node) { return has_node(process, node); })) ++held;
  }
  const std::uint64_t number = process.number();
  const std::string advice = process.standing() == state::Process::DRAINS
                                 ? "wait until it is drained (chasqui cluster status)"
                                 : absl::StrCat("first run chasqui cluster drain ", number);
  if (is_for_good && held > 0) {
    return absl::OutOfRangeError(absl::StrCat("node ", number, " holds ", held, held == 1 ? " shard" : " shards",
                                              ", which would lose a replica: ", advice));
  }
  const std::vector<NodeId> with_map = placement.nodes_of(placement.shard_of_map());
  if (is_for_good && std::ranges::any_of(with_map, [&](NodeId node) { return has_node(process, node); })) {
    return absl::OutOfRangeError(absl::StrCat("node ", number, " holds a replica of the cluster map: ", advice));
  }
  if (process.standing() != state::Process::SERVES || (held == 0 && !are_three_needed)) return absl::OkStatus();
  const auto others = std::ranges::count_if(map_.processes(), std::bind_front(serves_in, region)) - 1;
  if (others < static_cast<std::ptrdiff_t>(replicas_wanted)) {
    const char* whole = list_of_regions(map_).empty() ? " the cluster" : " its region";
    return absl::OutOfRangeError(absl::StrCat("without node ", number, whole, " would have only ", others,
                                              others == 1 ? " node" : " nodes",
                                              " for its shards, which need three: add another node first"));
  }
  if (zones_without(0, region).size() >= replicas_wanted && zones_without(number, region).size() < replicas_wanted) {
    return absl::OutOfRangeError(
        absl::StrCat("node ", number,
                     " is the last in its zone, and the shards need three zones: add another node to that zone first"));
  }
  return absl::OkStatus();
}

absl::Status Granting::stand(std::uint64_t number, state::Process::Standing standing) {
  const state::Process* known = find_process(map_, number);
  if (known != nullptr && known->standing() == standing) return absl::OkStatus();
  if (known == nullptr || !is_in(*known)) return no_such(number);
  if (standing != state::Process::SERVES) {
    if (absl::Status status = check_leaving(*known, standing == state::Process::REMOVED); !status.ok()) return status;
  }
  state::Process process = *known;
  process.set_standing(standing);
  wire::put(std::move(process), map_);
  return absl::OkStatus();
}

// An address that another node still has is accepted, because nodes may swap addresses.
absl::Status Granting::set_address(const Wish::Process& moved) {
  const state::Process* known = find_process(map_, moved.number());
  if (known == nullptr || !is_in(*known)) return no_such(moved.number());
  if (moved.address().empty()) return absl::InvalidArgumentError("a node's address must not be empty");
  if (known->address() == moved.address()) return absl::OkStatus();
  state::Process process = *known;
  process.set_address(moved.address());
  wire::put(std::move(process), map_);
  return absl::OkStatus();
}

NodeId Granting::emptiest_node(const state::Process& process, const Placement& placement) const {
  std::map<NodeId, std::size_t> held;
  for (const ShardId shard : placement.cells().shards()) {
    for (const NodeId node : placement.replicas_of(shard)) ++held[node];
  }
  return NodeId(std::ranges::min(process.nodes(), {}, [&](std::uint64_t node) { return held[NodeId(node)]; }));
}

absl::Status Granting::move(const Wish::Move& move) {
  const state::Process* from = find_process(map_, move.from());
  const state::Process* to = find_process(map_, move.to());
  if (from == nullptr || !is_in(*from)) return no_such(move.from());
  if (to == nullptr || !is_in(*to)) return no_such(move.to());
  const ShardId shard(move.shard());
  const Placement placement(map_, {}, shards_);
  if (!placement.cells().contains(shard)) {
    if (placement.cells().has_added())
      return absl::NotFoundError("no such shard: see `chasqui cluster cell list --json`");
    return absl::NotFoundError(absl::StrCat("no such shard: the shards of this cluster are 0 to ", shards_.value - 1));
  }
  const auto refuse = [&](const auto&... why) {
    return absl::OutOfRangeError(absl::StrCat("shard ", move.shard(), why...));
  };
  std::vector<NodeId> replicas = placement.replicas_of(shard);
  const auto leaving = std::ranges::find_if(replicas, [&](NodeId node) { return has_node(*from, node); });
  if (std::ranges::any_of(replicas, [&](NodeId node) { return has_node(*to, node); })) {
    return leaving == replicas.end() ? absl::OkStatus()
                                     : refuse(" already has a replica on node ", move.to(), ": choose another node");
  }
  if (leaving == replicas.end()) return refuse(" has no replica on node ", move.from());
  if (placement.moves_since(shard) != 0) return refuse(" is already moving: wait until that move finishes");
  if (replicas.size() == 1) return refuse(" has only one replica and cannot move until the cluster has three nodes");
  if (to->region() != from->region()) return refuse(" cannot move to node ", move.to(), ", which is in another region");
  if (to->standing() == state::Process::DRAINS)
    return refuse(" cannot move to node ", move.to(), ", which is draining or drained");
  for (const Member& member : placement.described()) {
    const bool stays = member.node != *leaving && std::ranges::count(replicas, member.node) > 0;
    if (stays && member.zone == to->zone() && zones_without(0, to->region()).size() >= replicas_wanted) {
      return refuse(" already has a replica in the zone of node ", move.to(), ", on node ", member.domain);
    }
  }
  const NodeId pinned = *leaving = emptiest_node(*to, placement);
  begin_move({shard, replicas}, placement, map_, pinned);
  return absl::OkStatus();
}

void Granting::settle(const Wish::Settle& settle) {
  auto& places = *map_.mutable_places();
  const auto place = std::ranges::lower_bound(places, settle.shard(), {}, &state::ShardPlace::shard);
  if (place == places.end() || place->shard() != settle.shard() || place->changed() != settle.changed()) return;
  place->clear_leaving();
  for (state::PlacedReplica& replica : *place->mutable_replicas()) replica.set_is_coming(false);
  place->set_changed(map_.version());
  if (settle.stays_founding()) return;
  place->clear_is_founding();
  update_founding(ShardId(settle.shard()), shards_, now_, map_);
}

}  // namespace

const state::Process* find_process(const state::ClusterMap& map, std::uint64_t number) {
  const auto found = std::ranges::lower_bound(map.processes(), number, {}, &state::Process::number);
  return found != map.processes().end() && found->number() == number ? &*found : nullptr;
}

absl::StatusOr<ProcessId> next_process_number(const state::ClusterMap& map) {
  std::vector<bool> is_taken(node_step);
  is_taken[0] = true;
  for (const state::Process& process : map.processes()) {
    if (is_in(process)) is_taken[slot_of(ProcessId(process.number()))] = true;
  }
  std::uint64_t number = map.processes().empty() ? 0 : map.processes().rbegin()->number();
  for (std::uint64_t tried = 0; tried < node_step; ++tried) {
    if (++number % generation_step == node_step) number += generation_step - node_step;
    if (number <= UINT32_MAX && !is_taken[slot_of(ProcessId(number))]) return ProcessId(number);
  }
  return absl::OutOfRangeError(
      absl::StrCat("cannot add a node: a cluster can have ", processes_max, " at a time; remove one first"));
}

state::ClusterMap next_version(state::ClusterMap map, const std::vector<Member>& configured,
                               const std::vector<std::string>& region_names) {
  map.set_version(map.version() + 1);
  if (!map.processes().empty()) return map;
  std::map<std::uint64_t, state::Process> founders;
  for (const Member& member : configured) {
    state::Process& process = founders[member.domain];
    process.set_number(member.domain);
    process.set_changed(map.version());
    process.add_nodes(member.node.value());
    process.set_is_founder(true);
    process.set_zone(member.zone);
    process.set_region(member.region);
    if (member.region < region_names.size()) process.set_region_name(region_names[member.region]);
  }
  for (auto& [number, process] : founders) *map.add_processes() = std::move(process);
  return map;
}

bool concerns_cells(const peer::MapWish& wish) {
  const auto names_region = [](const Wish::Process& process) { return !process.region_name().empty(); };
  return wish.has_add_cell() || wish.has_close_cell() || wish.has_open_cell() || names_region(wish.admit().process()) ||
         wish.admit().process().number() > processes_max || std::ranges::any_of(wish.invite().known(), names_region);
}

absl::Status grant(const peer::MapWish& wish, ShardCount shards, WallTime now, state::ClusterMap& map,
                   const LifeOf& life_of) {
  Granting granting(map, shards, now);
  switch (wish.what_case()) {
    case Wish::kInvite: return granting.invite(wish.invite());
    case Wish::kAdmit: return granting.admit(wish.admit());
    case Wish::kDrain: return granting.stand(wish.drain(), state::Process::DRAINS);
    case Wish::kUndrain: return granting.stand(wish.undrain(), state::Process::SERVES);
    case Wish::kRemove: return granting.stand(wish.remove(), state::Process::REMOVED);
    case Wish::kMove: return granting.move(wish.move());
    case Wish::kSetAddress: return granting.set_address(wish.set_address());
    case Wish::kAddCell:
      return add_cell(wish.add_cell(), shards, life_of ? life_of : [](NodeId) { return Life::Fit; }, map);
    case Wish::kCloseCell: return set_cell_closed(CellId(wish.close_cell()), true, shards, map);
    case Wish::kOpenCell: return set_cell_closed(CellId(wish.open_cell()), false, shards, map);

    case Wish::kSettle: granting.settle(wish.settle()); return absl::OkStatus();
    case Wish::kFindShard:
    case Wish::kLook: return absl::OkStatus();  // nothing of the map
    case Wish::kRescue:                         // of no leader
    case Wish::WHAT_NOT_SET: break;
  }
  return absl::UnimplementedError("the leader of the cluster map does not support this change: upgrade that node");
}

}  // namespace chasqui::meta
