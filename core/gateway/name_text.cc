#include "core/gateway/name_text.h"

#include <algorithm>
#include <iterator>

namespace chasqui::gateway {
namespace {

bool turns_direction(std::string_view text) {
  for (std::size_t at = text.find('\xe2'); at != std::string_view::npos; at = text.find('\xe2', at + 1)) {
    const std::string_view mark = text.substr(at + 1, 2);
    const bool is_mark = mark.size() == 2 && mark[0] == '\x80' &&
                         (mark[1] == '\x8e' || mark[1] == '\x8f' || (mark[1] >= '\xaa' && mark[1] <= '\xae'));
    const bool is_isolate = mark.size() == 2 && mark[0] == '\x81' && mark[1] >= '\xa6' && mark[1] <= '\xa9';
    if (is_mark || is_isolate) return true;
  }
  return false;
}

// Blanks, marks without a width, and letters that are drawn as nothing.
constexpr std::string_view unseen[] = {
    " ",      "\t",     "\n",     "\v",     "\f",     "\r",     "\u00a0", "\u00ad", "\u034f", "\u061c", "\u115f",
    "\u1160", "\u1680", "\u180e", "\u2000", "\u2001", "\u2002", "\u2003", "\u2004", "\u2005", "\u2006", "\u2007",
    "\u2008", "\u2009", "\u200a", "\u200b", "\u200c", "\u200d", "\u200e", "\u200f", "\u2028", "\u2029", "\u202a",
    "\u202b", "\u202c", "\u202d", "\u202e", "\u202f", "\u205f", "\u2060", "\u2061", "\u2062", "\u2063", "\u2064",
    "\u2066", "\u2067", "\u2068", "\u2069", "\u2800", "\u3000", "\u3164", "\ufeff", "\uffa0"};

}  // namespace

std::uint64_t points_in(std::string_view text) {
  return static_cast<std::uint64_t>(
      std::count_if(text.begin(), text.end(), [](char c) { return (static_cast<unsigned char>(c) & 0xc0) != 0x80; }));
}

bool has_control(std::string_view name) {
  return turns_direction(name) || std::any_of(name.begin(), name.end(),
                                              [](char c) { return static_cast<unsigned char>(c) < 0x20 || c == 0x7f; });
}

bool breaks_line(std::string_view name) {
  for (std::size_t at = name.find('\xc2'); at != std::string_view::npos; at = name.find('\xc2', at + 1)) {
    if (at + 1 < name.size() && static_cast<unsigned char>(name[at + 1]) < 0xa0) return true;
  }
  return name.find("\u2028") != std::string_view::npos || name.find("\u2029") != std::string_view::npos;
}

std::string_view without_blanks_around(std::string_view name) {
  const auto* mark = std::begin(unseen);
  const auto begins = [&name](std::string_view one) { return name.starts_with(one); };
  const auto ends = [&name](std::string_view one) { return name.ends_with(one); };
  while ((mark = std::find_if(std::begin(unseen), std::end(unseen), begins)) != std::end(unseen)) {
    name.remove_prefix(mark->size());
  }
  while ((mark = std::find_if(std::begin(unseen), std::end(unseen), ends)) != std::end(unseen)) {
    name.remove_suffix(mark->size());
  }
  return name;
}

}  // namespace chasqui::gateway
