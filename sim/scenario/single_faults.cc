#include "sim/scenario/single_faults.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "sim/cluster_shape.h"
#include "sim/scenario/compile.h"
#include "sim/scenario/verbs.h"

namespace chasqui::sim::scenario {
namespace {

class FaultList {
 public:
  explicit FaultList(Scenario cluster) : cluster_(std::move(cluster)) {
    cluster_.duration.reset();
    for (std::uint32_t server = 0; server < cluster_.servers.size(); ++server) {
      if (!cluster_.servers[server].is_spare) members_.push_back(server);
    }
    zones_ = cluster_.groups(&Server::zone);
    if (zones_.size() == 1) zones_.clear();
  }

  std::vector<Scenario> all() {
    all_.push_back(cluster_);
    all_.back().title = "nothing happens";
    for (const std::uint32_t server : members_) add_server_faults(server);
    for (const std::string& zone : zones_) {
      const std::string name = "zone " + zone;
      add(name + " dies, and is back after 30 s", "power-off", cluster_.servers_in(&Server::zone, zone), 30);
      add(name + " and the others do not reach each other for 20 s", "isolate",
          cluster_.servers_in(&Server::zone, zone), 20);
    }
    if (members_.size() > 1) {
      add("all are upgraded, one after the other", "upgrade", members_, 2).every = 10 * second;
      add("all lose power for 30 s", "power-off", members_, 30);
    }
    for (const std::uint32_t server : members_)
      add(cluster_.servers[server].name + " loses power for 30 s", "power-off", {server}, 30);
    for (const std::string& zone : zones_)
      add("zone " + zone + " is permanently lost", "destroy", cluster_.servers_in(&Server::zone, zone), 0);
    if (zones_.empty()) add(cluster_.servers.front().name + " is permanently lost, with its disk", "destroy", {0}, 0);
    return std::move(all_);
  }

 private:
  Step& add(const std::string& title, const char* verb, std::vector<std::uint32_t> servers, Time length_s) {
    Step step{.text = title, .at = cluster_.usual_fault_time(), .verb = find_verb(verb), .servers = std::move(servers)};
    if (length_s != 0) step.length = length_s * second;
    for (std::uint32_t other = 0; other < cluster_.servers.size() && step.verb->operand == Verb::Operand::Group;
         ++other) {
      if (std::ranges::count(step.servers, other) == 0) step.others.push_back(other);
    }
    all_.push_back(cluster_);
    all_.back().title = title;
    return all_.back().steps.emplace_back(std::move(step));
  }

  void add_server_faults(std::uint32_t server) {
    const std::string& name = cluster_.servers[server].name;
    const std::string disk = "the disk of " + name;
    add(name + " is stopped, and started again", "stop", {server}, 2);
    add(name + " dies, and is back after 30 s", "crash", {server}, 30);
    add(name + " stands still for 10 s", "pause", {server}, 10);
    add(disk + " hangs for 10 s", "hang-disk", {server}, 10);
    add(disk + " takes 100 times as long for 20 s", "slow-disk", {server}, 20).factor = 100;
    add(disk + " is full for 20 s", "fill-disk", {server}, 20);
    if (members_.size() == 1) return;
    add(disk + " is lost, and replaced after 10 s", "wipe", {server}, 10);
    add(name + " and the others do not reach each other for 20 s", "isolate", {server}, 20);
  }

  Scenario cluster_;
  std::vector<std::uint32_t> members_;
  std::vector<std::string> zones_;  // empty if there is only one
  std::vector<Scenario> all_;
};

}  // namespace

std::vector<Scenario> single_faults(const Scenario& cluster) {
  return FaultList(cluster).all();
}

std::vector<std::string> fatal_zones(const Scenario& cluster) {
  std::vector<std::string> sentences;
  if (const std::vector<std::string> regions = cluster.groups(&Server::region); regions.size() > 1) {
    for (const std::string& region : regions) {
      Scenario cell = cluster;
      cell.steps.clear();
      std::erase_if(cell.servers, [&](const Server& server) { return server.region != region || server.is_spare; });
      if (!cell.servers.empty()) std::ranges::move(fatal_zones(cell), std::back_inserter(sentences));
    }
    return sentences;
  }
  const std::vector<std::string> zones = cluster.groups(&Server::zone);
  const ClusterShape shape = shape_of(topology_of(cluster));
  for (std::uint32_t zone = 0; zone < zones.size(); ++zone) {
    const auto needs_zone = [&](const std::vector<std::uint32_t>& voters) {
      const auto inside =
          std::ranges::count_if(voters, [&](std::uint32_t node) { return shape.zone_of[node] == zone; });
      return 2 * inside >= std::ssize(voters);
    };
    const auto shards = std::ranges::count_if(shape.replicas, needs_zone);
    if (shards == 0 || zones[zone].empty()) continue;
    sentences.push_back(absl::StrCat("This cluster cannot survive the failure of zone ", zones[zone],
                                     ", which holds a majority of ", shards, " of ", cluster.shards,
                                     " shards. Use at least three zones."));
  }
  return sentences;
}

}  // namespace chasqui::sim::scenario
