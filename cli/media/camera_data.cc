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

// For formats that are not cleaned.
std::string risk_of_other_format(std::string_view first, std::string_view type, std::uint64_t size_bytes,
                                 const ReadAt& read) {
  using namespace std::string_view_literals;
  // TIFF and the RAW formats, JPEG XL, JPEG 2000, Photoshop, ASF, FLV and MPEG program streams.
  constexpr std::array signatures{"II*\0"sv,
                                  "MM\0*"sv,
                                  "II+\0"sv,
                                  "MM\0+"sv,
                                  "IIRO\x08"sv,
                                  "IIRS\x08"sv,
                                  "MMOR\0"sv,
                                  "IIU\0"sv,
                                  "FUJIFILMCCD"sv,
                                  "\0\0\0\x0cJXL "sv,
                                  "\0\0\0\x0cjP  "sv,
                                  "8BPS\0"sv,
                                  "\x30\x26\xb2\x75"sv,
                                  "FLV\x01"sv,
                                  "\0\0\x01\xba"sv};
  const auto has_at = [first](std::size_t offset, std::string_view bytes) {
    return first.size() >= offset && first.substr(offset).starts_with(bytes);
  };
  const bool is_avi = has_at(0, "RIFF") && has_at(8, "AVI ");
  const bool is_transport_stream = (has_at(0, "G@") && read(188, 1) == "G") || (has_at(4, "G@") && read(196, 1) == "G");
  if (is_avi || is_transport_stream ||
      std::any_of(signatures.begin(), signatures.end(), [&](auto each) { return has_at(0, each); })) {
    return "metadata removal does not support its format";
  }
  if (type.empty()) return "";
  constexpr std::size_t tag_bytes = 1 << 20;  // GIF and audio files have their tags at either end
  const bool is_tagged = has_location_tag(read(0, tag_bytes)) ||
                         (size_bytes > tag_bytes && has_location_tag(read(size_bytes - tag_bytes, tag_bytes)));
  return is_tagged ? "it has a location tag, and metadata removal does not support its format" : "";
}

class ExifReader {
 public:
  explicit ExifReader(std::string_view exif) : exif_(exif) {}

  [[nodiscard]] std::uint64_t number(std::uint64_t offset, std::size_t count) const {
    std::string bytes(exif_.substr(std::min<std::uint64_t>(offset, exif_.size()), count));
    if (exif_.starts_with("II")) std::reverse(bytes.begin(), bytes.end());
    return number_in(bytes, 0, count);
  }
  // The offset of a tag's value in the directory whose offset is stored at `pointer`; the end if it is absent.
  [[nodiscard]] std::uint64_t find(std::uint64_t pointer, std::uint64_t tag) const {
    const std::uint64_t directory = number(pointer, 4);
    const std::uint64_t entries = directory == 0 ? 0 : number(directory, 2);
    for (std::uint64_t i = 0, entry = directory + 2; i < entries && entry + 10 <= exif_.size(); ++i, entry += 12) {
      if (number(entry, 2) == tag) return entry + 8;
    }
    return exif_.size();
  }

 private:
  std::string_view exif_;
};

}  // namespace

bool has_location_tag(std::string_view bytes) {
  using namespace std::string_view_literals;
  constexpr std::array names{"location"sv, "LOCATION"sv, "Location"sv, "Latitude"sv,
                             "\xa9xyz"sv,  "loci\0"sv,   "Exif\0\0"sv};
  return std::any_of(names.begin(), names.end(),
                     [bytes](auto name) { return bytes.find(name) != std::string_view::npos; });
}

absl::StatusOr<Cuts> find_camera_data(std::uint64_t size_bytes, const ReadAt& read) {
  MediaInfo ignored;
  return find_camera_data(size_bytes, read, ignored);
}

absl::StatusOr<Cuts> find_camera_data(std::uint64_t size_bytes, const ReadAt& read, MediaInfo& info) {
  const std::string first = read(0, file_type_bytes);
  const std::string_view type = shown_type(first);
  info = {std::string(type), ""};
  if (type == "video/webm") return cut_matroska(size_bytes, read, info);
  if (type.starts_with("image/hei") || type == "image/avif" || type.ends_with("/mp4") || type == "video/quicktime") {
    absl::StatusOr<Cuts> cuts = cut_boxes(size_bytes, read, info);
    if (cuts.ok() || (type != "audio/mp4" && first.compare(4, 4, "ftyp") == 0)) return cuts;
    info.risk =
        std::string(cuts.status().message());  // released versions send these formats, so they only get a warning
    return Cuts();
  }
  auto* const cut = type == "image/jpeg"   ? &cut_jpeg
                    : type == "image/png"  ? &cut_png
                    : type == "image/webp" ? &cut_webp
                                           : nullptr;
  if (cut == nullptr) {
    info.risk = risk_of_other_format(first, type, size_bytes, read);
    return Cuts();
  }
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

// Cameras declare Adobe RGB without a profile: the color space is "uncalibrated" and the interoperability index is
// "R03".
std::string essential_exif(std::string_view exif) {
  constexpr std::uint64_t orientation_tag = 0x0112;
  constexpr std::uint64_t exif_directory_tag = 0x8769;
  constexpr std::uint64_t color_space_tag = 0xA001;
  constexpr std::uint64_t interop_directory_tag = 0xA005;
  constexpr std::uint64_t interop_index_tag = 1;
  const ExifReader reader(exif);
  std::uint64_t orientation = reader.number(reader.find(4, orientation_tag), 2);
  if (orientation < 1 || orientation > 8) orientation = 1;
  const std::uint64_t interop = reader.find(reader.find(4, exif_directory_tag), interop_directory_tag);
  if (exif.substr(reader.find(interop, interop_index_tag), 3) != "R03")
    return orientation == 1 ? "" : exif_of(orientation);

  const auto entry = [](std::uint64_t tag, std::uint64_t type, std::uint64_t count, std::string value) {
    value.resize(4);
    return bytes_of(tag, 2) + bytes_of(type, 2) + bytes_of(count, 4) + value;
  };
  const auto directory = [](const std::string& entries) {
    return bytes_of(entries.size() / 12, 2) + entries + bytes_of(0, 4);
  };
  // The directories start at offsets 8, 38 and 68. Types 2, 3 and 4 are ASCII, SHORT and LONG.
  return "MM" + bytes_of(42, 2) + bytes_of(8, 4) +
         directory(entry(orientation_tag, 3, 1, bytes_of(orientation, 2)) +
                   entry(exif_directory_tag, 4, 1, bytes_of(38, 4))) +
         directory(entry(color_space_tag, 3, 1, bytes_of(0xFFFF, 2)) +
                   entry(interop_directory_tag, 4, 1, bytes_of(68, 4))) +
         directory(entry(interop_index_tag, 2, 4, "R03"));
}

}  // namespace chasqui::cli
