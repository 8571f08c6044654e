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
    Sign{4, "ftypheic"sv, "image/heic"},
    Sign{4, "ftypM4A"sv, "audio/mp4"},
    Sign{4, "ftypqt"sv, "video/quicktime"},
    Sign{4, "ftyp"sv, "video/mp4"},
    Sign{0, "\x1a\x45\xdf\xa3"sv, "video/webm"},
    Sign{0, "OggS"sv, "audio/ogg"},
    Sign{0, "ID3"sv, "audio/mpeg"},
    Sign{0, "\xff\xfb"sv, "audio/mpeg"},
    Sign{0, "\xff\xf3"sv, "audio/mpeg"},
    Sign{0, "fLaC"sv, "audio/flac"},
    Sign{8, "WAVE"sv, "audio/wav"},
};

}  // namespace

std::string_view shown_type(std::string_view first_bytes) {
  for (const Sign& sign : signs) {
    if (first_bytes.size() >= sign.at && first_bytes.substr(sign.at, sign.bytes.size()) == sign.bytes) return sign.type;
  }
  return {};
}

}  // namespace chasqui
