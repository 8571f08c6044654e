#include "runtime/backup/bundle.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "core/backup/operations.h"
#include "core/base/check.h"

namespace chasqui::backup {
namespace {

constexpr const char* table_suffix = "#table";
constexpr std::size_t table_size_bytes = 4;

std::string segment_suffix(std::uint64_t shard, std::uint64_t first) {
  return absl::StrCat("#", shard, "-", first);
}

absl::StatusOr<format::Segment> decode_segment(const Repository& history, std::string sealed, ShardId shard,
                                               const Extent& extent) {
  const std::string suffix = extent.size_bytes == 0 ? "" : segment_suffix(shard.value(), extent.stored_first);
  CHASQUI_ASSIGN(content, history.unseal_part(extent.path, suffix, std::move(sealed)));
  format::Segment segment;
  if (!segment.ParseFromString(content)) return history.damaged(extent.path, "cannot be decoded");
  if (std::cmp_not_equal(segment.entries_size(), extent.last - extent.stored_first + 1))
    return history.damaged(extent.path, "is altered");
  return segment;
}

}  // namespace

absl::StatusOr<format::BundleTable> put_bundle(const Repository& history, const std::string& path,
                                               format::BundleTable table, const std::vector<std::string>& segments) {
  std::string object;
  auto segment = segments.begin();
  for (format::BundleTable::Extent& extent : extents_to_store(table)) {
    if (extent.is_gap()) continue;
    CHASQUI_ASSERT(segment != segments.end(), "each extent with entries has a segment");
    extent.set_offset(object.size());
    object += history.seal_part(path, segment_suffix(extent.shard(), extent.first()), *segment++);
    extent.set_size_bytes(object.size() - extent.offset());
  }
  const std::string sealed_table = history.seal_part(path, table_suffix, table.SerializeAsString());
  object += sealed_table;
  for (std::size_t i = 0; i < table_size_bytes; ++i) object += static_cast<char>(sealed_table.size() >> (8 * i));
  CHASQUI_TRY(history.put_raw(path, object));
  return table;
}

absl::StatusOr<format::BundleTable> table_in(const Repository& history, const std::string& object,
                                             const std::string& path) {
  if (object.size() < table_size_bytes) return history.damaged({path, false});
  const std::size_t end = object.size() - table_size_bytes;
  std::size_t size = 0;
  for (std::size_t i = 0; i < table_size_bytes; ++i)
    size |= std::size_t{static_cast<unsigned char>(object[end + i])} << (8 * i);
  if (size > end) return history.damaged({path, false});
  CHASQUI_ASSIGN(content, history.unseal_part(path, table_suffix, object.substr(end - size, size)));
  format::BundleTable table;
  if (!table.ParseFromString(content)) return history.damaged(path, "cannot be decoded");
  return table;
}

absl::StatusOr<format::BundleTable> read_bundle_table(const Repository& history, const std::string& path) {
  CHASQUI_ASSIGN(object, history.get_raw(path));
  return table_in(history, object, path);
}

absl::StatusOr<format::Segment> read_segment(const Repository& history, ShardId shard, const Extent& extent) {
  CHASQUI_ASSIGN(sealed, history.get_raw(extent.path, extent.offset, extent.size_bytes));
  return decode_segment(history, std::move(sealed), shard, extent);
}

absl::StatusOr<format::Segment> segment_in(const Repository& history, const std::string& object, ShardId shard,
                                           const Extent& extent) {
  if (extent.offset > object.size()) return history.damaged({extent.path, false});
  return decode_segment(history, extent.size_bytes == 0 ? object : object.substr(extent.offset, extent.size_bytes),
                        shard, extent);
}

}  // namespace chasqui::backup
