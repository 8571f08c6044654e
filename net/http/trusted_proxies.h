// The proxies that may report a client's IP address, and how X-Forwarded-For is read.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "core/base/address.h"

namespace chasqui {

class TrustedProxies {
 public:
  // Each entry is an IP address or a network in CIDR notation. InvalidArgument names the first entry that is neither.
  [[nodiscard]] static absl::StatusOr<TrustedProxies> parse(const std::vector<std::string>& entries);

  [[nodiscard]] bool contains(const Address& address) const;
  // Follows the header from right to left, starting at `peer`, and returns the first address that is not trusted.
  // Entries to the left of it are the client's own claims. If the list ends or is malformed, returns the last proxy.
  [[nodiscard]] Address client_of(const Address& peer, std::string_view forwarded_for) const;

 private:
  struct Network {
    Address address{};
    std::size_t bits = 0;
  };
  std::vector<Network> networks_;
};

// Rate limits exempt loopback, but a forwarded address must never be exempt. This maps loopback into 0.0.0.0/8, which
// no client can have, and returns any other address unchanged.
[[nodiscard]] Address without_loopback_exemption(Address address);

}  // namespace chasqui
