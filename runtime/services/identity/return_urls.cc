#include "runtime/services/identity/return_urls.h"

#include <algorithm>
#include <cstddef>
#include <string_view>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"

namespace chasqui::outbound {
namespace {

constexpr std::size_t kUrlBytesMax = 200;

bool is_return_url(std::string_view url) {
  const std::size_t end = url.find(":/");
  if (end == std::string_view::npos || url.size() > kUrlBytesMax || end == 0) return false;
  const std::string scheme = absl::AsciiStrToLower(std::string(url.substr(0, end)));
  const auto fits_scheme = [](unsigned char c) { return absl::ascii_isalnum(c) || c == '+' || c == '-' || c == '.'; };
  const auto fits_rest = [](unsigned char c) { return absl::ascii_isgraph(c) && c != '?' && c != '#' && c != '*'; };
  return std::ranges::all_of(scheme, fits_scheme) && std::ranges::all_of(url, fits_rest) && scheme != "http" &&
         scheme != "javascript" && scheme != "data" && scheme != "file";
}

}  // namespace

absl::Status check_return_urls(const std::vector<std::string>& urls) {
  const auto invalid = std::ranges::find_if_not(urls, is_return_url);
  if (invalid == urls.end()) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat(
      "oidc.return_urls has \"", absl::CHexEscape(*invalid), "\": use https or your app's own scheme, at most ",
      kUrlBytesMax, " characters, and no query, fragment or wildcard, as in \"org.example.chat:/sso\""));
}

}  // namespace chasqui::outbound
