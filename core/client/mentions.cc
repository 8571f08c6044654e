#include "core/client/mentions.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>

#include "absl/strings/ascii.h"
#include "core/base/bounds.h"
#include "core/client/utf8.h"

namespace chasqui::client {
namespace {

constexpr std::size_t places_max = 200;  // more than may be meant at once, since some name nobody
constexpr std::size_t possible_max = 4;
constexpr std::size_t handle_bytes_min = Limits{}.handle_bytes_min;
constexpr std::size_t handle_bytes_max = Limits{}.handle_bytes_max;

bool is_at(char32_t sign) {
  return sign == U'@' || sign == U'＠' || sign == U'﹫';
}

// Of a handle, folded; nullopt: none has it. The full-width forms stand in the order of ASCII.
std::optional<char> handle_sign(char32_t sign) {
  if (sign >= 0xff01 && sign <= 0xff5e) sign -= 0xfee0;
  if (sign >= U'A' && sign <= U'Z') sign += U'a' - U'A';
  const bool fits = (sign >= U'a' && sign <= U'z') || (sign >= U'0' && sign <= U'9') || sign == U'_' || sign == U'.';
  return fits ? std::optional(static_cast<char>(sign)) : std::nullopt;
}

// Letters, and the accents on them, of scripts whose words stand apart (Latin, Greek, Cyrillic, Armenian, Georgian):
// next to one a handle is not whole. Others (Chinese, Thai, Korean endings, ...) are written right beside it.
bool is_letter_beside(char32_t sign) {
  struct Range {
    char32_t first;
    char32_t last;
  };
  static constexpr Range ranges[] = {{0xaa, 0xaa},     {0xb5, 0xb5},     {0xba, 0xba},     {0xc0, 0xd6},
                                     {0xd8, 0xf6},     {0xf8, 0x2af},    {0x300, 0x373},   {0x376, 0x37d},
                                     {0x386, 0x386},   {0x388, 0x481},   {0x48a, 0x556},   {0x561, 0x587},
                                     {0x10a0, 0x10ff}, {0x1d00, 0x1fff}, {0x2c60, 0x2c7f}, {0xa720, 0xa7ff}};
  return std::any_of(std::begin(ranges), std::end(ranges),
                     [sign](Range range) { return sign >= range.first && sign <= range.last; });
}

void cut_last_word(std::string& run) {
  const std::size_t dot = run.rfind('.');
  run.erase(dot == std::string::npos ? 0 : dot);
}

// "ana.b." -> "ana.b", "ana"; "ana_" -> "ana_", "ana".
PossibleHandles possible(std::string run) {
  PossibleHandles all;
  const auto put = [&all](const std::string& handle) {
    if (may_be_handle(handle) && all.size() < possible_max) all.push_back(handle);
  };
  while (!run.empty()) {
    run.erase(run.find_last_not_of('.') + 1);
    put(run);
    const std::string bare = run.substr(0, run.find_last_not_of('_') + 1);  // _@ana_ is written for slanted letters
    if (bare != run) put(bare);
    cut_last_word(run);
  }
  return all;
}

// Replaces each nonblank span between two `marker`s with a space.
std::string without_spans(std::string_view text, std::string_view marker, bool is_inline) {
  std::string rest;
  std::size_t copied = 0;
  for (std::size_t open = text.find(marker); open != std::string_view::npos;) {
    const std::size_t begin = open + marker.size();
    const std::size_t close = text.find(marker, begin);
    if (close == std::string_view::npos) break;
    const std::string_view code = text.substr(begin, close - begin);
    // Some keyboards make it easy to type a backtick for an apostrophe.
    const bool is_apostrophe = open > 0 && absl::ascii_isalnum(static_cast<unsigned char>(text[open - 1]));
    const bool is_code = code.find_first_not_of(" \t\r\n") != std::string_view::npos &&
                         !(is_inline && (is_apostrophe || code.find('\n') != std::string_view::npos));
    if (!is_code) {
      open = close;
      continue;
    }
    rest.append(text.substr(copied, open - copied)).push_back(' ');
    copied = close + marker.size();
    open = text.find(marker, copied);
  }
  return rest.append(text.substr(copied));
}

// Removes what clients display as code (docs/using/writing.md).
std::string without_code(std::string_view text) {
  return without_spans(without_spans(without_spans(text, "```", false), "``", true), "`", true);
}

class Reader {
 public:
  explicit Reader(std::string_view text) : text_(text) {}

  std::vector<PossibleHandles> read() {
    while (at_ < text_.size() && places_.size() < places_max) {
      const std::size_t begin = at_;
      const char32_t sign = next_sign(text_, at_);
      if (is_at(sign) && !is_in_address_) {
        read_name();
        continue;
      }
      if (sign == U' ' || sign == U'\n' || sign == U'\t' || sign == 0x3000) is_in_link_ = false;
      if (text_.substr(begin).starts_with("://")) is_in_link_ = true;
      note(sign);
    }
    return std::move(places_);
  }

 private:
  // Whether an "@" that comes next stands in an address: "ana@...", "https://.../@ana".
  void note(char32_t sign) {
    const std::optional<char> known = handle_sign(sign);
    const bool is_word = (known && *known != '.' && *known != '_') || is_letter_beside(sign);
    const bool goes_on = sign == U'_' || sign == U'-' || sign == U'+' || sign == U'%';
    is_word_ = is_word || (goes_on && is_word_);
    is_in_address_ = is_word_ || is_in_link_;
  }

  void read_name() {
    std::string run;
    char32_t behind = 0;
    std::size_t next = at_;
    while (next < text_.size()) {
      behind = next_sign(text_, next);
      const std::optional<char> sign = handle_sign(behind);
      if (!sign) break;
      behind = 0;
      at_ = next;
      if (run.size() <= 4 * handle_bytes_max) run.push_back(*sign);
    }
    is_word_ = is_in_address_ = !run.empty() && run.back() != '.';
    if (run.empty() || run.front() == '.') return;
    if (is_at(behind)) return;  // @ana@example.com: of another place
    if (is_letter_beside(behind)) cut_last_word(run);
    PossibleHandles handles = possible(std::move(run));
    if (!handles.empty() && std::find(places_.begin(), places_.end(), handles) == places_.end()) {
      places_.push_back(std::move(handles));
    }
  }

  std::string_view text_;
  std::size_t at_ = 0;
  bool is_word_ = false;
  bool is_in_link_ = false;
  bool is_in_address_ = false;
  std::vector<PossibleHandles> places_;
};

}  // namespace

std::vector<PossibleHandles> named_in(std::string_view text) {
  const std::string prose = without_code(text);
  return Reader(prose).read();
}

std::vector<PossibleHandles> named_in(const Payload& payload) {
  const About::Kind kind = payload.about().kind();
  const bool has_words = kind == About::NOTHING || kind == About::REPLY || kind == About::EDIT;
  if (!has_words || payload.mentions_size() > 0) return {};
  if (payload.has_text()) return named_in(payload.text());
  if (payload.has_files()) return named_in(payload.files().caption());
  if (!payload.has_poll()) return {};
  std::string words = payload.poll().question();
  for (const std::string& option : payload.poll().options()) words += "\n" + option;
  return named_in(words);
}

bool may_mean_everyone(const PossibleHandles& place) {
  return std::ranges::find(place, "everyone") != place.end();
}

bool may_be_handle(std::string_view folded) {
  return folded.size() >= handle_bytes_min && folded.size() <= handle_bytes_max && folded.front() != '.' &&
         folded.back() != '.' && std::all_of(folded.begin(), folded.end(), [](char c) {
           return handle_sign(static_cast<unsigned char>(c)) == c;
         });
}

std::string fold_handle(std::string_view typed) {
  std::string folded;
  for (std::size_t at = 0; at < typed.size();) {
    const std::size_t begin = at;
    const char32_t sign = next_sign(typed, at);
    if (begin == 0 && is_at(sign)) continue;
    if (const std::optional<char> known = handle_sign(sign)) {
      folded.push_back(*known);
    } else {
      folded.append(typed.substr(begin, at - begin));
    }
  }
  return folded;
}

}  // namespace chasqui::client
