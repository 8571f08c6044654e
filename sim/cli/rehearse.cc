#include "sim/cli/rehearse.h"

#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cstdint>
#include <cstdio>
#include <map>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "sim/cli/worker.h"
#include "sim/rehearsal/pauses.h"

namespace chasqui::sim {
namespace {

// What a child tells its parent; plain bytes, one write, so that those of several do not mix.
struct Noticed {
  std::size_t fault = 0;
  double longest_s = 0;
  double until_well_s = 0;
  std::uint64_t accepted = 0;
  std::uint64_t refused = 0;
  std::uint64_t lost = 0;
  char violation[400] = "";
};

Noticed played(const Options& options, const OwnCluster& cluster, const std::vector<SingleFault>& faults,
               std::size_t number) {
  Pauses pauses(fault_begins);
  WorldOptions world_options = options.world_options();
  world_options.stop_at_violation = false;
  world_options.on_fact = [&](Time at, const Fact& fact) { pauses.see(at, fact); };
  const Report report = World(plan_with(cluster, faults[number]), world_options).run();
  pauses.end(report.simulated);
  Noticed noticed;
  noticed.fault = number;
  noticed.longest_s = static_cast<double>(pauses.longest()) / 1e9;
  noticed.until_well_s = static_cast<double>(pauses.until_well()) / 1e9;
  noticed.accepted = pauses.accepted();
  noticed.refused = pauses.refused();
  noticed.lost = pauses.lost();
  if (!report.verdict.violations.empty()) {
    std::snprintf(noticed.violation, sizeof noticed.violation, "%s", report.verdict.violations.front().what.c_str());
  }
  return noticed;
}

// How many are on the screen: those of the longest line.
std::size_t columns(const std::string& text) {
  return static_cast<std::size_t>(std::ranges::count_if(text, [](char c) { return (c & 0xc0) != 0x80; }));
}

std::string json_string(const std::string& text) {
  std::string out = "\"";
  for (const char c : text) {
    if (c == '"' || c == '\\') out += '\\';
    if (static_cast<unsigned char>(c) >= 0x20) out += c;
  }
  return out + "\"";
}

void print(const Options& options, const std::vector<SingleFault>& faults, const Noticed& noticed, std::size_t width) {
  const std::string& words = faults[noticed.fault].words;
  if (options.json) {
    std::printf(
        "{\"fault\":%zu,\"what\":%s,\"longest_pause_s\":%.3f,\"well_after_s\":%.3f,\"accepted\":%llu,"
        "\"refused\":%llu,\"lost\":%llu,\"violation\":%s}\n",
        noticed.fault, json_string(words).c_str(), noticed.longest_s, noticed.until_well_s,
        static_cast<unsigned long long>(noticed.accepted), static_cast<unsigned long long>(noticed.refused),
        static_cast<unsigned long long>(noticed.lost), json_string(noticed.violation).c_str());
  } else {
    std::printf("%3zu %s%*s %8.1f s %8.1f s %5llu%s\n", noticed.fault, words.c_str(),
                static_cast<int>(width - columns(words)), "", noticed.longest_s, noticed.until_well_s,
                static_cast<unsigned long long>(noticed.lost),
                noticed.refused == 0 ? "" : absl::StrCat("  (", noticed.refused, " refused)").c_str());
    if (noticed.violation[0] != 0)
      std::printf("    a fault of Chasqui itself, please report it: %s\n", noticed.violation);
  }
  std::fflush(stdout);
}

}  // namespace

int rehearse(const Options& options, const OwnCluster& cluster) {
  const std::vector<SingleFault> faults = single_faults(cluster);
  std::size_t width = 0;
  for (const SingleFault& fault : faults) width = std::max(width, columns(fault.words));
  if (!options.json) {
    const std::size_t zones = cluster.zones().size();
    std::printf("%zu server%s in %zu zone%s, %u shards; %u people write %g messages a second\n", cluster.servers.size(),
                cluster.servers.size() == 1 ? "" : "s", zones, zones == 1 ? "" : "s", cluster.shards, cluster.people,
                static_cast<double>(cluster.messages_per_1000_s) / 1'000);
    std::printf("%*s %10s %10s %5s\n", static_cast<int>(width + 4), "", "longest", "all well", "");
    std::printf("%*s %10s %10s %5s\n", static_cast<int>(width + 4), "", "pause", "after", "lost");
    std::fflush(stdout);
  }
  int pipe[2];
  if (::pipe(pipe) != 0) {
    std::perror("pipe");
    return 3;
  }
  // Each child takes every so-manieth fault.
  for (std::uint32_t child = 0; child < options.jobs; ++child) {
    const pid_t pid = fork_worker();
    if (pid < 0) {
      std::perror("fork");
      return 3;
    }
    if (pid != 0) continue;
    ::close(pipe[0]);
    for (std::size_t number = child; number < faults.size(); number += options.jobs) {
      const Noticed noticed = played(options, cluster, faults, number);
      (void)!::write(pipe[1], &noticed, sizeof noticed);
    }
    ::_exit(0);
  }
  ::close(pipe[1]);
  std::map<std::size_t, Noticed> early;
  std::size_t next = 0;
  bool is_well = true;
  Noticed worst;
  for (Noticed noticed; ::read(pipe[0], &noticed, sizeof noticed) == static_cast<ssize_t>(sizeof noticed);) {
    early[noticed.fault] = noticed;
    for (auto it = early.find(next); it != early.end(); it = early.find(++next)) {
      print(options, faults, it->second, width);
      is_well = is_well && it->second.lost == 0 && it->second.violation[0] == 0;
      if (it->second.longest_s > worst.longest_s) worst = it->second;
      early.erase(it);
    }
  }
  ::close(pipe[0]);
  while (::wait(nullptr) > 0) {
  }
  if (next != faults.size()) {
    std::fprintf(stderr, "chasqui-sim: the simulation of this fault exited without a result: %s\n",
                 faults[next].words.c_str());
    return 3;
  }
  if (!options.json) {
    std::printf("\nthe worst to look at: chasqui-sim run --config %s --fault %zu --html fault.html\n",
                options.config.c_str(), worst.fault);
  }
  return is_well ? 0 : 1;
}

}  // namespace chasqui::sim
