// A file as it is sent: all of its bytes, or without what it says of the camera and the place (camera_data.h).
//
// The same file gives the same bytes each time: so an upload goes on after a restart. Nothing is copied to the disk.
#pragma once

#include <atomic>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/home/file.h"
#include "cli/media/camera_data.h"

namespace chasqui::cli {

class OutgoingFile {
 public:
  // FailedPrecondition: what it says of the camera cannot be taken out. An error of usage: it is empty, or no file.
  static absl::StatusOr<OutgoingFile> open(const std::string& path, bool is_unchanged);

  [[nodiscard]] const std::string& path() const { return path_; }
  [[nodiscard]] int descriptor() const { return file_.get(); }  // of the file as it is
  [[nodiscard]] std::uint64_t size_bytes() const { return size_bytes_; }
  [[nodiscard]] const MediaInfo& info() const { return info_; }
  // The warning to show before the file is sent; empty if there is none.
  [[nodiscard]] std::string location_warning() const;
  // `count` bytes into `to`, from `at` on; fewer only at the end.
  [[nodiscard]] absl::StatusOr<std::size_t> read(std::uint64_t at, char* to, std::size_t count) const;

 private:
  // Bytes that are sent from `at` on: from `source_at` of the file, unless they stand here or are blank.
  struct Part {
    std::uint64_t at = 0;
    std::uint64_t size_bytes = 0;
    std::uint64_t source_at = 0;
    std::string instead = {};
    bool is_blank = false;
  };
  void add(Part part);

  std::string path_;
  Descriptor file_;
  MediaInfo info_;
  std::uint64_t size_bytes_ = 0;
  std::vector<Part> parts_;  // in order, none empty
};

// BLAKE2b-256 of its bytes. Cancelled: `is_stopped` became true meanwhile.
[[nodiscard]] absl::StatusOr<std::string> hash_of(const OutgoingFile& file,
                                                  const std::atomic<bool>* is_stopped = nullptr);

}  // namespace chasqui::cli
