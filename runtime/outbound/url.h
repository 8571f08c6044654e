// Parses URLs with libcurl's parser, so that the guard and the transfer agree about the host.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "core/base/ids.h"

namespace chasqui::outbound {

struct Url {
  std::string origin;         // "SCHEME://HOST:PORT" in lower case, without the port if it is the default.
  std::string host;           // In lower case.
  std::optional<Address> ip;  // Set if the host is an IP literal.
  bool is_https = false;
  bool is_loopback = false;  // The host is "localhost" or a loopback literal.
  bool has_default_port = false;
  bool has_path = false;  // There is a query, or a path other than "/".
};

// Returns INVALID_ARGUMENT unless `url` is an HTTP or HTTPS URL without credentials. The error does not repeat the URL.
[[nodiscard]] absl::StatusOr<Url> parse_url(std::string_view url);

// Converts a link, as a person or a page writes it, to the URL that a browser would request: absolute, in ASCII and
// without a fragment. A relative link needs `base`. Returns INVALID_ARGUMENT unless parse_url() accepts the result.
[[nodiscard]] absl::StatusOr<std::string> resolve_link(std::string_view link, std::string_view base = "");

// Whether `url` is an HTTP or HTTPS URL. It may contain credentials.
[[nodiscard]] bool is_proxy_url(std::string_view url);

}  // namespace chasqui::outbound
