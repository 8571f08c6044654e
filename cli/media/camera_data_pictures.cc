// JPEG, PNG and WebP: each is a row of parts with a name and a length; those that a picture needs are kept.
#include <algorithm>
#include <array>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "cli/media/camera_data_kinds.h"

namespace chasqui::cli {
namespace {

using namespace std::string_view_literals;

// ---------------------------------------------------------------------------------------------------------------- JPEG

constexpr std::string_view jpeg_exif = "Exif\0\0"sv;
constexpr std::uint64_t start_of_scan = 0xDA;
constexpr std::uint64_t end_of_image = 0xD9;

// TEM, and the restarts within a scan: nothing belongs to them.
bool stands_alone(std::uint64_t marker) {
  return marker == 0x01 || (marker >= 0xD0 && marker <= 0xD7);
}

bool is_kept(std::uint64_t marker, std::string_view said) {
  if (marker == 0xE0) return said.starts_with("JFIF\0"sv);
  if (marker == 0xE2) return said.starts_with("ICC_PROFILE\0"sv);
  if (marker == 0xEE) return said.starts_with("Adobe");  // how colours are stored
  return marker < 0xE0 || marker > 0xFE;                 // the others are of applications, comments or reserved
}

// Where the next marker's 0xFF stands; the end if there is none.
std::size_t end_of_scan(std::string_view bytes, std::size_t at) {
  for (;; at += 2) {
    at = bytes.find('\xFF', at);
    if (at == std::string_view::npos || at + 1 >= bytes.size()) return bytes.size();
    const std::uint64_t next = number_in(bytes, at + 1, 1);
    if (next == 0xFF) {
      --at;  // the first of several
    } else if (next != 0 && !stands_alone(next)) {
      return at;
    }
  }
}

}  // namespace

absl::StatusOr<Cuts> cut_jpeg(std::string_view bytes) {
  Cuts cuts;
  bool has_exif = false;
  for (std::size_t at = 2; at < bytes.size();) {
    const std::size_t begin = at;
    if (bytes[at] != '\xFF') return damaged_file();
    at = std::min(bytes.find_first_not_of('\xFF', at), bytes.size());
    const std::uint64_t marker = number_in(bytes, at++, 1);
    if (stands_alone(marker)) continue;
    if (marker == end_of_image) {  // what follows is no part of the picture that is shown
      if (at < bytes.size()) cuts.push_back({at, bytes.size() - at});
      break;
    }
    const std::uint64_t length = number_in(bytes, at, 2);
    if (length < 2 || length > bytes.size() - std::min(at, bytes.size())) return damaged_file();
    const std::string_view said = bytes.substr(at + 2, length - 2);
    at += length;
    if (marker == start_of_scan) at = end_of_scan(bytes, at);
    if (is_kept(marker, said)) continue;
    Cut cut{begin, at - begin};
    if (marker == 0xE1 && said.starts_with(jpeg_exif) && !has_exif) {
      has_exif = true;
      const std::string exif = std::string(jpeg_exif) + essential_exif(said.substr(jpeg_exif.size()));
      if (exif != jpeg_exif) cut.instead = "\xFF\xE1" + bytes_of(exif.size() + 2, 2) + exif;
    }
    cuts.push_back(std::move(cut));
  }
  return cuts;
}

// ----------------------------------------------------------------------------------------------------------------- PNG

namespace {

// Beside those whose name begins with a capital, without which a picture cannot be shown: colours, and how it moves.
constexpr std::array png_kept{"tRNS"sv, "cHRM"sv, "gAMA"sv, "iCCP"sv, "sBIT"sv, "sRGB"sv, "cICP"sv, "mDCV"sv,
                              "cLLI"sv, "bKGD"sv, "hIST"sv, "pHYs"sv, "sPLT"sv, "acTL"sv, "fcTL"sv, "fdAT"sv};

std::uint64_t crc32(std::string_view bytes) {
  std::uint32_t crc = ~0U;
  for (const char byte : bytes) {
    crc ^= static_cast<unsigned char>(byte);
    for (int bit = 0; bit < 8; ++bit) crc = crc >> 1 ^ ((crc & 1) != 0 ? 0xEDB88320U : 0);
  }
  return crc ^ ~0U;
}

std::string png_part(const std::string& name, const std::string& said) {
  return bytes_of(said.size(), 4) + name + said + bytes_of(crc32(name + said), 4);
}

}  // namespace

absl::StatusOr<Cuts> cut_png(std::string_view bytes) {
  Cuts cuts;
  bool has_exif = false;
  for (std::size_t at = 8; at < bytes.size();) {
    const std::uint64_t length = number_in(bytes, at, 4);
    const std::string_view name = bytes.substr(std::min(at + 4, bytes.size()), 4);
    if (name.size() < 4 || bytes.size() - at < 12 + length) return damaged_file();
    const std::string_view said = bytes.substr(at + 8, length);
    const std::size_t begin = at;
    at += 12 + length;
    if (name == "IEND") {  // a picture that was cropped in place may have its other part behind it
      if (at < bytes.size()) cuts.push_back({at, bytes.size() - at});
      break;
    }
    const bool is_needed = name[0] >= 'A' && name[0] <= 'Z';
    if (is_needed || is_one_of(name, png_kept)) continue;
    Cut cut{begin, at - begin};
    if (name == "eXIf" && !has_exif) {
      has_exif = true;
      if (const std::string exif = essential_exif(said); !exif.empty()) cut.instead = png_part("eXIf", exif);
    }
    cuts.push_back(std::move(cut));
  }
  return cuts;
}

// ---------------------------------------------------------------------------------------------------------------- WebP

namespace {

constexpr std::array webp_kept{"VP8 "sv, "VP8L"sv, "VP8X"sv, "ALPH"sv, "ANIM"sv, "ANMF"sv, "ICCP"sv};
constexpr std::uint64_t webp_has_exif = 0x08;  // flags of VP8X
constexpr std::uint64_t webp_has_xmp = 0x04;

std::string little(std::uint64_t number) {
  std::string bytes = bytes_of(number, 4);
  std::reverse(bytes.begin(), bytes.end());
  return bytes;
}

std::uint64_t little_in(std::string_view bytes, std::size_t at) {
  std::string turned(bytes.substr(std::min(at, bytes.size()), 4));
  std::reverse(turned.begin(), turned.end());
  return number_in(turned, 0, 4);
}

}  // namespace

absl::StatusOr<Cuts> cut_webp(std::string_view bytes) {
  const std::uint64_t end = little_in(bytes, 4) + 8;
  if (end > bytes.size() || end < 12) return damaged_file();
  Cuts cuts;
  std::size_t flags_at = 0;
  bool has_exif = false;
  for (std::size_t at = 12; at < end;) {
    const std::uint64_t length = little_in(bytes, at + 4);
    if (end - at < 8 || end - at - 8 < length) return damaged_file();
    const std::string_view name = bytes.substr(at, 4);
    std::string_view said = bytes.substr(at + 8, length);
    const std::size_t begin = at;
    at = std::min(at + 8 + length + length % 2, end);
    if (name == "VP8X" && length > 0) flags_at = begin + 8;
    if (is_one_of(name, webp_kept)) continue;
    Cut cut{begin, at - begin};
    if (name == "EXIF" && !has_exif) {
      if (said.starts_with(jpeg_exif)) said.remove_prefix(jpeg_exif.size());
      const std::string exif = essential_exif(said);
      has_exif = !exif.empty();
      if (has_exif) cut.instead = "EXIF" + little(exif.size()) + exif;
    }
    cuts.push_back(std::move(cut));
  }
  if (end < bytes.size()) cuts.push_back({end, bytes.size() - end});
  if (cuts.empty()) return cuts;
  std::uint64_t size = bytes.size();
  for (const Cut& cut : cuts) size = size - cut.size_bytes + cut.instead.size();
  if (flags_at != 0) {
    const std::uint64_t flags = number_in(bytes, flags_at, 1) & ~(webp_has_exif | webp_has_xmp);
    cuts.push_back({flags_at, 1, bytes_of(has_exif ? flags | webp_has_exif : flags, 1)});
  }
  cuts.push_back({4, 4, little(size - 8)});
  std::sort(cuts.begin(), cuts.end(), [](const Cut& a, const Cut& b) { return a.at < b.at; });
  return cuts;
}

}  // namespace chasqui::cli
