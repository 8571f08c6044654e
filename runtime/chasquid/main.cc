// chasquid: the server. Options, the one right order of start, and of the end.
//
// Exit codes: 0 stopped, 1 cannot start, 2 wrong usage or configuration, 3 (admin) no server there, 74 the disk failed
// or forgot: do not start again, 75 no room: start again later.
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <chrono>
#include <cstdio>
#include <filesystem>
#include <iostream>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "core/base/text.h"
#include "net/build_version.h"
#include "net/clock.h"
#include "net/peer/joining.h"
#include "net/tls/certificate_files.h"
#include "runtime/admin/admin.h"
#include "runtime/backup/binding.h"
#include "runtime/base/logging.h"
#include "runtime/base/status_macros.h"
#include "runtime/chasquid/huge_pages.h"
#include "runtime/cluster/own_report.h"
#include "runtime/cluster/status_warnings.h"
#include "runtime/commands/commands.h"
#include "runtime/config/cluster_config.h"
#include "runtime/config/cluster_plan.h"
#include "runtime/config/config.h"
#include "runtime/config/config_environment.h"
#include "runtime/config/config_reference.h"
#include "runtime/config/config_text.h"
#include "runtime/config/limits_text.h"
#include "runtime/config/shared_settings.h"
#include "runtime/json_api/integrations.h"
#include "runtime/media/bucket_probe.h"
#include "runtime/media/s3/open_object_store.h"
#include "runtime/operations/store_layout.h"
#include "runtime/process/offline_check.h"
#include "runtime/process/process.h"
#include "runtime/process/process_nodes.h"
#include "runtime/telemetry/metrics.h"
#include "storage/node_store.h"
#include "storage/scan.h"

namespace chasqui {
namespace {

constexpr const char* admin_commands_help =
    "Commands:\n"
    "  stats                   Print the server's statistics as JSON\n"
    "  cluster                 Print the cluster status as JSON\n"
    "  why CONVERSATION [SEQ]  Show the delivery state of a message (default: the latest).\n"
    "                          CONVERSATION is two usernames (ana/beto) or an ID\n"
    "  provision N PREFIX      Create N accounts for load tests and print their credentials\n"
    "  replace N [dry-run]     Accept a new, empty store for node N, which has lost its data\n"
    "  api METHOD 'PATH [JSON]'\n"
    "                          Call a route under /v1/admin, and print its status and body as JSON\n\n"
    "To manage a cluster, use `chasqui cluster`.";

constexpr const char* exit_codes_help =
    "Exit codes:\n"
    "  0   Success or clean shutdown\n"
    "  1   The server could not start, or an admin command failed\n"
    "  2   Invalid usage or configuration\n"
    "  3   An admin command could not reach the server\n"
    "  74  The disk has failed or lost data: do not restart automatically\n"
    "  75  The disk is full: free some space, then restart";

struct Options {
  std::string config_file;
  bool is_config_empty = false;  // one was named, and nothing is in it
  std::string inherited_file;    // the path of shared-settings.toml, if it was read
  std::optional<std::string> data_dir;
  std::optional<std::string> listen;
  std::optional<std::string> limits;
  bool insecure = false;
  bool allow_root = false;
  bool print_default_config = false;
  bool print_config_reference = false;
  bool print_limits = false;
  bool print_metrics = false;
  bool check_config = false;
  std::string admin_data_dir;
  std::vector<std::string> admin_words;
};

int refuse(int code, const absl::Status& status) {
  std::fprintf(stderr, "chasquid: %s\n", std::string(status.message()).c_str());
  return code;
}

// Applies the file's `content`, the environment and the flags to `defaults`.
absl::StatusOr<Config> resolve(const Options& options, const ConfigEnvironment& environment, const std::string& content,
                               const Config& defaults) {
  CHASQUI_ASSIGN(config, parse_config(content, options.config_file.empty() ? "chasquid.toml" : options.config_file,
                                      options.limits ? options.limits : environment.limits_profile(), defaults));
  CHASQUI_TRY(environment.apply(config));
  config.data_dir = options.data_dir.value_or(config.data_dir);
  config.listen = options.listen.value_or(config.listen);
  config.insecure = config.insecure || options.insecure;
  config.allow_root = config.allow_root || options.allow_root;
  CHASQUI_TRY(environment.normalize(config));
  return config;
}

absl::StatusOr<Config> load(Options& options, const ConfigEnvironment& environment) {
  const std::string& file = options.config_file;
  CHASQUI_ASSIGN(content, file.empty() ? std::string() : read_config_file(file));
  options.is_config_empty = options.is_config_empty || (!file.empty() && absl::StripAsciiWhitespace(content).empty());
  CHASQUI_ASSIGN(defaults, environment.defaults());
  CHASQUI_ASSIGN(config, resolve(options, environment, content, defaults));
  if (const std::string path = config.data_dir + "/" + shared_settings_file; ::access(path.c_str(), F_OK) == 0) {
    CHASQUI_ASSIGN(inherited, inherit_settings(path, config, defaults));
    CHASQUI_ASSIGN(combined, resolve(options, environment, content, inherited));
    config = std::move(combined);
    options.inherited_file = path;
  }
  CHASQUI_TRY(check_config(config));
  return config;
}

// Reads what the configuration names, so that --check-config and a reload know before they need it.
absl::StatusOr<std::shared_ptr<TlsContext>> load_tls(const Config& config) {
  if (config.tls_certificate.empty()) {
    return std::shared_ptr<TlsContext>();
  }
  auto tls = TlsContext::server(config.tls_certificate, config.tls_key);
  if (tls.ok()) {
    if (const absl::Status dates = check_dates(config.tls_certificate); !dates.ok()) {
      logging::log(logging::Level::Warn, "clients will not accept the certificate",
                   {{"reason", std_view(dates.message())}});
    }
  }
  return tls;
}

// The data directory may be absent or unreadable where a configuration is checked, which is not an error.
absl::Status check_stored_shards(const Config& config) {
  const auto stored = find_stored_format(config.data_dir).value_or(std::nullopt);
  if (config.shards == 0 || !stored) return absl::OkStatus();
  return storage::check_shards(config.data_dir, *stored, ShardCount{static_cast<std::uint32_t>(config.shards)});
}

// For --check-config: logs the warnings that a server with these certificates would log.
void log_expiring_certificates(const Config& config, const TlsContext* tls, std::shared_ptr<PeerTls> peer_tls,
                               const absl::StatusOr<peer::Welcome>& member) {
  // A node that has joined a cluster ignores cluster.certificate, and keeps the CA in its data directory.
  if (member.ok()) peer_tls = own_peer_tls(config.data_dir, *member).value_or(nullptr);
  const peer::NodeReport report = make_own_report(config, tls, peer_tls.get());
  StatusWarnings warnings;
  add_certificate_warnings({{ProcessId(member.ok() ? member->process() : config.node_id), &report}}, now().wall,
                           warnings);
  WarningLog().update(warnings, mono_now());
}

[[noreturn]] void stop_the_process(const absl::Status& status) {
  logging::log_fatal("the store has failed, so the server is exiting", status);
  _exit(storage::exit_code(status));
}

int serve(const Config& config, std::shared_ptr<TlsContext> tls, std::shared_ptr<PeerTls> peer_tls,
          std::unique_ptr<Integrations> integrations) {
  request_huge_pages_for_code();
  ProcessNodes nodes(config, std::move(tls), std::move(peer_tls), std::move(integrations), stop_the_process);
  if (absl::Status status = nodes.open(); !status.ok()) {
    logging::log_fatal("cannot open the store", status);
    return storage::exit_code(status);
  }
  if (absl::Status status = nodes.listen(); !status.ok()) {
    logging::log_fatal("cannot listen", status);
    return 1;
  }
  nodes.run();
  // What follows flushes and may be skipped (R15): nothing accepted depends on it.
  std::thread([] {
    std::this_thread::sleep_for(std::chrono::milliseconds(900));
    _exit(0);
  }).detach();
  nodes.close();
  logging::log(logging::Level::Info, "stopped");
  return 0;
}

int run(Options& options) {
  if (options.print_default_config) {
    std::cout << default_config_text();
    return 0;
  }
  if (options.print_config_reference) {
    std::cout << config_reference_markdown();
    return 0;
  }
  if (options.print_limits) {
    std::cout << limits_markdown();
    return 0;
  }
  if (options.print_metrics) {
    std::cout << metrics_markdown();
    return 0;
  }
  const auto environment = ConfigEnvironment::read(environ);
  absl::StatusOr<Config> config = environment.ok() ? load(options, *environment) : environment.status();
  if (!config.ok()) {
    return refuse(2, config.status());
  }
  if (!options.config_file.empty()) config->file = std::filesystem::absolute(options.config_file).string();
  config->is_rehearsal = ::access((config->data_dir + "/" + rehearsal_file).c_str(), F_OK) == 0;
  if (config->is_rehearsal) config->backup_destination.clear();
  logging::start(config->log_format, config->log_level);
  for (const std::string& name : environment->unknown_names()) {
    logging::log(logging::Level::Warn, "ignoring an environment variable that matches no configuration key",
                 {{"name", name}});
  }

  if (!options.inherited_file.empty()) {
    logging::log(logging::Level::Info,
                 "this node's defaults are the settings that it received when it joined or was restored",
                 {{"file", options.inherited_file}});
  }
  if (options.is_config_empty) {
    logging::log(logging::Level::Warn, "the --config path or file is empty: using the default configuration");
  }
  if (absl::Status status = prepare_process(); !status.ok()) {
    return refuse(1, status);
  }
  if (absl::Status status = check_exposure(*config); !status.ok()) {
    return refuse(2, status);
  }
  if (absl::Status status = load_relay(*config); !status.ok()) return refuse(2, status);
  auto integrations = Integrations::open(*config);
  if (!integrations.ok()) return refuse(2, integrations.status());
  const auto member = read_member(config->data_dir);
  const bool has_own_key = member.ok() && !member->is_plain();  // it uses TLS without cluster.certificate
  if (absl::Status status = check_peer_exposure(*config); !status.ok() && !has_own_key) {
    return refuse(2, status);
  }
  auto tls = load_tls(*config);
  if (!tls.ok()) {
    return refuse(2, tls.status());
  }
  auto peer_tls = load_peer_tls(*config);
  if (!peer_tls.ok()) {
    return refuse(2, peer_tls.status());
  }
  if (const absl::Status valid = *peer_tls && !member.ok() ? (*peer_tls)->verify_own() : absl::OkStatus();
      !valid.ok()) {
    logging::log(logging::Level::Warn, "other nodes will not accept the peer certificate",
                 {{"reason", std_view(valid.message())}});
  }
  if (const auto store = open_object_store(*config); !store.ok()) {
    return refuse(2, store.status());
  }
  if (!config->backup_destination.empty()) {
    if (const auto root = backup::Repository::open(backup::location_of(*config)); !root.ok())
      return refuse(2, root.status());
  }
  if (options.check_config) {
    // A node that has joined a cluster ignores node.shards.
    if (absl::Status status = check_stored_shards(*config); !status.ok() && !member.ok()) return refuse(2, status);
    if (!config->backup_destination.empty()) {  // a server starts without it, because the backup must not stop chat
      if (const absl::Status status = backup::check_destination(*config); !status.ok())
        return refuse(2, absl::Status(status.code(), "backup.destination: " + std::string(status.message())));
    }
    if (const absl::Status status = check_bucket(*config); !status.ok()) {
      // Scripts check configurations on machines that cannot reach the bucket, so the exit code ignores it.
      logging::log(logging::Level::Warn, "media.object_store has failed its test",
                   {{"reason", std::string(status.message())}});
    }
    log_expiring_certificates(*config, tls->get(), *peer_tls, member);
    if (options.config_file.empty())
      logging::log(logging::Level::Warn, "no configuration file was checked: to check one, pass --config FILE");
    std::cout << "the configuration is good\n";
    return 0;
  }
  return serve(*config, *std::move(tls), *std::move(peer_tls), *std::move(integrations));
}

absl::StatusOr<Config> load_file(const std::string& file, const std::string& data_dir) {
  Options options;
  if (!data_dir.empty()) options.data_dir = data_dir;
  options.config_file = file;
  const auto environment = ConfigEnvironment::read(environ);
  return environment.ok() ? load(options, *environment) : environment.status();
}

int main_with(int argc, char** argv) {
  if (const std::string_view first = argc > 1 ? argv[1] : "";
      first == "backup" || first == "recover" || first == "advise" || first == "set-threads") {
    return restore::run_command(argc - 1, argv + 1, load_file);
  }
  Options options;
  CLI::App app{"The Chasqui chat server. A configuration file is optional, and command-line options override it."};
  const std::string version = absl::StrCat("chasquid ", build_version());
  app.set_version_flag("--version", version);
  const CLI::Option* config =
      app.add_option("--config", options.config_file, "Path of the TOML configuration file")->type_name("FILE");
  app.add_option("--data-dir", options.data_dir, "Directory for all persistent data (default: chasqui-data)")
      ->type_name("DIR");
  app.add_option("--listen", options.listen,
                 "IP address and port for clients (default: 127.0.0.1:8080). Port 0 picks a free port")
      ->type_name("ADDR:PORT");
  app.add_option("--limits", options.limits, "Limits profile. Use bench only for benchmarks: it lifts the rate limits")
      ->type_name("default|bench");
  app.add_flag("--insecure", options.insecure, "Allow serving clients without TLS on a non-loopback address");
  app.add_flag("--allow-root", options.allow_root, "Allow running as root on a non-loopback address");
  app.add_flag("--print-default-config", options.print_default_config,
               "Print a commented chasquid.toml with all defaults and exit");
  app.add_flag("--print-config-reference", options.print_config_reference,
               "Print the configuration reference as Markdown and exit");
  app.add_flag("--print-limits", options.print_limits, "Print the limits reference as Markdown and exit");
  app.add_flag("--print-metrics", options.print_metrics, "Print the Prometheus metrics reference as Markdown and exit");
  app.add_flag("--check-config", options.check_config,
               "Validate the configuration and the files it refers to, then exit");
  CLI::App* admin =
      app.add_subcommand("admin", "Sends a command to a server running on this machine, through its admin socket.");
  admin->add_option("--data-dir", options.admin_data_dir, "Data directory of the running server")
      ->type_name("DIR")
      ->required();
  admin->add_option("command", options.admin_words, "One of the commands listed below, with its arguments")
      ->required()
      ->expected(1, 3);
  admin->footer(admin_commands_help);
  CLI::App* check = app.add_subcommand(
      "check", "Verifies the data of a stopped server without changing it. Exits with 74 if it finds damage.");
  check->add_option("--data-dir", options.admin_data_dir, "Data directory of the stopped server")
      ->type_name("DIR")
      ->required();
  // Only for the help: restore::run_command() has handled it above.
  const CLI::App* set_threads =
      app.add_subcommand("set-threads", "Changes the number of threads of a stopped standalone server.");
  app.footer(exit_codes_help);  // set last, so that the subcommands do not inherit it
  try {
    app.parse(argc, argv);
  } catch (const CLI::CallForVersion&) {
    std::cout << version << std::endl;  // scripts read this line, so it stays the only one on stdout
    std::cerr << "commit " << build_commit() << "\nRocksDB " << storage::rocksdb_version() << "\n";
    return 0;
  } catch (const CLI::ParseError& error) {
    return app.exit(error) == 0 ? 0 : 2;
  }
  if (set_threads->parsed()) return refuse(2, absl::InvalidArgumentError("set-threads must be the first argument"));
  if (check->parsed()) {
    const absl::Status prepared = prepare_process();
    return prepared.ok() ? run_offline_check(options.admin_data_dir) : refuse(1, prepared);
  }
  options.is_config_empty = config->count() != 0 && options.config_file.empty();
  return admin->parsed() ? run_admin_command(options.admin_data_dir, options.admin_words) : run(options);
}

}  // namespace
}  // namespace chasqui

int main(int argc, char** argv) {
  return chasqui::main_with(argc, argv);
}
