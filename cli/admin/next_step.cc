#include "cli/admin/next_step.h"

#include <algorithm>
#include <set>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cli/format/json_members.h"
#include "core/base/number_list.h"
#include "core/base/shell_word.h"

namespace chasqui::cli {
namespace {

// An older server does not report its configuration file.
std::string config_option(const boost::json::object& status) {
  const std::string file = status.contains("config_file") ? string_at(status, "config_file") : "FILE";
  return file.empty() ? "" : " --config " + shell_word(file);
}

// Returns a missing node that is not being drained, although it has a replica of a shard that still has its majority.
std::optional<std::uint64_t> find_drainable(const boost::json::object& status,
                                            const std::vector<std::uint64_t>& missing) {
  std::set<std::uint64_t> repairable;
  for (const boost::json::value& place : status.at("places").as_array()) {
    std::vector<std::uint64_t> lost;
    for (const boost::json::value& holder : place.as_array()) {
      if (const auto node = holder.to_number<std::uint64_t>(); std::ranges::count(missing, node) > 0)
        lost.push_back(node);
    }
    if (2 * lost.size() < place.as_array().size()) repairable.insert(lost.begin(), lost.end());
  }
  for (const boost::json::object& process : objects_at(status, "processes")) {
    const std::uint64_t node = number_at(process, "process");
    if (repairable.contains(node) && string_at(process, "standing") == "serves") return node;
  }
  return std::nullopt;
}

}  // namespace

std::set<std::uint64_t> running_nodes(const boost::json::object& status) {
  std::set<std::uint64_t> running;
  for (const boost::json::object& process : objects_at(status, "processes")) {
    const std::string state = string_at(process, "state");
    if (state == "here" || state == "linked") running.insert(number_at(process, "process"));
  }
  for (const boost::json::object& warning : objects_at(status, "warnings")) {
    if (string_at(warning, "code") != "link_down") continue;
    for (const std::uint64_t node : numbers_at(warning, "nodes")) running.insert(node);
  }
  return running;
}

NextStep recovery_step(const boost::json::object& status, const std::string& data_directory) {
  const std::set<std::uint64_t> running = running_nodes(status);
  NextStep step{"recover", "If that data is permanently lost, check a recovery with",
                absl::StrCat("chasqui cluster recover --dry-run", config_option(status), " --data-dir ",
                             data_directory.empty() ? "DIR" : shell_word(data_directory))};
  if (running.size() <= 1) return step;
  absl::StrAppend(&step.command, " --survivors ", absl::StrJoin(running, ","));
  step.message = absl::StrCat("If that data is permanently lost, a recovery runs on each of ",
                              number_list("node", {running.begin(), running.end()}, 5), ", with that node's paths. ");
  if (!status.contains("backup")) {
    absl::StrAppend(&step.command, " --parallel SHARED_DIR");
    absl::StrAppend(&step.message, "SHARED_DIR is an empty directory or bucket that all of them can write to. ");
  }
  absl::StrAppend(&step.message, "Check it first with");
  return step;
}

std::optional<NextStep> next_step(const boost::json::object& status, const std::string& data_directory) {
  const std::string here = data_directory.empty() ? "" : " --data-dir " + shell_word(data_directory);
  const auto step = [&here](const char* action, const std::string& arguments, std::string message) {
    return NextStep{action, std::move(message), absl::StrCat("chasqui cluster ", action, arguments, here)};
  };
  const std::set<std::uint64_t> running = running_nodes(status);
  for (const boost::json::object& warning : objects_at(status, "warnings")) {
    if (string_at(warning, "code") == "started_empty")
      return step("advise", config_option(status), "Unless this server is meant to be new, stop it, and run");
    if (string_at(warning, "code") == "wrong_data")
      return step("advise", config_option(status),
                  "Unless you accept that loss, stop the node that does not serve, and run there");
    // Nodes that refuse this one are running, and may be the ones with the right data.
    if (string_at(warning, "code") != "refused_by_peer") continue;
    return NextStep{
        "status",
        absl::StrCat("Look up the warning under \"When a node is refused\" in docs/operating/recovery.md. Before you "
                     "discard any data, compare what ",
                     number_list("node", numbers_at(warning, "nodes"), 5), " can see with"),
        "chasqui cluster status"};
  }

  const std::vector<boost::json::object> all = objects_at(status, "processes");
  std::vector<std::uint64_t> missing;
  std::vector<boost::json::object> candidates;
  std::size_t serving = 0;
  for (const boost::json::object& process : all) {
    if (const std::string state = string_at(process, "state"); state == "here" || state == "linked") {
      if (string_at(process, "standing") == "serves") ++serving;
      continue;
    }
    if (running.contains(number_at(process, "process"))) continue;
    missing.push_back(number_at(process, "process"));
    if (!flag_at(process, "awaits_repair")) candidates.push_back(process);
  }
  // A cluster leaves the first feature level, and gets its identity, once all of its nodes have met.
  if (!missing.empty() && !status.contains("identity") && status.contains("feature_level") &&
      number_at(status, "feature_level") <= 1) {
    return NextStep{
        "status",
        absl::StrCat("This node has started empty, and has never met all other nodes. If the cluster is not new, "
                     "stop this node and check its disk. Start ",
                     number_list("node", missing, 5), ", and there run"),
        "chasqui cluster status"};
  }
  const std::string start =
      absl::StrCat("Start ", number_list("node", missing, 5), " with the original data if you can. ");
  const std::vector<std::uint64_t> with_map = numbers_at(status, "map_at");
  const auto is_missing = [&missing](std::uint64_t node) { return std::ranges::count(missing, node) > 0; };
  const bool is_map_lost = !with_map.empty() && 2 * std::ranges::count_if(with_map, is_missing) >= std::ssize(with_map);
  if (number_at(status, "without_majority") > 0) {
    if (missing.empty()) return std::nullopt;
    NextStep next = recovery_step(status, data_directory);
    if (const auto node = serving >= 3 ? find_drainable(status, missing) : std::nullopt) {
      const std::string why =
          "Otherwise, first give the shards that still work their third replica back, without downtime";
      next = is_map_lost ? step("rescue", " --dry-run",
                                why + ". That needs the cluster map, so run this on the lowest-numbered running node")
                         : step("drain", absl::StrCat(" ", *node), why + ", with");
      next.precedes_recovery = true;
    }
    next.message = start + "If they are running, check the network. " + next.message;
    return next;
  }
  if (is_map_lost)
    return step("rescue", " --dry-run",
                start + "If that data is permanently lost, run this on the lowest-numbered running node");
  if (missing.empty() && !all.empty() && all.size() < 3 && !string_at(all.front(), "address").empty())
    return step("invite", "", "This cluster cannot survive the loss of a node until it has three. Add one with");
  if (candidates.empty()) return std::nullopt;

  const auto has_new_store = [](const boost::json::object& process) {
    return string_at(process, "state") == "new_store";
  };
  const auto renewed = std::ranges::find_if(candidates, has_new_store);
  const boost::json::object& process = renewed == candidates.end() ? candidates.front() : *renewed;
  const std::uint64_t number = number_at(process, "process");
  const std::string node = absl::StrCat(" ", number);
  if (has_new_store(process))
    return step("replace", node,
                absl::StrCat("Check that the disk of node", node, " is mounted. If its data is permanently lost, run"));
  const std::string if_lost = absl::StrCat(start, "If node", node, " is permanently lost, ");
  if (process.contains("holds") && number_at(process, "holds") == 0 && std::ranges::count(with_map, number) == 0)
    return step("remove", node,
                string_at(process, "standing") == "drains" ? absl::StrCat("Node", node, " is drained. Remove it with")
                                                           : if_lost + "run");
  if (string_at(process, "standing") == "drains")
    return step("status", "",
                absl::StrCat("The shards of node", node, " are being copied to other nodes. Wait, and run"));
  if (serving >= 3) return step("drain", node, if_lost + "copy its shards to the other nodes with");
  if (string_at(status, "cluster").empty())
    return step("invite", "", if_lost + "first add a node at a new address with");
  return step("replace", node, if_lost + "start it with its configuration and an empty data directory, and run");
}

}  // namespace chasqui::cli
