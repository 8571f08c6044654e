#include "runtime/services/bots/emoji_codes.h"

#include <algorithm>
#include <map>

#include "absl/strings/ascii.h"
#include "absl/strings/str_split.h"
#include "core/base/text.h"

namespace chasqui::outbound {
namespace {

constexpr char kEmojiList[] =
#include "runtime/data/emoji_codes/emoji_codes.inc"
    ;

// Returns an empty string for an unknown name.
std::string_view emoji_named(std::string_view name) {
  static const auto by_name = [] {
    std::map<std::string_view, std::string_view> all;
    for (const absl::string_view line : absl::StrSplit(kEmojiList, '\n')) {
      const std::size_t space = line.find(' ');
      all.emplace(std_view(line.substr(0, space)), std_view(line.substr(space + 1)));
    }
    return all;
  }();
  const auto found = by_name.find(name);
  return found == by_name.end() ? std::string_view() : found->second;
}

// The size of the code span or the rest of a web address at the start of `rest`, or else 1.
std::size_t verbatim_bytes(std::string_view rest) {
  if (rest.starts_with("://")) return std::min(rest.size(), rest.find_first_of(" \t\n|>"));
  if (!rest.starts_with('`')) return 1;
  const std::string_view fence = rest.starts_with("```") ? "```" : "`";
  const std::size_t close = rest.find(fence, fence.size());
  return close == std::string_view::npos ? 1 : close + fence.size();
}

}  // namespace

std::string replace_emoji_codes(std::string_view input) {
  constexpr std::string_view variation_selector = "\xEF\xB8\x8F";
  std::string output;
  while (!input.empty()) {
    const char before = output.empty() ? ' ' : output.back();
    const bool may_open =
        input.front() == ':' && before != ':' && !absl::ascii_isalnum(static_cast<unsigned char>(before));
    const std::size_t close = may_open ? input.find(':', 1) : std::string_view::npos;
    const std::string_view emoji = close == std::string_view::npos ? "" : emoji_named(input.substr(1, close - 1));
    if (emoji.empty()) {
      const std::size_t bytes = verbatim_bytes(input);
      output += input.substr(0, bytes);
      input.remove_prefix(bytes);
      continue;
    }
    // A skin tone takes the place of the previous emoji's variation selector.
    if (input.starts_with(":skin-tone-") && output.ends_with(variation_selector))
      output.resize(output.size() - variation_selector.size());
    output += emoji;
    input.remove_prefix(close + 1);
  }
  return output;
}

}  // namespace chasqui::outbound
