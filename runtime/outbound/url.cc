#include "runtime/outbound/url.h"

#include <curl/curl.h>

#include <algorithm>
#include <memory>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "core/base/address.h"
#include "runtime/outbound/address_guard.h"

namespace chasqui::outbound {
namespace {

constexpr std::size_t kUrlBytesMax = 2048;

class UrlParts {
 public:
  // Returns false unless `url` is a valid HTTP or HTTPS URL.
  bool parse(std::string_view url) {
    return curl_url_set(handle_.get(), CURLUPART_URL, std::string(url).c_str(), 0) == CURLUE_OK &&
           (get(CURLUPART_SCHEME) == "http" || get(CURLUPART_SCHEME) == "https");
  }

  // Returns a part in lower case, or an empty string if it is absent.
  [[nodiscard]] std::string get(CURLUPart part) const {
    char* value = nullptr;
    if (curl_url_get(handle_.get(), part, &value, CURLU_NO_DEFAULT_PORT) != CURLUE_OK) return "";
    std::string lower = absl::AsciiStrToLower(value);
    curl_free(value);
    return lower;
  }

 private:
  std::unique_ptr<CURLU, decltype(&curl_url_cleanup)> handle_{curl_url(), curl_url_cleanup};
};

bool is_visible_ascii(std::string_view input) {
  return std::ranges::all_of(input, [](char c) { return c > ' ' && c <= '~'; });
}

}  // namespace

absl::StatusOr<Url> parse_url(std::string_view url) {
  if (url.size() > kUrlBytesMax) {
    return absl::InvalidArgumentError(absl::StrCat("the URL has ", url.size(), " bytes: use at most ", kUrlBytesMax));
  }
  if (!is_visible_ascii(url)) {
    return absl::InvalidArgumentError("the URL contains whitespace or non-ASCII characters: remove or encode them");
  }
  UrlParts parts;
  if (!parts.parse(url) || !is_visible_ascii(parts.get(CURLUPART_HOST))) {
    return absl::InvalidArgumentError("the URL is malformed: use the form https://HOST/PATH");
  }
  if (!parts.get(CURLUPART_USER).empty() || !parts.get(CURLUPART_PASSWORD).empty()) {
    return absl::InvalidArgumentError("the URL contains a user name or password: remove it");
  }
  const std::string scheme = parts.get(CURLUPART_SCHEME);
  const std::string host = parts.get(CURLUPART_HOST);
  const std::string port = parts.get(CURLUPART_PORT);
  const auto ip = parse_ip(host.starts_with('[') ? host.substr(1, host.size() - 2) : host);
  return Url{.origin = absl::StrCat(scheme, "://", host, port.empty() ? "" : ":", port),
             .ip = ip,
             .is_https = scheme == "https",
             .is_loopback = ip ? is_loopback(*ip) : host == "localhost",
             .has_default_port = port.empty(),
             .has_path = parts.get(CURLUPART_PATH) != "/" || !parts.get(CURLUPART_QUERY).empty()};
}

bool is_proxy_url(std::string_view url) {
  return UrlParts().parse(url);
}

}  // namespace chasqui::outbound
