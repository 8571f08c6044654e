// The file FORMAT: which version of the layout a store has, and whose it is. Text, so that a person can read it:
//
//   chasqui store
//   version 1
//   store 3f..     32 hex digits: random, one incarnation of this disk (R3 e)
//   cluster 00..   32 hex digits
//   shards 64
//   created_ms 1700000000000
//   core_nodes 2           only if a standalone server has divided its shards among several stores
//   version_after_install 17   only while a snapshot is installed in a store that older versions may open otherwise
//   crc32c 89abcdef        of all lines before
//
// The version is read before anything else is judged: a newer layout may differ in every other line.
#pragma once

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "core/base/ids.h"
#include "core/base/levels.h"

namespace chasqui::storage {

// It counts up with the layout and with each feature level (core/base/levels.h): the least that a program must apply to
// open the store. A new store is open to all.
constexpr std::uint64_t format_version = levels::newest;

struct Format {
  std::uint64_t version = levels::first;
  std::string store;    // 16 bytes
  std::string cluster;  // 16 bytes
  ShardCount shards;
  std::int64_t created_ms = 0;
  std::uint64_t core_nodes = 1;
  bool is_installing = false;  // The file then names a version that is at least levels::staged_intents.
  friend bool operator==(const Format& a, const Format& b) {
    return a.version == b.version && a.store == b.store && a.cluster == b.cluster && a.shards.value == b.shards.value &&
           a.created_ms == b.created_ms && a.core_nodes == b.core_nodes && a.is_installing == b.is_installing;
  }
};

constexpr std::uint64_t format_bytes_max = 4096;

[[nodiscard]] std::string to_text(const Format& format);
// FailedPrecondition: made by a newer Chasqui. DataLoss: damaged.
[[nodiscard]] absl::StatusOr<Format> parse_format(const std::string& text, const std::string& path);

// NotFound: there is none, the directory holds no store yet.
[[nodiscard]] absl::StatusOr<Format> read_format(const std::string& directory);
// Returns FailedPrecondition unless the store in `directory` has the configured number of shards.
[[nodiscard]] absl::Status check_shards(const std::string& directory, const Format& format, ShardCount configured);
absl::Status write_format(const std::string& directory, const Format& format);

// 16 bytes of the system's generator.
[[nodiscard]] std::string random_store_id();

}  // namespace chasqui::storage
