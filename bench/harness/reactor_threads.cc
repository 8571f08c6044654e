// Finds the reactor threads in /proc and reads their CPU time and metrics.
#include "bench/harness/reactor_threads.h"

#include <chrono>
#include <filesystem>
#include <fstream>
#include <set>
#include <sstream>
#include <thread>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"

namespace chasqui::bench {
namespace {

// The reactors start in the order of their core nodes, so their thread IDs ascend unless the IDs wrap around.
std::set<pid_t> threads_in_epoll(const std::string& tasks, std::size_t expected) {
  std::set<pid_t> found;
  for (int attempt = 0; attempt < 100 && found.size() < expected; ++attempt) {
    std::this_thread::sleep_for(std::chrono::milliseconds(10));
    std::error_code ignored;
    for (const auto& task : std::filesystem::directory_iterator(tasks, ignored)) {
      std::string function;
      std::ifstream(task.path() / "wchan") >> function;
      if (absl::StrContains(function, "ep_poll") || absl::StrContains(function, "epoll")) {
        found.insert(std::stoi(task.path().filename().string()));
      }
    }
  }
  return found;
}

}  // namespace

ReactorThreads::ReactorThreads(Servers& servers, std::uint64_t threads_per_process) : servers_(servers) {
  for (std::size_t node = 0; node < servers.size(); ++node) {
    const std::string tasks = absl::StrCat("/proc/", servers.at(node).pid(), "/task/");
    const std::set<pid_t> threads = threads_in_epoll(tasks, threads_per_process);
    if (threads.size() != threads_per_process) {
      schedstat_paths_.clear();
      return;
    }
    for (const pid_t thread : threads) schedstat_paths_.push_back(absl::StrCat(tasks, thread, "/schedstat"));
  }
}

std::vector<double> ReactorThreads::cpu_us() const {
  std::vector<double> times;
  for (const std::string& path : schedstat_paths_) {
    double ns = 0;
    if (!(std::ifstream(path) >> ns)) return {};
    times.push_back(ns / 1000);
  }
  return times;
}

std::vector<double> ReactorThreads::metric(const std::string& name) const {
  const std::string prefix = name + "{";
  std::vector<double> values;
  for (std::size_t node = 0; node < servers_.size(); ++node) {
    std::istringstream response(servers_.at(node).metrics());
    for (std::string line; std::getline(response, line);) {
      if (line.starts_with(prefix)) values.push_back(std::stod(line.substr(line.rfind(' '))));
    }
  }
  return values;
}

}  // namespace chasqui::bench
