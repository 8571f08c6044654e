#include "cli/media/camera_data.h"

#include <algorithm>

#include "absl/status/status.h"
#include "cli/media/camera_data_kinds.h"
#include "net/http/file_type.h"

namespace chasqui::cli {
namespace {

constexpr std::uint64_t picture_bytes_max = 512ULL << 20;  // of those that are read whole

// A file that only begins like a picture has nothing to hide.
bool may_tell(std::string_view bytes) {
  const auto says = [bytes](std::string_view word) { return bytes.find(word) != std::string_view::npos; };
  return says("Exif") || says("eXIf") || says("EXIF") || says("ns.adobe.com") || says("Photoshop");
}

}  // namespace

absl::StatusOr<Cuts> find_camera_data(std::uint64_t size_bytes, const ReadAt& read) {
  const std::string first = read(0, file_type_bytes);
  const std::string_view type = shown_type(first);
  const bool has_boxes =
      type == "image/heic" || type == "image/avif" || type == "video/mp4" || type == "video/quicktime";
  if (has_boxes) return cut_boxes(size_bytes, read);
  auto* const cut = type == "image/jpeg"   ? &cut_jpeg
                    : type == "image/png"  ? &cut_png
                    : type == "image/webp" ? &cut_webp
                                           : nullptr;
  if (cut == nullptr) return Cuts();
  if (size_bytes > picture_bytes_max) return absl::FailedPreconditionError("the file is larger than 512 MiB");
  const std::string bytes = read(0, size_bytes);
  absl::StatusOr<Cuts> cuts = cut(bytes);
  if (!cuts.ok() && !may_tell(bytes)) return Cuts();
  return cuts;
}

std::string without(std::string_view bytes, const Cuts& cuts) {
  std::string left;
  std::uint64_t at = 0;
  for (const Cut& cut : cuts) {
    left += bytes.substr(at, cut.at - at);
    left += cut.is_blank ? std::string(cut.size_bytes, '\0') : cut.instead;
    at = cut.at + cut.size_bytes;
  }
  return left += bytes.substr(at);
}

std::string bytes_of(std::uint64_t number, std::size_t count) {
  std::string bytes(count, '\0');
  for (std::size_t i = count; i > 0; --i, number >>= 8) bytes[i - 1] = static_cast<char>(number & 0xFF);
  return bytes;
}

// A TIFF header, and one directory with one entry: tag 0x0112, one number of 16 bits.
std::string exif_of(std::uint64_t orientation) {
  return "MM" + bytes_of(42, 2) + bytes_of(8, 4) + bytes_of(1, 2) + bytes_of(0x0112, 2) + bytes_of(3, 2) +
         bytes_of(1, 4) + bytes_of(orientation, 2) + bytes_of(0, 2) + bytes_of(0, 4);
}

std::uint64_t orientation_in(std::string_view exif) {
  const bool is_little = exif.substr(0, 2) == "II";
  const auto number = [&](std::uint64_t at, std::size_t count) {
    if (!is_little) return number_in(exif, at, count);
    std::string turned(exif.substr(std::min<std::uint64_t>(at, exif.size()), count));
    std::reverse(turned.begin(), turned.end());
    return number_in(turned, 0, count);
  };
  const std::uint64_t directory = number(4, 4);
  const std::uint64_t entries = number(directory, 2);
  for (std::uint64_t i = 0; i < entries; ++i) {
    const std::uint64_t entry = directory + 2 + i * 12;
    if (number(entry, 2) != 0x0112) continue;
    const std::uint64_t orientation = number(entry + 8, 2);
    return orientation >= 1 && orientation <= 8 ? orientation : 1;
  }
  return 1;
}

}  // namespace chasqui::cli
