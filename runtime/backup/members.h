// What a backup records about the processes that have written it: where they ran, and with which shared settings.
#pragma once

#include <string>
#include <vector>

#include "core/backup/succession.h"
#include "runtime/backup/repository.h"
#include "runtime/config/config.h"

namespace chasqui::backup {

// `backup create --to` has no stream, so it stores a format::StreamHead with only its time and member at this path.
inline constexpr char creator_path[] = "creator";

// This machine's host name, and the absolute path of `data_dir`.
[[nodiscard]] format::Member place_of_directory(const std::string& data_dir);
[[nodiscard]] format::Member describe_member(const Config& config);

// Returns each node's newest intact head.
[[nodiscard]] absl::StatusOr<NewestHeads> read_newest_heads(const Repository& history);
// The same for all histories that can be opened with the key of `root`.
[[nodiscard]] absl::StatusOr<std::vector<format::StreamHead>> read_all_heads(const Repository& root);

}  // namespace chasqui::backup
