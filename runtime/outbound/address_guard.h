// Decides which IP addresses the server may connect to on a user's behalf. These functions do no I/O.
#pragma once

#include <optional>
#include <span>
#include <string>

#include "core/base/ids.h"

namespace chasqui::outbound {

// Parses an IP literal without brackets. An IPv4 address is mapped into IPv6.
[[nodiscard]] std::optional<Address> parse_ip(const std::string& literal);

// Returns the IPv4 address that a NAT64 address leads to. Other addresses are unchanged.
[[nodiscard]] Address unwrap_nat64(const Address& address);

[[nodiscard]] bool is_ipv4(const Address& address);

// Whether `address` is global unicast and not one of `cluster`.
[[nodiscard]] bool is_allowed_address(const Address& address, std::span<const Address> cluster = {});

}  // namespace chasqui::outbound
