#include "runtime/operations/store_layout.h"

#include <unistd.h>

#include <cerrno>
#include <filesystem>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "core/base/bounds.h"
#include "net/peer/peer_hello.h"
#include "runtime/base/status_macros.h"
#include "storage/durable_file.h"
#include "storage/failure.h"
#include "storage/quarantine.h"

namespace chasqui {
namespace {

constexpr char provisional_file[] = "PROVISIONAL";

// An inaccessible file is not absent, so that a permission error cannot make a store look new.
bool is_absent(const std::string& path) {
  return ::access(path.c_str(), F_OK) != 0 && errno == ENOENT;
}

bool was_never_opened(const std::string& store) {
  return is_absent(store + "/db") && is_absent(store + "/TAIL.0") && is_absent(store + "/TAIL.1");
}

std::string provisional_path(const std::string& data_dir) {
  return absl::StrCat(store_directory_in(data_dir, 0), "/", provisional_file);
}

}  // namespace

absl::Status check_not_incomplete(const std::string& data_dir) {
  const auto advice = storage::read_file(data_dir + "/" + incomplete_file, 4'096);
  return advice.ok() ? absl::FailedPreconditionError(*advice) : absl::OkStatus();
}

std::string store_directory_in(const std::string& data_dir, std::size_t place) {
  return data_dir + "/store" + (place == 0 ? "" : absl::StrCat("-", place + 1));
}

absl::StatusOr<std::optional<storage::Format>> find_stored_format(const std::string& data_dir) {
  absl::Status first_error;
  for (std::size_t place = 0; place < nodes_per_process_max; ++place) {
    const std::string store = store_directory_in(data_dir, place);
    for (const std::string& directory : {store, storage::quarantine_path(store)}) {
      const absl::StatusOr<storage::Format> format = storage::read_format(directory);
      const bool is_missing = absl::IsNotFound(format.status());
      if ((format.ok() || is_missing) && was_never_opened(directory)) continue;
      if (format.ok()) return std::optional(*format);
      first_error.Update(is_missing ? absl::DataLossError(absl::StrCat(
                                          directory, " has data but no FORMAT file: the store is incomplete. ",
                                          "Restore it, or use another --data-dir"))
                                    : format.status());
    }
  }
  CHASQUI_TRY(first_error);
  return std::optional<storage::Format>();
}

absl::Status create_stores(const std::string& data_dir, std::uint64_t count, storage::Format format) {
  for (std::size_t place = 0; place < count; ++place) {
    format.store = storage::random_store_id();
    CHASQUI_TRY(storage::make_directory(store_directory_in(data_dir, place)));
    CHASQUI_TRY(storage::write_format(store_directory_in(data_dir, place), format));
  }
  // A failed first start may have prepared more stores.
  for (std::size_t place = count; ::unlink((store_directory_in(data_dir, place) + "/FORMAT").c_str()) == 0; ++place)
    ::rmdir(store_directory_in(data_dir, place).c_str());
  return absl::OkStatus();
}

absl::Status check_stores_exist(const std::string& data_dir, std::uint64_t count) {
  for (std::size_t place = 0; place < count; ++place) {
    const std::string path = store_directory_in(data_dir, place) + "/FORMAT";
    if (!is_absent(path)) continue;
    return absl::DataLossError(absl::StrCat("this server divides its data among ", count, " stores, but ", path,
                                            " is missing: put the store back, or restore a backup"));
  }
  return absl::OkStatus();
}

namespace provisional {

absl::Status mark(const std::string& data_dir) {
  return storage::write_file(store_directory_in(data_dir, 0), provisional_file, "");
}

bool is_marked(const std::string& data_dir) {
  return ::access(provisional_path(data_dir).c_str(), F_OK) == 0;
}

absl::Status confirm(const std::string& data_dir) {
  const std::string path = provisional_path(data_dir);
  if (::unlink(path.c_str()) == 0) return storage::sync_directory(store_directory_in(data_dir, 0));
  return errno == ENOENT ? absl::OkStatus() : storage::io_error("cannot remove", path, errno);
}

absl::Status record_shards(const std::string& data_dir, ShardCount shards) {
  return storage::write_file(store_directory_in(data_dir, 0), provisional_file, absl::StrCat(shards.value, "\n"));
}

absl::StatusOr<std::optional<ShardCount>> erase_if_superseded(const std::string& data_dir) {
  ShardCount shards;
  const std::string recorded = storage::read_file(provisional_path(data_dir), 64).value_or("");
  if (!absl::SimpleAtoi(recorded, &shards.value) || shards.value == 0 || shards.value > bounds::shards_max)
    return std::optional<ShardCount>();
  for (std::size_t place = 0; place < nodes_per_process_max; ++place) {
    for (const char* name : {"/db", "/TAIL.0", "/TAIL.1"}) {
      const std::string path = store_directory_in(data_dir, place) + name;
      std::error_code error;
      std::filesystem::remove_all(path, error);
      if (error) return storage::io_error("cannot remove", path, error.value());
    }
  }
  return std::optional(shards);
}

}  // namespace provisional
}  // namespace chasqui
