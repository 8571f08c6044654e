#include "sim/world/identities.h"

#include <vector>

#include "absl/strings/str_cat.h"
#include "core/backup/archiver.h"
#include "sim/world/parts.h"

namespace chasqui::sim {

identity::Identity Identities::stranger_identity() {
  identity::Agreement stranger({ProcessId(1), std::string(identity::id_bytes, 's'), std::nullopt, {}, false});
  stranger.generate_if_due({}, std::string(identity::id_bytes, 'x'));
  return stranger.identity();
}

void Identities::started(const VirtualNode& node) {
  const std::uint32_t number = plan_.process_of(node.index);
  if (plan_.clusters() != 1 || world_.nodes.of_process(number).front()->index != node.index) return;
  Process& process = processes_[number];
  if (const std::string store = world_.stores.store_of(node.index); store != process.store) {
    process = {};
    process.store = store;
  }
  process.links.clear();
  process.is_current = node.level >= levels::identities;
  process.has_run_older_version |= !process.is_current;
  if (!process.is_current) return;
  identity::Start start{ProcessId(number + 1), process.store, std::nullopt, {}, process.has_run_older_version};
  if (process.agreement) start.stored = process.agreement->identity();
  process.agreement.emplace(start);
}

const identity::Identity& Identities::shown_by(std::uint32_t number) {
  const Process& process = processes_[number];
  return process.is_current ? process.agreement->identity() : of_older_version_;
}

std::set<ProcessId> Identities::members_beside(std::uint32_t process) const {
  std::set<ProcessId> others;
  for (std::uint32_t other = 0; other <= plan_.process_of(plan_.nodes - 1); ++other) {
    if (other != process && world_.stores.is_member(process, other)) others.emplace(other + 1);
  }
  return others;
}

bool Identities::can_connect(std::uint32_t process, std::uint32_t peer) const {
  return world_.processes.is_up(process) && world_.processes.is_up(peer) &&
         world_.stores.know_each_other(process, peer) && !world_.peers.is_cut(process, peer) &&
         !world_.peers.is_cut(peer, process);
}

void Identities::hear(std::uint32_t number, std::uint32_t peer) {
  Process& process = processes_[number];
  if (!process.is_current) return;
  const auto accepts = [&](const identity::Identity& other) {
    return identity::check_peer(ProcessId(number + 1), process.agreement->identity(), ProcessId(peer + 1), other).ok();
  };
  const identity::Identity& theirs = shown_by(peer);
  if (!accepts(theirs)) see(DecisionCompared{number, false, "has refused a member of its cluster as a stranger"});
  process.agreement->hear(ProcessId(peer + 1), processes_[peer].store, theirs);
  process.agreement->check_invariants();
  if (!process.agreement->identity().id().empty() && accepts(stranger_))
    see(DecisionCompared{number, false, "has accepted a node of another cluster"});
}

// The process's periodic attempt to reach all members.
void Identities::gather(std::uint32_t number) {
  Process& process = processes_[number];
  if (!process.is_current || !process.agreement->identity().id().empty()) return;
  const std::set<ProcessId> others = members_beside(number);
  if (!process.agreement->is_gathering(others)) return;
  for (const ProcessId other : others) {
    const auto peer = static_cast<std::uint32_t>(other.value() - 1);
    if (can_connect(number, peer)) hear(number, peer);
  }
  process.agreement->generate_if_due(others, absl::StrCat(absl::Hex(++generated_, absl::kZeroPad16)));
  if (!process.agreement->identity().id().empty()) spread(number);
}

// A process that has acquired an ID reports it on its open links.
void Identities::spread(std::uint32_t first) {
  for (std::vector<std::uint32_t> reporting{first}; !reporting.empty();) {
    const std::uint32_t number = reporting.back();
    reporting.pop_back();
    for (const std::uint32_t peer : processes_[number].links) {
      if (!can_connect(number, peer)) continue;
      const std::string before = shown_by(peer).id();
      hear(peer, number);
      if (shown_by(peer).id() != before) reporting.push_back(peer);
    }
  }
}

void Identities::link_changed(std::uint32_t number, std::uint32_t peer, bool is_open) {
  if (number == peer || !processes_.contains(number) || !processes_.contains(peer)) return;
  processes_[number].links.erase(peer);
  if (!is_open) return;
  processes_[number].links.insert(peer);
  const std::string before = shown_by(number).id();
  hear(number, peer);
  if (shown_by(number).id() != before) spread(number);
  if (!plan_.is_large_cluster()) gather(number);
}

std::optional<identity::Identity> Identities::for_storage(std::uint32_t number) {
  gather(number);
  spread(number);  // A report that a partition has delayed arrives eventually.
  const Process& process = processes_[number];
  if (process.is_current) return process.agreement->is_admitted() ? std::optional(shown_by(number)) : std::nullopt;
  // An older version ignores the claim. The same archiver stands in for it, so it is shown as the owner without an ID.
  backup::Operation get = backup::GetObjects{{backup::claim_path}};
  const std::string claim = world_.archives.destination().perform(get)->contents.front().value_or("");
  identity::Identity older = identity::parse_claim(claim).value_or(identity::Claim()).owner();
  older.clear_id();
  older.set_predates_claims(true);
  return older;
}

void Identities::intrude(backup::Settings settings, backup::RoundRequest request, Now time) {
  testing::MemoryDestination& destination = world_.archives.destination();
  if (destination.list(backup::catalog_folder).empty()) return;
  settings.expected_history.clear();
  request.identity = stranger_;
  request.is_newcomer = false;
  backup::Archiver stranger(std::move(settings));
  stranger.request_round(time, std::move(request));
  const std::uint64_t writes = destination.writes;
  while (std::optional<backup::Operation> operation = stranger.take_operation(backup::LaneId::Archive)) {
    std::optional<backup::Result> result = destination.perform(*operation);
    if (!result || destination.writes != writes)
      return see(DecisionCompared{0, false, "of another cluster has been allowed to use this cluster's backup"});
    stranger.finish(time, backup::LaneId::Archive, *std::move(result));
  }
}

std::string Identities::unsettled() {
  for (const auto& [number, process] : processes_) {
    if (!world_.processes.is_up(number) || !process.is_current) continue;
    std::set<ProcessId> members = members_beside(number);
    const auto takes_part = [this, self = number](ProcessId other) {
      const auto peer = static_cast<std::uint32_t>(other.value() - 1);
      return can_connect(self, peer) && processes_.at(peer).is_current;
    };
    if (!std::ranges::all_of(members, takes_part)) continue;
    members.emplace(number + 1);
    for (const ProcessId member : members) gather(static_cast<std::uint32_t>(member.value() - 1));
    for (const ProcessId member : members) spread(static_cast<std::uint32_t>(member.value() - 1));
    for (const ProcessId member : members) {
      const std::string id = shown_by(static_cast<std::uint32_t>(member.value() - 1)).id();
      if (id.empty() || id != process.agreement->identity().id())
        return absl::StrCat("process ", member.value() - 1, " does not have its cluster's identity");
    }
    break;
  }
  return "";
}

}  // namespace chasqui::sim
