// Loaded into a server with LD_PRELOAD: counts and delays each pread() of a RocksDB table.
#include "bench/cold/slow_reads.h"

#include <sys/syscall.h>

#include <array>
#include <chrono>
#include <climits>
#include <cstdlib>
#include <string>
#include <string_view>
#include <thread>

namespace {

bool is_table(int file) {
  const std::string link = "/proc/self/fd/" + std::to_string(file);
  std::array<char, PATH_MAX> path{};
  return ::readlink(link.c_str(), path.data(), path.size() - 1) > 0 && std::string_view(path.data()).ends_with(".sst");
}

}  // namespace

extern "C" ssize_t pread(int file, void* buffer, size_t bytes, off_t offset) {
  using chasqui::bench::cold::SlowReads;
  static SlowReads* const reads = SlowReads::map(std::getenv(SlowReads::path_variable));
  if (reads != nullptr && is_table(file)) {
    ++reads->table_reads;
    if (::gettid() == ::getpid()) ++reads->main_thread_reads;
    std::this_thread::sleep_for(std::chrono::microseconds(reads->delay_us.load()));
  }
  return ::syscall(SYS_pread64, file, buffer, bytes, offset);
}

extern "C" ssize_t pread64(int file, void* buffer, size_t bytes, off64_t offset) {
  return pread(file, buffer, bytes, offset);
}
