// Range scans that never skip rows silently. Every scan of table files goes through scan().
//
// RocksDB before 8.7 can drop a read error when an iterator steps from one table file into the next: it skips the rest
// of that level and reports success. With such a library, scan() cross-checks the result against a second iterator.
#pragma once

#include <rocksdb/db.h>
#include <functional>
#include <string>
#include <string_view>

namespace chasqui::storage {

// The version of the linked library, such as "10.2.1".
[[nodiscard]] std::string rocksdb_version();

struct ScanRange {
  std::string_view begin;
  std::string_view end;  // exclusive
  bool backwards = false;
};

// Returns false to stop the scan.
using RowVisitor = std::function<bool(std::string_view key, std::string_view value)>;

// Visits the rows of `range` in order. The caller must discard the visited rows if the result is not OK.
// `options` must name a snapshot unless nothing writes to `family` during the scan.
[[nodiscard]] rocksdb::Status scan(rocksdb::DB& db, rocksdb::ColumnFamilyHandle* family, rocksdb::ReadOptions options,
                                   const ScanRange& range, const RowVisitor& visit);

}  // namespace chasqui::storage
