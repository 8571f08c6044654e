#include "cli/format/text_lines.h"

#include <string.h>

#include <algorithm>
#include <boost/locale/encoding_utf.hpp>

namespace chasqui::cli {
namespace {

constexpr std::size_t taken_bytes_max = 1024 * 1024;  // then what was taken is let go

}  // namespace

TextLines::~TextLines() {
  bytes_.resize(bytes_.capacity());
  ::explicit_bzero(bytes_.data(), bytes_.size());
}

// A mark says it. Without one NUL does, which no text holds: "h\0" begins UTF-16 for certain.
bool TextLines::find_encoding() {
  if (encoding_ != Encoding::Unknown) return true;
  const std::size_t needed = bytes_.starts_with('\xEF') ? 3 : 2;
  if (bytes_.size() < needed && !ended_) return false;
  const std::string_view bytes = bytes_;
  if (bytes.starts_with("\xEF\xBB\xBF")) {
    encoding_ = Encoding::Utf8;
    begin_ = 3;
    had_utf8_mark_ = true;
  } else if (bytes.starts_with("\xFF\xFE") || bytes.starts_with("\xFE\xFF")) {
    encoding_ = bytes[0] == '\xFF' ? Encoding::Utf16Little : Encoding::Utf16Big;
    begin_ = 2;
  } else if (bytes.size() >= 2 && (bytes[0] == '\0') != (bytes[1] == '\0')) {
    encoding_ = bytes[1] == '\0' ? Encoding::Utf16Little : Encoding::Utf16Big;
  } else {
    encoding_ = Encoding::Utf8;
  }
  return true;
}

std::size_t TextLines::find_end() const {
  if (encoding_ == Encoding::Utf8) {
    const std::size_t end = bytes_.find('\n', begin_ + searched_);
    return end == std::string::npos ? end : end - begin_;
  }
  const std::string_view newline =
      encoding_ == Encoding::Utf16Little ? std::string_view("\n\0", 2) : std::string_view("\0\n", 2);
  for (std::size_t at = searched_ & ~std::size_t{1}; begin_ + at + 2 <= bytes_.size(); at += 2) {
    if (std::string_view(bytes_).substr(begin_ + at, 2) == newline) return at;
  }
  return std::string::npos;
}

std::string TextLines::decode(std::string_view line) const {
  if (encoding_ == Encoding::Utf8) return std::string(line);
  const std::size_t low = encoding_ == Encoding::Utf16Little ? 0 : 1;
  std::u16string units;
  for (std::size_t i = 0; i + 1 < line.size(); i += 2) {
    const auto low_byte = static_cast<unsigned char>(line[i + low]);
    const auto high_byte = static_cast<unsigned char>(line[i + 1 - low]);
    units.push_back(static_cast<char16_t>(high_byte * 256U + low_byte));
  }
  try {
    if (line.size() % 2 == 0) return boost::locale::conv::utf_to_utf<char>(units, boost::locale::conv::stop);
  } catch (const boost::locale::conv::conversion_error&) {  // half a character
  }
  return "\xFF";
}

std::size_t TextLines::waiting_lines() const {
  const auto begin = bytes_.begin() + static_cast<std::ptrdiff_t>(begin_);
  const auto lines = static_cast<std::size_t>(std::count(begin, bytes_.end(), '\n'));
  return lines + (ended_ && begin != bytes_.end() && bytes_.back() != '\n' ? 1 : 0);
}

std::optional<TextLines::Line> TextLines::next() {
  if (!find_encoding()) return std::nullopt;
  const std::size_t newline_bytes = encoding_ == Encoding::Utf8 ? 1 : 2;
  const std::size_t end = find_end();
  if (end == std::string::npos) {
    searched_ = waiting_bytes();
    if (!ended_ || waiting_bytes() == 0) return std::nullopt;
  }
  const std::size_t size = end == std::string::npos ? waiting_bytes() : end;
  Line line{++number_, decode(std::string_view(bytes_).substr(begin_, size))};
  if (line.text.ends_with('\r')) line.text.pop_back();
  begin_ += end == std::string::npos ? size : size + newline_bytes;
  searched_ = 0;
  if (begin_ > taken_bytes_max || begin_ == bytes_.size()) {
    bytes_.erase(0, begin_);
    begin_ = 0;
  }
  return line;
}

void TextLines::cut_last(std::size_t bytes_max) {
  if (waiting_bytes() <= bytes_max || find_end() != std::string::npos) return;
  bytes_.resize(begin_ + bytes_max);
  searched_ = bytes_max;
}

}  // namespace chasqui::cli
