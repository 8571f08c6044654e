#include "runtime/backup/file_uploads.h"

#include <algorithm>
#include <set>

#include "runtime/backup/writer.h"

namespace chasqui::backup {

Result FileUploads::put(const PutFiles& operation, const Upload& upload, std::chrono::nanoseconds patience) {
  std::unique_lock lock(mutex_);
  for (const PutFiles::File& file : operation.files) {
    const auto run = [this, file, upload] {
      const absl::Status status = upload(file);
      const std::lock_guard done(mutex_);
      uploads_[file.ref] = status;
      finished_.notify_all();
    };
    if (!uploads_.contains(file.ref) && workers_.submit(run)) uploads_[file.ref];
  }
  auto waited_for = operation.files.begin();
  finished_.wait_for(lock, patience, [&] {
    const auto is_running = [this](const PutFiles::File& file) {
      const auto found = uploads_.find(file.ref);
      return found != uploads_.end() && !found->second;
    };
    waited_for = std::find_if(waited_for, operation.files.end(), is_running);
    return is_stopped_ || waited_for == operation.files.end();
  });

  Result result;
  std::set<ShardId> stalled;
  for (const PutFiles::File& file : operation.files) {
    const auto found = uploads_.find(file.ref);
    const bool has_ended = found != uploads_.end() && found->second;
    const absl::Status status = has_ended ? *found->second : absl::OkStatus();
    if (status.ok()) {
      result.files.push_back(has_ended ? FileState::Stored : FileState::Pending);
    } else if (is_unreadable_file(status)) {
      result.files.push_back(FileState::Unreadable);
      result.file_error = status.message().empty() ? status.ToString() : std::string(status.message());
    } else {
      result.files.push_back(FileState::NotHere);
      if (!absl::IsNotFound(status)) result.status.Update(status);
    }
    if (result.files.back() != FileState::Stored) stalled.insert(file.ref.shard);
  }
  // A success is remembered only while its entry waits behind another file. Later, a request for it means that the
  // destination has lost something.
  std::set<FileRef> requested;
  std::set<ShardId> shards;
  for (const PutFiles::File& file : operation.files) {
    requested.insert(file.ref);
    shards.insert(file.ref.shard);
  }
  std::erase_if(uploads_, [&](const auto& known) {
    const auto& [file, status] = known;
    if (!status) return false;
    if (!shards.contains(file.shard)) return uploads_.size() > 2 * waiting_max;  // its shard is in another bundle
    return !status->ok() || !result.status.ok() || !requested.contains(file) || !stalled.contains(file.shard);
  });
  return result;
}

void FileUploads::stop() {
  {
    const std::lock_guard lock(mutex_);
    is_stopped_ = true;
    finished_.notify_all();
  }
  workers_.stop();
}

}  // namespace chasqui::backup
