#include "net/http/file_type.h"

#include <array>
#include <cstddef>

namespace chasqui {
namespace {

struct Sign {
  std::size_t at;
  std::string_view bytes;
  std::string_view type;
};

using namespace std::string_view_literals;

// Never text, HTML, SVG or PDF: these can hold programs.
constexpr std::array signs{
    Sign{0, "\xff\xd8\xff"sv, "image/jpeg"},
    Sign{0, "\x89PNG\r\n\x1a\n"sv, "image/png"},
    Sign{0, "GIF87a"sv, "image/gif"},
    Sign{0, "GIF89a"sv, "image/gif"},
    Sign{8, "WEBP"sv, "image/webp"},
    Sign{4, "ftypavif"sv, "image/avif"},
    Sign{4, "ftypavis"sv, "image/avif"},
    Sign{4, "ftyphei"sv, "image/heic"},  // heic, heix, heim, heis
    Sign{4, "ftyphev"sv, "image/heic"},  // image sequences
    Sign{4, "ftypmif"sv, "image/heif"},
    Sign{4, "ftypmsf1"sv, "image/heif"},
    Sign{4, "ftypM4B"sv, "audio/mp4"},
    Sign{4, "ftypM4A"sv, "audio/mp4"},
    Sign{4, "ftypqt"sv, "video/quicktime"},
    Sign{4, "ftyp"sv, "video/mp4"},
    // Older QuickTime files have no ftyp box.
    Sign{4, "moov"sv, "video/quicktime"},
    Sign{4, "mdat"sv, "video/quicktime"},
    Sign{4, "wide"sv, "video/quicktime"},
    Sign{4, "free"sv, "video/quicktime"},
    Sign{4, "skip"sv, "video/quicktime"},
    Sign{0, "\x1a\x45\xdf\xa3"sv, "video/webm"},
    Sign{0, "OggS"sv, "audio/ogg"},
    Sign{0, "ID3"sv, "audio/mpeg"},
    Sign{0, "\xff\xfb"sv, "audio/mpeg"},
    Sign{0, "\xff\xf3"sv, "audio/mpeg"},
    Sign{0, "fLaC"sv, "audio/flac"},
    Sign{8, "WAVE"sv, "audio/wav"},
};

// A signature made of letters can also occur in a text file, so the bytes around it must fit too.
bool has_valid_context(const Sign& sign, std::string_view bytes) {
  if (sign.at == 8) return bytes.starts_with("RIFF");
  if (sign.at == 4) return bytes[0] == '\0' || (sign.bytes == "mdat" && bytes.find('\0') != std::string_view::npos);
  return sign.bytes != "ID3" || (bytes.size() > 3 && static_cast<unsigned char>(bytes[3]) < '\t');
}

}  // namespace

std::string_view shown_type(std::string_view first_bytes) {
  for (const Sign& sign : signs) {
    if (first_bytes.size() >= sign.at && first_bytes.substr(sign.at, sign.bytes.size()) == sign.bytes &&
        has_valid_context(sign, first_bytes))
      return sign.type;
  }
  return {};
}

}  // namespace chasqui
