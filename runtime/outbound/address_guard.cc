#include "runtime/outbound/address_guard.h"

#include <arpa/inet.h>

#include <algorithm>
#include <array>

namespace chasqui::outbound {
namespace {

struct Prefix {
  Address start;
  unsigned bits;

  [[nodiscard]] bool contains(const Address& address) const {
    for (unsigned bit = 0; bit < bits; ++bit) {
      if (((start[bit / 8] ^ address[bit / 8]) & (0x80 >> (bit % 8))) != 0) return false;
    }
    return true;
  }
};

constexpr unsigned kIpv4Offset = 12;

constexpr Prefix ipv4_prefix(std::array<std::uint8_t, 4> start, unsigned bits) {
  return {{0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xFF, 0xFF, start[0], start[1], start[2], start[3]}, kIpv4Offset * 8 + bits};
}

constexpr Prefix kIpv4 = ipv4_prefix({0, 0, 0, 0}, 0);
constexpr Prefix kNat64{{0x00, 0x64, 0xFF, 0x9B}, 96};
constexpr Prefix kIpv6GlobalUnicast{{0x20}, 3};

constexpr std::array kSpecialPurpose{
    ipv4_prefix({0, 0, 0, 0}, 8),          // This network
    ipv4_prefix({10, 0, 0, 0}, 8),         // Private
    ipv4_prefix({100, 64, 0, 0}, 10),      // Carrier-grade NAT
    ipv4_prefix({127, 0, 0, 0}, 8),        // Loopback
    ipv4_prefix({168, 63, 129, 16}, 32),   // Azure's host services
    ipv4_prefix({169, 254, 0, 0}, 16),     // Link-local, including cloud metadata
    ipv4_prefix({172, 16, 0, 0}, 12),      // Private
    ipv4_prefix({192, 0, 0, 0}, 24),       // Protocol assignments
    ipv4_prefix({192, 0, 2, 0}, 24),       // Documentation
    ipv4_prefix({192, 88, 99, 0}, 24),     // 6to4 relays
    ipv4_prefix({192, 168, 0, 0}, 16),     // Private
    ipv4_prefix({198, 18, 0, 0}, 15),      // Benchmarking
    ipv4_prefix({198, 51, 100, 0}, 24),    // Documentation
    ipv4_prefix({203, 0, 113, 0}, 24),     // Documentation
    ipv4_prefix({224, 0, 0, 0}, 3),        // Multicast, reserved and broadcast
    Prefix{{0x20, 0x01}, 23},              // Protocol assignments, including Teredo
    Prefix{{0x20, 0x01, 0x0D, 0xB8}, 32},  // Documentation
    Prefix{{0x20, 0x02}, 16},              // 6to4
    Prefix{{0x3F, 0xFF}, 20},              // Documentation
};

}  // namespace

std::optional<Address> parse_ip(const std::string& literal) {
  Address address = kIpv4.start;
  if (inet_pton(AF_INET, literal.c_str(), &address[kIpv4Offset]) == 1) return address;
  if (inet_pton(AF_INET6, literal.c_str(), address.data()) == 1) return address;
  return std::nullopt;
}

Address unwrap_nat64(const Address& address) {
  Address unwrapped = address;
  if (kNat64.contains(address)) std::copy_n(kIpv4.start.begin(), kIpv4Offset, unwrapped.begin());
  return unwrapped;
}

bool is_ipv4(const Address& address) {
  return kIpv4.contains(address);
}

bool is_allowed_address(const Address& address, std::span<const Address> cluster) {
  const Address target = unwrap_nat64(address);
  return (is_ipv4(target) || kIpv6GlobalUnicast.contains(target)) &&
         std::ranges::none_of(kSpecialPurpose, [&](const Prefix& prefix) { return prefix.contains(target); }) &&
         std::ranges::none_of(cluster, [&](const Address& peer) { return unwrap_nat64(peer) == target; });
}

}  // namespace chasqui::outbound
