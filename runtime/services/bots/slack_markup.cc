#include "runtime/services/bots/slack_markup.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/strip.h"
#include "core/base/text.h"
#include "runtime/services/bots/emoji_codes.h"

namespace chasqui::outbound {
namespace {

std::string without_entities(std::string_view markup) {
  return absl::StrReplaceAll(text(markup), {{"&lt;", "<"}, {"&gt;", ">"}, {"&amp;", "&"}});
}

// Encodes the characters at which a client would end the link.
std::string linkable_url(std::string_view url) {
  std::string encoded =
      absl::StrReplaceAll(absl::StripAsciiWhitespace(text(url)),
                          {{" ", "%20"}, {"\"", "%22"}, {"'", "%27"}, {"<", "%3C"}, {">", "%3E"}, {"`", "%60"}});
  if (std::ranges::count(encoded, '(') != std::ranges::count(encoded, ')'))
    absl::StrReplaceAll({{"(", "%28"}, {")", "%29"}}, &encoded);
  if (encoded.ends_with('.')) encoded.replace(encoded.size() - 1, 1, "%2E");
  return encoded;
}

bool ends_with_word(std::string_view line) {
  return !line.empty() && absl::ascii_isalnum(static_cast<unsigned char>(line.back()));
}

// A dot or an underscore belongs to a username only if a letter or digit follows.
bool continues_username(std::string_view next) {
  const std::size_t first = next.find_first_not_of("._");
  return first != std::string_view::npos && absl::ascii_isalnum(static_cast<unsigned char>(next[first]));
}

std::string_view emoji_of_rgb(int red, int green, int blue) {
  const int high = std::max({red, green, blue});
  const int chroma = high - std::min({red, green, blue});
  if (chroma < 32) return high < 96 ? "⚫" : "⚪";
  int hue = 240 + 60 * (red - green) / chroma;  // in degrees
  if (high == green) hue = 120 + 60 * (blue - red) / chroma;
  if (high == red) hue = (360 + 60 * (green - blue) / chroma) % 360;
  constexpr std::pair<int, std::string_view> below_hue[] = {{15, "🔴"},  {36, "🟠"},  {70, "🟡"},
                                                            {175, "🟢"}, {255, "🔵"}, {330, "🟣"}};
  for (const auto& [limit, emoji] : below_hue) {
    if (hue < limit) return emoji;
  }
  return "🔴";
}

}  // namespace

// Punctuation may follow a URL directly if it ends the word. Formatting markers have to, or they would close nothing.
void SlackLine::add_text(std::string_view plain) {
  if (mention_end_ == line_.size() && continues_username(plain)) line_ += ' ';
  const std::size_t next = plain.find_first_not_of(".,;:!?)]}\"'*_~`");
  if (url_end_ != std::string::npos && next != std::string_view::npos) {
    if (!absl::ascii_isspace(static_cast<unsigned char>(plain[next]))) {
      line_ += plain.substr(0, next);
      plain.remove_prefix(next);
      line_.insert(std::min(line_.size(), line_.find_first_not_of("*_~`", url_end_)), " ");
    }
    url_end_ = std::string::npos;
  }
  line_ += plain;
}

void SlackLine::add_link(std::string_view label, std::string_view url) {
  if (url.empty()) return add_text(label);
  if (label.empty() || label == url) {
    add_text(absl::StrCat(ends_with_word(line_) ? " " : "", linkable_url(url)));
  } else {
    add_text(absl::StrCat(text(label), " (", linkable_url(url), ")"));
  }
  url_end_ = line_.size();
}

void SlackLine::add_mention(std::string_view name) {
  add_text(absl::StrCat(ends_with_word(line_) ? " @" : "@", text(name)));
  mention_end_ = line_.size();
}

void SlackLine::add_everyone() {
  add_mention("everyone");
  mentions_everyone_ = true;
}

// Adds the inside of <...>. Returns false for ordinary text, because many senders do not escape "a < b".
bool SlackLine::add_reference(std::string_view inside) {
  const std::size_t bar = inside.find('|');
  const std::string target = without_entities(inside.substr(0, bar));
  const std::string label = bar == std::string_view::npos ? "" : without_entities(inside.substr(bar + 1));
  const std::size_t space = target.find(' ');
  if (target == "!here" || target == "!channel" || target == "!everyone") {
    add_everyone();
  } else if (target.starts_with('!') && !label.empty()) {  // A date or a user group.
    add_text(label);
  } else if (target.starts_with('@')) {
    add_mention(label.empty() ? target.substr(1) : label);
  } else if (target.starts_with('#')) {
    add_text(label.empty() ? target : '#' + label);
  } else if (!absl::StrContains(target.substr(0, space), "://") && !target.starts_with("mailto:")) {
    return false;
  } else if (label.empty() && space != std::string::npos) {  // A sentence that begins with a URL.
    add_text(target);
  } else {
    add_link(label, target);
  }
  return true;
}

void SlackLine::add_markup(std::string_view markup) {
  const std::string with_emoji = replace_emoji_codes(markup);
  for (std::string_view rest = with_emoji; !rest.empty();) {
    // A run ends at the next bracket, so no byte is scanned repeatedly.
    const std::string_view run = rest.substr(0, rest.find_first_of("<>", 1));
    rest.remove_prefix(run.size());
    if (run.starts_with('<') && rest.starts_with('>') && add_reference(run.substr(1))) {
      rest.remove_prefix(1);
    } else {
      add_text(without_entities(run));
    }
  }
}

std::string_view colour_emoji(std::string_view colour) {
  std::string hex = absl::AsciiStrToLower(absl::StripPrefix(text(colour), "#"));
  if (hex == "danger" || hex == "red") return "🔴";
  if (hex == "warning" || hex == "yellow") return "🟡";
  if (hex == "good" || hex == "green") return "🟢";
  if (hex == "orange") return "🟠";
  if (hex == "blue") return "🔵";
  if (hex.size() == 3) hex = std::string{hex[0], hex[0], hex[1], hex[1], hex[2], hex[2]};
  unsigned rgb = 0;
  const char* const end = hex.data() + hex.size();
  if (hex.size() != 6 || std::from_chars(hex.data(), end, rgb, 16).ptr != end) return {};
  return emoji_of_rgb(static_cast<int>(rgb >> 16U), static_cast<int>(rgb >> 8U & 0xffU), static_cast<int>(rgb & 0xffU));
}

}  // namespace chasqui::outbound
