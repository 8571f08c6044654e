// The options and preparation that bench_realistic, bench_cold and bench_soak share.
#pragma once

#include <CLI/App.hpp>
#include <string>

#include "absl/status/statusor.h"
#include "bench/harness/devices.h"
#include "bench/harness/report.h"
#include "bench/harness/servers.h"
#include "bench/realistic/population.h"

namespace chasqui::bench::realistic {

struct Setup {
  Population population;
  Servers::Options servers{.cache_mib = 64};
  std::string store;       // empty: a temporary one
  std::string folder;      // the parent of the temporary folder
  std::size_t ramp_s = 0;  // 0: the devices connect immediately, and only their keep-alives are spread out
  Clients clients = Clients::Released;
  bool cold_page_cache = false;
  bool json = false;
};

struct RunFolders {
  std::string store;
  std::string servers;  // a copy of the store's server data
};

void add_setup_options(CLI::App& app, Setup& setup);

// Checks that the setup is possible, and describes it and the machine in `report`.
[[nodiscard]] absl::Status check_setup(const Setup& setup, Report& report);

// Calls check_setup(), fills the store if necessary, and copies it into `folder`.
[[nodiscard]] absl::StatusOr<RunFolders> prepare_run(const Setup& setup, const std::string& folder, Report& report);

// Connects the online users.
[[nodiscard]] absl::Status connect_devices(const Setup& setup, Devices& devices);

}  // namespace chasqui::bench::realistic
