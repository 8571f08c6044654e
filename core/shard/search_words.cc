#include "core/shard/search_words.h"

#include <algorithm>
#include <bit>
#include <cstdint>
#include <utility>

#include "absl/strings/ascii.h"
#include "core/base/check.h"
#include "core/shard/access.h"
#include "proto/client.pb.h"

namespace chasqui::shard {
namespace {

// The base letters of U+00C0 to U+017F.
constexpr std::string_view latin_bases =
    "aaaaaaaceeeeiiiidnooooo ouuuuytsaaaaaaaceeeeiiiidnooooo ouuuuytyaaaaaaccccccccddddeeeeeeeeeegggg"
    "gggghhhhiiiiiiiiiiiijjkkkllllllllllnnnnnnnnnoooooooorrrrrrssssssssttttttuuuuuuuuuuuuwwyyyzzzzzzs";

std::string_view take_character(std::string_view& text) {
  CHASQUI_ASSERT(!text.empty(), "a character is taken from remaining text");
  const int length = std::clamp(std::countl_one(static_cast<std::uint8_t>(text[0])), 1, 4);
  const std::string_view encoded = text.substr(0, static_cast<std::size_t>(length));
  text.remove_prefix(encoded.size());
  return encoded;
}

// Returns a space for a separator, and nothing for a character that is ignored.
std::string fold_character(std::string_view encoded) {
  std::uint32_t point = static_cast<std::uint8_t>(encoded[0]) & (0xFFU >> encoded.size());
  for (const char byte : encoded.substr(1)) point = point << 6 | (static_cast<std::uint8_t>(byte) & 0x3FU);
  const auto within = [&point](std::uint32_t first, std::uint32_t last) { return first <= point && point <= last; };
  if (within(0xFF01, 0xFF5E)) point -= 0xFEE0;  // full-width ASCII
  if (point < 0xC0) {
    const auto ascii = static_cast<unsigned char>(point);
    return {absl::ascii_isalnum(ascii) ? absl::ascii_tolower(ascii) : ' '};
  }
  if (point == 0xDF) return "ss";
  if (point < 0x180) return {latin_bases[point - 0xC0]};
  if (within(0x300, 0x36F) || within(0x64B, 0x652) || point == 0xFEFF) return {};  // combining marks, and the BOM
  if (within(0x2000, 0x206F) || point == 0x3000) return " ";
  if (!within(0x391, 0x3AB) && !within(0x400, 0x42F)) return std::string(encoded);
  point += within(0x400, 0x40F) ? 0x50U : 0x20U;
  return {static_cast<char>(0xC0 | point >> 6), static_cast<char>(0x80 | (point & 0x3F))};
}

}  // namespace

std::set<std::string> search_words(std::string_view text) {
  constexpr std::size_t words_max = 8;
  constexpr std::size_t word_bytes_max = 48;
  std::set<std::string> words;
  std::string word;
  while (!text.empty() && words.size() < words_max) {
    const std::string folded = fold_character(take_character(text));
    if (folded != " " && word.size() < word_bytes_max) word += folded;
    if ((folded == " " || text.empty()) && !word.empty()) words.insert(std::exchange(word, {}));
  }
  return words;
}

std::string without_accents(std::string_view text) {
  std::string plain;
  while (!text.empty()) {
    const std::string_view encoded = take_character(text);
    plain += encoded.size() == 1 ? std::string(encoded) : fold_character(encoded);
  }
  return plain;
}

std::set<std::string> indexed_words(const state::Account& account) {
  if (is_embedded(account)) return {};
  std::set<std::string> words = search_words(account.handle());
  if (account.profile() == client::EVERYONE) words.merge(search_words(account.name()));
  return words;
}

}  // namespace chasqui::shard
