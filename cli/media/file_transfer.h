// Files to a server and from it, over HTTP (docs/reference/protocol.md, Files). Blocks.
//
// A broken line, or a server that is started again, costs what was under way: both directions go on where they stood,
// an upload after a restart of this program, too. What has arrived is compared with its hash.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "cli/media/outgoing_file.h"
#include "core/base/ids.h"
#include "core/base/now.h"
#include "core/client/client.h"
#include "net/client/failover.h"
#include "net/client/server_list.h"
#include "proto/client.pb.h"

namespace chasqui::cli {

class FileTransfer {
 public:
  using Progress = std::function<void(std::uint64_t done_bytes, std::uint64_t of_bytes)>;
  // `patience`: so long without any progress; then Unavailable. `is_stopped`: once it is true, by another thread, all
  // ends with Cancelled within a second or so.
  FileTransfer(net::ServerList servers, const client::Credentials& me, Duration patience,
               const std::atomic<bool>* is_stopped = nullptr);

  // `listener` is called every few seconds while no bytes move because the file is being stored, copied or hashed.
  void on_waiting(std::function<void()> listener) { on_waiting_ = std::move(listener); }

  // `memory`: a file that remembers what was begun, and what is whole until forget_upload().
  absl::StatusOr<client::Attachment> upload(const ConversationId& conversation, const OutgoingFile& file,
                                            const std::string& memory, const Progress& progress);
  // The same without its bytes: what the message `seq` of another conversation names.
  absl::Status copy(const ConversationId& from, Seq seq, const client::Attachment& file, const ConversationId& to);
  // What the message `seq` names, into a new file at `path`. DataLoss: other bytes came.
  absl::Status download(const ConversationId& conversation, Seq seq, const client::Attachment& file,
                        const std::string& path, const Progress& progress);

 private:
  struct Call;
  struct Reply;
  struct Upload;
  [[nodiscard]] Reply perform(const Call& call);
  // Ok: try again. Else that is the end.
  [[nodiscard]] absl::Status wait_after(const Reply& reply, bool is_recoverable = false);
  void has_moved() {
    moved_at_ = now();
    failures_ = 0;
    pending_since_.reset();
  }
  // Whether the server reports work on the file, and is within the time that it has announced. That counts as progress.
  [[nodiscard]] bool is_pending(const Reply& reply);
  [[nodiscard]] static MonoTime now();
  absl::Status begin(Upload& upload);
  absl::Status recover(Upload& upload, const Reply& reply, std::uint64_t chunk_bytes);

  absl::StatusOr<bool> go_on(Upload& upload, const Progress& progress);
  [[nodiscard]] bool is_stopped() const { return is_stopped_ != nullptr && *is_stopped_; }
  [[nodiscard]] bool upload_directly(Upload& upload, const Progress& progress);
  [[nodiscard]] bool finish_directly(const Upload& upload);
  // Returns true if it has added bytes to `target`, which has the first `offset`.
  [[nodiscard]] bool download_directly(const std::string& path, const client::Attachment& file, int target,
                                       std::uint64_t offset, const Progress& progress);

  net::Failover servers_;
  const std::string token_;
  const Duration patience_;
  const std::atomic<bool>* is_stopped_;
  MonoTime moved_at_;
  std::optional<MonoTime> pending_since_;
  std::function<void()> on_waiting_ = [] {};
  unsigned failures_ = 0;     // in a row
  bool tries_direct_ = true;  // until the object store has failed once
};

// What a message says of a file, but for its hash.
[[nodiscard]] client::Attachment describe_file(const OutgoingFile& file);

void forget_upload(const std::string& memory, const ConversationId& conversation, const std::string& hash);

}  // namespace chasqui::cli
