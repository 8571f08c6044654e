#include "cli/format/url_text.h"

#include <curl/curl.h>
#include <algorithm>
#include <memory>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "cli/format/outcome.h"
#include "core/base/text.h"

namespace chasqui::cli {
namespace {

std::string take_curl_string(char* allocated) {
  const std::unique_ptr<char, decltype(&::curl_free)> owner(allocated, &::curl_free);
  return allocated == nullptr ? "" : allocated;
}

}  // namespace

std::string query_parameter(std::string_view url, std::string_view name) {
  url = url.substr(0, url.find('#'));
  const std::size_t start = url.find('?');
  if (start == std::string_view::npos) return {};
  for (absl::string_view parameter : absl::StrSplit(text(url.substr(start + 1)), '&')) {
    if (!absl::ConsumePrefix(&parameter, absl::StrCat(text(name), "="))) continue;
    const std::string encoded = absl::StrReplaceAll(parameter, {{"+", " "}});
    return take_curl_string(::curl_easy_unescape(nullptr, encoded.c_str(), 0, nullptr));
  }
  return {};
}

std::string without_spaces(std::string pasted) {
  std::erase_if(pasted, [](char c) { return absl::ascii_isspace(static_cast<unsigned char>(c)); });
  return pasted;
}

absl::StatusOr<TokenLink> parse_token_link(const std::string& pasted, const std::string& kind) {
  TokenLink link{"", without_spaces(pasted)};
  // Mail programs put brackets or quotes around links, and add tracking parameters.
  absl::StrReplaceAll({{"<", ""}, {">", ""}, {"\"", ""}, {"“", ""}, {"”", ""}, {"‘", ""}, {"’", ""}}, &link.token);
  const std::string marker = absl::StrCat("#", kind, "=");
  if (const std::size_t at = link.token.find(marker); at != std::string::npos) {
    link.server = link.token.substr(0, std::min(at, link.token.find('?')));
    if (link.server.ends_with('/')) link.server.pop_back();
    link.token.erase(0, at + marker.size());
  }
  if (!link.token.empty() && link.token.find_first_of("/#") == std::string::npos) return link;
  return usage_error(
      absl::StrCat("the link is incomplete or of another kind: pass one like https://HOST/", marker, "TOKEN"));
}

}  // namespace chasqui::cli
