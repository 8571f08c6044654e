#include "runtime/media/file_store.h"

#include <chrono>
#include <filesystem>

#include "absl/strings/escaping.h"
#include "core/base/text.h"
#include "net/clock.h"
#include "runtime/base/logging.h"

namespace chasqui {

std::shared_ptr<const storage::BlobReader> FileStore::read(const std::string& hash) const {
  const auto reader = blobs->read(hash);
  if (reader.ok()) return *reader;
  if (absl::IsDataLoss(reader.status())) discard_damaged(hash);
  return objects ? objects->reader(hash) : nullptr;
}

bool FileStore::is_arriving(const std::string& hash) const {
  namespace fs = std::filesystem;
  const std::string name = absl::BytesToHexString(hash);
  const auto recently = fs::file_time_type::clock::now() - std::chrono::seconds(20);
  std::error_code error;
  for (fs::directory_iterator part(pulled, error); !error && part != fs::directory_iterator(); part.increment(error)) {
    const bool is_of_file = part->path().filename().string().starts_with(name);
    if (is_of_file && part->file_size(error) > 0 && part->last_write_time(error) > recently) return true;
  }
  return false;
}

// A full disk has its own warning. An upload may have expired, or another request may have taken it over.
bool FileStore::check_write(const absl::Status& outcome) const {
  const bool is_fault =
      !outcome.ok() && !absl::IsResourceExhausted(outcome) && !absl::IsNotFound(outcome) && !absl::IsAborted(outcome);
  if (is_fault && health != nullptr && health->record(Dependency::Attachments, outcome, mono_now()))
    logging::log(logging::Level::Warn, "cannot write a file", {{"reason", std_view(outcome.message())}});
  return outcome.ok();
}

void FileStore::discard_damaged(const std::string& hash) const {
  logging::log(logging::Level::Warn, "a file is damaged and will be fetched from another node",
               {{"file", absl::BytesToHexString(hash)}});
  blobs->set_aside(hash);
}

}  // namespace chasqui
