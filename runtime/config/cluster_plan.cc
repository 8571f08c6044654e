#include "runtime/config/cluster_plan.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/digest.h"
#include "core/meta/neighbours.h"
#include "net/peer/peer_address.h"
#include "runtime/config/cluster_config.h"

namespace chasqui {

ClusterPlan plan_cluster(const Config& config, std::uint64_t nodes_per_process) {
  ClusterPlan plan;
  plan.process = ProcessId(config.node_id);
  if (!config.cluster_id.empty()) {
    plan.cluster = cluster_id_bytes(config.cluster_id);
  }
  std::vector<PeerEntry> processes = config.peers;
  if (processes.empty()) {
    processes.push_back({config.node_id, ""});
  }
  std::sort(processes.begin(), processes.end(), [](const auto& a, const auto& b) { return a.node < b.node; });
  std::map<std::string, std::uint32_t> zone_numbers;
  std::vector<std::string> zones;    // by number: its processes
  std::vector<std::string> regions;  // likewise
  for (const PeerEntry& entry : processes) {
    const auto region =
        static_cast<std::uint32_t>(std::ranges::find(plan.region_names, entry.region) - plan.region_names.begin());
    if (region == regions.size()) plan.region_names.push_back(entry.region);
    regions.resize(plan.region_names.size());
    absl::StrAppend(&regions[region], regions[region].empty() ? "" : ",", entry.node);
    const auto [zone, is_new] = zone_numbers.try_emplace(entry.zone, static_cast<std::uint32_t>(zones.size()));
    zones.resize(zone_numbers.size());
    absl::StrAppend(&zones[zone->second], is_new ? "" : ",", entry.node);
    const ProcessId process(entry.node);
    std::vector<NodeId> nodes;
    for (std::uint64_t i = 0; i < nodes_per_process; i++) {
      nodes.push_back(node_of(process, i));
      plan.members.push_back({nodes.back(), process.value(), zone->second, region});
    }
    if (process == plan.process) {
      plan.nodes = std::move(nodes);
    } else {
      plan.others.push_back({process, *parse_peer_endpoint(entry.address), std::move(nodes)});
    }
  }
  if (zones.size() > 1) {
    plan.zones = absl::StrJoin(zones, ";");
  }
  if (regions.size() > 1) absl::StrAppend(&plan.zones, "/", absl::StrJoin(regions, ";"));
  if (plan.members.size() == 1) {
    plan.members.clear();
  }
  if (!plan.others.empty()) {
    plan.listen_peers = *peer_listen_endpoint(config);
  }
  return plan;
}

bool ClusterPlan::is_neighbour(ProcessId other) const {
  return neighbours.empty() || std::ranges::binary_search(neighbours, other);
}

absl::StatusOr<Endpoint> listen_endpoint_for(const std::string& address, const Config& config) {
  if (!config.listen_peers.empty()) {
    return parse_endpoint(config.listen_peers);
  }
  const absl::StatusOr<PeerEndpoint> said = parse_peer_endpoint(address);
  if (!said.ok()) {
    return said.status();
  }
  const absl::StatusOr<Endpoint> endpoint = parse_endpoint(address);
  return endpoint.ok() ? endpoint : parse_endpoint((said->is_on_loopback() ? "127.0.0.1:" : "0.0.0.0:") + said->port);
}

absl::StatusOr<ClusterPlan> plan_member(const Config& config, const peer::Welcome& member) {
  ClusterPlan plan;
  plan.cluster = member.cluster();
  plan.process = ProcessId(member.process());
  for (std::uint64_t i = 0; i < member.nodes(); i++) {
    plan.nodes.push_back(node_of(plan.process, i));
    if (member.nodes() > 1) {
      plan.members.push_back({plan.nodes.back(), member.process()});
    }
  }
  const absl::StatusOr<Endpoint> endpoint = listen_endpoint_for(member.address(), config);
  if (!endpoint.ok()) {
    return endpoint.status();
  }
  if (member.is_plain() && !is_loopback(to_address(endpoint->address()))) {
    return absl::FailedPreconditionError(
        "this cluster does not use TLS between nodes: set cluster.listen_peers to a loopback address");
  }
  plan.listen_peers = *endpoint;
  return plan;
}

std::vector<PeerProcess> others_of(ProcessId process, const state::ClusterMap& map, const Config& config) {
  std::map<std::uint64_t, std::string> configured;
  for (const PeerEntry& entry : config.peers) configured[entry.node] = entry.address;
  std::vector<PeerProcess> others;
  for (const state::Process& one : map.processes()) {
    if (one.number() == process.value()) {
      continue;
    }
    const auto address = configured.find(one.number());
    PeerProcess& other = others.emplace_back();
    other.process = ProcessId(one.number());
    other.endpoint =
        parse_peer_endpoint(address == configured.end() ? one.address() : address->second).value_or(PeerEndpoint());
    for (const std::uint64_t node : one.nodes()) other.nodes.emplace_back(node);
    other.key = one.key();
    other.is_removed = one.standing() == state::Process::REMOVED;
    other.lost_epoch = one.lost_epoch();
  }
  return others;
}

std::vector<ProcessId> neighbours_of(ProcessId process, const meta::Placement& placement) {
  if (!meta::is_large(placement.domains())) {
    return {};
  }
  std::set<ProcessId> processes;
  for (const Member& member : placement.described()) {
    if (process_of(member.node) != process) {
      continue;
    }
    for (const NodeId node : meta::neighbours_of(member.node, placement)) {
      processes.insert(process_of(node));
    }
  }
  processes.erase(process);
  return {processes.begin(), processes.end()};
}

std::string cluster_id_bytes(const std::string& id) {
  constexpr std::size_t id_bytes = 16;
  const bool is_hex = id.size() == 2 * id_bytes && id.find_first_not_of("0123456789abcdef") == std::string::npos;
  if (is_hex) {
    return absl::HexStringToBytes(id);
  }
  return std::string(view(blake2b_256("chasqui cluster ", id)).substr(0, id_bytes));
}

absl::StatusOr<std::shared_ptr<PeerTls>> load_peer_tls(const Config& config) {
  if (config.peer_certificate.empty()) {
    return std::shared_ptr<PeerTls>();
  }
  return PeerTls::load({config.peer_certificate, config.peer_key, config.peer_ca},
                       {config.cluster_id, ProcessId(config.node_id)});
}

}  // namespace chasqui
