#include "net/http/trusted_proxies.h"

#include <algorithm>
#include <optional>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "core/base/text.h"
#include "net/address.h"

namespace chasqui {
namespace {

constexpr std::size_t address_bits = 128;

Address network_part(Address address, std::size_t bits) {
  for (auto& byte : address) {
    const std::size_t kept = std::min<std::size_t>(bits, 8);
    byte = static_cast<std::uint8_t>(byte & (0xFF00U >> kept));
    bits -= kept;
  }
  return address;
}

// Some load balancers append a port: "192.0.2.7:4711" or "[2001:db8::7]:4711".
std::optional<Address> parse_forwarded_hop(std::string_view hop) {
  hop = std_view(absl::StripAsciiWhitespace(text(hop)));
  if (hop.starts_with('[')) return parse_address(hop.substr(1, hop.find(']') - 1));
  return parse_address(std::ranges::count(hop, ':') == 1 ? hop.substr(0, hop.find(':')) : hop);
}

}  // namespace

absl::StatusOr<TrustedProxies> TrustedProxies::parse(const std::vector<std::string>& entries) {
  TrustedProxies proxies;
  for (const std::string& typed : entries) {
    const std::string_view entry = std_view(absl::StripAsciiWhitespace(typed));
    const std::size_t slash = entry.find('/');
    const std::optional<Address> address = parse_address(entry.substr(0, slash));
    const std::size_t width = entry.find(':') == std::string_view::npos ? 32 : address_bits;
    std::size_t bits = width;
    const bool has_length = slash == std::string_view::npos || absl::SimpleAtoi(text(entry.substr(slash + 1)), &bits);
    if (!address || !has_length || bits > width) {
      return absl::InvalidArgumentError(
          absl::StrCat("\"", typed, "\" is not an IP address or a network: use the form 10.0.0.5 or 10.0.0.0/24"));
    }
    bits += address_bits - width;
    proxies.networks_.push_back({network_part(*address, bits), bits});
  }
  return proxies;
}

bool TrustedProxies::contains(const Address& address) const {
  return std::ranges::any_of(
      networks_, [&](const Network& network) { return network_part(address, network.bits) == network.address; });
}

Address TrustedProxies::client_of(const Address& peer, std::string_view forwarded_for) const {
  Address client = peer;
  while (!forwarded_for.empty() && contains(client)) {
    const std::size_t comma = forwarded_for.rfind(',');
    const bool is_first = comma == std::string_view::npos;
    const std::optional<Address> hop = parse_forwarded_hop(forwarded_for.substr(is_first ? 0 : comma + 1));
    if (!hop) break;
    client = *hop;
    forwarded_for = forwarded_for.substr(0, is_first ? 0 : comma);
  }
  return client;
}

Address without_loopback_exemption(Address address) {
  if (!is_loopback(address)) return address;
  address[10] = address[11] = 0xFF;
  address[12] = 0;
  return address;
}

}  // namespace chasqui
