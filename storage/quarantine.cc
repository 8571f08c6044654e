#include "storage/quarantine.h"

#include <filesystem>

#include "absl/strings/escaping.h"
#include "storage/durable_file.h"
#include "storage/failure.h"
#include "storage/format.h"
#include "storage/suspect.h"

namespace chasqui::storage {
namespace {

absl::Status rename_durably(const std::string& from, const std::string& to) {
  std::error_code error;
  std::filesystem::rename(from, to, error);
  return error ? io_error("cannot rename", from, error.value()) : sync_directory(to + "/..");
}

}  // namespace

void mark_damaged(const std::string& directory, const absl::Status& reason) {
  write_file(directory, "DAMAGED", "").IgnoreError();
  mark_suspect(directory, reason);
}

std::string quarantine_path(const std::string& directory) {
  return directory + ".damaged";
}

bool can_quarantine(const std::string& directory) {
  std::error_code ignored;
  return std::filesystem::exists(directory + "/DAMAGED", ignored) && suspect_reason(directory) &&
         !std::filesystem::is_symlink(directory, ignored) && read_format(directory).ok() &&
         !quarantined_store(directory);
}

absl::Status quarantine(const std::string& directory) {
  std::error_code ignored;
  std::filesystem::remove(directory + "/BALLAST", ignored);
  return rename_durably(directory, quarantine_path(directory));
}

std::optional<std::string> quarantined_store(const std::string& directory) {
  const absl::StatusOr<Format> format = read_format(quarantine_path(directory));
  return format.ok() ? std::optional(format->store) : std::nullopt;
}

// The data goes before FORMAT, so that an interrupted erasure is found and repeated.
absl::Status erase_quarantined(const std::string& directory) {
  for (const char* part : {"/db", "/staging", ""}) {
    std::error_code error;
    std::filesystem::remove_all(quarantine_path(directory) + part, error);
    if (error) return io_error("cannot erase", quarantine_path(directory), error.value());
  }
  return absl::OkStatus();
}

absl::Status keep_quarantined(const std::string& directory) {
  const std::string id = quarantined_store(directory).value_or("");
  return rename_durably(quarantine_path(directory), directory + ".kept-" + absl::BytesToHexString(id.substr(0, 4)));
}

}  // namespace chasqui::storage
