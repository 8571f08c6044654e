#include "core/client/reactions.h"

#include <algorithm>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "core/base/bounds.h"
#include "core/client/utf8.h"

namespace chasqui::client {
namespace {

constexpr std::size_t word_bytes_max = 32;
constexpr char32_t joiner = 0x200d;
constexpr char32_t emoji_style = 0xfe0f;
constexpr char32_t text_style = 0xfe0e;
constexpr char32_t keycap = 0x20e3;

struct Range {
  char32_t first;
  char32_t last;
};

// Emoji=Yes and Emoji_Presentation=No (Unicode 14, emoji-data.txt), from U+0080 on: these need the selector.
constexpr Range letter_or_emoji[] = {
    {0xa9, 0xa9},       {0xae, 0xae},       {0x203c, 0x203c},   {0x2049, 0x2049},   {0x2122, 0x2122},
    {0x2139, 0x2139},   {0x2194, 0x2199},   {0x21a9, 0x21aa},   {0x2328, 0x2328},   {0x23cf, 0x23cf},
    {0x23ed, 0x23ef},   {0x23f1, 0x23f2},   {0x23f8, 0x23fa},   {0x24c2, 0x24c2},   {0x25aa, 0x25ab},
    {0x25b6, 0x25b6},   {0x25c0, 0x25c0},   {0x25fb, 0x25fc},   {0x2600, 0x2604},   {0x260e, 0x260e},
    {0x2611, 0x2611},   {0x2618, 0x2618},   {0x261d, 0x261d},   {0x2620, 0x2620},   {0x2622, 0x2623},
    {0x2626, 0x2626},   {0x262a, 0x262a},   {0x262e, 0x262f},   {0x2638, 0x263a},   {0x2640, 0x2640},
    {0x2642, 0x2642},   {0x265f, 0x2660},   {0x2663, 0x2663},   {0x2665, 0x2666},   {0x2668, 0x2668},
    {0x267b, 0x267b},   {0x267e, 0x267e},   {0x2692, 0x2692},   {0x2694, 0x2697},   {0x2699, 0x2699},
    {0x269b, 0x269c},   {0x26a0, 0x26a0},   {0x26a7, 0x26a7},   {0x26b0, 0x26b1},   {0x26c8, 0x26c8},
    {0x26cf, 0x26cf},   {0x26d1, 0x26d1},   {0x26d3, 0x26d3},   {0x26e9, 0x26e9},   {0x26f0, 0x26f1},
    {0x26f4, 0x26f4},   {0x26f7, 0x26f9},   {0x2702, 0x2702},   {0x2708, 0x2709},   {0x270c, 0x270d},
    {0x270f, 0x270f},   {0x2712, 0x2712},   {0x2714, 0x2714},   {0x2716, 0x2716},   {0x271d, 0x271d},
    {0x2721, 0x2721},   {0x2733, 0x2734},   {0x2744, 0x2744},   {0x2747, 0x2747},   {0x2763, 0x2764},
    {0x27a1, 0x27a1},   {0x2934, 0x2935},   {0x2b05, 0x2b07},   {0x3030, 0x3030},   {0x303d, 0x303d},
    {0x3297, 0x3297},   {0x3299, 0x3299},   {0x1f170, 0x1f171}, {0x1f17e, 0x1f17f}, {0x1f202, 0x1f202},
    {0x1f237, 0x1f237}, {0x1f321, 0x1f321}, {0x1f324, 0x1f32c}, {0x1f336, 0x1f336}, {0x1f37d, 0x1f37d},
    {0x1f396, 0x1f397}, {0x1f399, 0x1f39b}, {0x1f39e, 0x1f39f}, {0x1f3cb, 0x1f3ce}, {0x1f3d4, 0x1f3df},
    {0x1f3f3, 0x1f3f3}, {0x1f3f5, 0x1f3f5}, {0x1f3f7, 0x1f3f7}, {0x1f43f, 0x1f43f}, {0x1f441, 0x1f441},
    {0x1f4fd, 0x1f4fd}, {0x1f549, 0x1f54a}, {0x1f56f, 0x1f570}, {0x1f573, 0x1f579}, {0x1f587, 0x1f587},
    {0x1f58a, 0x1f58d}, {0x1f590, 0x1f590}, {0x1f5a5, 0x1f5a5}, {0x1f5a8, 0x1f5a8}, {0x1f5b1, 0x1f5b2},
    {0x1f5bc, 0x1f5bc}, {0x1f5c2, 0x1f5c4}, {0x1f5d1, 0x1f5d3}, {0x1f5dc, 0x1f5de}, {0x1f5e1, 0x1f5e1},
    {0x1f5e3, 0x1f5e3}, {0x1f5e8, 0x1f5e8}, {0x1f5ef, 0x1f5ef}, {0x1f5f3, 0x1f5f3}, {0x1f5fa, 0x1f5fa},
    {0x1f6cb, 0x1f6cb}, {0x1f6cd, 0x1f6cf}, {0x1f6e0, 0x1f6e5}, {0x1f6e9, 0x1f6e9}, {0x1f6f0, 0x1f6f0},
    {0x1f6f3, 0x1f6f3}};

bool is_in(char32_t sign, char32_t first, char32_t last) {
  return sign >= first && sign <= last;
}
bool needs_style(char32_t sign) {
  const auto* range = std::lower_bound(std::begin(letter_or_emoji), std::end(letter_or_emoji), sign,
                                       [](Range one, char32_t wanted) { return one.last < wanted; });
  return range != std::end(letter_or_emoji) && sign >= range->first;
}
bool is_picture(char32_t sign) {
  return needs_style(sign) || is_in(sign, 0x2300, 0x2bff) || is_in(sign, 0x1f000, 0x1faff);
}
bool is_skin_tone(char32_t sign) {
  return is_in(sign, 0x1f3fb, 0x1f3ff);
}
bool is_flag_letter(char32_t sign) {
  return is_in(sign, 0x1f1e6, 0x1f1ff);
}
bool is_tag(char32_t sign) {
  return is_in(sign, 0xe0020, 0xe007f);
}
bool is_key(char32_t sign) {
  return is_in(sign, U'0', U'9') || sign == U'#' || sign == U'*';
}

void append(char32_t sign, std::string& text) {
  const auto put = [&text](char32_t byte) { text.push_back(static_cast<char>(byte)); };
  if (sign < 0x80) return put(sign);
  if (sign < 0x800) {
    put(0xc0 | sign >> 6);
  } else {
    if (sign < 0x10000) {
      put(0xe0 | sign >> 12);
    } else {
      put(0xf0 | sign >> 18);
      put(0x80 | (sign >> 12 & 0x3f));
    }
    put(0x80 | (sign >> 6 & 0x3f));
  }
  put(0x80 | (sign & 0x3f));
}

// Its signs without selectors; none: it is not one emoji (UTS #51, ED-17).
std::vector<char32_t> signs_of(std::string_view typed) {
  std::vector<char32_t> signs;
  if (typed.size() > 4 * bounds::reaction_bytes_max) return signs;
  for (std::size_t at = 0; at < typed.size();) {
    const char32_t sign = next_sign(typed, at);
    if (sign != emoji_style && sign != text_style) signs.push_back(sign);
  }
  if (signs.size() == 2 &&
      (is_flag_letter(signs[0]) ? is_flag_letter(signs[1]) : is_key(signs[0]) && signs[1] == keycap))
    return signs;
  for (std::size_t i = 0; i < signs.size(); ++i) {  // pictures, with a joiner between them
    if (!is_picture(signs[i]) || is_flag_letter(signs[i])) return {};
    while (i + 1 < signs.size() && (is_skin_tone(signs[i + 1]) || is_tag(signs[i + 1]))) ++i;
    if (i + 1 == signs.size()) return signs;
    if (signs[++i] != joiner) return {};
  }
  return {};
}

}  // namespace

bool is_one_emoji(std::string_view typed) {
  return !signs_of(typed).empty();
}

std::string fold_emoji(std::string_view typed) {
  const std::vector<char32_t> signs = signs_of(typed);
  if (signs.empty()) return std::string(typed);
  std::string text;
  for (std::size_t i = 0; i < signs.size(); ++i) {
    append(signs[i], text);
    const bool is_toned = i + 1 < signs.size() && is_skin_tone(signs[i + 1]);
    if ((needs_style(signs[i]) && !is_toned) || is_key(signs[i])) append(emoji_style, text);
  }
  return text;
}

absl::StatusOr<std::string> to_reaction(std::string_view typed) {
  const absl::string_view bare = absl::StripAsciiWhitespace({typed.data(), typed.size()});
  const std::string text = fold_emoji({bare.data(), bare.size()});
  const std::size_t bytes_max = is_one_emoji(text) ? bounds::reaction_bytes_max : word_bytes_max;
  if (text.size() <= bytes_max) return text;
  return absl::InvalidArgumentError(absl::StrCat("a reaction must be one emoji or a word of at most ", word_bytes_max,
                                                 " bytes, but this one has ", text.size(),
                                                 ": send longer text as a reply"));
}

}  // namespace chasqui::client
