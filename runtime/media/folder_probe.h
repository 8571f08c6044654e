// Finds out whether a process can store attachments, without waiting for an upload to fail.
#pragma once

#include "absl/status/status.h"
#include "runtime/media/file_store.h"

namespace chasqui {

// Checks that all attachment folders exist and are writable. With `is_thorough`, it also writes and syncs a file in the
// folder of uploads and in that of attachments. A full disk counts as success, because it has its own warning.
[[nodiscard]] absl::Status probe_folders(const FileStore& files, bool is_thorough);

}  // namespace chasqui
