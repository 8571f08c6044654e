#include "cli/admin/derived_username.h"

#include <utf8proc.h>

#include <algorithm>
#include <cstddef>
#include <cstdlib>
#include <memory>

#include "absl/strings/ascii.h"
#include "absl/strings/str_replace.h"
#include "core/client/mentions.h"

namespace chasqui::cli {
namespace {

constexpr std::size_t username_bytes_max = 32;

std::string without_accents(const std::string& text) {
  if (std::ranges::all_of(text, absl::ascii_isascii)) return absl::AsciiStrToLower(text);
  utf8proc_uint8_t* mapped = nullptr;
  const utf8proc_ssize_t size = utf8proc_map(
      reinterpret_cast<const utf8proc_uint8_t*>(text.data()), static_cast<utf8proc_ssize_t>(text.size()), &mapped,
      static_cast<utf8proc_option_t>(UTF8PROC_DECOMPOSE | UTF8PROC_COMPAT | UTF8PROC_STRIPMARK | UTF8PROC_CASEFOLD));
  const std::unique_ptr<utf8proc_uint8_t, decltype(&std::free)> owner(mapped, &std::free);
  if (size < 0) return {};
  // These letters do not decompose.
  return absl::StrReplaceAll(reinterpret_cast<const char*>(mapped),
                             {{"ø", "o"}, {"ł", "l"}, {"đ", "d"}, {"ı", "i"}, {"æ", "ae"}, {"œ", "oe"}});
}

std::string as_username(const std::string& text) {
  std::string username = without_accents(text);
  std::ranges::replace_if(username, [](char c) { return c == ' ' || c == '-' || c == '+'; }, '_');
  std::erase_if(username, [](unsigned char c) { return !absl::ascii_isalnum(c) && c != '_' && c != '.'; });
  username = username.substr(std::min(username.find_first_not_of("._"), username.size()), username_bytes_max);
  username.erase(username.find_last_not_of("._") + 1);
  return client::may_be_handle(username) ? username : std::string();
}

}  // namespace

std::string derived_username(const std::string& address, const std::string& name) {
  std::string username = as_username(address.substr(0, address.find('@', 1)));
  if (username.empty()) username = as_username(name);
  return username.empty() ? as_username(absl::StrReplaceAll(address, {{"@", "."}})) : username;
}

}  // namespace chasqui::cli
