// RocksDB's settings, each with its reason. Reviewed as a table: nothing about RocksDB is set elsewhere.
#pragma once

#include <rocksdb/options.h>

#include <cstdint>

#include "storage/sizing.h"

namespace chasqui::storage {

// The format of all table files. It is the newest that RocksDB 7.8.3 reads.
constexpr std::uint32_t table_format_version = 5;

struct RocksOptions {
  rocksdb::DBOptions db;
  rocksdb::ColumnFamilyOptions log;
  rocksdb::ColumnFamilyOptions state;
};
// `stores`: how many stores share the descriptors of this process.
[[nodiscard]] RocksOptions rocks_options(const Sizing& sizing, std::uint64_t block_cache_bytes, bool create,
                                         std::uint64_t stores = 1);

}  // namespace chasqui::storage
