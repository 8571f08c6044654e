#include "runtime/media/file_store.h"

#include "absl/strings/escaping.h"
#include "runtime/base/logging.h"

namespace chasqui {

std::shared_ptr<const storage::BlobReader> FileStore::read(const std::string& hash) const {
  const auto reader = blobs->read(hash);
  if (reader.ok()) return *reader;
  if (absl::IsDataLoss(reader.status())) discard_damaged(hash);
  return objects ? objects->reader(hash) : nullptr;
}

void FileStore::discard_damaged(const std::string& hash) const {
  logging::log(logging::Level::Warn, "a file is damaged and will be fetched from another node",
               {{"file", absl::BytesToHexString(hash)}});
  blobs->set_aside(hash);
}

}  // namespace chasqui
