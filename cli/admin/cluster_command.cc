// chasqui cluster: what operators ask and do.
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <map>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/time.h"
#include "cli/admin/admin_line.h"
#include "cli/admin/cluster_cells.h"
#include "cli/admin/cluster_join.h"
#include "cli/admin/cluster_scenario.h"
#include "cli/admin/cluster_status.h"
#include "cli/admin/cluster_verify.h"
#include "cli/admin/cluster_wait.h"
#include "cli/admin/next_step.h"
#include "cli/commands/commands.h"
#include "cli/format/json_members.h"
#include "cli/format/outcome.h"
#include "cli/format/printable.h"
#include "cli/ipc/channel.h"
#include "core/base/number_list.h"
#include "core/base/text.h"
#include "net/peer/cluster_certificates.h"
#include "net/peer/peer_address.h"
#include "net/peer/peer_name.h"

namespace chasqui::cli {
namespace {

namespace json = boost::json;

int refuse(const absl::Status& status) {
  report(status);
  return exit_code(status);
}

int make_certificates(const Options& options) {
  if (options.cluster.empty() || options.nodes.empty() || options.out.empty()) {
    return refuse(usage_error("init-certs requires --cluster NAME, --out DIR, and --node N for each node"));
  }
  std::vector<ProcessId> processes;
  for (const std::uint64_t node : options.nodes) processes.emplace_back(node);
  const int days = options.certificate_days > 0 ? options.certificate_days : node_certificate_days;
  if (absl::Status status = make_cluster_certificates(options.cluster, processes, options.out, days); !status.ok()) {
    return refuse(absl::IsInvalidArgument(status) ? usage_error(std_view(status.message())) : status);
  }
  const char* out = options.out.c_str();
  std::printf("%s/ca.pem is the CA certificate of cluster %s; keep %s/ca.key away from the nodes\n", out,
              options.cluster.c_str(), out);
  for (const ProcessId process : processes) {
    std::printf(
        "for node %llu: %s/ca.pem, %s/node-%llu.pem and .key, valid for %d days; rerun this command to renew them\n",
        static_cast<unsigned long long>(process.value()), out, out, static_cast<unsigned long long>(process.value()),
        days);
  }
  return exit_done;
}

std::string holding(const json::object& status, const json::object& process) {
  if (!process.contains("holds")) return "";
  const std::uint64_t holds = number_at(process, "holds");
  const std::string standing = string_at(process, "standing");
  if (standing == "removed") return "; removed: stop it";
  if (standing != "drains") return absl::StrCat("; holds ", holds);
  return is_drained(status, process) ? "; drained: it can be removed" : absl::StrCat("; drains, holds ", holds);
}

std::uint64_t shards_without_majority(const json::object& status) {
  if (!status.contains("places")) return 0;
  const std::set<std::uint64_t> up = running_nodes(status);
  const auto lacks_majority = [&up](const json::value& holders) {
    const auto is_up = [&up](const json::value& holder) { return up.contains(holder.to_number<std::uint64_t>()); };
    return 2 * std::ranges::count_if(holders.as_array(), is_up) <= std::ssize(holders.as_array());
  };
  return static_cast<std::uint64_t>(std::ranges::count_if(status.at("places").as_array(), lacks_majority));
}

// Rounds down, in the largest unit that fits twice.
std::string short_age(std::uint64_t age_ms) {
  const std::uint64_t age_s = age_ms / 1'000;
  if (age_s < 2 * 60) return absl::StrCat(age_s, " s");
  if (age_s < 2 * 3'600) return absl::StrCat(age_s / 60, " min");
  return age_s < 2 * 86'400 ? absl::StrCat(age_s / 3'600, " h") : absl::StrCat(age_s / 86'400, " days");
}

void print_recovery_point(const json::object& backup) {
  const std::string time = string_at(backup, "recovery_point");
  if (time.empty()) {
    std::puts("backup: no recovery point is known");
  } else {
    std::printf("backup: restorable until %s (%s ago)\n", printable(time).c_str(),
                short_age(number_at(backup, "recovery_point_age_ms")).c_str());
  }
}

// One line for each build that a running node has.
void print_versions(const json::object& status) {
  std::map<std::string, std::vector<std::uint64_t>> nodes_by_build;
  for (const json::object& process : objects_at(status, "processes")) {
    const std::string state = string_at(process, "state");
    if (state != "here" && state != "linked") continue;
    const std::string version = string_at(process, "version");
    const std::string build =
        version.empty() ? "not reported" : absl::StrCat(version, ", commit ", string_at(process, "commit"));
    nodes_by_build[build].push_back(number_at(process, "process"));
  }
  for (const auto& [build, nodes] : nodes_by_build)
    std::printf("version of %s %s: %s\n", nodes.size() == 1 ? "node" : "nodes", absl::StrJoin(nodes, ", ").c_str(),
                printable(build).c_str());
}

std::string copy_text(const json::object& copy) {
  const bool has_begun = copy.contains("source");
  std::string text =
      absl::StrCat("node ", number_at(copy, "process"), has_begun ? " is copying" : " is waiting to copy", " shard ",
                   number_at(copy, "shard"));
  if (!has_begun) return text;
  absl::StrAppend(&text, " from node ", number_at(copy, "source"), ": ", number_at(copy, "bytes") / 1'000'000, " MB");
  if (!copy.contains("percent")) return text;
  const auto left = absl::Seconds(static_cast<std::int64_t>(number_at(copy, "remaining_s")));
  return absl::StrCat(text, ", ", number_at(copy, "percent"), " %, about ", absl::FormatDuration(left), " left");
}

// One line for each process, then how the shards stand.
void print_status(const json::object& status) {
  const std::vector<std::uint64_t> with_map = numbers_at(status, "map_at");
  const std::set<std::uint64_t> running = running_nodes(status);
  std::size_t up_with_map = 0;
  for (const json::value& one : status.at("processes").as_array()) {
    const json::object& process = one.as_object();
    const std::string state = string_at(process, "state");
    const auto number = static_cast<unsigned long long>(number_at(process, "process"));
    const std::string leads = absl::StrCat("leads ", number_at(process, "leads"), " shards");
    std::string zone = process.contains("zone") ? " in " + string_at(process, "zone") : "";
    if (process.contains("region")) absl::StrAppend(&zone, " (", string_at(process, "region"), ")");
    const bool has_map = std::ranges::count(with_map, number) > 0;
    if (has_map && running.contains(number)) ++up_with_map;
    std::printf("node %llu  %s%s  %s%s\n", number, string_at(process, "address").c_str(), zone.c_str(),
                state == "here"     ? absl::StrCat("this one, ", leads).c_str()
                : state == "linked" ? absl::StrCat("up, ", leads).c_str()
                : flag_at(process, "awaits_repair")
                    ? "has a damaged store: it is rebuilt once the other nodes are verified"
                : state == "new_store" && number_at(status, "without_majority") > 0 ? "has a new disk"
                : state == "new_store" ? absl::StrCat("has a new disk: if the old one is permanently lost, run chasqui "
                                                      "cluster replace ",
                                                      number)
                                             .c_str()
                : running.contains(number) ? absl::StrCat("cannot be reached directly, ", leads).c_str()
                                           : "cannot be reached",
                holding(status, process).c_str());
  }
  std::printf("%llu shards, %llu without a leader; of the %llu that this node holds %llu lack a full set of replicas\n",
              static_cast<unsigned long long>(number_at(status, "shards")),
              static_cast<unsigned long long>(number_at(status, "without_leader")),
              static_cast<unsigned long long>(number_at(status, "held_here")),
              static_cast<unsigned long long>(std::min(
                  number_at(status, "incomplete"), number_at(status, "held_here"))));  // it counts the cluster map too
  const std::uint64_t moving = status.contains("moving") ? number_at(status, "moving") : 0;
  if (moving > 0) std::printf("%llu on their way to other nodes\n", static_cast<unsigned long long>(moving));
  for (const json::object& copy : objects_at(status, "copies")) std::puts(copy_text(copy).c_str());
  if (const std::size_t nodes = status.at("processes").as_array().size(); nodes > 3 && status.contains("fatal_pairs")) {
    std::puts(absl::StrCat(number_at(status, "fatal_pairs"), " of the ", nodes * (nodes - 1) / 2,
                           " pairs of nodes share a shard, which loses its majority if both fail")
                  .c_str());
  }
  // Nodes that refuse this one are running, so a rescue or a recovery would be the wrong advice.
  const bool is_refused = std::ranges::any_of(objects_at(status, "warnings"), [](const json::object& warning) {
    return string_at(warning, "code") == "refused_by_peer";
  });
  if (is_refused && number_at(status, "without_leader") > 0)
    std::puts("other nodes refuse this one, so run this command on them to see the cluster's state");
  if (!is_refused && !with_map.empty() && 2 * up_with_map <= with_map.size()) {
    std::printf("the cluster map on nodes %s has lost its majority%s\n", absl::StrJoin(with_map, ", ").c_str(),
                number_at(status, "without_majority") > 0
                    ? ""
                    : ". If the missing nodes are permanently lost and every shard still has a majority, see chasqui "
                      "cluster rescue --dry-run");
  }
  if (const std::uint64_t count = number_at(status, "without_majority"); count > 0 && !is_refused) {
    std::puts(absl::StrCat(count,
                           " shards have no majority. Start the missing nodes if you can; if they are permanently "
                           "lost, see chasqui cluster recover --help")
                  .c_str());
  }
  print_cells(status);
  print_versions(status);
  if (flag_at(status, "awaits_upgrade")) std::puts("finalizing the upgrade waits for: chasqui cluster upgrade");
  if (const json::object* backup = object_at(status, "backup")) print_recovery_point(*backup);
  std::fflush(stdout);
  for (const std::string& warning : status_warning_texts(status))
    std::fprintf(stderr, "warning: %s\n", printable(warning).c_str());
  for (const auto& [member, label] : {std::pair("next_step", "next step"), std::pair("later_step", "after that")}) {
    if (const json::object* step = object_at(status, member)) {
      std::fprintf(stderr, "%s: %s:\n  %s\n", label, printable(string_at(*step, "message")).c_str(),
                   printable(string_at(*step, "command")).c_str());
    }
  }
}

void add_conclusions(json::object& status, const std::string& data_directory) {
  status.insert_or_assign("without_majority", shards_without_majority(status));
  const auto add = [&status](const char* member, const NextStep& step) {
    status[member] = {{"code", step.code}, {"message", step.message}, {"command", step.command}};
  };
  const std::optional<NextStep> step = next_step(status, data_directory);
  if (step) add("next_step", *step);
  if (step && step->precedes_recovery) add("later_step", recovery_step(status, data_directory));
}

std::string invited(const json::object& answer) {
  return absl::StrCat(
      "within ", number_at(answer, "lasts_s") / 60, " minutes, at one new machine, with its own address:\n",
      "  chasqui cluster join ", string_at(answer, "address"), " ", string_at(answer, "word"), " --address HOST:PORT",
      flag_at(answer, "has_zones") ? " --zone NAME" : "", flag_at(answer, "has_regions") ? " --region NAME" : "");
}

std::string joined(const Options& options, const json::object& answer) {
  std::string text = absl::StrCat(
      "this is node ", number_at(answer, "process"), ": start chasquid on ", options.data_directory,
      number_at(answer, "processes") < 3 ? "; shards are copied once a third node runs"
      : flag_at(answer, "needs_cell")    ? "; its region gets shards with `chasqui cluster cell add --region NAME`"
                                         : ", and shards move to it");
  if (options.threads != 0 && number_at(answer, "threads") != options.threads) {
    absl::StrAppend(&text, "\n--threads was ignored, and this node has ", number_at(answer, "threads"),
                    ": the inviting node runs an older version, or had already admitted this node");
  }
  if (number_at(answer, "nodes") > number_at(answer, "shards")) {
    absl::StrAppend(
        &text, "\nshards run short: ", number_at(answer, "shards"), " for ", number_at(answer, "nodes"),
        " nodes (each process has one or more). Some lead none, and above three times as many some hold none: "
        "see chasqui cluster cell add");
  }
  return text;
}

// What was done, or would be.
std::string sentence(const Options& options, const json::object& answer) {
  if (options.who == "invite") return invited(answer);
  if (options.who == "join") return joined(options, answer);
  if (options.who == "confirm-clock") return "the clock is confirmed: content that has expired by it is now erased";
  if (options.who == "accept-data-loss") {
    return absl::StrCat("the loss is accepted, and ", number_list("node", numbers_at(answer, "nodes"), 10),
                        " can serve again. ",
                        flag_at(answer, "needs_new_destination")
                            ? "Nothing is backed up until you set a new backup.destination and restart the nodes"
                            : "The old backups remain, so pass --history to the backup commands");
  }
  const bool would = options.is_trial;
  if (options.who == "upgrade") {
    return absl::StrCat("all nodes run this version: its new features ",
                        would ? "would be enabled" : "are being enabled", ", and no node ", would ? "could" : "can",
                        " roll back to an older version");
  }
  if (options.who == "rescue") {
    const std::string nodes = absl::StrJoin(numbers_at(answer, "map_at"), ", ");
    if (!would)
      return absl::StrCat("nodes ", nodes, " now store the cluster map: drain the lost nodes, or replace their disks");
    return absl::StrCat("the running nodes would store the cluster map instead of nodes ", nodes,
                        ". If the missing nodes are only behind a network partition, their later changes to the map "
                        "would be lost. A rescue does not restore the majority of any data shard");
  }
  const std::string node = absl::StrCat("node ", number_at(answer, "process"));
  if (options.who == "replace") {
    return node + (would ? " has a new disk and can rejoin with it; data that only the old disk had would be lost"
                         : " rejoins with its new disk and copies its replicas from the other nodes (see chasqui "
                           "cluster status)");
  }
  if (options.who == "move") {
    return absl::StrCat("shard ", options.operands[0], would ? " would move" : " moves", " from ", node, " to node ",
                        options.operands[2], "; nothing is lost: the first erases its copy once the second votes");
  }
  if (options.who == "remove") {
    return node + (would ? " holds no shard, so nothing would be lost; it could return only by joining as a new node"
                         : " is removed: stop it, and empty its data directory");
  }
  if (options.waits) return node + " is drained: it can be removed";
  if (options.is_undone) return node + (would ? " would take shards again" : " takes shards again");
  return absl::StrCat(node, would ? " would give" : " gives", " its ", number_at(answer, "holds"),
                      " shards to the others; nothing is lost: it erases each once another node votes in its place");
}

absl::StatusOr<std::string> line_for(const Options& options) {
  const bool is_asked = options.who == "status" || options.who == "invite" || options.who == "upgrade" ||
                        options.who == "rescue" || options.who == "verify" || options.who == "confirm-clock" ||
                        options.who == "accept-data-loss";
  const std::size_t numbers = is_asked ? 0 : options.who == "move" ? 3 : 1;
  const absl::Status usage = usage_error(
      numbers == 1   ? absl::StrCat("expected one node ID, 1 or higher: run chasqui cluster ", options.who, " NODE")
      : numbers == 3 ? "expected a shard number and two node IDs: run chasqui cluster move SHARD FROM TO"
                     : absl::StrCat("unexpected argument: chasqui cluster ", options.who, " accepts only options"));
  if (options.operands.size() != numbers && options.who != "status") return usage;
  if (options.who == "status") return "cluster";
  std::string line = options.is_undone ? "undrain" : options.who;
  for (const std::string& operand : options.operands) {
    std::uint32_t number = 0;
    if (!absl::SimpleAtoi(operand, &number) || (number == 0 && numbers == 1)) return usage;
    absl::StrAppend(&line, " ", number);
  }
  if (options.who != "invite") return line + (options.is_trial ? " dry-run" : "");
  if (!options.region.empty()) absl::StrAppend(&line, " region=", options.region);
  if (options.address.empty()) return absl::StrCat(line, " zone=", options.zone);
  const absl::Status is_address = parse_peer_endpoint(options.address).status();
  if (!is_address.ok()) return usage_error(std_view(is_address.message()));
  return absl::StrCat(line, " address=", options.address, " zone=", options.zone);
}

absl::StatusOr<json::object> act_on_cluster(const Options& options) {
  if (options.is_undone && options.who != "drain") return usage_error("--undo applies only to `chasqui cluster drain`");
  if (options.prints_scenario && (options.who != "status" || options.json))
    return usage_error("--scenario applies only to `chasqui cluster status`, without --json");
  if (options.is_trial && (options.who == "invite" || options.who == "join" || options.who == "verify" ||
                           options.who == "confirm-clock" || options.who == "accept-data-loss")) {
    return usage_error("--dry-run applies only to drain, remove, move, replace, upgrade and rescue");
  }
  if (!options.zone.empty() && !is_cluster_name(options.zone)) {
    return usage_error("invalid --zone: use 1 to 63 characters from a-z, 0-9 and -");
  }
  if (options.who == "join") return join_cluster(options);
  const absl::StatusOr<std::string> line = line_for(options);
  if (!line.ok()) return line.status();
  if (!options.waits) return ask_until_done(options.data_directory, *line);
  return options.who == "status" ? await_settled_cluster(options) : drain_and_wait(options, *line);
}

}  // namespace

std::vector<std::string> status_warning_texts(const json::object& status) {
  std::vector<std::string> texts;
  const auto warn_if = [&texts](bool applies, const char* message) {
    if (applies) texts.push_back(absl::StrCat(message, "; see docs/operating/durability.md"));
  };
  warn_if(flag_at(status, "store_damaged"), "this node's store is damaged");
  warn_if(flag_at(status, "store_rebuilding"), "this node is rebuilding a damaged store");
  warn_if(number_at(status, "shards_with_gaps") > 0, "a shard is missing rows on all replicas");
  warn_if(flag_at(status, "clock_unconfirmed"),
          "this node's clock is unconfirmed, so erasure of expired content is delayed");
  for (const json::object& warning : objects_at(status, "warnings")) texts.push_back(string_at(warning, "message"));
  return texts;
}

void print_cluster_status(json::object status) {
  add_conclusions(status, "");
  print_status(status);
}

int run_cluster(const Options& as_typed) {
  if (as_typed.who == "init-certs") return make_certificates(as_typed);
  Options options = as_typed;
  for (std::string& operand : options.operands) absl::StripAsciiWhitespace(&operand);
  absl::StripAsciiWhitespace(&options.address);
  absl::StripAsciiWhitespace(&options.zone);
  absl::AsciiStrToLower(&options.zone);
  absl::StripAsciiWhitespace(&options.region);
  absl::AsciiStrToLower(&options.region);
  if (!options.region.empty() && !is_cluster_name(options.region))
    return refuse(usage_error("invalid --region: use 1 to 63 characters from a-z, 0-9 and -"));
  if (options.who.starts_with("cell ")) {
    const absl::Status status = run_cell_action(options);
    return status.ok() ? exit_done : refuse(status);
  }
  absl::StatusOr<json::object> answer = act_on_cluster(options);
  if (!answer.ok()) return refuse(answer.status());
  if (options.who == "verify") return await_verification(options, *answer);
  if (options.who == "status") add_conclusions(*answer, options.data_directory);
  // The server calls the join token `word`. Adding `token` here makes it available with older servers too.
  if (options.who == "invite") answer->insert_or_assign("token", string_at(*answer, "word"));
  if (options.prints_scenario) {
    std::fputs(scenario_of(*answer).c_str(), stdout);
  } else if (options.json) {
    std::printf("%s\n", json::serialize(*answer).c_str());
  } else if (options.who == "status") {
    print_status(*answer);
  } else {
    std::printf("%s\n", sentence(options, *answer).c_str());
  }
  return exit_done;
}

}  // namespace chasqui::cli
