// Finds the addresses of this machine and its peers, which the guard refuses even if they are public.
#pragma once

#include <sys/socket.h>

#include <chrono>
#include <future>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/base/ids.h"

namespace chasqui::outbound {

// Returns nullopt for families other than IPv4 and IPv6.
[[nodiscard]] std::optional<Address> ip_of(const sockaddr* address, socklen_t size);

// Whether the address belongs to this machine. Sends no packets.
[[nodiscard]] bool is_local_address(const Address& address);

// Resolves the peers' names in the background, so that slow DNS cannot stall transfers. It is not thread-safe.
class ClusterAddresses {
 public:
  // Starts a lookup if the peers changed or the last one is a minute old, and collects a finished lookup. Returns
  // whether addresses() covers `host_ports`. A name that fails to resolve keeps its previous addresses.
  bool refresh(const std::vector<std::string>& host_ports);

  [[nodiscard]] std::vector<Address> addresses() const;

 private:
  using Table = std::map<std::string, std::vector<Address>>;

  Table resolved_;
  std::future<Table> lookup_;
  std::chrono::steady_clock::time_point expiry_;
};

}  // namespace chasqui::outbound
