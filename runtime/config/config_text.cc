#include "runtime/config/config_text.h"

#include <algorithm>
#include <array>
#include <boost/locale/encoding_utf.hpp>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/text.h"

namespace chasqui {

namespace {

constexpr std::size_t config_file_bytes_max = 4 << 20;
constexpr std::size_t key_parts_max = 16;  // the TOML parser recurses for each part, without a limit

// From UTF-16 with the given first byte of each unit; a mark at the beginning is taken off.
std::string from_utf16(std::string_view bytes, bool is_big_endian) {
  std::u16string units;
  for (std::size_t i = 0; i + 1 < bytes.size(); i += 2) {
    const auto low = static_cast<unsigned char>(bytes[is_big_endian ? i + 1 : i]);
    const auto high = static_cast<unsigned char>(bytes[is_big_endian ? i : i + 1]);
    units.push_back(static_cast<char16_t>(high << 8 | low));
  }
  return boost::locale::conv::utf_to_utf<char>(units);
}

// UTF-16 marks itself, or shows by its first character, which is ASCII in any TOML.
std::string decoded(std::string_view bytes) {
  if (bytes.starts_with("\xff\xfe") || (bytes.size() > 1 && bytes[0] != 0 && bytes[1] == 0)) {
    return from_utf16(bytes, false);
  }
  if (bytes.starts_with("\xfe\xff") || (bytes.size() > 1 && bytes[0] == 0 && bytes[1] != 0)) {
    return from_utf16(bytes, true);
  }
  return std::string(bytes);
}

std::string with_line_feeds(std::string_view text) {
  std::string out;
  out.reserve(text.size());
  for (std::size_t i = 0; i < text.size(); i++) {
    if (text[i] != '\r') {
      out += text[i];
    } else if (i + 1 == text.size() || text[i + 1] != '\n') {
      out += '\n';
    }
  }
  return out;
}

// Goes through the text once and knows what of it stands in quotes.
class Cleaner {
 public:
  Cleaner(std::string_view text, std::string_view name) : rest_(text), name_(name) {}

  absl::StatusOr<std::string> clean() {
    while (!rest_.empty()) {
      if (absl::Status status = quote_.empty() ? step_outside() : step_inside(); !status.ok()) {
        return status;
      }
    }
    return std::move(out_);
  }

 private:
  absl::Status wrong(std::string_view what) const {
    return absl::InvalidArgumentError(absl::StrCat(text(name_), ":", line_, ": ", text(what)));
  }

  void take(std::size_t bytes) {
    out_ += rest_.substr(0, bytes);
    line_ += rest_[0] == '\n' ? 1U : 0U;
    rest_.remove_prefix(bytes);
  }

  absl::Status step_outside() {
    typographic_ = {};
    if (rest_[0] == '#') {
      rest_.remove_prefix(std::min(rest_.find('\n'), rest_.size()));
      return absl::OkStatus();
    }
    for (const std::string_view quote : {"\"\"\"", "'''", "\"", "'"}) {
      if (rest_.starts_with(quote)) {
        quote_ = quote;
        take(quote.size());
        return absl::OkStatus();
      }
    }
    constexpr std::array<std::string_view, 8> spaces = {"\u00a0", "\u2002", "\u2003", "\u2007",
                                                        "\u2009", "\u200a", "\u202f", "\u3000"};
    constexpr std::array<std::string_view, 3> nothings = {"\ufeff", "\u200b", "\u2060"};
    for (const std::string_view space : spaces) {
      if (rest_.starts_with(space)) {
        out_ += ' ';
        rest_.remove_prefix(space.size());
        return absl::OkStatus();
      }
    }
    for (const std::string_view nothing : nothings) {
      if (rest_.starts_with(nothing)) {
        rest_.remove_prefix(nothing.size());
        return absl::OkStatus();
      }
    }
    if (const std::string_view quote = typographic_quote(); !quote.empty()) {
      return wrong_quote(quote);
    }
    if (rest_[0] == '\n' || rest_[0] == ',' || rest_[0] == '=') key_parts_ = 1;
    if (rest_[0] == '.' && ++key_parts_ > key_parts_max) {
      return wrong(absl::StrCat("a key has more than ", key_parts_max,
                                " parts: remove the extra dots, or put a value in quotes"));
    }
    return take_character();
  }

  absl::Status step_inside() {
    const bool is_one_line = quote_.size() == 1;
    if (is_one_line && rest_[0] == '\n') {
      quote_ = {};  // it has no end, says the parser, unless we know why
      return typographic_.empty() ? absl::OkStatus() : wrong_quote(typographic_);
    }
    if (rest_.starts_with(quote_)) {
      take(std::exchange(quote_, {}).size());
      return absl::OkStatus();
    }
    if (rest_[0] == '\\' && quote_[0] == '"' && rest_.size() > 1 && rest_[1] != '\n') {
      take(1);
    } else if (const std::string_view quote = typographic_quote(); !quote.empty()) {
      typographic_ = quote;
    }
    return take_character();
  }

  [[nodiscard]] std::string_view typographic_quote() const {
    constexpr std::array<std::string_view, 10> quotes = {"\u201c", "\u201d", "\u201e", "\u201f", "\u2018",
                                                         "\u2019", "\u201a", "\u201b", "\u00ab", "\u00bb"};
    for (const std::string_view quote : quotes) {
      if (rest_.starts_with(quote)) {
        return quote;
      }
    }
    return {};
  }

  absl::Status wrong_quote(std::string_view quote) const {
    return wrong(absl::StrCat(text(quote), " is a typographic quote: replace it with a plain \""));
  }

  absl::Status take_character() {
    if (rest_[0] == 0) {
      return wrong("found a NUL byte: the file is not a text file, or is incomplete");
    }
    const char* after = rest_.data();
    const auto point = boost::locale::utf::utf_traits<char>::decode(after, rest_.data() + rest_.size());
    if (point == boost::locale::utf::illegal || point == boost::locale::utf::incomplete) {
      return wrong("invalid UTF-8: save the file with UTF-8 encoding");
    }
    take(static_cast<std::size_t>(after - rest_.data()));
    return absl::OkStatus();
  }

  std::string_view rest_;
  std::string_view name_;
  std::string_view quote_;        // that the string began with; empty: outside
  std::string_view typographic_;  // seen in that string
  std::string out_;
  std::size_t line_ = 1;
  std::size_t key_parts_ = 1;
};

}  // namespace

absl::StatusOr<std::string> read_config_file(const std::string& path) {
  const std::unique_ptr<std::FILE, decltype(&std::fclose)> file(std::fopen(path.c_str(), "re"), std::fclose);
  std::string content(config_file_bytes_max + 1, '\0');
  const std::size_t bytes = file ? std::fread(content.data(), 1, content.size(), file.get()) : 0;
  if (!file || std::ferror(file.get()) != 0) {
    const int why = errno;
    return absl::InvalidArgumentError(
        why == EISDIR
            ? absl::StrCat("the configuration ", path, " is a folder: pass the path of the TOML file to --config")
            : absl::StrCat("cannot read the configuration ", path, ": ", std::strerror(why)));
  }
  if (bytes > config_file_bytes_max) {
    return absl::InvalidArgumentError(absl::StrCat("the configuration ", path, " is over ", config_file_bytes_max,
                                                   " bytes: check that --config points to the right file"));
  }
  content.resize(bytes);
  return content;
}

absl::StatusOr<std::string> clean_config_text(std::string_view bytes, std::string_view name) {
  return Cleaner(with_line_feeds(decoded(bytes)), name).clean();
}

}  // namespace chasqui
