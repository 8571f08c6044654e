// The grammar of `chasqui cluster`: one subcommand per action.
//
// Released versions accept every cluster option with every action. To stay compatible, `cluster` itself declares all
// options and receives the arguments that the chosen action does not declare. run_cluster() validates the combination.
#include "cli/args/arguments.h"

#include <CLI/Config.hpp>
#include <CLI/Formatter.hpp>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "cli/args/message_arguments.h"

namespace chasqui::cli {
namespace {

struct ClusterOperand {
  const char* name;
  const char* description;
};

struct ClusterAction {
  const char* name;
  const char* summary;  // one line, for the list of actions
  const char* details;
  const char* example;  // the arguments that follow the action's name
  std::vector<ClusterOperand> operands;
  std::vector<void (*)(CLI::App&, Options&)> options;
};

// Shows the action before its operands. CLI11 would list the subcommand last.
class ClusterHelpFormatter final : public CLI::Formatter {
 public:
  std::string make_usage(const CLI::App* /*app*/, std::string name) const override {
    return absl::StrCat("Usage: ", name, " [OPTIONS] ACTION [OPERANDS...]\n");
  }

  std::string make_positionals(const CLI::App* /*app*/) const override {
    return "\nPositionals:\n"
           "  ACTION                      One of the subcommands below\n"
           "  OPERANDS                    Arguments of the action, such as a node ID\n";
  }
};

void add_data_dir_option(CLI::App& app, Options& options) {
  app.add_option("--data-dir", options.data_directory, "Data directory of the node on this machine")
      ->capture_default_str()
      ->type_name("DIR");
}

void add_dry_run_option(CLI::App& app, Options& options) {
  app.add_flag("--dry-run", options.is_trial, "Show the effect of the action without changing the cluster");
}

void add_undo_option(CLI::App& app, Options& options) {
  app.add_flag("--undo", options.is_undone, "Cancel a drain, so that the node accepts replicas again");
}

void add_wait_option(CLI::App& app, Options& options) {
  app.add_flag("--wait", options.waits,
               "Wait as described below. Exit with code 3 after 10 minutes, or after --timeout SECONDS");
}

void add_scenario_option(CLI::App& app, Options& options) {
  app.add_flag("--scenario", options.prints_scenario, "Print the topology as a TOML file for chasqui-sim");
}

void add_region_option(CLI::App& app, Options& options) {
  app.add_option("--region", options.region, "Region, such as a cloud region or a continent")->type_name("NAME");
}

void add_peer_options(CLI::App& app, Options& options) {
  app.add_option("--address", options.address, "Address at which other nodes can reach this node")
      ->type_name("HOST:PORT");
  app.add_option("--zone", options.zone, "Failure zone of this node, such as a rack or data centre")->type_name("NAME");
  add_region_option(app, options);
}

void add_threads_option(CLI::App& app, Options& options) {
  app.add_option("--threads", options.threads,
                 "Number of threads (core nodes) of this node (default: the inviting node's)")
      ->type_name("N")
      ->check(CLI::Range(1, 64));
}

void add_new_region_option(CLI::App& app, Options& options) {
  app.add_flag("-y,--yes", options.admin.is_confirmed, "Do not ask for confirmation if --region names a new region");
}

void add_certificate_options(CLI::App& app, Options& options) {
  app.add_option("--cluster", options.cluster, "Cluster name for the certificates; must match cluster.id")
      ->type_name("NAME");
  app.add_option("--node", options.nodes, "IDs of the nodes to issue or renew certificates for")
      ->delimiter(',')
      ->type_name("N");
  app.add_option("--out", options.out, "Directory for the certificates and keys; created if missing")->type_name("DIR");
  app.add_option("--days", options.certificate_days, "Days until the node certificates expire (default: 90)")
      ->type_name("N")
      ->check(CLI::Range(1, 3650));
}

std::vector<ClusterAction> membership_actions() {
  return {
      {.name = "status",
       .summary = "Show the state of the nodes and shards",
       .details =
           "Reports the cluster as seen by the node on this machine.\n"
           "With --wait, it first waits until this node is ready, its shards have all their replicas, all nodes\n"
           "except drained ones are reachable, every shard has a leader, and no replica is moving.",
       .example = "--json",
       .operands = {},
       .options = {add_data_dir_option, add_wait_option, add_scenario_option}},
      {.name = "invite",
       .summary = "Create a join token for adding a node",
       .details = "Run this on an existing node. The token works once and expires after 10 minutes.\n"
                  "Pass --address, --zone and --region only on a standalone server, which becomes the first node.",
       .example = "--address 10.0.0.1:7477",
       .operands = {},
       .options = {add_data_dir_option, add_peer_options}},
      {.name = "join",
       .summary = "Add this machine to a cluster with a join token",
       .details = "Run this on the new machine with an empty data directory, then start chasquid.\n"
                  "It copies the cluster's shared settings, and lists the secrets and paths that you must add.\n"
                  "--address is required. Pass --zone if the cluster uses zones, and --region to name its region.",
       .example = "10.0.0.1:7477 TOKEN --address 10.0.0.2:7477",
       .operands = {{"ADDRESS", "Address of an existing node, printed by `chasqui cluster invite`"},
                    {"TOKEN", "Join token printed by `chasqui cluster invite`"}},
       .options = {add_data_dir_option, add_peer_options, add_threads_option, add_new_region_option}},
      {.name = "drain",
       .summary = "Move all of a node's replicas to other nodes",
       .details =
           "The node erases each replica only after its replacement has become a voter.\n"
           "Follow the progress with `chasqui cluster status`, or pass --wait to wait until the node can be removed.",
       .example = "4",
       .operands = {{"NODE", "ID of the node to drain"}},
       .options = {add_data_dir_option, add_dry_run_option, add_undo_option, add_wait_option}},
      {.name = "remove",
       .summary = "Remove (decommission) a drained node",
       .details = "Drain the node first. After removing it, stop it and empty its data directory.",
       .example = "4",
       .operands = {{"NODE", "ID of the node to remove"}},
       .options = {add_data_dir_option, add_dry_run_option}},
      {.name = "move",
       .summary = "Move one replica of a shard to another node",
       .details = "The source node erases its replica only after the new replica has become a voter.",
       .example = "12 1 4",
       .operands = {{"SHARD", "Shard number"}, {"FROM", "ID of the source node"}, {"TO", "ID of the destination node"}},
       .options = {add_data_dir_option, add_dry_run_option}},
  };
}

std::vector<ClusterAction> maintenance_actions() {
  return {
      {.name = "replace",
       .summary = "Readmit a node that lost its disk",
       .details = "Start the node with an empty disk first. It then copies its data from the other nodes.\n"
                  "Any data that existed only on the old disk is lost.",
       .example = "2 --dry-run",
       .operands = {{"NODE", "ID of the node with the new disk"}},
       .options = {add_data_dir_option, add_dry_run_option}},
      {.name = "upgrade",
       .summary = "Confirm an upgrade and enable the new version's features",
       .details = "If node.confirm_upgrades is set, run this once all nodes run the new version.\n"
                  "Afterwards you cannot roll back to an older version.",
       .example = "--dry-run",
       .operands = {},
       .options = {add_data_dir_option, add_dry_run_option}},
      {.name = "advise",
       .summary = "Name the recovery command for a node that is not running",
       .details = "It reads the data directory and the backup, and changes nothing. While a node runs, use `status`.",
       .example = "--data-dir /var/lib/chasqui",
       .operands = {},
       .options = {add_data_dir_option}},
      {.name = "recover",
       .summary = "Continue with the surviving nodes after shards have lost their majority",
       .details = "Stop the survivors, and run it on each of them. This can lose acknowledged messages.",
       .example = "--survivors 1,3,4 --dry-run --data-dir /var/lib/chasqui",
       .operands = {},
       .options = {add_data_dir_option, add_dry_run_option}},
      {.name = "rescue",
       .summary = "Recover the cluster map after it has lost its quorum",
       .details = "Use this only if most nodes that store the cluster map are permanently lost.\n"
                  "If they are only partitioned, the map changes that they have made since are lost.\n"
                  "This does not restore the quorum of any data shard.",
       .example = "--dry-run",
       .operands = {},
       .options = {add_data_dir_option, add_dry_run_option}},
      {.name = "verify",
       .summary = "Check all replicas and disks for damage now",
       .details = "Waits for the check to finish, prints each problem, and exits with code 1 if there is any.",
       .example = "--json",
       .operands = {},
       .options = {add_data_dir_option}},
      {.name = "confirm-clock",
       .summary = "Resume erasing expired content after a clock jump",
       .details = "Check the system time first: content that has expired by that time is permanently erased.",
       .example = "--data-dir /var/lib/chasqui",
       .operands = {},
       .options = {add_data_dir_option}},
      {.name = "accept-data-loss",
       .summary = "Serve again although the backup has data that the nodes lack",
       .details = "Nodes stop serving if they were emptied or returned to an old copy. This command lets all of them\n"
                  "continue without the newer accounts and messages. To keep those, restore the backup instead.",
       .example = "--data-dir /var/lib/chasqui",
       .operands = {},
       .options = {add_data_dir_option}},
      {.name = "init-certs",
       .summary = "Create a certificate authority (CA) and a TLS certificate for each node",
       .details = "--cluster, --node and --out are required. Run the command again with the same --out\n"
                  "to add or renew certificates. Do not copy ca.key to the nodes.",
       .example = "--cluster prod --node 1,2,3 --out certs",
       .operands = {},
       .options = {add_certificate_options}},
  };
}

void add_cell_shards_option(CLI::App& app, Options& options) {
  app.add_option("--shards", options.cell_shards, "Number of shards: 1, 2, 4, 8, 16, 32 or 64")
      ->capture_default_str()
      ->type_name("N");
}

std::vector<ClusterAction> cell_actions() {
  return {
      {.name = "add",
       .summary = "Add a cell, which gets new accounts and their conversations",
       .details = "No data moves. A cell cannot be removed, and its size and region cannot change.\n"
                  "--region is required if the cluster has several regions.",
       .example = "--region eu --dry-run",
       .operands = {},
       .options = {add_data_dir_option, add_dry_run_option, add_region_option, add_cell_shards_option}},
      {.name = "list",
       .summary = "Show the cells and their load",
       .details = "The load is the message rate of the last minute, relative to the planned capacity.",
       .example = "--json",
       .operands = {},
       .options = {add_data_dir_option}},
      {.name = "close",
       .summary = "Stop giving a cell new accounts",
       .details = "The cell keeps serving its accounts and conversations. Another cell must stay open.",
       .example = "0",
       .operands = {{"CELL", "Number of the cell"}},
       .options = {add_data_dir_option, add_dry_run_option}},
      {.name = "open",
       .summary = "Let a closed cell get new accounts again",
       .details = "New accounts are spread over the open cells of a region in proportion to their shards.",
       .example = "0",
       .operands = {{"CELL", "Number of the cell"}},
       .options = {add_data_dir_option, add_dry_run_option}},
  };
}

// `prefix` is empty, or the name of the action's group with a space.
void add_cluster_action(CLI::App& cluster, Options& options, const ClusterAction& definition,
                        const std::string& prefix = "") {
  CLI::App* sub = cluster.add_subcommand(definition.name, definition.summary);
  sub->fallthrough();
  sub->footer(absl::StrCat(definition.details, "\n\nExample:\n  chasqui cluster ", prefix, definition.name, " ",
                           definition.example));
  sub->callback([&options, name = prefix + definition.name] { options.who = name; });
  const auto append = [&options](const std::string& value) { options.operands.push_back(value); };
  for (const ClusterOperand& operand : definition.operands) {
    sub->add_option_function<std::string>(operand.name, append, operand.description)->required();
  }
  for (const auto add : definition.options) add(*sub, options);
}

}  // namespace

void add_cluster_command(CLI::App& grammar, Options& options) {
  CLI::App* cluster = add_command(grammar, options, Command::Cluster, "cluster",
                                  "Operate a cluster: show its status, and add, remove or repair nodes");
  cluster->require_subcommand(1);
  for (const ClusterAction& definition : membership_actions()) add_cluster_action(*cluster, options, definition);
  CLI::App* cell = cluster->add_subcommand("cell", "Add capacity in a region without moving data");
  cell->fallthrough()->require_subcommand(1);
  cell->footer("Example:\n  chasqui cluster cell add --dry-run");
  for (const ClusterAction& definition : cell_actions()) add_cluster_action(*cell, options, definition, "cell ");
  for (const ClusterAction& definition : maintenance_actions()) add_cluster_action(*cluster, options, definition);

  for (const auto add :
       {add_data_dir_option, add_dry_run_option, add_undo_option, add_peer_options, add_certificate_options}) {
    add(*cluster, options);
  }
  // `status` and `init-certs` ignore surplus operands. run_cluster() rejects them for the other actions.
  cluster->add_option_function<std::vector<std::string>>(
      "OPERANDS", [&options](const std::vector<std::string>& surplus) {
        options.operands.insert(options.operands.end(), surplus.begin(), surplus.end());
      });

  // Set after the actions are added, because a subcommand inherits its parent's formatter.
  cluster->formatter(std::make_shared<ClusterHelpFormatter>());
  cluster->footer("Run `chasqui cluster ACTION --help` for the options that apply to an action, and an example.");
}

}  // namespace chasqui::cli
