// What the stores of one process share: RocksDB's background threads, and the file descriptors.
#pragma once

#include <cstdint>

namespace chasqui::storage {

// Grows RocksDB's process-wide pools to one flush thread and one compaction thread for each of `stores`. A store runs
// at most one job of each kind (rocks_options.cc), so it then never waits for another store. The pools never shrink.
void reserve_background_threads(std::uint64_t stores);

// Returns the process's current limit of open files.
[[nodiscard]] std::uint64_t descriptor_limit();

// Returns how many files each of `stores` may keep open.
//
// Together they get a quarter of `descriptors_max`, and the rest is left for sessions, peers and attachments. An open
// table also needs a few KiB outside the block cache, so a store gets at most one file per 64 KiB of its cache, or 512
// files if that is more. The result is at least 64, because a compaction reads dozens of tables at a time.
[[nodiscard]] int open_files_for(std::uint64_t stores, std::uint64_t descriptors_max, std::uint64_t block_cache_bytes);

// Returns how many descriptors the clients' connections and attachments may occupy, or 0 if the limit is too low for so
// many stores. The rest is for the stores' tables and logs, the event loops, peers, backups and outgoing requests.
[[nodiscard]] std::uint64_t client_descriptors_for(std::uint64_t stores, std::uint64_t descriptors_max,
                                                   std::uint64_t block_cache_bytes);

}  // namespace chasqui::storage
