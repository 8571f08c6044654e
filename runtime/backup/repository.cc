#include "runtime/backup/repository.h"

#include <algorithm>
#include <charconv>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/base/keys.h"
#include "core/base/text.h"

namespace chasqui::backup {

std::optional<FileRef> FileRef::of(const Row& row) {
  if (row.key.size() < 3 || row.key[2] != 'B') return std::nullopt;  // most rows need no parsing
  const std::optional<keys::Parsed> key = keys::parse(row.key);
  state::Blob blob;
  if (!key || !blob.ParseFromString(row.value)) return std::nullopt;
  return FileRef{key->shard, blob.stored_index(), key->hash, blob.size_bytes()};
}

std::string SegmentName::path(ShardId shard) const {
  return absl::StrCat("log/", shard.value(), "/", first, "-", last, is_gap ? ".gap" : "");
}

std::string history_name(HistoryEpoch epoch, const std::string& cluster) {
  return absl::StrCat(epoch.value(), "-", absl::BytesToHexString(cluster));
}

std::string manifest_path(std::uint64_t backup, ShardId shard) {
  return absl::StrCat("shards/", backup, "/", shard.value());
}

std::string chunk_path(std::uint64_t backup, ShardId shard, const std::string& attempt, std::uint64_t chunk) {
  return absl::StrCat("rows/", backup, "/", shard.value(), "-", attempt, "-", chunk);
}

std::string files_folder(ShardId shard) {
  return absl::StrCat("files/", shard.value(), "/");
}

std::uint64_t leading_number(std::string_view name) {
  std::uint64_t number = 0;
  std::from_chars(name.data(), name.data() + name.size(), number);
  return number;
}

absl::StatusOr<Repository> Repository::open_history(const std::string& name) const {
  CHASQUI_TRY(get("histories/" + name).status());
  Repository history = *this;
  history.prefix_ = name + "/";
  return history;
}

absl::StatusOr<Repository> Repository::open_or_create_history(const std::string& name) const {
  CHASQUI_ASSIGN(names, histories());
  if (!std::ranges::binary_search(names, name)) CHASQUI_TRY(put("histories/" + name, ""));
  return open_history(name);
}

absl::Status Repository::put(const std::string& path, std::string_view content) const {
  return destination_->put(prefix_ + path, seal(prefix_ + path, content, key_));
}

absl::StatusOr<std::string> Repository::get(const std::string& path) const {
  absl::StatusOr<std::string> object = destination_->get(prefix_ + path);
  if (absl::IsNotFound(object.status())) return damaged(path, "is missing");
  CHASQUI_TRY(object.status());
  return unseal(prefix_ + path, *std::move(object), key_);
}

absl::StatusOr<std::vector<SegmentName>> Repository::segments(ShardId shard) const {
  const std::string folder = absl::StrCat("log/", shard.value(), "/");
  CHASQUI_ASSIGN(names, list(folder));
  std::vector<SegmentName> found;
  for (const std::string& name : names) {
    const SegmentName segment{leading_number(name), leading_number(name.substr(name.find('-') + 1)),
                              name.ends_with(".gap")};
    if (segment.first > 0 && segment.first <= segment.last && segment.last < UINT64_MAX &&
        segment.path(shard) == folder + name)
      found.push_back(segment);
  }
  std::ranges::sort(found, {}, &SegmentName::first);
  return found;
}

std::string Repository::file_name(const FileRef& file) const {
  // The plain hash would reveal whether an encrypted backup contains a known file.
  const std::string id = key_ ? std::string(view(blake2b_256(view(*key_), file.hash))) : file.hash;
  return absl::StrCat(file.stored_index, "-", absl::BytesToHexString(id.substr(0, 16)));
}

absl::Status Repository::damaged(const std::string& path, std::string_view how) const {
  return absl::DataLossError(absl::StrCat("the backup file ", prefix_, path, " ", text(how)));
}

}  // namespace chasqui::backup
