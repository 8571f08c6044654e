#include "core/api/accounts/suggested_handle.h"

#include <algorithm>
#include <cstddef>
#include <string_view>

#include "absl/strings/ascii.h"
#include "absl/strings/str_replace.h"
#include "core/shard/embedded.h"
#include "core/shard/search_words.h"

namespace chasqui::api {
namespace {

// Adds the Vietnamese and Romanian letters, which the directory's stored index does not fold.
std::string in_basic_latin(std::string_view text) {
  constexpr std::string_view vietnamese_bases =  // of U+1EA0 to U+1EF9
      "aaaaaaaaaaaaaaaaaaaaaaaaeeeeeeeeeeeeeeeeiiiioooooooooooooooooooooooouuuuuuuuuuuuuuyyyyyyyy";
  std::string plain = absl::StrReplaceAll(shard::without_accents(text), {{"\u01a0", "o"},
                                                                         {"\u01a1", "o"},
                                                                         {"\u01af", "u"},
                                                                         {"\u01b0", "u"},
                                                                         {"\u0218", "s"},
                                                                         {"\u0219", "s"},
                                                                         {"\u021a", "t"},
                                                                         {"\u021b", "t"}});
  for (std::size_t i = 0; i < vietnamese_bases.size(); ++i) {
    const std::size_t point = 0x1EA0 + i;
    const std::string letter{'\xE1', static_cast<char>(0x80 | (point >> 6 & 0x3F)),
                             static_cast<char>(0x80 | (point & 0x3F))};
    absl::StrReplaceAll({{letter, std::string(1, vietnamese_bases[i])}}, &plain);
  }
  return absl::AsciiStrToLower(plain);
}

// The part of a claim before any "@", reduced to the characters of a handle.
struct HandleCandidate {
  explicit HandleCandidate(const std::string& claim)
      : text(in_basic_latin(claim.substr(0, claim.find('@', 1)))),
        is_whole(std::ranges::all_of(text, absl::ascii_isascii)) {
    std::ranges::replace_if(text, [](char c) { return c == ' ' || c == '-'; }, '_');
    std::erase_if(text, [](unsigned char c) { return !absl::ascii_isalnum(c) && c != '_' && c != '.'; });
    text = text.substr(std::min(text.find_first_not_of("._"), text.size()), 24);
    while (text.starts_with(shard::embedded_handle_prefix)) text.erase(shard::embedded_handle_prefix.size() - 1, 1);
  }
  [[nodiscard]] bool has_letters() const { return std::ranges::any_of(text, absl::ascii_isalpha); }

  std::string text;
  bool is_whole;  // no character of another script was dropped
};

}  // namespace

std::string suggested_handle(const std::string& username, const std::string& email) {
  const HandleCandidate first(username);
  const HandleCandidate second(email);
  const bool prefers_email =
      first.has_letters() ? !first.is_whole && second.is_whole && second.has_letters() : !second.text.empty();
  const HandleCandidate& chosen = prefers_email ? second : first;
  const bool is_remnant = chosen.text.size() < 2 || (!chosen.is_whole && !chosen.has_letters());
  return is_remnant ? ("user" + chosen.text).substr(0, 24) : chosen.text;
}

}  // namespace chasqui::api
