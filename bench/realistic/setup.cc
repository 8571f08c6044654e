// Prepares a run on a copy of the filled store.
#include "bench/realistic/setup.h"

#include "absl/strings/str_cat.h"
#include "bench/harness/figures.h"
#include "bench/harness/server_options.h"
#include "bench/realistic/store.h"
#include "runtime/base/status_macros.h"

namespace chasqui::bench::realistic {

void add_setup_options(CLI::App& app, Setup& setup) {
  add_server_options(app, setup.servers);
  add_number(app, "--shards", setup.servers.shards, 1, 65'536, "Shards");
  add_number(app, "--cache-mib", setup.servers.cache_mib, 1, 1'048'576,
             "Block cache per process (storage.block_cache_bytes)");
  add_number(app, "--devices", setup.population.online, 10, 1'000'000,
             "Connected devices; a quarter as many are offline");
  add_number(app, "--conversations", setup.population.direct_chats, 1, 100'000'000,
             "Direct conversations in the store");
  add_number(app, "--ramp", setup.ramp_s, 0, 600,
             "Seconds over which the devices connect; 0 spreads only their keep-alives");
  app.add_option_function<std::string>(
         "--clients",
         [&setup](const std::string& name) {
           setup.clients = name == "current" ? Clients::Current : Clients::Released;
         },
         "Let the devices behave like the released clients, or like the current ones")
      ->check(CLI::IsMember({"released", "current"}))
      ->default_str("released");
  app.add_option("--store", setup.store, "Keep the filled store in this directory, or reuse the one there");
  app.add_option("--folder", setup.folder, "Directory for temporary server data")->check(CLI::ExistingDirectory);
  app.add_flag("--json", setup.json, "Print one JSON object");
}

absl::Status check_setup(const Setup& setup, Report& report) {
  const Population& population = setup.population;
  if (population.direct_chats > population.direct_chats_max()) {
    return absl::InvalidArgumentError(absl::StrCat(population.online, " devices can have at most ",
                                                   population.direct_chats_max(),
                                                   " conversations: raise --devices or lower --conversations"));
  }
  CHASQUI_TRY(reserve_descriptors(population.users()));
  report.insert({{"machine", machine()},
                 {"load_average", load_average()},
                 {"limits", setup.servers.limits},
                 {"nodes", setup.servers.nodes},
                 {"threads", setup.servers.threads},
                 {"shards", setup.servers.shards},
                 {"cache_mib", setup.servers.cache_mib},
                 {"cold_page_cache", setup.cold_page_cache},
                 {"clients", setup.clients == Clients::Current ? "current" : "released"},
                 {"devices_online", population.online},
                 {"devices_offline", population.users() - population.online},
                 {"direct_conversations", population.direct_chats},
                 {"groups", population.groups()}});
  return absl::OkStatus();
}

absl::StatusOr<RunFolders> prepare_run(const Setup& setup, const std::string& folder, Report& report) {
  CHASQUI_TRY(check_setup(setup, report));
  RunFolders folders{setup.store.empty() ? folder + "/store" : setup.store, folder + "/run"};
  CHASQUI_TRY(prepare_store(folders.store, setup.population, setup.servers));
  CHASQUI_ASSIGN(table_bytes, copy_server_data(folders.store, folders.servers, setup.cold_page_cache));
  report["store_mib_per_node"] = table_bytes / setup.servers.nodes / (1024 * 1024);
  report["fdatasync_p50_us"] = whole(fdatasync_figures(folder).in_place_p50_us);
  return folders;
}

absl::Status connect_devices(const Setup& setup, Devices& devices) {
  CHASQUI_TRY(devices.connect(Population::is_online, std::chrono::seconds(setup.ramp_s)));
  if (setup.ramp_s == 0) devices.spread_keep_alives();
  return absl::OkStatus();
}

}  // namespace chasqui::bench::realistic
