#include "runtime/cluster/identity_file.h"

#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <filesystem>
#include <fstream>

#include "absl/strings/str_cat.h"
#include "core/base/digest.h"
#include "net/clock.h"
#include "net/peer/checked_message.h"
#include "runtime/base/status_macros.h"
#include "storage/durable_file.h"
#include "storage/format.h"

namespace chasqui {
namespace {

std::uint64_t place_hash(const std::string& data_dir) {
  const DirectoryPlace place = directory_place(data_dir);
  return xxh3_64(absl::StrCat(place.host, " ", place.path));
}

}  // namespace

absl::StatusOr<identity::Record> read_identity(const std::string& data_dir) {
  const std::string path = data_dir + "/IDENTITY";
  CHASQUI_ASSIGN(bytes, storage::read_file(path, 1 << 16));
  identity::Record record;
  if (parse_with_checksum(bytes, record) && identity::is_valid(record.identity())) return record;
  return absl::DataLossError(path + " is damaged");
}

absl::Status write_identity(const std::string& data_dir, const identity::Record& record) {
  return storage::write_file(data_dir, "IDENTITY", with_checksum(record));
}

absl::Status write_rebuilt_identity(const std::string& data_dir, ProcessId process, identity::Record record) {
  CHASQUI_ASSIGN(format, storage::read_format(data_dir + "/store"));
  identity::Identity::Store& store = *record.mutable_identity()->add_stores();
  store.set_process(process.value());
  store.set_id(format.store);
  return write_identity(data_dir, record);
}

DirectoryPlace directory_place(const std::string& data_dir) {
  std::array<char, 256> host{};
  const bool has_host = ::gethostname(host.data(), host.size() - 1) == 0;
  // Symbolic links stay unresolved, because the target of one may be the disk that is missing.
  std::error_code ignored;
  return {has_host ? host.data() : "",
          (std::filesystem::absolute(data_dir, ignored) / "").lexically_normal().parent_path().string()};
}

identity::Seat seat_of(const std::string& data_dir) {
  std::string boot;
  std::ifstream("/proc/sys/kernel/random/boot_id") >> boot;
  struct stat info{};
  // A random seat is safe. It only makes a start after a crash wait for the earlier leases.
  if (boot.empty() || ::stat(data_dir.c_str(), &info) != 0) boot = storage::random_store_id();
  const std::uint64_t current = xxh3_64(absl::StrCat(boot, " ", info.st_dev, " ", info.st_ino)) | 1;
  identity::Stop stop;
  const bool has_stopped = parse_with_checksum(storage::read_file(data_dir + "/STOPPED", 256).value_or(""), stop);
  if (!has_stopped || stop.place() != place_hash(data_dir)) return {current};
  return {current, stop.seat(), stop.time_ms()};
}

absl::Status release_seat(const std::string& data_dir, const identity::Seat& seat) {
  identity::Stop stop;
  stop.set_seat(seat.current);
  stop.set_time_ms(now().wall.ms);
  stop.set_place(place_hash(data_dir));
  return storage::write_file(data_dir, "STOPPED", with_checksum(stop));
}

}  // namespace chasqui
