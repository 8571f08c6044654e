#include "sim/world/cluster_tap.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/digest.h"
#include "proto/state.pb.h"
#include "sim/world/parts.h"

namespace chasqui::sim {
namespace {

std::uint64_t digest_of(const LogEntry& entry) {
  std::string bytes(1, static_cast<char>(entry.type));
  if (entry.payload != nullptr) bytes += *entry.payload;
  return xxh3_64(bytes);
}

// Of an entry that raises the shard's feature level: to which one; 0: it does not.
std::uint32_t raises_to(const LogEntry& entry) {
  static constexpr std::string_view tag = "\xf2\x01";  // of Command.raise_level: most entries need not be parsed
  if (entry.payload == nullptr || entry.payload->find(tag) == std::string::npos) return 0;
  log::Entry parsed;
  if (!parsed.ParseFromString(*entry.payload)) return 0;
  std::uint32_t level = 0;
  for (const log::Command& command : parsed.commands()) level = std::max(level, command.raise_level().level());
  return level;
}

}  // namespace

ClusterTap::ClusterTap(Course& course, Parts& world) : Part(course, world) {
  if (!plan_.is_cluster()) return;
  for (const auto& node : world_.nodes) {
    watch_store(*node);
    peers_.emplace_back(node->index, node->log);
  }
}

// Called from within its step: what is written is looked at when the step is over.
void ClusterTap::watch_store(VirtualNode& node) {
  node.store.watch([&node](ShardId shard, const std::string& numbers, std::uint64_t digest) {
    state::Shard row;
    if (row.ParseFromString(numbers)) node.wrote.push_back({shard, RaftIndex(row.applied_index()), digest, false});
  });
}

// What was applied in its step, and what was written to its store: the one runs ahead of the other.
void ClusterTap::step_over(VirtualNode& node) {
  std::vector<Fact> facts;
  for (const VirtualNode::Wrote& wrote : node.wrote) {
    if (!wrote.whole) continue;
    facts.emplace_back(EntryApplied{
        node.index, wrote.shard, wrote.index, {}, 0, wrote.digest, node.log.term(wrote.shard), true, 0, 0});
    node.applied_up_to[wrote.shard] = wrote.index;
  }
  for (const AppliedEntry& applied : node.node->applied()) {
    EntryApplied fact{node.index, applied.shard, applied.index, {}, 0, 0, node.log.term(applied.shard), true, 0, 0};
    if (const LogEntry* entry = node.log.entry(applied.shard, applied.index); entry != nullptr) {
      fact.term = entry->term;
      fact.digest = digest_of(*entry);
      fact.synced = node.log.holds(applied.shard, applied.index, entry->term);
      if (log_.applied(applied.shard, applied.index, *entry)) {
        count_disks(fact);
        look_at_group(applied.shard, *entry, facts);
        tell_voters(applied.shard, *entry, true, facts);
      }
      if (const std::uint32_t level = raises_to(*entry); level > 0) {
        facts.emplace_back(LevelMet{node.index, applied.shard, level, node.level});
      }
    } else {
      fact.synced = false;  // it applies what its log does not hold
    }
    node.applied_up_to[applied.shard] = applied.index;
    facts.emplace_back(std::move(fact));
    if (node.leads.contains(applied.shard)) log_.visible(applied.shard, applied.index, facts);
  }
  for (const VirtualNode::Wrote& wrote : node.wrote) {
    if (wrote.whole) continue;
    facts.emplace_back(EntryApplied{
        node.index, wrote.shard, wrote.index, {}, 0, wrote.digest, node.log.term(wrote.shard), true, 0, 0});
  }
  node.wrote.clear();
  see_all(facts);
}

// Whoever came with a new store votes from here on.
void ClusterTap::look_at_group(ShardId shard, const LogEntry& entry, std::vector<Fact>& facts) const {
  peer::Configuration group;
  if (entry.type != EntryType::Change || !group.ParseFromString(*entry.payload)) return;
  for (const peer::Server& server : group.servers()) {
    const ReplicaId replica(server.replica());
    if (server.role() != peer::Server::VOTER) continue;
    const auto node = static_cast<std::uint32_t>(node_of(replica).value() - 1);
    // A learner can lose its store while its promotion is being committed.
    if (world_.stores.awaits_replacement(node, world_.operators.map()))
      facts.emplace_back(ReplicaLost{node, shard, true});
    if (!world_.stores.stands(replica)) continue;
    world_.stores.taken_in(node, shard);
    facts.emplace_back(ReplicaLost{node, shard, false});
  }
}

void ClusterTap::count_disks(EntryApplied& fact) const {
  // Every replica begins with entry 1 of itself. And beyond the promise disks forget.
  if (fact.index == RaftIndex(1) || plan_.plan_class == PlanClass::Beyond) return;
  const auto shard = static_cast<std::uint32_t>(fact.shard.value());
  const auto holds = [&](std::uint32_t replica) {
    const VirtualNode& node = *world_.nodes[replica];
    // An answer may still be on its way from a disk that is gone by now.
    return node.former_log.holds(fact.shard, fact.index, fact.term) ||
           node.log.holds(fact.shard, fact.index, fact.term);
  };
  // A leader goes by the last configuration in its log.
  for (const auto* voters : {&course_.shape().replicas[shard], &course_.shape().logged(shard)}) {
    fact.needed = static_cast<std::uint32_t>(voters->size() / 2 + 1);
    fact.stored = static_cast<std::uint32_t>(std::ranges::count_if(*voters, holds));
    if (fact.stored >= fact.needed) return;
  }
}

void ClusterTap::tell_voters(ShardId shard, const LogEntry& entry, bool is_committed, std::vector<Fact>& facts) const {
  peer::Configuration group;
  if (entry.type != EntryType::Change || !group.ParseFromString(*entry.payload)) return;
  if (!course_.shape().moved.contains(static_cast<std::uint32_t>(shard.value()))) return;
  GroupChanged changed{shard, {}, is_committed};
  for (const peer::Server& server : group.servers()) {
    const auto node = static_cast<std::uint32_t>(node_of(ReplicaId(server.replica())).value() - 1);
    if (server.role() == peer::Server::VOTER) changed.voters.push_back(node);
  }
  facts.emplace_back(std::move(changed));
}

void ClusterTap::append_out(VirtualNode& node, const LogAppend& append) {
  if (append.erase) {
    node.applied_up_to.erase(append.shard);
    see(ReplicaErased{node.index, append.shard});
  }
  if (!plan_.is_cluster() || append.entries.empty()) return;
  std::vector<Fact> facts;
  RaftIndex index = append.first_index;
  RaftTerm before;
  if (index > RaftIndex(1)) {
    const LogEntry* entry = node.log.entry(append.shard, RaftIndex(index.value() - 1));
    if (entry != nullptr) before = entry->term;
  }
  for (const LogEntry& entry : append.entries) {
    log_.appended(append.shard, index, entry.term, node.index, wall_at_start_ms + now() / millisecond);
    facts.emplace_back(EntryLogged{node.index, append.shard, index, entry.term, before, digest_of(entry)});
    if (entry.type == EntryType::Change && last_change_[append.shard] < std::pair(entry.term, index)) {
      last_change_[append.shard] = {entry.term, index};
      tell_voters(append.shard, entry, false, facts);
    }
    before = entry.term;
    index = index.next();
  }
  see_all(facts);
}

void ClusterTap::note_out(VirtualNode& node, const Note& note) {
  const auto rots = [&](const Item& item) {
    if (item.kind == ItemKind::Corrupt) return world_.repairs.is_suspect(node);
    return item.kind == ItemKind::Rot && ShardId(item.object % plan_.shards) == note.shard;
  };
  if (note.kind == NoteKind::ReplicaStopped && std::ranges::none_of(plan_.items, rots) &&
      plan_.plan_class != PlanClass::Beyond && options_.lie == Lie::None) {
    see(ContractBroken{node.index, absl::StrCat("its replica of shard ", note.shard.value(),
                                                " has stopped, though no disk broke what it promised")});
  }
  if (note.kind == NoteKind::SessionBehind || note.kind == NoteKind::SessionCaughtUp)
    return see(SessionLags{node.index, note.session, note.kind == NoteKind::SessionBehind});
  if (!plan_.is_cluster()) return;
  const bool ends = note.kind == NoteKind::SnapshotTaken || note.kind == NoteKind::SnapshotGivenUp;
  if (ends || note.kind == NoteKind::SnapshotWanted) {
    return see(ReplicaInstalls{node.index, note.shard, !ends, note.kind == NoteKind::SnapshotTaken ? note.b : 0,
                               ends ? 0 : note.a});
  }
  if (note.kind == NoteKind::LogOverBudget && plan_.knobs.disk_kb != 0) return see(RetentionLimited{true});
  if (note.kind == NoteKind::NodeDegraded) return see(DegradationNamed{node.index, static_cast<NodeResource>(note.a)});
  if (note.kind == NoteKind::TunnelOpened || note.kind == NoteKind::TunnelClosed)
    return see(TunnelChanged{node.index, static_cast<std::uint32_t>(note.a - 1), note.kind == NoteKind::TunnelOpened});
  if (note.kind == NoteKind::ReplicaMade) return see(ReplicaMade{node.index, note.shard});
  if (note.kind == NoteKind::ReplicaDiffers) return see(ReplicaStopped{node.index, note.shard});
  if (note.kind != NoteKind::ShardLeads && note.kind != NoteKind::ShardFollows) return;
  const bool leads = note.kind == NoteKind::ShardLeads;
  std::vector<Fact> facts;
  if (leads) {
    node.leads.insert(note.shard);
    log_.visible(note.shard, node.applied_up_to[note.shard], facts);
  } else {
    node.leads.erase(note.shard);
  }
  facts.emplace_back(LeadChanged{node.index, note.shard, RaftTerm(note.a), leads});
  see_all(facts);
}

void ClusterTap::frame_out(VirtualNode& node, const PeerSend& send) {
  std::vector<Fact> facts;
  peers_[node.index].frame_out(node, send, facts);
  see_all(facts);
}

// What its store has applied after a crash is applied again from there on.
void ClusterTap::node_crashed(VirtualNode& node) {
  if (!plan_.is_cluster()) return;
  peers_[node.index].node_crashed();
  node.leads.clear();
  node.wrote.clear();
  node.applied_up_to.clear();
  for (const StoreFlushed::Shard& shard : node.applied()) node.applied_up_to[shard.shard] = shard.applied;
}

void ClusterTap::heal() {
  if (std::ranges::count(plan_.items, ItemKind::Upgrade, &Item::kind) > 0) return;  // older versions never quiesce
  for (PeerTap& tap : peers_) tap.report_heartbeats();
}

void ClusterTap::all_visible() {
  std::vector<Fact> facts;
  log_.all_visible(facts);
  see_all(facts);
}

}  // namespace chasqui::sim
