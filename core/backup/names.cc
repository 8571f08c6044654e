#include "core/backup/names.h"

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"

namespace chasqui::backup {
namespace {

constexpr std::string_view head_prefix = "head-";

// The whole text if it has no such character.
std::string_view after_first(char separator, std::string_view text) {
  return text.substr(text.find(separator) + 1);
}

}  // namespace

std::optional<StreamName> StreamName::parse(std::string_view text) {
  const std::string_view rest = after_first('-', text);
  const StreamName name{leading_number(text), leading_number(rest), leading_number(after_first('-', rest))};
  return name.text() == text ? std::optional(name) : std::nullopt;
}

std::optional<StreamName> StreamName::of_head(std::string_view name_in_catalog) {
  return name_in_catalog.starts_with(head_prefix) ? parse(name_in_catalog.substr(head_prefix.size())) : std::nullopt;
}

std::string StreamName::text() const {
  return absl::StrCat(node, "-", run, "-", nonce);
}

std::string StreamName::head_path() const {
  return absl::StrCat(catalog_folder, std::string(head_prefix), text());
}

std::string StreamName::folder_path(std::uint64_t folder) const {
  return absl::StrCat("archive/", text(), "/", folder, "/");
}

std::string StreamName::bundle_path(std::uint64_t bundle) const {
  return absl::StrCat(folder_path(bundle / bundles_per_folder), bundle);
}

std::string StreamName::index_path(std::uint64_t page) const {
  return absl::StrCat(folder_path(page / pages_per_folder), page, ".index");
}

std::optional<SegmentName> SegmentName::parse(std::string_view name_in_folder) {
  const SegmentName name{leading_number(name_in_folder), leading_number(after_first('-', name_in_folder)),
                         name_in_folder.ends_with(".gap")};
  const bool is_valid = name.first > 0 && name.first <= name.last &&
                        name.path(ShardId(0)) == segments_folder(ShardId(0)) + std::string(name_in_folder);
  return is_valid ? std::optional(name) : std::nullopt;
}

std::string SegmentName::path(ShardId shard) const {
  return absl::StrCat(segments_folder(shard), first, "-", last, is_gap ? ".gap" : "");
}

std::string history_name(HistoryEpoch epoch, const std::string& cluster) {
  return absl::StrCat(epoch.value(), "-", absl::BytesToHexString(cluster));
}

std::string marker_path(std::uint64_t backup, const char* step) {
  return absl::StrCat(catalog_folder, backup, ".", step);
}

std::string manifests_folder(std::uint64_t backup) {
  return absl::StrCat("shards/", backup, "/");
}

std::string manifest_path(std::uint64_t backup, ShardId shard) {
  return absl::StrCat(manifests_folder(backup), shard.value());
}

std::string chunks_folder(std::uint64_t backup) {
  return absl::StrCat("rows/", backup, "/");
}

std::string chunk_path(std::uint64_t backup, ShardId shard, const std::string& attempt, std::uint64_t chunk) {
  return absl::StrCat(chunks_folder(backup), shard.value(), "-", attempt, "-", chunk);
}

std::string segments_folder(ShardId shard) {
  return absl::StrCat("log/", shard.value(), "/");
}

bool is_bundle_path(std::string_view path) {
  return path.starts_with("archive/") && !path.ends_with(".index");
}

std::optional<std::uint64_t> writer_of_bundle(std::string_view path) {
  return is_bundle_path(path) ? std::optional(leading_number(path.substr(path.find('/') + 1))) : std::nullopt;
}

std::string files_folder(ShardId shard) {
  return absl::StrCat("files/", shard.value(), "/");
}

std::string file_stem(const std::string& part) {
  return part.substr(0, part.find('.')) + ".";
}

std::uint64_t leading_number(std::string_view name) {
  constexpr std::uint64_t number_max = UINT64_MAX - 1;
  std::uint64_t number = 0;
  for (const char letter : name) {
    if (letter < '0' || letter > '9') break;
    const auto digit = static_cast<std::uint64_t>(letter - '0');
    if (number > (number_max - digit) / 10) return 0;
    number = number * 10 + digit;
  }
  return number;
}

}  // namespace chasqui::backup
