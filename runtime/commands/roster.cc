#include "runtime/commands/roster.h"

#include <algorithm>
#include <chrono>
#include <thread>
#include <tuple>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "core/base/digest.h"
#include "net/peer/joining.h"
#include "runtime/base/status_macros.h"
#include "runtime/config/cluster_config.h"
#include "runtime/config/cluster_plan.h"
#include "runtime/config/machine.h"
#include "runtime/operations/map_requests.h"
#include "storage/durable_file.h"

namespace chasqui::restore {
namespace {

std::string hex_digest(const std::string& bytes) {
  return absl::BytesToHexString(std::string(view(blake2b_256(bytes)).substr(0, 16)));
}

// A node at the same address replaces the entry of an earlier restore.
std::string entry_name(const peer::Join& node) {
  return hex_digest(node.address());
}

// Also removes an entry that this node has made with another address.
absl::StatusOr<std::vector<peer::Join>> read_roster(const backup::Repository& folder, const peer::Join& own) {
  CHASQUI_ASSIGN(names, folder.list("nodes/"));
  std::vector<peer::Join> nodes;
  for (const std::string& name : names) {
    const absl::StatusOr<peer::Join> node = folder.read<peer::Join>("nodes/" + name);
    if (backup::fault_of(node.status()).is_missing) continue;
    CHASQUI_TRY(node.status());
    if (node->address() == own.address() && node->key() != own.key()) {
      return absl::InvalidArgumentError(
          absl::StrCat("another node has also passed --address ", own.address(), ": pass each node its own address"));
    }
    if (node->key() == own.key() && node->address() != own.address()) {
      CHASQUI_TRY(folder.remove("nodes/" + name));
    } else {
      nodes.push_back(*node);
    }
  }
  return nodes;
}

std::string addresses_of(const std::vector<peer::Join>& nodes) {
  return absl::StrJoin(nodes, ", ", [](std::string* list, const peer::Join& node) { list->append(node.address()); });
}

absl::Status configure_from(const std::vector<peer::Join>& nodes, const peer::Join& own, Config& config) {
  std::string all;
  config.peers.clear();
  config.nodes_per_process = own.nodes();
  for (const peer::Join& node : nodes) {
    config.peers.push_back({config.peers.size() + 1, node.address(), node.zone(), node.region()});
    if (node.key() == own.key()) config.node_id = config.peers.size();
    config.nodes_per_process = std::clamp<std::uint64_t>(node.nodes(), 1, config.nodes_per_process);
    all += node.SerializeAsString();
  }
  config.cluster_id = hex_digest(all);
  CHASQUI_ASSIGN(endpoint, listen_endpoint_for(own.address(), config));
  config.listen_peers = endpoint_text(endpoint);
  const absl::Status status = check_cluster(config);
  return {status.code(), absl::StrReplaceAll(status.message(), {{"cluster.peers", "this restore"}})};
}

}  // namespace

absl::Status check_own_place(const Arguments& args, const Config& config) {
  if (config.peers.size() > 1)
    return absl::InvalidArgumentError(
        "the configuration lists the nodes in cluster.peers: omit --address, or that list");
  return check_peer_place(args.address, args.zone, args.region, false);
}

absl::StatusOr<std::vector<peer::Join>> gather_roster(Job& job, const wire::Cells& cells, Config& config) {
  const std::string& data_dir = job.args.data_dirs.front();
  CHASQUI_TRY(storage::make_directory(data_dir));
  CHASQUI_ASSIGN(tls, own_peer_tls(data_dir, {}));
  peer::Join own;
  own.set_address(job.args.address);
  own.set_zone(job.args.zone);
  own.set_region(job.args.region);
  own.set_key(tls->key());
  own.set_nodes(static_cast<std::uint32_t>(nodes_for(config, inspect_machine(data_dir), cells.first_count())));
  backup::Location location = job.args.location;
  location.url = job.args.parallel;
  CHASQUI_ASSIGN(root, job.open_root(location));
  const backup::Repository folder = root.folder(roster_folder);
  CHASQUI_TRY(folder.put("nodes/" + entry_name(own), own.SerializeAsString()));

  // Cell 0 is placed in the region of the first node.
  const auto order = [first = cells.all().front().region_name()](const peer::Join& node) {
    return std::tuple(node.region() != first, node.region(), node.address().size(), node.address());
  };
  std::string announced;
  const auto announce = [&](const std::string& line) {
    if (std::exchange(announced, line) != line) job.notice(line);
  };
  for (;; std::this_thread::sleep_for(std::chrono::seconds(1))) {
    CHASQUI_ASSIGN(nodes, read_roster(folder, own));
    std::ranges::sort(nodes, {}, order);
    const bool has_own = std::ranges::count(nodes, own.key(), &peer::Join::key) > 0;
    if (!has_own) CHASQUI_TRY(folder.put("nodes/" + entry_name(own), own.SerializeAsString()));
    if (nodes.size() > job.args.nodes) {
      announce(absl::StrCat("--nodes is ", job.args.nodes, ", but ", nodes.size(), " nodes have registered: ",
                            addresses_of(nodes), ". If some are from an earlier attempt, delete ", location.url, "/",
                            roster_folder, ", and this command continues"));
      continue;
    }
    if (nodes.size() < job.args.nodes || !has_own) {
      announce(
          absl::StrCat("waiting for ", job.args.nodes, " nodes to run this command; so far: ", addresses_of(nodes)));
      continue;
    }
    Config listed = config;
    if (const absl::Status status = configure_from(nodes, own, listed); !status.ok()) {
      announce(
          absl::StrCat(status.message(), ". Waiting for a corrected command; the nodes are ", addresses_of(nodes)));
      continue;
    }
    const std::string confirmations = absl::StrCat("confirmed/", listed.cluster_id, "/");
    CHASQUI_ASSIGN(confirmed, folder.list(confirmations));
    if (!std::ranges::binary_search(confirmed, entry_name(own)))
      CHASQUI_TRY(folder.put(confirmations + entry_name(own), ""));
    std::vector<peer::Join> silent = nodes;
    std::erase_if(silent, [&](const peer::Join& node) {
      return node.key() == own.key() || std::ranges::binary_search(confirmed, entry_name(node));
    });
    if (silent.empty()) {
      config = std::move(listed);
      return nodes;
    }
    announce(absl::StrCat("waiting for ", addresses_of(silent),
                          " to confirm the list of nodes. If that lasts, run the ",
                          "command again there, with the same --nodes. If it has already finished there, start those "
                          "nodes, and follow `chasqui cluster status`"));
  }
}

}  // namespace chasqui::restore
