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

std::uint64_t client_descriptors_for(std::uint64_t stores, std::uint64_t descriptors_max,
                                     std::uint64_t block_cache_bytes) {
  constexpr std::uint64_t per_process = 16;
  constexpr std::uint64_t per_store = 20;
  constexpr std::uint64_t clients_min = 32;
  const auto files = static_cast<std::uint64_t>(open_files_for(stores, descriptors_max, block_cache_bytes));
  const std::uint64_t tables = std::min(stores * files, descriptors_max / 4);
  const std::uint64_t other_sockets = std::max<std::uint64_t>(descriptors_max / 256, 32);
  const std::uint64_t reserved = tables + per_process + stores * per_store + other_sockets;
  return descriptors_max >= reserved + clients_min ? descriptors_max - reserved : 0;
}

}  // namespace chasqui::storage
