// Loaded with LD_PRELOAD, it kills the process after its Nth rename, where N is CHASQUI_KILL_AT_RENAME.
// RocksDB's own renames are not counted.
#include <fcntl.h>

#include <atomic>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <cstring>

extern "C" __attribute__((visibility("default"))) int rename(const char* from, const char* to) noexcept {
  static std::atomic<long> count{0};
  const int result = ::renameat(AT_FDCWD, from, AT_FDCWD, to);
  const char* fatal = std::getenv("CHASQUI_KILL_AT_RENAME");
  if (fatal != nullptr && std::strstr(to, "/db/") == nullptr && ++count == std::strtol(fatal, nullptr, 10))
    std::raise(SIGKILL);
  return result;
}
