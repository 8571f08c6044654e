// Files that people are bringing: each under an id of its own, across broken lines and restarts, for a day.
//
//   uploads/ID.part   the bytes so far
//   uploads/ID.about  whose it is, where it goes, how large it will be, and once it is whole its hash
//
// Thread-safe. Whoever opens an upload takes it over: an old connection that still holds some of its bytes adds nothing
// more.
#pragma once

#include <cstdint>
#include <ctime>
#include <deque>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/base/ids.h"
#include "storage/blob_files.h"
#include "storage/partial_blob.h"

namespace chasqui::storage {

struct UploadAbout {
  UserId user;
  ConversationId conversation;
  std::uint64_t size_bytes = 0;
  std::string hash = {};  // empty: it is not whole yet
};

class Uploads {
 public:
  static constexpr std::int64_t kept_s = 24 * 3'600;  // after the last byte of one that is not whole

  // `blobs` outlives it: what is whole goes there.
  static absl::StatusOr<std::unique_ptr<Uploads>> open(std::string directory, const BlobFiles& blobs);

  // Its id: 32 hexadecimal digits that nobody can guess. ResourceExhausted: it would take the room that messages need.
  absl::StatusOr<std::string> begin(const UploadAbout& about, NodeId holder = NodeId());
  // The node named by the first eight digits of an ID, or none if `id` is malformed. Older IDs are entirely random.
  [[nodiscard]] static NodeId holder_of(const std::string& id);
  // NotFound: there is no such upload (any more).
  [[nodiscard]] absl::StatusOr<UploadAbout> about(const std::string& id) const;
  void remove(const std::string& id);
  std::uint64_t sweep(std::time_t now = std::time(nullptr));  // those at which nothing has come for a day

  // One that is being written.
  class Writing {
   public:
    [[nodiscard]] std::uint64_t offset() const;
    // Aborted: another request goes on with it. ResourceExhausted: messages need the room.
    absl::Status append(std::string_view bytes);
    absl::Status take_back();  // all that was appended here
    // The hash of what is whole now.
    absl::StatusOr<std::string> finish();

   private:
    friend class Uploads;
    struct Part {
      std::mutex mutex;
      std::unique_ptr<PartialBlob> blob;
      std::uint64_t turn = 0;  // of who writes
    };
    Writing(Uploads& uploads, std::string id, std::shared_ptr<Part> part);

    Uploads& uploads_;
    const std::string id_;
    const std::shared_ptr<Part> part_;
    std::uint64_t turn_ = 0;
    PartialBlob::Place begun_;
  };
  absl::StatusOr<std::shared_ptr<Writing>> write(const std::string& id);

 private:
  Uploads(std::string directory, const BlobFiles& blobs) : directory_(std::move(directory)), blobs_(blobs) {}
  [[nodiscard]] std::string path_of(const std::string& id) const { return directory_ + "/" + id; }
  absl::Status set_about(const std::string& id, const UploadAbout& about) const;

  const std::string directory_;
  const BlobFiles& blobs_;
  std::mutex mutex_;
  std::map<std::string, std::weak_ptr<Writing::Part>> open_;  // by id
  // The last ones that were written, so that after a broken line nothing is read again to know what it hashes to.
  std::deque<std::shared_ptr<Writing::Part>> recent_;
};

}  // namespace chasqui::storage
