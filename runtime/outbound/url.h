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
  std::optional<Address> ip;  // Set if the host is an IP literal.
  bool is_https = false;
  bool is_loopback = false;  // The host is "localhost" or a loopback literal.
  bool has_default_port = false;
  bool has_path = false;  // There is a query, or a path other than "/".
};

// Returns INVALID_ARGUMENT unless `url` is an HTTP or HTTPS URL without credentials. The error does not repeat the URL.
[[nodiscard]] absl::StatusOr<Url> parse_url(std::string_view url);

// Whether `url` is an HTTP or HTTPS URL. It may contain credentials.
[[nodiscard]] bool is_proxy_url(std::string_view url);

}  // namespace chasqui::outbound
