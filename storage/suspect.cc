#include "storage/suspect.h"

#include "absl/strings/str_cat.h"
#include "storage/durable_file.h"

namespace chasqui::storage {

void mark_suspect(const std::string& directory, const absl::Status& reason) {
  write_file(directory, "SUSPECT", absl::StrCat(std::string(reason.message()), "\n")).IgnoreError();
}

std::optional<std::string> suspect_reason(const std::string& directory) {
  auto reason = read_file(directory + "/SUSPECT", 65536);
  if (absl::IsNotFound(reason.status())) return std::nullopt;
  std::string why = reason.ok() ? *reason : std::string(reason.status().message());
  while (!why.empty() && why.back() == '\n') why.pop_back();
  return why;
}

absl::Status check_not_suspect(const std::string& directory) {
  const std::string path = absl::StrCat(directory, "/SUSPECT");
  const std::optional<std::string> why = suspect_reason(directory);
  if (!why) return absl::OkStatus();
  return absl::DataLossError(absl::StrCat(
      "the store in ", directory, " has failed before and may have lost acknowledged writes (", *why,
      "). Check the disk and make a copy of the directory. In a cluster, the other nodes have the acknowledged writes "
      "and continue without this node; a standalone server may have lost them. Then remove ",
      path,
      " to use the store as it is. In a cluster, it is safer to empty the store, start the node, and run `chasqui "
      "cluster replace` on another node"));
}

}  // namespace chasqui::storage
