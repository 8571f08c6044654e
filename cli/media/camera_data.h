// What pictures and films say beside what they show: where and when they were taken, with what, by whom, and second
// pictures that no one sees. Found, so that it need not be sent (outgoing_file.h).
//
// No picture is encoded anew: parts of the file are left out or made blank. Colour profile and orientation stay. Of
// JPEG, PNG and WebP only what is known to be needed is kept; HEIF, AVIF, MP4, MOV and WebM keep their length, since
// they name places in themselves by number. Any other file is left alone.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"

namespace chasqui::cli {

// In the place of `size_bytes` bytes from `at` on goes `instead`; if it is blank, as many zeros.
struct Cut {
  std::uint64_t at = 0;
  std::uint64_t size_bytes = 0;
  std::string instead = {};
  bool is_blank = false;
};

// Up to `count` bytes from `at` on; fewer only at the end of the file.
using ReadAt = std::function<std::string(std::uint64_t at, std::size_t count)>;

// In order, apart, and within the file. FailedPrecondition: there may be such data, and it cannot be taken out; the
// message says why, as the end of a sentence.
[[nodiscard]] absl::StatusOr<std::vector<Cut>> find_camera_data(std::uint64_t size_bytes, const ReadAt& read);

struct MediaInfo {
  std::string type;  // detected from the content; empty if unknown
  std::string risk;  // why a location may remain after the cuts, as the end of a sentence; empty if none can
};
// The same, and describes the file in `info`.
[[nodiscard]] absl::StatusOr<std::vector<Cut>> find_camera_data(std::uint64_t size_bytes, const ReadAt& read,
                                                                MediaInfo& info);

// The bytes after those cuts.
[[nodiscard]] std::string without(std::string_view bytes, const std::vector<Cut>& cuts);

}  // namespace chasqui::cli
