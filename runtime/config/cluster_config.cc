#include "runtime/config/cluster_config.h"

#include <map>
#include <set>

#include "absl/strings/str_cat.h"
#include "net/peer/peer_address.h"
#include "net/peer/peer_hello.h"
#include "net/peer/peer_name.h"

namespace chasqui {

namespace {

absl::Status wrong(std::string what) {
  return absl::InvalidArgumentError(std::move(what));
}

std::string address_of(const Config& config, std::uint64_t node) {
  for (const PeerEntry& peer : config.peers) {
    if (peer.node == node) {
      return peer.address;
    }
  }
  return "";
}

absl::Status check_zones(const std::vector<PeerEntry>& peers) {
  std::set<std::string> zones;
  for (const PeerEntry& peer : peers) {
    if (peer.zone.empty() != peers.front().zone.empty()) {
      return wrong(absl::StrCat("cluster.peers gives node ", (peer.zone.empty() ? peer : peers.front()).node,
                                " no zone: set a zone for every node or for none"));
    }
    zones.insert(peer.zone);
  }
  if (zones.size() == 2) {
    return wrong(
        "cluster.peers has 2 zones: one would hold two of a shard's three replicas, so its failure would lose the "
        "quorum. Use three or more zones, or none");
  }
  return absl::OkStatus();
}

absl::Status check_regions(const std::vector<PeerEntry>& peers) {
  std::map<std::string, std::vector<PeerEntry>> regions;
  for (const PeerEntry& peer : peers) {
    if (peer.region.empty() != peers.front().region.empty()) {
      return wrong(absl::StrCat("cluster.peers gives node ", (peer.region.empty() ? peer : peers.front()).node,
                                " no region: set a region for every node or for none"));
    }
    regions[peer.region].push_back(peer);
  }
  for (const auto& [name, members] : regions) {
    if (regions.size() > 1 && members.size() < 3) {
      return wrong(absl::StrCat(
          "cluster.peers has only ", members.size(), members.size() == 1 ? " node" : " nodes", " in the region ", name,
          ": a shard's three replicas stay in one region, so give each region three or more nodes"));
    }
    if (absl::Status status = check_zones(members); !status.ok()) return status;
  }
  return absl::OkStatus();
}

absl::Status check_peers(const Config& config) {
  std::set<std::uint64_t> nodes;
  std::set<std::string> addresses;
  for (const PeerEntry& peer : config.peers) {
    if (const auto endpoint = parse_peer_endpoint(peer.address); !endpoint.ok()) {
      return wrong(absl::StrCat("cluster.peers: ", std::string(endpoint.status().message())));
    }
    if (!nodes.insert(peer.node).second || !addresses.insert(peer.address).second) {
      return wrong(absl::StrCat("cluster.peers lists node ", peer.node,
                                " or its address twice: give each node a unique ID and address"));
    }
  }
  if (nodes.find(config.node_id) == nodes.end()) {
    return wrong(absl::StrCat("cluster.peers does not include this node (node.id = ", config.node_id,
                              "): list every node of the cluster, or correct node.id"));
  }
  if (config.peers.size() == 2) {
    return wrong(
        "cluster.peers has 2 nodes: a two-node cluster loses its quorum when either node fails. Use one node, or three "
        "or more");
  }
  return check_regions(config.peers);
}

}  // namespace

absl::Status read_peers(Config& config, const toml::node& node) {
  const absl::Status shape = wrong(
      "must be a list of {node = NUMBER, address = \"HOST:PORT\"}, optionally with zone = \"NAME\" in every entry, "
      "and likewise with a region");
  const toml::array* array = node.as_array();
  if (array == nullptr) {
    return shape;
  }
  std::vector<PeerEntry> peers;
  for (const toml::node& element : *array) {
    const toml::table* table = element.as_table();
    if (table == nullptr ||
        table->size() != 2U + (table->contains("zone") ? 1 : 0) + (table->contains("region") ? 1 : 0)) {
      return shape;
    }
    const auto number = (*table)["node"].value_exact<std::int64_t>();
    const auto address = (*table)["address"].value_exact<std::string>();
    if (!number || !address) {
      return shape;
    }
    if (*number < 1 || *number > static_cast<std::int64_t>(processes_max)) {
      return wrong(absl::StrCat("contains the invalid node ID ", *number, ": use a number from 1 to ", processes_max));
    }
    PeerEntry& peer = peers.emplace_back(PeerEntry{static_cast<std::uint64_t>(*number), *address});
    for (const auto& [key, name] : {std::pair("zone", &peer.zone), std::pair("region", &peer.region)}) {
      *name = (*table)[key].value_exact<std::string>().value_or("");
      if (table->contains(key) && !is_cluster_name(*name)) {
        return wrong(absl::StrCat("gives node ", *number, " an invalid ", key,
                                  ": use 1 to 63 characters from a-z, 0-9 and -, in quotes"));
      }
    }
  }
  config.peers = std::move(peers);
  return absl::OkStatus();
}

std::string peers_text(const std::vector<PeerEntry>& peers) {
  std::string out = "[";
  for (const PeerEntry& peer : peers) {
    absl::StrAppend(&out, out.size() > 1 ? ", " : "", "{node = ", peer.node, ", address = \"", peer.address,
                    peer.zone.empty() ? "" : "\", zone = \"", peer.zone, peer.region.empty() ? "" : "\", region = \"",
                    peer.region, "\"}");
  }
  return absl::StrCat(out, "]");
}

absl::StatusOr<Endpoint> peer_listen_endpoint(const Config& config) {
  const std::string& text = config.listen_peers.empty() ? address_of(config, config.node_id) : config.listen_peers;
  absl::StatusOr<Endpoint> endpoint = parse_endpoint(text);
  if (!endpoint.ok() && config.listen_peers.empty()) {
    return wrong(absl::StrCat(
        "cluster.peers gives this node the address ", text,
        ", but listening requires an IP address: set cluster.listen_peers, for example to \"0.0.0.0:7400\""));
  }
  if (!endpoint.ok()) {
    return wrong(absl::StrCat("cluster.listen_peers: ", std::string(endpoint.status().message())));
  }
  return endpoint;
}

absl::Status check_cluster(const Config& config) {
  const bool has_certificate = !config.peer_certificate.empty();
  if (has_certificate != !config.peer_key.empty() || has_certificate != !config.peer_ca.empty()) {
    return wrong("cluster.certificate, cluster.key and cluster.ca must be set together: set all three or none");
  }
  if (config.cluster_id.empty()) {
    if (!config.peers.empty() || !config.listen_peers.empty() || has_certificate) {
      return wrong("[cluster] has keys but no cluster.id: set cluster.id to the same name on every node");
    }
    if (config.nodes_per_process > 1 && config.node_id > processes_max) {
      return wrong(absl::StrCat("node.id is ", config.node_id, ": with several core nodes it must be from 1 to ",
                                processes_max));
    }
    return absl::OkStatus();
  }
  if (!is_cluster_name(config.cluster_id)) {
    return wrong(
        absl::StrCat("cluster.id is \"", config.cluster_id, "\": it must be 1 to 63 characters from a-z, 0-9 and -"));
  }
  if (config.node_id > processes_max) {
    return wrong(absl::StrCat("node.id is ", config.node_id, ": in a cluster it must be from 1 to ", processes_max));
  }
  if (config.peers.empty()) {
    return absl::OkStatus();  // alone, under a name
  }
  if (absl::Status status = check_peers(config); !status.ok()) {
    return status;
  }
  return peer_listen_endpoint(config).status();
}

absl::Status check_peer_exposure(const Config& config) {
  if (config.peers.size() < 2 || !config.peer_certificate.empty()) {
    return absl::OkStatus();
  }
  const absl::StatusOr<Endpoint> listening = peer_listen_endpoint(config);
  bool is_local = listening.ok() && is_loopback(to_address(listening->address()));
  for (const PeerEntry& peer : config.peers) {
    const absl::StatusOr<PeerEndpoint> endpoint = parse_peer_endpoint(peer.address);
    is_local = is_local && endpoint.ok() && endpoint->is_on_loopback();
  }
  return is_local ? absl::OkStatus()
                  : absl::FailedPreconditionError(
                        "refusing to use plain text with peers on other machines: create TLS certificates with chasqui "
                        "cluster init-certs, and set cluster.certificate, cluster.key and cluster.ca");
}

}  // namespace chasqui
