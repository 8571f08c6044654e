// Reads I/O counters from /proc and /sys, and counts system calls with the tracepoint raw_syscalls:sys_enter.
#include "bench/realistic/kernel_counters.h"

#include <linux/perf_event.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/str_cat.h"

namespace chasqui::bench::realistic {
namespace {

std::optional<std::uint64_t> sum_of_counters(const std::vector<int>& descriptors) {
  std::uint64_t sum = 0;
  for (const int descriptor : descriptors) {
    std::uint64_t count = 0;
    if (::read(descriptor, &count, sizeof count) != sizeof count) return std::nullopt;
    sum += count;
  }
  return sum;
}

}  // namespace

std::optional<std::uint64_t> io_counter(Servers& servers, std::string_view field) {
  std::uint64_t sum = 0;
  for (std::size_t node = 0; node < servers.size(); ++node) {
    std::ifstream file(absl::StrCat("/proc/", servers.at(node).pid(), "/io"));
    std::uint64_t value = 0;
    for (std::string name; name != field;) {
      if (!(file >> name >> value)) return std::nullopt;
    }
    sum += value;
  }
  return sum;
}

std::optional<std::uint64_t> loopback_bytes() {
  std::uint64_t bytes = 0;
  if (!(std::ifstream("/sys/class/net/lo/statistics/tx_bytes") >> bytes)) return std::nullopt;
  return bytes;
}

std::optional<std::uint64_t> count_system_calls(Servers& servers, const std::function<void()>& warm_up,
                                                const std::function<void()>& work) {
  perf_event_attr event{};
  event.type = PERF_TYPE_TRACEPOINT;
  event.size = sizeof event;
  event.inherit = 1;  // includes threads that start later
  if (!(std::ifstream("/sys/kernel/tracing/events/raw_syscalls/sys_enter/id") >> event.config)) return std::nullopt;

  std::vector<int> descriptors;
  const absl::Cleanup close_all = [&descriptors] {
    for (const int descriptor : descriptors) ::close(descriptor);
  };
  for (std::size_t node = 0; node < servers.size(); ++node) {
    std::error_code error;
    const std::filesystem::directory_iterator threads(absl::StrCat("/proc/", servers.at(node).pid(), "/task"), error);
    if (error) return std::nullopt;
    for (const auto& thread : threads) {
      const pid_t id = std::stoi(thread.path().filename().string());
      const long descriptor = ::syscall(SYS_perf_event_open, &event, id, -1, -1, PERF_FLAG_FD_CLOEXEC);
      if (descriptor < 0) return std::nullopt;
      descriptors.push_back(static_cast<int>(descriptor));
    }
  }
  warm_up();
  const auto before = sum_of_counters(descriptors);
  work();
  const auto after = sum_of_counters(descriptors);
  if (!before || !after) return std::nullopt;
  return *after - *before;
}

}  // namespace chasqui::bench::realistic
