#include "bench/harness/callgrind.h"

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <string_view>

#include "absl/strings/str_cat.h"
#include "bench/harness/child.h"
#include "runtime/base/status_macros.h"

namespace chasqui::bench::callgrind {
namespace {

std::filesystem::path folder_of(const ServerProcess& server) {
  return std::filesystem::path(server.data_dir()).parent_path();
}

absl::Status control(Servers& servers, const char* order) {
  for (std::size_t node = 0; node < servers.size(); ++node) {
    const ServerProcess& server = servers.at(node);
    Child vgdb;
    CHASQUI_TRY(vgdb.start({"/usr/bin/env", "vgdb", "--vgdb-prefix=" + (folder_of(server) / "vgdb").string(),
                            absl::StrCat("--pid=", server.pid()), order}));
    if (const absl::Status status = vgdb.has_finished(true).status(); !status.ok())
      return absl::UnavailableError(absl::StrCat(status.message(), "\n", server.log_tail()));
  }
  return absl::OkStatus();
}

bool allocates(std::string_view function) {
  return function.starts_with("operator new") || function == "malloc" || function == "calloc" ||
         function == "realloc" || function == "aligned_alloc" || function == "posix_memalign";
}

Counts read_profile(const std::filesystem::path& path) {
  Counts counts;
  bool caller_allocates = false;  // An operator new may call malloc.
  bool callee_allocates = false;
  std::ifstream file(path);
  for (std::string line; std::getline(file, line);) {
    const char* value = line.c_str() + (line.find_first_of("=:") + 1);
    if (line.starts_with("fn=")) caller_allocates = allocates(value);
    if (line.starts_with("cfn=")) callee_allocates = allocates(value);
    if (line.starts_with("totals:")) counts.instructions += std::strtoull(value, nullptr, 10);
    if (line.starts_with("calls=") && callee_allocates && !caller_allocates)
      counts.allocations += std::strtoull(value, nullptr, 10);
  }
  return counts;
}

}  // namespace

std::vector<std::string> wrapper(const std::string& folder) {
  return {"/usr/bin/env",
          "valgrind",
          "--tool=callgrind",
          "--quiet",
          "--instr-atstart=no",
          "--fair-sched=yes",
          "--compress-strings=no",
          "--vgdb-prefix=" + folder + "/vgdb",
          "--callgrind-out-file=" + folder + "/profile"};
}

absl::Status instrument(Servers& servers, bool on) {
  return control(servers, on ? "instrumentation on" : "instrumentation off");
}

absl::Status reset(Servers& servers) {
  return control(servers, "zero");
}

absl::StatusOr<Counts> collect(Servers& servers, const std::string& profile) {
  CHASQUI_TRY(control(servers, "dump"));
  Counts total;
  for (std::size_t node = 0; node < servers.size(); ++node) {
    const auto path = folder_of(servers.at(node)) / "profile.1";
    const Counts counts = read_profile(path);
    if (counts.instructions == 0 || counts.allocations == 0)
      return absl::InternalError(absl::StrCat("Callgrind has counted nothing:\n", servers.at(node).log_tail()));
    total.instructions += counts.instructions;
    total.allocations += counts.allocations;
    if (node > 0 || profile.empty()) continue;
    std::error_code error;
    std::filesystem::copy_file(path, profile, std::filesystem::copy_options::overwrite_existing, error);
    if (error)
      return absl::InvalidArgumentError(absl::StrCat("cannot write --profile ", profile, ": ", error.message()));
  }
  return total;
}

}  // namespace chasqui::bench::callgrind
