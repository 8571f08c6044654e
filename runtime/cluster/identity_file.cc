#include "runtime/cluster/identity_file.h"

#include <sys/stat.h>

#include <fstream>

#include "absl/strings/str_cat.h"
#include "core/base/digest.h"
#include "net/peer/checked_message.h"
#include "runtime/base/status_macros.h"
#include "storage/durable_file.h"
#include "storage/format.h"

namespace chasqui {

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

std::uint64_t seat_of(const std::string& data_dir) {
  std::string boot;
  std::ifstream("/proc/sys/kernel/random/boot_id") >> boot;
  struct stat info{};
  // A random seat is safe. It only makes each start wait for the leases of the previous one.
  if (boot.empty() || ::stat(data_dir.c_str(), &info) != 0) boot = storage::random_store_id();
  return xxh3_64(absl::StrCat(boot, " ", info.st_dev, " ", info.st_ino)) | 1;
}

}  // namespace chasqui
