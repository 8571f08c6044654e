#include "sim/world/stores.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "core/base/levels.h"
#include "sim/world/parts.h"

namespace chasqui::sim {
namespace {

constexpr Time said_every = 2 * second;
constexpr std::size_t store_id_bytes = 16;

}  // namespace

Stores::Stores(Course& course, Parts& world)
    : Part(course, world), processes_(plan_.process_of(plan_.nodes - 1) + 1, Process{0, kept_maps_.front(), {}}) {}

void Stores::empty(VirtualNode& node) {
  Process& process = processes_[plan_.process_of(node.index)];
  ++process.lost;
  process.lost_at = now();
  set_map(process, "");
  for (const auto& each : world_.nodes.of_process(plan_.process_of(node.index))) {
    each->wiped = true;
    lose_replicas(*each);
  }
}

void Stores::quarantine(VirtualNode& node) {
  const std::uint32_t process = plan_.process_of(node.index);
  const std::shared_ptr<const KeptMap> map = processes_[process].map;
  empty(node);
  if (!map->members.empty()) processes_[process].map = map;
  for (const auto& each : world_.nodes.of_process(process)) each->keeps_blobs = true;
}

void Stores::lose_replicas(const VirtualNode& node) {
  for (std::uint32_t shard = 0; shard < course_.shape().replicas.size(); ++shard) {
    if (std::ranges::count(course_.shape().replicas[shard], node.index) == 0) continue;
    out_.insert({node.index, ShardId(shard)});
    see(ReplicaLost{node.index, ShardId(shard), true});
  }
}

bool Stores::lacks_a_vote(std::uint32_t node) const {
  return std::ranges::any_of(out_, [&](const auto& replica) {
    return replica.first == node && !course_.shape().moved.contains(static_cast<std::uint32_t>(replica.second.value()));
  });
}

bool Stores::has_lost_replicas(std::uint32_t node) const {
  return std::ranges::any_of(out_, [&](const auto& replica) {
    return replica.first == node &&
           std::ranges::count(course_.shape().wanted(static_cast<std::uint32_t>(replica.second.value())), node) > 0;
  });
}

bool Stores::can_spare(std::uint32_t node) const {
  for (std::uint32_t shard = 0; shard < course_.shape().replicas.size(); ++shard) {
    const std::vector<std::uint32_t>& voters = course_.shape().replicas[shard];
    const auto others = std::ranges::count_if(
        voters, [&](std::uint32_t voter) { return voter != node && !out_.contains({voter, ShardId(shard)}); });
    if (std::ranges::count(voters, node) > 0 && 2 * others <= std::ssize(voters)) return false;
  }
  return true;
}

std::string Stores::who_is_out() const {
  if (out_.empty() || !can_be_replaced() || options_.canary == "wiped_same_id") return {};
  // A cluster whose level is too low for a replacement raises it without the lost node, which then needs an upgrade.
  const auto is_too_old = [this](std::uint32_t node) {
    return std::ranges::any_of(world_.nodes,
                               [&](const auto& other) { return other->store_level > world_.nodes[node]->level; });
  };
  const auto out = std::ranges::find_if(out_, [&](const auto& replica) {  // unless the shard has moved away
    return !is_too_old(replica.first) &&
           std::ranges::count(course_.shape().wanted(static_cast<std::uint32_t>(replica.second.value())),
                              replica.first) > 0;
  });
  if (out == out_.end()) return {};
  const auto& [node, shard] = *out;
  return absl::StrCat("node ", node, " has a new store, and no vote in shard ", shard.value());
}

bool Stores::can_be_replaced() const {
  if (processes_.size() < 3) return false;  // the others are no majority
  // Of each process: when its program changed last, and to which level.
  std::map<std::uint32_t, std::pair<Time, std::uint64_t>> last;
  for (const Item& item : plan_.items) {
    if (item.kind != ItemKind::Upgrade) continue;
    auto& known = last[plan_.process_of(item.subject % plan_.nodes)];
    if (item.at < Time{plan_.seconds} * second) known = std::max(known, {item.at, item.size});  // else it never comes
  }
  return std::ranges::all_of(last, [](const auto& one) { return one.second.second >= levels::new_stores; });
}

void Stores::say_so(const Item& item) {
  if (!can_be_replaced()) return;
  const std::uint32_t process = plan_.process_of(item.subject % plan_.nodes);
  ReplaceStoresCall call{CallId(course_.next_token()), {}};
  std::vector<VirtualNode*> others;
  for (const auto& each : world_.nodes) {
    if (plan_.process_of(each->index) == process) {
      call.stores.push_back({NodeId(each->index + 1), store_of(each->index)});
    } else if (each->up()) {
      others.push_back(each.get());
    }
  }
  // A process that has lost its own store since then accepts any store, although the map may not name it yet.
  const auto has_heard = [&](const VirtualNode* node) {
    const std::uint32_t other = plan_.process_of(node->index);
    return knows(other, process) && processes_[other].lost_at <= processes_[process].lost_at;
  };
  if (std::ranges::any_of(others, has_heard)) return;
  push(now() + said_every, EventKind::ItemEnds, 0, number_of(item));
  if (others.empty()) return;
  const std::uint64_t bits = noise(Concern::Disks, process, call.call.value());
  VirtualNode& told = *others[static_cast<std::size_t>(below(bits, others.size()))];
  if (tracing())
    trace(absl::StrCat("an operator says at node ", told.index, " that process ", process, " has new stores"));
  world_.nodes.feed(told, std::move(call));
}

void Stores::keep(VirtualNode& node, const KeepClusterMap& keep) {
  const std::uint32_t number = plan_.process_of(node.index);
  Process& process = processes_[number];
  process.asked[node.index] = keep.version;
  const auto nodes = world_.nodes.of_process(number);
  const auto asks = [&](const auto& each) { return process.asked[each->index] == keep.version; };
  if (!std::ranges::all_of(nodes, asks)) return;
  set_map(process, keep.map);
  world_.operators.map_kept(process.map->parsed);
  world_.peers.refuse_strangers(number);
  for (const auto& each : nodes) world_.nodes.feed(*each, ClusterMapKept{keep.version});
}

std::shared_ptr<meta::MapCache> Stores::map_cache() const {
  return options_.shares_maps.value_or(plan_.seed % 4 != 0 || plan_.nodes > 50) ? map_cache_ : nullptr;
}

void Stores::set_map(Process& process, const std::string& map) {
  if (const auto kept = std::ranges::find(kept_maps_, map, &KeptMap::bytes); kept != kept_maps_.end()) {
    process.map = *kept;
    return;
  }
  KeptMap next;
  CHASQUI_ASSERT(next.parsed.ParseFromString(map), "a process keeps what its nodes gave it");
  next.bytes = map;
  for (const state::Process& one : next.parsed.processes()) {
    if (one.standing() != state::Process::REMOVED) next.members.insert(static_cast<std::uint32_t>(one.number() - 1));
  }
  std::erase_if(kept_maps_, [](const auto& kept) { return kept.use_count() == 1; });
  process.map = kept_maps_.emplace_back(std::make_shared<const KeptMap>(std::move(next)));
}

bool Stores::is_member(std::uint32_t process, std::uint32_t other) const {
  const std::set<std::uint32_t>& members = processes_[process].map->members;
  return members.empty() ? plan_.is_founder(other) : members.contains(other);
}

std::string Stores::store_of(std::uint32_t node) const {
  std::string id = absl::StrCat(node, " disk ", processes_[plan_.process_of(node)].lost);
  id.resize(store_id_bytes, ' ');
  return id;
}

bool Stores::awaits_replacement(std::uint32_t node, const state::ClusterMap& map) const {
  return processes_[plan_.process_of(node)].lost > 0 &&
         std::ranges::count(map.stores(), store_of(node), &state::ReplacedStore::store) == 0;
}

// Who has met nobody yet takes each for who it is.
bool Stores::knows(std::uint32_t process, std::uint32_t other) const {
  if (options_.canary == "wiped_same_id") return true;
  std::size_t named = 0;
  for (const state::ReplacedStore& store : processes_[process].map->parsed.stores()) {
    const auto node = static_cast<std::uint32_t>(store.node() - 1);
    if (plan_.process_of(node) != other) continue;
    if (store.store() != store_of(node)) return false;
    ++named;
  }
  if (named > 0) return named == world_.nodes.of_process(other).size();
  if (processes_[other].lost > 0 && processes_[other].lost_at > processes_[process].lost_at)
    return false;  // it has met the earlier one
  return processes_[other].lost == 0 || processes_[process].lost > 0;
}

bool Stores::know_each_other(std::uint32_t process, std::uint32_t other) const {
  return is_member(process, other) && is_member(other, process) && !minds_store(process, other) &&
         !minds_store(other, process);
}

// In a large cluster a process remembers the stores of its neighbours alone, and those that the map names.
bool Stores::minds_store(std::uint32_t process, std::uint32_t other) const {
  if (knows(process, other)) return false;
  if (!plan_.is_large_cluster()) return true;
  const auto is_of_other = [&](std::uint64_t node) {
    return plan_.process_of(static_cast<std::uint32_t>(node - 1)) == other;
  };
  const state::ClusterMap& map = processes_[process].map->parsed;
  if (std::ranges::any_of(map.stores(), is_of_other, &state::ReplacedStore::node)) return true;
  const auto are_neighbours = [&](const meta::Placement& placement) {
    return std::ranges::any_of(world_.nodes.of_process(process), [&](const auto& node) {
      const NodeId id(node->index + 1);
      return node->level < levels::few_links ||
             (placement.is_member(id) &&
              std::ranges::any_of(meta::neighbours_of(id, placement), is_of_other, &NodeId::value));
    });
  };
  // A replica that moves makes new neighbours.
  return are_neighbours(meta::Placement({}, members_of(plan_), {plan_.shards})) ||
         are_neighbours(meta::Placement(map, members_of(plan_), {plan_.shards}));
}

bool Stores::stands(ReplicaId replica) const {
  const auto node = static_cast<std::uint32_t>(node_of(replica).value() - 1);
  return std::ranges::any_of(processes_, [&](const Process& process) {
    return std::ranges::any_of(process.map->parsed.stores(), [&](const state::ReplacedStore& store) {
      return store.node() == node + 1 && store.store() == store_of(node) && store.since() <= since_of(replica);
    });
  });
}

}  // namespace chasqui::sim
