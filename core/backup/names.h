// The names of the objects in one history of a backup destination (docs/internals/backup.md). They are a stored format.
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/ids.h"

namespace chasqui::backup {

// How a history stores log entries. A history moves to the second layout once no older version can run.
enum class Layout : std::uint8_t {
  Segments = 1,  // one object for each shard and round
  Bundles = 2,   // one object for each node and round
};

constexpr std::size_t names_per_request = 1'000;  // in an S3 listing

// A page is a run of bundles with one index, and a folder fits into one S3 listing request.
constexpr std::uint64_t bundles_per_page = 64;
constexpr std::uint64_t pages_per_folder = 8;
constexpr std::uint64_t bundles_per_folder = bundles_per_page * pages_per_folder;

constexpr const char* catalog_folder = "catalog/";
constexpr const char* all_files_folder = "files/";
constexpr const char* damage_path = "catalog/damage";

// The bundles that one process has written under one head. No other process writes to its names.
struct StreamName {
  std::uint64_t node = 0;
  std::uint64_t run = 0;  // counts the node's streams
  std::uint64_t nonce = 0;
  friend auto operator<=>(const StreamName&, const StreamName&) = default;

  [[nodiscard]] static std::optional<StreamName> parse(std::string_view text);
  [[nodiscard]] static std::optional<StreamName> of_head(std::string_view name_in_catalog);
  [[nodiscard]] std::string text() const;
  [[nodiscard]] std::string head_path() const;
  [[nodiscard]] std::string folder_path(std::uint64_t folder) const;
  [[nodiscard]] std::string bundle_path(std::uint64_t bundle) const;
  [[nodiscard]] std::string index_path(std::uint64_t page) const;
};

// An object of Layout::Segments.
struct SegmentName {
  std::uint64_t first = 0;
  std::uint64_t last = 0;
  bool is_gap = false;

  [[nodiscard]] static std::optional<SegmentName> parse(std::string_view name_in_folder);
  [[nodiscard]] std::string path(ShardId shard) const;
};

[[nodiscard]] std::string history_name(HistoryEpoch epoch, const std::string& cluster);
[[nodiscard]] std::string marker_path(std::uint64_t backup, const char* step);
[[nodiscard]] std::string manifests_folder(std::uint64_t backup);
[[nodiscard]] std::string manifest_path(std::uint64_t backup, ShardId shard);
[[nodiscard]] std::string chunks_folder(std::uint64_t backup);
[[nodiscard]] std::string chunk_path(std::uint64_t backup, ShardId shard, const std::string& attempt,
                                     std::uint64_t chunk);
[[nodiscard]] std::string segments_folder(ShardId shard);
[[nodiscard]] bool is_bundle_path(std::string_view path);
[[nodiscard]] std::optional<std::uint64_t> writer_of_bundle(std::string_view path);  // nullopt if it is no bundle
[[nodiscard]] std::string files_folder(ShardId shard);
// What the names of all parts of an attachment begin with, given the name or path of one.
[[nodiscard]] std::string file_stem(const std::string& part);

// Returns 0 unless `name` begins with a number below UINT64_MAX.
[[nodiscard]] std::uint64_t leading_number(std::string_view name);

}  // namespace chasqui::backup
