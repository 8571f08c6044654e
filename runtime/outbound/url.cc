#include "runtime/outbound/url.h"

#include <curl/curl.h>
#include <unicode/uidna.h>

#include <algorithm>
#include <array>
#include <memory>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "core/base/address.h"
#include "core/base/percent_encoding.h"
#include "core/base/text.h"
#include "runtime/base/status_macros.h"
#include "runtime/outbound/address_guard.h"

namespace chasqui::outbound {
namespace {

constexpr std::size_t kUrlBytesMax = 2048;

class UrlParts {
 public:
  // Returns false unless `url` is a valid HTTP or HTTPS URL. It may be relative to the previous one.
  bool parse(std::string_view url) {
    return set(CURLUPART_URL, std::string(url)) &&
           (get(CURLUPART_SCHEME) == "http" || get(CURLUPART_SCHEME) == "https");
  }

  bool set(CURLUPart part, const std::string& value) {
    return curl_url_set(handle_.get(), part, value.c_str(), 0) == CURLUE_OK;
  }

  // Returns a part in lower case, or an empty string if it is absent.
  [[nodiscard]] std::string get(CURLUPart part) const { return absl::AsciiStrToLower(get_exact(part)); }

  [[nodiscard]] std::string get_exact(CURLUPart part) const {
    char* value = nullptr;
    if (curl_url_get(handle_.get(), part, &value, CURLU_NO_DEFAULT_PORT) != CURLUE_OK) return "";
    std::string copy = value;
    curl_free(value);
    return copy;
  }

 private:
  std::unique_ptr<CURLU, decltype(&curl_url_cleanup)> handle_{curl_url(), curl_url_cleanup};
};

bool is_visible_ascii(std::string_view input) {
  return std::ranges::all_of(input, [](char c) { return c > ' ' && c <= '~'; });
}

absl::Status malformed_url() {
  return absl::InvalidArgumentError("the URL is malformed: use the form https://HOST/PATH");
}

// Converts an internationalized host name to Punycode. libcurl's own conversion depends on the process's locale.
bool encode_host(UrlParts& parts) {
  const std::string host = parts.get(CURLUPART_HOST);
  if (is_visible_ascii(host)) return true;
  UErrorCode error = U_ZERO_ERROR;
  const icu::LocalUIDNAPointer idna(uidna_openUTS46(UIDNA_NONTRANSITIONAL_TO_ASCII | UIDNA_USE_STD3_RULES, &error));
  UIDNAInfo info = UIDNA_INFO_INITIALIZER;
  std::array<char, 256> ascii{};
  uidna_nameToASCII_UTF8(idna.getAlias(), host.c_str(), -1, ascii.data(), ascii.size() - 1, &info, &error);
  return U_SUCCESS(error) && info.errors == 0 && parts.set(CURLUPART_HOST, ascii.data());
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
    return malformed_url();
  }
  if (!parts.get(CURLUPART_USER).empty() || !parts.get(CURLUPART_PASSWORD).empty()) {
    return absl::InvalidArgumentError("the URL contains a user name or password: remove it");
  }
  const std::string scheme = parts.get(CURLUPART_SCHEME);
  const std::string host = parts.get(CURLUPART_HOST);
  const std::string port = parts.get(CURLUPART_PORT);
  const auto ip = parse_ip(host.starts_with('[') ? host.substr(1, host.size() - 2) : host);
  return Url{.origin = absl::StrCat(scheme, "://", host, port.empty() ? "" : ":", port),
             .host = host,
             .ip = ip,
             .is_https = scheme == "https",
             .is_loopback = ip ? is_loopback(*ip) : host == "localhost",
             .has_default_port = port.empty(),
             .has_path = parts.get(CURLUPART_PATH) != "/" || !parts.get(CURLUPART_QUERY).empty()};
}

absl::StatusOr<std::string> resolve_link(std::string_view link, std::string_view base) {
  if (link.size() > kUrlBytesMax) return parse_url(link).status();
  std::string escaped;
  for (const char c : absl::StripAsciiWhitespace(text(link.substr(0, link.find('#'))))) {
    const std::string byte(1, c);
    escaped += is_visible_ascii(byte) ? byte : percent_encode(byte);
  }
  UrlParts parts;
  if (escaped.empty() || (!base.empty() && !parts.parse(base)) || !parts.parse(escaped) || !encode_host(parts)) {
    return malformed_url();
  }
  std::string url = parts.get_exact(CURLUPART_URL);
  CHASQUI_TRY(parse_url(url).status());
  return url;
}

bool is_proxy_url(std::string_view url) {
  return UrlParts().parse(url);
}

}  // namespace chasqui::outbound
