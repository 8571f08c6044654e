// The memory that bench_cold shares with libslow_reads.so in all of its servers.
#pragma once

#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#include <atomic>
#include <cstdint>

namespace chasqui::bench::cold {

struct SlowReads {
  static constexpr const char* path_variable = "CHASQUI_SLOW_READS";

  std::atomic<std::uint32_t> delay_us;
  std::atomic<std::uint64_t> table_reads;
  std::atomic<std::uint64_t> main_thread_reads;

  // Maps the file at `path` until the process exits. A new file is filled with zeros. Returns nullptr on failure.
  static SlowReads* map(const char* path) {
    const int file = path == nullptr ? -1 : ::open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (file < 0) return nullptr;
    void* memory = MAP_FAILED;
    if (::ftruncate(file, sizeof(SlowReads)) == 0) {
      memory = ::mmap(nullptr, sizeof(SlowReads), PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
    }
    ::close(file);
    return memory == MAP_FAILED ? nullptr : static_cast<SlowReads*>(memory);
  }
};

}  // namespace chasqui::bench::cold
