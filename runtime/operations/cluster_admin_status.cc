// The part of ClusterAdmin that reports the status of the cluster, as far as this process knows it.
#include <algorithm>
#include <boost/json.hpp>
#include <memory>
#include <set>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/meta/fatal_pairs.h"
#include "core/meta/wishes.h"
#include "net/clock.h"
#include "runtime/cluster/copy_report.h"
#include "runtime/cluster/performance_report.h"
#include "runtime/cluster/replica_risk.h"
#include "runtime/operations/cluster_admin.h"
#include "runtime/operations/fault_monitor.h"

namespace chasqui {
namespace {

api::ClusterNode::Standing standing_in_map(const state::Process* mapped) {
  if (mapped == nullptr || mapped->standing() == state::Process::SERVES) return api::ClusterNode::SERVES;
  return mapped->standing() == state::Process::DRAINS ? api::ClusterNode::DRAINS : api::ClusterNode::REMOVED;
}

}  // namespace

// What the nodes of this process know: the leader of every shard, and whether the shards that they hold are complete.
struct ClusterAdmin::ShardSummary {
  std::map<ProcessId, std::uint64_t> leads;
  std::uint64_t without_leader = 0;
  std::uint64_t held_here = 0;
  std::uint64_t incomplete = 0;
  std::uint32_t level = 0;  // the highest here, because a new replica has none yet
  bool is_first = true;
  bool is_damaged = false;
  bool is_rebuilding = false;
  bool is_clock_unconfirmed = false;
  std::uint64_t with_gaps = 0;
};

// In a large cluster, a process has links to only a few others. It must dial the rest to know whether they are up.
void ClusterAdmin::get_cluster(const api::Empty& /*request*/, const Respond<api::ClusterStatus>& respond) {
  constexpr Duration dials_waited_for = seconds(3);  // as long as one may take (net/peer/peer_link.h)
  if (nodes_.plan().neighbours.empty()) return summarize_shards(respond);
  owner_.exchange()->links().dial_all();
  const auto have_all_reported = [this] {
    const PeerLinks& links = owner_.exchange()->links();
    return !links.is_dialling() && std::ranges::none_of(nodes_.plan().others, [&links](const PeerProcess& other) {
      return !other.is_removed && links.is_linked(other.process) && links.report_of(other.process) == nullptr;
    });
  };
  nodes_.when(have_all_reported, mono_now() + dials_waited_for, [this, respond] { summarize_shards(respond); });
}

void ClusterAdmin::summarize_shards(const Respond<api::ClusterStatus>& respond) {
  const auto seen = std::make_shared<ShardSummary>();
  std::set<ProcessId> linked{nodes_.plan().process};
  for (const PeerProcess& other : nodes_.plan().others) {
    if (!other.is_removed && owner_.exchange()->links().is_linked(other.process)) linked.insert(other.process);
  }
  const auto visit = [placement = nodes_.placement(), seen, linked](Reactor& reactor) {
    const bool can_replicate = placement->domains() >= meta::replicas_wanted;
    for (const ShardId id : placement->raft_groups()) {
      const bool has_data = placement->cells().contains(id);
      const ShardStanding standing = reactor.standing(id);
      if (seen->is_first && has_data) {
        if (!standing.leader) {
          seen->without_leader++;
        }
        seen->leads[process_of(standing.leader)]++;
      }
      if (standing.replicas.empty()) {
        continue;
      }
      if (has_data) seen->held_here++;
      seen->level = std::max(seen->level, standing.level);
      const auto whole = std::ranges::count_if(standing.replicas, [&](const ShardStanding::Replica& replica) {
        // Only the leader knows whether a reachable replica keeps up.
        return standing.leader == reactor.node_id() ? replica.keeps_up : linked.contains(process_of(replica.node));
      });
      // While a standalone server grows, the map names one replica for each shard whose move has not begun.
      const std::size_t wanted =
          std::max<std::size_t>(placement->replicas_of(id).size(), can_replicate ? meta::replicas_wanted : 0);
      if (static_cast<std::size_t>(whole) < wanted) {
        seen->incomplete++;
      }
    }
    seen->is_first = false;
    const NodeWatch watch = reactor.watch();
    seen->is_damaged |= watch.is_store_damaged;
    seen->is_rebuilding |= watch.is_rebuilding;
    seen->is_clock_unconfirmed |= !watch.permit.is_clock_confirmed;
    seen->with_gaps += watch.shards_with_gaps;
  };
  nodes_.at_each(visit, [this, seen, respond] { respond(status_of(*seen)); });
}

api::ClusterStatus ClusterAdmin::status_of(const ShardSummary& summary) const {
  const auto placement = nodes_.placement();
  api::ClusterStatus status;
  std::uint64_t moving = 0;
  for (const ShardId id : placement->cells().shards()) {
    if (placement->moves_since(id) != 0) moving++;
    api::NumberArray& place = *status.add_places();
    for (const NodeId node : placement->replicas_of(id)) place.add_array(process_of(node).value());
  }
  if (placement->map_founded() > 0 && placement->moves_since(placement->shard_of_map()) != 0) moving++;

  status.set_cluster(config_.cluster_id);
  status.set_config_file(config_.file);
  if (const std::string id = owner_.identity_id(); !id.empty()) status.set_identity(absl::BytesToHexString(id));
  add_processes(summary.leads, status);
  status.set_moving(moving);
  for (const std::uint64_t process : processes_with_map()) status.add_map_at(process);
  status.set_feature_level(summary.level);
  status.set_awaits_upgrade(config_.confirms_upgrades && summary.held_here > 0 && summary.level < levels::newest);
  status.set_shards(static_cast<std::uint32_t>(placement->cells().shard_count()));
  status.set_without_leader(summary.without_leader);
  status.set_held_here(summary.held_here);
  status.set_incomplete(summary.incomplete);
  status.set_store_damaged(summary.is_damaged);
  status.set_store_rebuilding(summary.is_rebuilding);
  status.set_clock_unconfirmed(summary.is_clock_unconfirmed);
  status.set_shards_with_gaps(summary.with_gaps);
  status.set_fatal_pairs(meta::count_fatal_pairs(*placement));
  describe_copies(owner_.linked_reports(), status);

  StatusWarnings warnings = owner_.warnings();
  add_cells(status, warnings);
  add_replica_warnings(*placement, warnings);
  add_fault_warnings(owner_.linked_reports(), nodes_.plan().process, warnings);
  if (owner_.exchange() != nullptr) add_refusal_warnings(owner_.exchange()->links().refusals(), warnings);
  if (const std::optional<boost::json::object> backup_status = backup_.status()) {
    status.mutable_backup()->set_text(boost::json::serialize(*backup_status));
    add_backup_warnings(*backup_status, warnings);
  }
  for (const StatusWarning& warning : warnings) {
    api::ClusterWarning& added = *status.add_warnings();
    added.set_code(std::string(warning.code));
    added.set_subject(warning.subject);
    for (const std::uint64_t node : warning.nodes) added.add_nodes(node);
    added.set_message(warning.message);
  }
  return status;
}

void ClusterAdmin::add_processes(const std::map<ProcessId, std::uint64_t>& leads, api::ClusterStatus& status) const {
  const ClusterPlan& plan = nodes_.plan();
  std::map<ProcessId, std::uint64_t> held = shards_held();
  const NodeReports reports = owner_.current_reports();
  const auto add = [&](ProcessId process, api::ClusterNode::State connection, const std::string& address) {
    const state::Process* mapped = meta::find_process(nodes_.map(), process.value());
    api::ClusterNode& node = *status.add_processes();
    node.set_process(process.value());
    node.set_state(connection);
    node.set_standing(standing_in_map(mapped));
    node.set_address(address);
    node.set_leads(leads.contains(process) ? leads.at(process) : 0);
    node.set_holds(held[process]);
    if (connection == api::ClusterNode::NEW_STORE && !owner_.exchange()->refused_with(process)->quarantined.empty())
      node.set_awaits_repair(true);
    // A node that is down may come back with another version.
    const bool is_connected = connection == api::ClusterNode::HERE || connection == api::ClusterNode::LINKED;
    if (const auto report = reports.find(process); report != reports.end() && is_connected) {
      node.set_version(report->second->version());
      node.set_commit(report->second->commit());
      if (report->second->has_performance()) describe_performance(report->second->performance(), node);
    }
    const auto entry = std::ranges::find(config_.peers, process.value(), &PeerEntry::node);
    if (entry != config_.peers.end() && !entry->zone.empty()) {
      node.set_zone(entry->zone);
    } else if (mapped != nullptr && !mapped->zone_name().empty()) {
      node.set_zone(mapped->zone_name());
    }
    if (mapped != nullptr && !mapped->region_name().empty()) {
      node.set_region(mapped->region_name());
    } else if (mapped == nullptr && entry != config_.peers.end() && !entry->region.empty()) {
      node.set_region(entry->region);
    }
  };
  add(plan.process, api::ClusterNode::HERE, plan.listen_peers ? endpoint_text(*plan.listen_peers) : "");
  for (const PeerProcess& other : plan.others) {
    if (other.is_removed) {
      continue;
    }
    const bool is_linked = owner_.exchange()->links().is_linked(other.process);
    const bool is_refused = owner_.exchange()->refused_with(other.process) != nullptr;
    add(other.process,
        is_linked    ? api::ClusterNode::LINKED
        : is_refused ? api::ClusterNode::NEW_STORE
                     : api::ClusterNode::AWAY,
        absl::StrCat(other.endpoint.host, ":", other.endpoint.port));
  }
}

std::map<ProcessId, std::uint64_t> ClusterAdmin::shards_held() const {
  std::map<ProcessId, std::uint64_t> held;
  const auto placement = nodes_.placement();
  for (const ShardId shard : placement->cells().shards()) {
    for (const NodeId node : placement->nodes_of(shard)) held[process_of(node)]++;
  }
  return held;
}

std::vector<std::uint64_t> ClusterAdmin::processes_with_map() const {
  const auto placement = nodes_.placement();
  std::vector<std::uint64_t> processes;
  for (const NodeId node : placement->nodes_of(placement->shard_of_map()))
    processes.push_back(process_of(node).value());
  std::ranges::sort(processes);
  return processes;
}

}  // namespace chasqui
