#include "core/shard/folded_text.h"

#include <algorithm>
#include <array>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <span>

#include "absl/strings/ascii.h"
#include "absl/strings/str_split.h"

namespace chasqui::shard {
namespace folding {
namespace {

#include "core/shard/folding_tables.inc"

constexpr char32_t replacement_character = 0xFFFD;
constexpr char32_t first_syllable = 0xAC00;
constexpr char32_t last_syllable = 0xD7A3;
constexpr std::size_t marks_sorted_max = 32;  // Unicode's stream-safe format allows 30 in a row.

// The position of each entry in `folds`.
constexpr auto fold_positions = [] {
  std::array<std::uint16_t, static_cast<std::size_t>(std::ranges::count(folds, U'\0'))> positions{};
  std::size_t count = 0;
  for (std::size_t i = 0; i < std::size(folds); ++i) {
    if (i == 0 || folds[i - 1] == 0) positions.at(count++) = static_cast<std::uint16_t>(i);
  }
  return positions;
}();
static_assert(std::size(folds) <= UINT16_MAX);

// Removes the first code point from `text`, which must not be empty.
char32_t take_point(std::string_view& text) {
  const auto lead = static_cast<std::uint8_t>(text.front());
  text.remove_prefix(1);
  const int length = std::countl_one(lead);
  if (length == 0) return lead;
  if (length == 1 || length > 4) return replacement_character;
  char32_t point = lead & (0x7FU >> length);
  for (int i = 1; i < length; ++i) {
    if (text.empty() || (static_cast<std::uint8_t>(text.front()) & 0xC0U) != 0x80) return replacement_character;
    point = point << 6U | (static_cast<std::uint8_t>(text.front()) & 0x3FU);
    text.remove_prefix(1);
  }
  const bool is_surrogate = point >= 0xD800 && point <= 0xDFFF;
  return point < 0x80 || point > 0x10FFFF || is_surrogate ? replacement_character : point;
}

void append_point(char32_t point, std::string& out) {
  if (point < 0x80) return out.push_back(static_cast<char>(point));
  const unsigned trailing = 1U + (point >= 0x800 ? 1U : 0U) + (point >= 0x10000 ? 1U : 0U);
  out.push_back(static_cast<char>((0xFF80U >> trailing) | (point >> (6 * trailing))));
  for (unsigned i = trailing; i > 0; --i) out.push_back(static_cast<char>(0x80U | ((point >> (6 * (i - 1))) & 0x3FU)));
}

char fold_ascii(char character) {
  return character == '`' ? '\'' : absl::ascii_tolower(static_cast<unsigned char>(character));
}

// Returns the zero-terminated replacement, or nullptr if the code point stays.
const char32_t* replacement_of(char32_t point) {
  const auto* found = std::ranges::lower_bound(fold_positions, point, {}, [](std::uint16_t at) { return folds[at]; });
  return found != fold_positions.end() && folds[*found] == point ? &folds[*found + 1] : nullptr;
}

constexpr auto ranked_marks = [] {
  std::array<char32_t, std::size(ranks) / 2> marks{};
  for (std::size_t i = 0; i < marks.size(); ++i) marks.at(i) = ranks[2 * i];
  return marks;
}();

// Returns 0 for a character that canonical ordering never moves.
char32_t rank_of(char32_t point) {
  const auto* found = std::ranges::lower_bound(ranked_marks, point);
  return found != ranked_marks.end() && *found == point ? ranks[(2 * (found - ranked_marks.begin())) + 1] : 0;
}

// Returns 0 if the two do not compose.
char32_t voiced(char32_t kana, char32_t mark) {
  if (mark == 0xFF9E || mark == 0xFF9F) mark = mark - 0xFF9E + 0x3099;  // the half-width forms
  if (mark != 0x3099 && mark != 0x309A) return 0;
  for (std::size_t i = 0; i < std::size(voiced_kana); i += 3) {
    if (voiced_kana[i] == kana && voiced_kana[i + 1] == mark) return voiced_kana[i + 2];
  }
  return 0;
}

// Holds back one character and its combining marks, which the next code point may still change or reorder.
class Folder {
 public:
  explicit Folder(std::string& out) : out_(out) {}

  void add(char32_t point) {
    if (const char32_t kana = size_ == 1 ? voiced(held_[0], point) : 0; kana != 0) {
      held_[0] = kana;
    } else if (point >= first_syllable && point <= last_syllable) {
      add_syllable(point - first_syllable);
    } else if (const char32_t* replacement = replacement_of(point)) {
      if (*replacement == 0 && rank_of(point) == 0) flush();  // No mark moves across a removed joiner.
      for (; *replacement != 0; ++replacement) hold(*replacement);
    } else {
      hold(point);
    }
  }

  void flush() {
    for (const char32_t point : std::span(held_).first(size_)) append_point(point, out_);
    size_ = 0;
  }

 private:
  void add_syllable(char32_t index) {
    constexpr char32_t vowels = 21;
    constexpr char32_t finals = 28;
    hold(0x1100 + (index / (vowels * finals)));
    hold(0x1161 + (index / finals % vowels));
    if (index % finals != 0) hold(0x11A7 + (index % finals));
  }

  void hold(char32_t point) {
    const char32_t rank = rank_of(point);
    if (rank == 0 || size_ == held_.size()) flush();
    std::size_t at = size_++;
    for (; at > 0 && rank_of(held_.at(at - 1)) > rank; --at) held_.at(at) = held_.at(at - 1);
    held_.at(at) = point;
  }

  std::string& out_;
  std::array<char32_t, marks_sorted_max> held_{};
  std::size_t size_ = 0;
};

bool is_within(std::span<const char32_t> bounds, char32_t point) {
  return (std::ranges::upper_bound(bounds, point) - bounds.begin()) % 2 == 1;
}

bool is_letter(char32_t point) {
  return point < 0x80 ? absl::ascii_isalpha(static_cast<unsigned char>(point)) : is_within(letter_bounds, point);
}

bool is_space(char32_t point) {
  constexpr char32_t others[] = {0xA0, 0x1680, 0x2028, 0x2029, 0x202F, 0x205F, 0x3000, 0xFEFF};
  if (point < 0x80) return absl::ascii_isspace(static_cast<unsigned char>(point));
  return (point >= 0x2000 && point <= 0x200A) || std::ranges::count(others, point) > 0;
}

// Returns the position of the quote that closes the one at the start of `text`, or npos. A double quote that the user
// has not closed yet ends with the text, and an apostrophe inside a word closes nothing.
std::size_t closing_quote(std::string_view text) {
  const char quote = text.front();
  if (quote != '"' && quote != '\'') return std::string_view::npos;
  for (std::size_t at = 1; at < text.size(); ++at) {
    if (text[at] != quote) continue;
    const char next = at + 1 < text.size() ? text[at + 1] : ' ';
    if (next == ' ' && at > 1) return at;
    const bool is_apostrophe = quote == '\'' && (absl::ascii_isalnum(static_cast<unsigned char>(next)) || next == '_');
    if (!is_apostrophe) return std::string_view::npos;
  }
  return quote == '"' && text.size() > 1 ? text.size() : std::string_view::npos;
}

std::string without_quotes(std::string_view text) {
  std::string plain;
  while (!text.empty()) {
    const std::size_t closing = closing_quote(text);
    const std::size_t end = closing != std::string_view::npos ? closing : std::min(text.find(' '), text.size());
    const std::size_t begin = closing != std::string_view::npos ? 1 : 0;
    plain.append(text.substr(begin, end - begin)).push_back(' ');
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  return plain;
}

}  // namespace
}  // namespace folding

void append_folded(std::string_view text, std::string& out) {
  folding::Folder folder(out);
  while (!text.empty()) {
    const auto is_ascii = [](char character) { return static_cast<std::uint8_t>(character) < 0x80; };
    const auto ascii_bytes = static_cast<std::size_t>(std::ranges::find_if_not(text, is_ascii) - text.begin());
    if (ascii_bytes == 0) {
      folder.add(folding::take_point(text));
      continue;
    }
    folder.flush();
    out.append(text.substr(0, ascii_bytes));
    for (char& character : std::span(out).last(ascii_bytes)) character = folding::fold_ascii(character);
    text.remove_prefix(ascii_bytes);
  }
  folder.flush();
}

std::string folded(std::string_view text) {
  std::string out;
  append_folded(text, out);
  return out;
}

std::vector<std::string> search_terms(std::string_view query) {
  const std::string text = folded(query);
  std::string spaced;
  for (std::string_view rest = text; !rest.empty();) {
    const char32_t point = folding::take_point(rest);
    folding::append_point(folding::is_space(point) ? U' ' : point, spaced);
  }
  const std::vector<std::string> words = absl::StrSplit(folding::without_quotes(spaced), ' ', absl::SkipEmpty());
  std::vector<std::string> terms;
  for (const std::string& word : words) {
    if (std::ranges::count(terms, word) == 0) terms.push_back(word);
  }
  return terms;
}

bool has_web_address(std::string_view text) {
  if (text.find("://") != std::string_view::npos) return true;
  std::array<char32_t, 3> last{U' ', U' ', U' '};
  while (!text.empty()) {
    const char32_t point = folding::take_point(text);
    if (last[1] == U'.' && last[0] != U'.' && !folding::is_space(last[0]) && folding::is_letter(last[2]) &&
        (folding::is_letter(point) || folding::is_within(folding::mark_bounds, point)))
      return true;
    last = {last[1], last[2], point};
  }
  return false;
}

}  // namespace chasqui::shard
