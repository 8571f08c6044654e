// WebM and MKV are trees of EBML elements, each with an ID, a size and content. The index refers to byte offsets, so
// tags are overwritten with a Void element of the same length.
#include <bit>
#include <optional>

#include "cli/media/camera_data_kinds.h"

namespace chasqui::cli {
namespace {

constexpr std::uint64_t segment_id = 0x18538067;
constexpr std::uint64_t tracks_id = 0x1654AE6B;
constexpr std::uint64_t track_id = 0xAE;
constexpr std::uint64_t codec_id = 0x86;
constexpr std::uint64_t tags_id = 0x1254C367;
constexpr std::uint64_t attachments_id = 0x1941A469;

struct Element {
  std::uint64_t id = 0;
  std::size_t header_bytes = 0;
  std::optional<std::uint64_t> content_bytes;  // live recordings leave it unknown
};

std::optional<Element> parse_element(std::string_view bytes) {
  const auto width_at = [bytes](std::size_t offset) {
    return static_cast<std::size_t>(std::countl_zero(static_cast<std::uint8_t>(number_in(bytes, offset, 1)))) + 1;
  };
  const std::size_t id_bytes = width_at(0);
  const std::size_t length_bytes = width_at(id_bytes);
  if (id_bytes > 4 || length_bytes > 8 || id_bytes + length_bytes > bytes.size()) return std::nullopt;
  const std::uint64_t mask = (std::uint64_t{1} << (7 * length_bytes)) - 1;
  const std::uint64_t length = number_in(bytes, id_bytes, length_bytes) & mask;
  return Element{number_in(bytes, 0, id_bytes), id_bytes + length_bytes,
                 length == mask ? std::nullopt : std::optional(length)};
}

void overwrite_with_void(std::uint64_t offset, std::uint64_t size_bytes, Cuts& cuts) {
  constexpr std::uint64_t header_bytes = 9;  // the ID and an 8-byte size
  if (size_bytes <= header_bytes) return;    // too short to hold a tag
  cuts.push_back({offset, header_bytes, "\xEC\x01" + bytes_of(size_bytes - header_bytes, 7)});
  cuts.push_back({offset + header_bytes, size_bytes - header_bytes, {}, true});
}

}  // namespace

Cuts cut_matroska(std::uint64_t size_bytes, const ReadAt& read, MediaInfo& info) {
  Cuts cuts;
  bool has_video = false;
  bool has_audio = false;
  for (std::uint64_t offset = 0; offset < size_bytes;) {
    const std::optional<Element> element = parse_element(read(offset, 12));
    if (!element) {
      if (size_bytes - offset > 12) info.risk = "the file is damaged";
      break;
    }
    const std::uint64_t content = offset + element->header_bytes;
    const bool descends = element->id == segment_id || element->id == tracks_id || element->id == track_id;
    const std::uint64_t end = descends ? content : std::min(size_bytes, content + element->content_bytes.value_or(0));
    if (element->id == tags_id) overwrite_with_void(offset, element->content_bytes ? end - offset : 0, cuts);
    if (element->id == tags_id && !element->content_bytes) info.risk = "the file is damaged";
    if (element->id == attachments_id) info.risk = "it has embedded files";
    if (element->id == codec_id) {
      const std::string codec = read(content, 7);
      has_video = has_video || codec.starts_with("V_");
      has_audio = has_audio || codec.starts_with("A_");
      if (codec.starts_with("S_") || codec.starts_with("D_")) info.risk = subtitle_risk;
      if (codec == "V_MJPEG") info.risk = still_frame_risk;
    }
    offset = end;
  }
  if (has_audio && !has_video) info.type = "audio/webm";
  return cuts;
}

}  // namespace chasqui::cli
