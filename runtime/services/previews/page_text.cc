#include "runtime/services/previews/page_text.h"

#include <unicode/uchar.h>
#include <unicode/ucnv.h>
#include <unicode/unistr.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <utility>

#include "absl/strings/ascii.h"
#include "core/base/text.h"

namespace chasqui::outbound {
namespace {

// Pages that declare the first encoding often use the second, which extends it.
constexpr std::array<std::pair<const char*, const char*>, 5> kCharsetExtensions{{
    {"us-ascii", "windows-1252"},
    {"iso-8859-1", "windows-1252"},
    {"iso-8859-9", "windows-1254"},
    {"gb2312", "gb18030"},
    {"euc-kr", "windows-949"},
}};

// Only names from ICU's alias table may reach a converter, because ICU treats any other as a file name.
std::string canonical_charset(const std::string& label) {
  UErrorCode error = U_ZERO_ERROR;
  const char* name = ucnv_getAlias(label.c_str(), 0, &error);
  return name != nullptr ? name : "";
}

icu::UnicodeString to_unicode(std::string_view bytes, const char* charset) {
  return {bytes.data(), static_cast<std::int32_t>(bytes.size()), charset};
}

std::string to_utf8(const icu::UnicodeString& unicode) {
  std::string utf8;
  unicode.toUTF8String(utf8);
  return utf8;
}

// Tolerates a few malformed sequences, such as the last one of a truncated page.
bool is_mostly_utf8(std::string_view bytes) {
  const icu::UnicodeString unicode = to_unicode(bytes, "UTF-8");
  const std::u16string_view units(unicode.getBuffer(), static_cast<std::size_t>(unicode.length()));
  return 2 * std::ranges::count(units, u'\uFFFD') <= std::ranges::count_if(units, [](char16_t c) { return c >= 0x80; });
}

bool is_hidden_control(UChar32 c) {
  return u_charType(c) == U_CONTROL_CHAR || u_hasBinaryProperty(c, UCHAR_BIDI_CONTROL) || c == 0xFEFF;
}

}  // namespace

std::string charset_of_label(std::string_view label) {
  std::string name = canonical_charset(std::string(label));
  for (const auto& [declared, extension] : kCharsetExtensions) {
    if (name == canonical_charset(declared)) return extension;
  }
  return name;
}

std::string charset_of_content_type(std::string_view content_type) {
  constexpr std::string_view parameter = "charset";
  const std::size_t at = absl::AsciiStrToLower(std::string(content_type)).find(parameter);
  if (at == std::string::npos) return "";
  const std::string_view value = content_type.substr(at + parameter.size());
  return charset_of_label(value.substr(0, value.find(';')));  // ICU ignores the equals sign, quotes and spaces.
}

std::string decode_page(std::string_view bytes, const std::string& charset) {
  const char* name = charset.c_str();
  if (bytes.starts_with("\xEF\xBB\xBF")) {
    bytes.remove_prefix(3);
    name = "UTF-8";
  } else if (bytes.starts_with("\xFF\xFE") || bytes.starts_with("\xFE\xFF")) {
    name = "UTF-16";
  } else if (charset.empty()) {
    name = is_mostly_utf8(bytes) ? "UTF-8" : "windows-1252";
  }
  std::string page = to_utf8(to_unicode(bytes, name));
  std::erase(page, '\0');
  return page;
}

std::string single_line(std::string_view utf8, std::size_t bytes_max) {
  constexpr std::string_view ellipsis = "…";
  const icu::UnicodeString input = to_unicode(utf8, "UTF-8");
  std::string line;
  bool needs_space = false;
  for (std::int32_t i = 0; i < input.length(); i = input.moveIndex32(i, 1)) {
    UChar32 c = input.char32At(i);
    // In HTML, references such as &#151; mean characters of Windows-1252.
    if (c >= 0x80 && c < 0xA0) c = to_unicode(std::string(1, static_cast<char>(c)), "windows-1252").char32At(0);
    if (u_isUWhiteSpace(c)) {
      needs_space = !line.empty();
    } else if (!is_hidden_control(c)) {
      if (std::exchange(needs_space, false)) line += ' ';
      line += to_utf8(icu::UnicodeString(c));
      if (line.size() > bytes_max) return std::string(utf8_prefix(line, bytes_max - ellipsis.size())).append(ellipsis);
    }
  }
  return line;
}

}  // namespace chasqui::outbound
