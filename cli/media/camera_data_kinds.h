// What camera_data.cc is made of: one function for each kind of file, and what they share.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "cli/media/camera_data.h"

namespace chasqui::cli {

using Cuts = std::vector<Cut>;

[[nodiscard]] absl::StatusOr<Cuts> cut_jpeg(std::string_view bytes);
[[nodiscard]] absl::StatusOr<Cuts> cut_png(std::string_view bytes);
[[nodiscard]] absl::StatusOr<Cuts> cut_webp(std::string_view bytes);
// HEIC, AVIF, MP4, MOV: made of boxes.
[[nodiscard]] absl::StatusOr<Cuts> cut_boxes(std::uint64_t size_bytes, const ReadAt& read, MediaInfo& info);
// WebM and MKV.
[[nodiscard]] Cuts cut_matroska(std::uint64_t size_bytes, const ReadAt& read, MediaInfo& info);

// Whether the bytes contain the name of a tag that can hold a location.
[[nodiscard]] bool has_location_tag(std::string_view bytes);
inline constexpr std::string_view subtitle_risk = "it has subtitles, in which drones and dashcams record coordinates";
inline constexpr std::string_view still_frame_risk = "its frames are photos that can have their own metadata";

// The number in `count` bytes, the most significant first; 0 if the bytes end before.
[[nodiscard]] inline std::uint64_t number_in(std::string_view bytes, std::uint64_t at, std::size_t count) {
  if (at > bytes.size() || bytes.size() - at < count) return 0;
  std::uint64_t number = 0;
  for (const char byte : bytes.substr(at, count)) number = number << 8 | static_cast<unsigned char>(byte);
  return number;
}
[[nodiscard]] std::string bytes_of(std::uint64_t number, std::size_t count);

template <std::size_t count>
[[nodiscard]] bool is_one_of(std::string_view name, const std::array<std::string_view, count>& names) {
  return std::find(names.begin(), names.end(), name) != names.end();
}
[[nodiscard]] inline absl::Status damaged_file() {
  return absl::FailedPreconditionError("the file is damaged");
}

// Exif data that say nothing but how the picture is turned (1 to 8).
[[nodiscard]] std::string exif_of(std::uint64_t orientation);
// Exif data with only the orientation and the Adobe RGB declaration of `exif`; empty if it has neither.
[[nodiscard]] std::string essential_exif(std::string_view exif);

}  // namespace chasqui::cli
