// Reads counters from /proc and /sys.
#include "bench/realistic/kernel_counters.h"

#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <string>

#include "absl/strings/str_cat.h"

namespace chasqui::bench::realistic {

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

std::optional<double> cpu_wait_us(pid_t process) {
  std::optional<double> sum;
  std::error_code ignored;
  for (const auto& thread : std::filesystem::directory_iterator(absl::StrCat("/proc/", process, "/task"), ignored)) {
    double running_ns = 0;
    double waiting_ns = 0;
    if (std::ifstream(thread.path() / "schedstat") >> running_ns >> waiting_ns)
      sum = sum.value_or(0) + (waiting_ns / 1'000);
  }
  return sum;
}

std::optional<double> cpu_wait_us(Servers& servers) {
  double sum = 0;
  for (std::size_t node = 0; node < servers.size(); ++node) {
    const std::optional<double> waited = cpu_wait_us(servers.at(node).pid());
    if (!waited) return std::nullopt;
    sum += *waited;
  }
  return sum;
}

std::optional<double> stolen_us() {
  constexpr int steal_column = 8;
  std::ifstream file("/proc/stat");
  std::string label;
  double ticks = 0;
  file >> label;
  for (int column = 0; column < steal_column; ++column) file >> ticks;
  if (!file) return std::nullopt;
  return ticks * 1e6 / static_cast<double>(::sysconf(_SC_CLK_TCK));
}

std::optional<std::uint64_t> loopback_bytes() {
  std::uint64_t bytes = 0;
  if (!(std::ifstream("/sys/class/net/lo/statistics/tx_bytes") >> bytes)) return std::nullopt;
  return bytes;
}

std::optional<std::uint64_t> thread_sleeps(Servers& servers) {
  std::optional<std::uint64_t> sum;
  for (std::size_t node = 0; node < servers.size(); ++node) {
    std::error_code error;
    const std::filesystem::directory_iterator threads(absl::StrCat("/proc/", servers.at(node).pid(), "/task"), error);
    if (error) return std::nullopt;
    for (const auto& thread : threads) {
      std::ifstream file(thread.path() / "status");
      for (std::string word; file >> word;) {
        if (std::uint64_t count = 0; word == "voluntary_ctxt_switches:" && file >> count) sum = sum.value_or(0) + count;
      }
    }
  }
  return sum;
}

}  // namespace chasqui::bench::realistic
