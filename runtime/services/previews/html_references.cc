#include "runtime/services/previews/html_references.h"

#include <unicode/unistr.h>

#include <algorithm>
#include <charconv>
#include <map>

#include "absl/strings/ascii.h"
#include "absl/strings/str_split.h"
#include "core/base/text.h"

namespace chasqui::outbound {
namespace {

constexpr char kHtmlReferenceList[] =
#include "runtime/data/html_references/html_references.inc"
    ;
constexpr std::size_t kBareReferenceBytesMax = 6;  // of the names that need no semicolon

// Appends the character whose number starts `digits`, and returns the number of digits.
std::size_t append_numbered_character(std::string_view digits, int base, std::string& output) {
  if (digits.empty()) return 0;
  const char* const start = &digits.front();
  std::uint32_t code = 0;  // It stays 0 if the number overflows.
  const char* const end = std::from_chars(start, start + digits.size(), code, base).ptr;
  const bool is_character = code != 0 && code <= 0x10FFFF && (code < 0xD800 || code > 0xDFFF);
  if (end != start) icu::UnicodeString(static_cast<UChar32>(is_character ? code : 0xFFFD)).toUTF8String(output);
  return static_cast<std::size_t>(end - start);
}

// Returns false for an unknown name.
bool append_named_characters(std::string_view name, std::string& output) {
  static const auto by_name = [] {
    std::map<std::string_view, std::string_view> all;
    for (const absl::string_view line : absl::StrSplit(kHtmlReferenceList, '\n')) {
      const std::size_t space = line.find(' ');
      all.emplace(std_view(line.substr(0, space)), std_view(line.substr(space + 1)));
    }
    return all;
  }();
  const auto found = by_name.find(name);
  if (found == by_name.end()) return false;
  for (const absl::string_view code : absl::StrSplit(text(found->second), ' '))
    append_numbered_character(std_view(code), 10, output);
  return true;
}

// `rest` follows an ampersand. Returns the size of the reference that it starts with, or 0 if there is none.
std::size_t append_html_reference(std::string_view rest, HtmlContext context, std::string& output) {
  if (rest.starts_with('#')) {
    const bool is_hex = rest.starts_with("#x") || rest.starts_with("#X");
    const std::size_t start = is_hex ? 2 : 1;
    const std::size_t end = start + append_numbered_character(rest.substr(start), is_hex ? 16 : 10, output);
    if (end == start) return 0;
    return rest.substr(end).starts_with(';') ? end + 1 : end;
  }
  const auto word = static_cast<std::size_t>(std::ranges::find_if_not(rest, absl::ascii_isalnum) - rest.begin());
  const std::string_view after = rest.substr(word);
  if (after.starts_with(';') && append_named_characters(rest.substr(0, word + 1), output)) return word + 1;
  if (context == HtmlContext::Attribute)
    return !after.starts_with('=') && append_named_characters(rest.substr(0, word), output) ? word : 0;
  std::size_t size = std::min(word, kBareReferenceBytesMax);
  while (size > 0 && !append_named_characters(rest.substr(0, size), output)) --size;
  return size;
}

}  // namespace

std::string decode_html_references(std::string_view input, HtmlContext context) {
  std::string output;
  while (!input.empty()) {
    const char first = input.front();
    input.remove_prefix(1);
    const std::size_t size = first == '&' ? append_html_reference(input, context, output) : 0;
    if (size == 0) output += first;
    input.remove_prefix(size);
  }
  return output;
}

}  // namespace chasqui::outbound
