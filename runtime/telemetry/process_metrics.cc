#include "runtime/telemetry/process_metrics.h"

#include <sys/resource.h>
#include <unistd.h>

#include <cstdint>
#include <ctime>
#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_split.h"

namespace chasqui {
namespace {

double clock_seconds(clockid_t clock) {
  timespec time{};
  ::clock_gettime(clock, &time);
  return static_cast<double>(time.tv_sec) + (static_cast<double>(time.tv_nsec) / 1e9);
}

void add_proc_stat(boost::json::object& stats) {
  std::ifstream file("/proc/self/stat");
  std::string line;
  std::getline(file, line);
  const std::size_t name_end = line.rfind(") ");  // The program's name, which is field 2, can contain spaces.
  if (name_end == std::string::npos) return;
  const std::vector<std::string> fields = absl::StrSplit(line.substr(name_end + 2), ' ');
  // The fields are numbered as in proc(5).
  const auto add = [&](const char* member, std::size_t field, double unit, double offset) {
    double value = 0;
    if (field - 3 < fields.size() && absl::SimpleAtod(fields[field - 3], &value))
      stats[member] = offset + (value * unit);
  };
  // It is computed once, because queries take any change of the start time for a restart.
  static const double booted_s = clock_seconds(CLOCK_REALTIME) - clock_seconds(CLOCK_BOOTTIME);
  add("process_threads", 20, 1, 0);
  add("process_start_s", 22, 1 / static_cast<double>(::sysconf(_SC_CLK_TCK)), booted_s);
  add("process_virtual_bytes", 23, 1, 0);
  add("process_resident_bytes", 24, static_cast<double>(::sysconf(_SC_PAGESIZE)), 0);
}

void add_open_files(boost::json::object& stats) {
  if (rlimit limit{}; ::getrlimit(RLIMIT_NOFILE, &limit) == 0) stats["process_fds_max"] = limit.rlim_cur;
  std::error_code error;
  std::int64_t count = -1;  // The listing needs a descriptor itself.
  for (std::filesystem::directory_iterator entry("/proc/self/fd", error), end; !error && entry != end;
       entry.increment(error)) {
    ++count;
  }
  if (!error) stats["process_fds"] = count;
}

}  // namespace

boost::json::object read_process_stats(bool counts_open_files) {
  boost::json::object stats;
  stats["process_cpu_s"] = clock_seconds(CLOCK_PROCESS_CPUTIME_ID);
  add_proc_stat(stats);
  if (counts_open_files) add_open_files(stats);
  return stats;
}

}  // namespace chasqui
