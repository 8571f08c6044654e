// One server of a cluster under test. `folder` holds its chasquid.toml, its log and its data directory.
#pragma once

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_split.h"
#include "tests/harness/preload/disk_faults.h"
#include "tests/harness/program.h"
#include "tests/harness/server_process.h"

namespace chasqui::cluster {

class NodeProcess : public bench::ServerProcess {
 public:
  // `network`: the file of a network namespace to run in, or empty; `faulty_disk`: what it writes and syncs can be made
  // to fail by disk().
  NodeProcess(const std::string& folder, const std::string& network, bool faulty_disk)
      : ServerProcess(CHASQUI_BIN_DIR "/chasquid", folder + "/data", "bench") {
    use_config_file();
    set_network_namespace(network);
    if (!faulty_disk) return;
    disk_ = std::make_unique<DiskFaults>(folder + "/faults", data_dir());
    add_environment(disk_->environment());
  }

  // Counts the log lines of the current run that contain `words`.
  [[nodiscard]] std::size_t lines_with(const std::string& words) const {
    const std::string text = log();
    std::size_t count = 0;
    for (const auto line : absl::StrSplit(text, '\n')) {
      if (absl::StrContains(line, words)) ++count;
    }
    return count;
  }
  [[nodiscard]] DiskFaults& disk() { return *disk_; }

 private:
  std::unique_ptr<DiskFaults> disk_;  // or none
};

}  // namespace chasqui::cluster
