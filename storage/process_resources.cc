#include "storage/process_resources.h"

#include <rocksdb/env.h>
#include <sys/resource.h>

#include <algorithm>

#include "core/base/check.h"

namespace chasqui::storage {

void reserve_background_threads(std::uint64_t stores) {
  for (const rocksdb::Env::Priority pool : {rocksdb::Env::HIGH, rocksdb::Env::LOW})
    rocksdb::Env::Default()->IncBackgroundThreadsIfNeeded(static_cast<int>(stores), pool);
}

std::uint64_t descriptor_limit() {
  constexpr std::uint64_t usual_limit = 1'024;
  rlimit limit{};
  return ::getrlimit(RLIMIT_NOFILE, &limit) == 0 ? limit.rlim_cur : usual_limit;
}

int open_files_for(std::uint64_t stores, std::uint64_t descriptors_max, std::uint64_t block_cache_bytes) {
  CHASQUI_ASSERT(stores > 0, "the count includes the store that is being opened");
  constexpr std::uint64_t files_min = 64;
  constexpr std::uint64_t files_max = 1 << 20;
  const std::uint64_t by_descriptors = descriptors_max / 4 / stores;
  const std::uint64_t by_memory = std::max<std::uint64_t>(block_cache_bytes / (64 << 10), 512);
  return static_cast<int>(std::clamp(std::min(by_descriptors, by_memory), files_min, files_max));
}

}  // namespace chasqui::storage
