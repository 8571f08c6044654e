// The options and preparation that bench_realistic and bench_cold share.
#pragma once

#include <CLI/App.hpp>
#include <string>

#include "absl/status/statusor.h"
#include "bench/harness/report.h"
#include "bench/harness/servers.h"
#include "bench/realistic/population.h"

namespace chasqui::bench::realistic {

struct Setup {
  Population population;
  Servers::Options servers{.cache_mib = 64};
  std::string store;   // empty: a temporary one
  std::string folder;  // the parent of the temporary folder
  // A device pings after 30 s of silence. Devices that connect in less time send their pings in waves, which then
  // determine the p99 latency.
  std::size_t ramp_s = 30;
  bool cold_page_cache = false;
  bool json = false;
};

struct RunFolders {
  std::string store;
  std::string servers;  // a copy of the store's server data
};

void add_setup_options(CLI::App& app, Setup& setup);

// Fills the store if necessary, copies it into `folder`, and describes the machine and the setup in `report`.
[[nodiscard]] absl::StatusOr<RunFolders> prepare_run(const Setup& setup, const std::string& folder, Report& report);

}  // namespace chasqui::bench::realistic
