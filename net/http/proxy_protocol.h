// Parses the header of HAProxy's PROXY protocol, versions 1 and 2, which precedes TLS and HTTP on a connection.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "core/base/address.h"

namespace chasqui {

constexpr std::size_t proxy_header_bytes_max = 4'096;

struct ProxyHeader {
  enum class State : std::uint8_t { Incomplete, Invalid, Complete };
  State state = State::Incomplete;
  std::size_t bytes = 0;                         // the length of a complete header
  std::optional<Address> client = std::nullopt;  // none for the proxy's own connections, such as health checks
};

// `bytes` is the start of a connection, and may extend beyond the header.
[[nodiscard]] ProxyHeader parse_proxy_header(std::string_view bytes);

}  // namespace chasqui
