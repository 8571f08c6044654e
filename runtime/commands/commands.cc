#include "runtime/commands/commands.h"

#include <CLI/App.hpp>
#include <CLI/Config.hpp>
#include <CLI/Formatter.hpp>
#include <boost/json.hpp>
#include <cstdio>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_split.h"
#include "net/peer/peer_hello.h"
#include "runtime/backup/binding.h"
#include "runtime/commands/job.h"
#include "runtime/process/process.h"

namespace chasqui::restore {
namespace {

using Run = absl::Status (*)(Job&);

void add_location(CLI::App& command, Arguments& args) {
  command.add_option("--key-file", args.location.key_file, "File with the backup's encryption key")
      ->type_name("FILE")
      ->check(CLI::ExistingFile);
  command.add_option("--s3-keys", args.location.s3_keys, "File with the S3 access key ID and secret key, on two lines")
      ->type_name("FILE");
  command.add_option("--s3-region", args.location.s3_region, "Region of the S3 bucket")
      ->type_name("NAME")
      ->capture_default_str();
  command.add_option("--s3-ca", args.location.s3_ca, "CA certificate of the S3 server")->type_name("FILE");
  command
      .add_option("--s3-proxy", args.location.s3_proxy, "Forward proxy for the S3 server: environment, none or a URL")
      ->type_name("PROXY")
      ->capture_default_str();
  command.add_flag("--json", args.json, "Print the result as JSON");
}

void add_rebuild_options(CLI::App& command, Arguments& args) {
  command.add_flag("--dry-run", args.is_dry_run, "Show the plan without changing anything");
  command.add_flag("--ignore-damage", args.ignores_damage,
                   "Work around damaged backup files, and report what is lost with them");
  command.add_flag("--discard-running-nodes", args.discards_running_nodes,
                   "Continue although nodes of the old cluster still run. What they accept is lost");
  command.add_flag("--allow-second-cluster", args.allows_second_cluster,
                   "Continue although the cluster was already recovered or restored elsewhere");
}

void add_backup_commands(CLI::App& app, Arguments& args, Run& run) {
  app.name("chasqui backup")->description("Create, check and restore backups.");
  app.require_subcommand(1);
  const auto add = [&](const char* name, Run function, const char* description) {
    CLI::App* command = app.add_subcommand(name, description)->callback([&run, function] { run = function; });
    if (function != &run_create) {
      command->add_option("--from", args.location.url, "Backup directory, or https://HOST/BUCKET[/FOLDER]")
          ->type_name("DIR|URL")
          ->required(function != &run_restore);
      command->add_option("--history", args.history, "Which cluster's backups to use, if several are complete")
          ->type_name("NAME");
    }
    add_location(*command, args);
    return command;
  };
  CLI::App* create = add("create", &run_create, "Back up a running server or cluster, or resume an interrupted backup");
  create
      ->add_option("--data-dir", args.data_dirs,
                   "Data directory of the node on this machine (default: /var/lib/chasqui)")
      ->type_name("DIR")
      ->expected(1);
  create
      ->add_option("--to", args.location.url,
                   "Directory or https://HOST/BUCKET[/FOLDER]. Without it, all nodes write to their backup.destination")
      ->type_name("DIR|URL");
  create->add_option("--rate", args.bytes_per_s, "Bytes to read per second, such as 16MiB (default: unlimited)")
      ->transform(CLI::AsSizeValue(true).description(""))
      ->type_name("SIZE")
      ->needs("--to");
  create
      ->add_flag("--new-archive", args.starts_new_archive,
                 "Start again in a backup.destination that has lost this cluster's backups, such as a replaced disk")
      ->excludes("--to");
  for (const char* name : {"--key-file", "--s3-keys"}) create->get_option(name)->needs("--to");

  add("list", &run_list, "List the backups and the recovery point");
  add("verify", &run_verify, "Read a backup with its files and the archive behind it, and check every checksum")
      ->add_option("--backup", args.backup, "Backup to verify (default: the newest complete one)")
      ->type_name("ID");

  CLI::App* prune = add("prune", &run_prune, "Remove old backups, but never the newest verified one");
  prune->add_option("--keep-days", args.keep_days, "Days to which a restore must be able to go back")
      ->type_name("N")
      ->check(CLI::Range(0, 36'500))
      ->required();
  prune->add_flag("--dry-run", args.is_dry_run, "Show what would be removed");

  CLI::App* restore =
      add("restore", &run_restore, "Create the data directories of a new server or cluster from a backup");
  restore
      ->add_option("--data-dir", args.data_dirs,
                   "New, empty data directory. With --config, one for each entry of cluster.peers, in their order; "
                   "with --nodes or --parallel, only this node's")
      ->type_name("DIR")
      ->required();
  restore
      ->add_option("--config", args.configs,
                   "Configuration of this node, or of any node of the new cluster. Without --from, its [backup] table "
                   "names the backup")
      ->type_name("FILE")
      ->expected(1);
  restore
      ->add_option("--at", args.at, "Time to restore, such as 2027-03-01T14:30:00Z (default: the end of the archive)")
      ->type_name("TIME")
      ->check([](const std::string& time) { return time.empty() ? "the time is empty" : ""; });
  restore->add_option("--backup", args.backup, "Restore the messages of this snapshot only")
      ->type_name("ID")
      ->excludes("--at");
  restore->add_flag("--skip-deletions", args.skips_deletions,
                    "Bring back the messages, groups and accounts that were deleted after the restore point");
  restore
      ->add_option("--parallel", args.parallel,
                   "Restore only the node of --config, while all others run the same command. They exchange data "
                   "through this shared directory or bucket")
      ->type_name("DIR|URL")
      ->check([](const std::string& location) { return location.empty() ? "the location is empty" : ""; });
  restore
      ->add_option("--nodes", args.nodes,
                   "Restore only this node of a cluster of N, while all others run the same command. They exchange "
                   "data through the backup's location, unless you pass --parallel")
      ->type_name("N")
      ->check(CLI::Range(std::uint64_t{3}, std::uint64_t{processes_max}));
  const auto tidy = [](const std::string& typed) { return absl::AsciiStrToLower(absl::StripAsciiWhitespace(typed)); };
  restore
      ->add_option("--address", args.address,
                   "Where the other nodes reach this one, in a cluster that uses join tokens instead of cluster.peers")
      ->type_name("HOST:PORT")
      ->transform(tidy)
      ->needs("--nodes");
  restore->add_option("--zone", args.zone, "Failure zone of this node")
      ->type_name("NAME")
      ->transform(tidy)
      ->needs("--address");
  restore->add_option("--region", args.region, "Region of this node")
      ->type_name("NAME")
      ->transform(tidy)
      ->needs("--address");
  restore->add_flag("--rehearsal", args.is_rehearsal,
                    "Create a copy for testing, which sends no webhooks or push notifications and makes no backups");
  add_rebuild_options(*restore, args);
}

void add_advise_options(CLI::App& app, Arguments& args) {
  app.name("chasqui cluster advise");
  app.description("Name the recovery command for a node that is not running. It changes nothing.");
  app.add_option("--data-dir", args.data_dirs, "Data directory of the node (default: /var/lib/chasqui)")
      ->type_name("DIR")
      ->expected(1);
  app.add_option("--config", args.configs, "Configuration of the node")->type_name("FILE")->expected(1);
  app.add_option("--from", args.location.url, "Backup directory or URL (default: backup.destination)")
      ->type_name("DIR|URL");
  app.add_option("--history", args.history, "Which cluster's backups to use, if several are complete")
      ->type_name("NAME");
  add_location(app, args);
}

// Without --from, the configuration names the backup. An option that was passed still overrides its key.
absl::Status use_configured_backup(Arguments& args) {
  using backup::Location;
  if (args.location.url.empty()) {
    CHASQUI_ASSIGN(config, args.load_config(args.configs.empty() ? "" : args.configs.front()));
    const Location configured = backup::location_of(config);
    for (const auto member : {&Location::url, &Location::key_file, &Location::s3_keys, &Location::s3_ca,
                              &Location::s3_region, &Location::s3_proxy}) {
      if (args.location.*member == Location().*member) args.location.*member = configured.*member;
    }
  }
  if ((args.nodes != 0 || !args.survivors.empty()) && args.parallel.empty()) args.parallel = args.location.url;
  return absl::OkStatus();
}

void add_threads_options(CLI::App& app, Arguments& args) {
  app.name("chasquid set-threads");
  app.description("Change the number of threads of a stopped standalone server. If it is interrupted, run it again.");
  app.add_option("THREADS", args.threads, "New number of threads (core nodes)")
      ->check(CLI::Range(std::uint64_t{1}, nodes_per_process_max))
      ->required();
  app.add_option("--data-dir", args.data_dirs, "Data directory of the stopped server")
      ->type_name("DIR")
      ->expected(1)
      ->allow_extra_args(false)
      ->required();
  app.add_flag("--json", args.json, "Print the result as JSON");
}

void add_recover_options(CLI::App& app, Arguments& args) {
  app.name("chasqui cluster recover");
  app.description(
      "Continue with the surviving nodes after shards have permanently lost their majority. This can lose messages.");
  app.add_option("--data-dir", args.data_dirs,
                 "Data directory of this node, which must be stopped. Without --survivors, name that of each survivor")
      ->type_name("DIR")
      ->required();
  app.add_option("--config", args.configs, "Configuration for each --data-dir, in the same order")->type_name("FILE");
  const auto set_survivors = [&args](const std::vector<std::string>& lists) {
    std::set<std::uint64_t> nodes;
    for (const std::string& list : lists) {
      for (const absl::string_view word : absl::StrSplit(list, absl::ByAnyChar(", \t\r\n"), absl::SkipEmpty())) {
        std::uint64_t node = 0;
        if (!absl::SimpleAtoi(word, &node) || node == 0)
          throw CLI::ValidationError("--survivors",
                                     std::string(word) + " is not a node's ID: pass a list such as 1,3,4");
        nodes.insert(node);
      }
    }
    if (nodes.empty()) throw CLI::ValidationError("--survivors", "the list is empty: pass one such as 1,3,4");
    args.survivors.assign(nodes.begin(), nodes.end());
  };
  app.add_option_function<std::vector<std::string>>(
         "--survivors", set_survivors,
         "IDs of all nodes that still have their data, such as 1,3,4. Run the command on each of them")
      ->type_name("IDS");
  app.add_option("--parallel", args.parallel,
                 "Shared directory or bucket through which the survivors exchange data (default: the backup's)")
      ->type_name("DIR|URL")
      ->check([](const std::string& location) { return location.empty() ? "the location is empty" : ""; })
      ->needs("--survivors");
  app.add_option("--from", args.location.url,
                 "Backup for shards without a surviving replica (default: backup.destination)")
      ->type_name("DIR|URL");
  app.add_flag("--no-backup", args.ignores_backup,
               "Use only the survivors, for example because the backup is unreachable")
      ->excludes("--from");
  app.add_flag("--lost-nodes-are-stopped", args.are_lost_nodes_stopped,
               "Confirm that all other nodes are stopped and will not be restarted");
  add_rebuild_options(app, args);
  add_location(app, args);
}

// Released versions accept these combinations, so they are not errors.
void warn_of_idle_options(const CLI::App& app, Job& job) {
  const CLI::App& command = app.get_subcommands().empty() ? app : *app.get_subcommands().front();
  const auto warn_if = [&](bool is_idle, const char* name, const char* cause) {
    const CLI::Option* option = command.get_option_no_throw(name);
    if (is_idle && option != nullptr && option->count() > 0) job.warn(std::string(name) + " has no effect " + cause);
  };
  const Arguments& args = job.args;
  warn_if(args.at.empty() && args.backup == 0, "--skip-deletions",
          "without --at or --backup, unless the archive has a gap: pass a time before the deletion");
  warn_if(args.ignores_backup || args.location.url.empty(), "--ignore-damage", "without a backup");
  warn_if(args.is_rehearsal, "--allow-second-cluster", "with --rehearsal");
  warn_if(args.location.url.empty() && args.survivors.empty(), "--key-file", "without a backup");
  const bool uses_s3 = args.location.is_s3() || args.parallel.find("://") != std::string::npos;
  for (const char* name : {"--s3-keys", "--s3-region", "--s3-ca", "--s3-proxy"})
    warn_if(!uses_s3, name, "unless the command is given the URL of an S3 bucket");
}

}  // namespace

int run_command(int argc, const char* const* argv, const LoadConfig& load_config) {
  CLI::App app;
  Arguments args;
  args.config_loader = load_config;
  Run run = &run_recover;
  if (const std::string_view name = argv[0]; name == "backup") {
    add_backup_commands(app, args, run);
  } else if (name == "recover") {
    add_recover_options(app, args);
  } else if (name == "advise") {
    run = &run_advise;
    add_advise_options(app, args);
  } else {
    run = &run_set_threads;
    add_threads_options(app, args);
  }
  try {
    app.parse(argc, argv);
  } catch (const CLI::ParseError& error) {
    return app.exit(error) == 0 ? 0 : 2;
  }
  absl::Status status = prepare_process();
  if (status.ok() && (run == &run_restore || run == &run_advise || run == &run_recover))
    status = use_configured_backup(args);
  Job job(std::move(args));
  if (status.ok()) warn_of_idle_options(app, job);
  try {
    if (status.ok()) status = run(job);
  } catch (const std::exception& error) {  // from std::filesystem or Boost
    status = absl::InternalError(error.what());
  }
  if (!status.ok()) job.result["error"] = std::string(status.message());
  if (job.args.json) std::puts(boost::json::serialize(job.result).c_str());
  if (status.ok()) return 0;
  const char* program = run == &run_set_threads ? "chasquid" : "chasqui";
  std::fprintf(stderr, "%s: %s\n", program, std::string(status.message()).c_str());
  return absl::IsInvalidArgument(status) ? 2 : 1;
}

}  // namespace chasqui::restore
