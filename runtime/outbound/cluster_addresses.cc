#include "runtime/outbound/cluster_addresses.h"

#include <netdb.h>
#include <netinet/in.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <thread>

#include "runtime/outbound/address_guard.h"

namespace chasqui::outbound {
namespace {

std::vector<Address> resolve_peer(const std::string& host_port) {
  const std::string host = host_port.starts_with('[') ? host_port.substr(1, host_port.find(']') - 1)
                                                      : host_port.substr(0, host_port.rfind(':'));
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* results = nullptr;
  if (getaddrinfo(host.c_str(), nullptr, &hints, &results) != 0) return {};
  std::vector<Address> addresses;
  for (const addrinfo* result = results; result != nullptr; result = result->ai_next) {
    if (const auto ip = ip_of(result->ai_addr, result->ai_addrlen)) addresses.push_back(*ip);
  }
  freeaddrinfo(results);
  return addresses;
}

// Binds or connects a UDP socket to `address`, and returns whether that became the socket's own address.
bool becomes_source(const Address& address, int (*attach)(int, const sockaddr*, socklen_t)) {
  sockaddr_in v4{};
  v4.sin_family = AF_INET;
  std::memcpy(&v4.sin_addr, &address[address.size() - sizeof v4.sin_addr], sizeof v4.sin_addr);
  sockaddr_in6 v6{};
  v6.sin6_family = AF_INET6;
  std::memcpy(&v6.sin6_addr, address.data(), address.size());
  auto* name = is_ipv4(address) ? reinterpret_cast<sockaddr*>(&v4) : reinterpret_cast<sockaddr*>(&v6);
  socklen_t size = is_ipv4(address) ? sizeof v4 : sizeof v6;

  const int probe = socket(is_ipv4(address) ? AF_INET : AF_INET6, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  if (probe < 0) return false;
  const bool is_attached = attach(probe, name, size) == 0 && getsockname(probe, name, &size) == 0;
  close(probe);
  return is_attached && ip_of(name, size) == address;
}

bool allows_nonlocal_bind(const Address& address) {
  const auto unassigned = parse_ip(is_ipv4(address) ? "203.0.113.251" : "2001:db8::fb");
  return becomes_source(*unassigned, ::bind);
}

}  // namespace

std::optional<Address> ip_of(const sockaddr* address, socklen_t size) {
  std::array<char, NI_MAXHOST> host{};
  if (getnameinfo(address, size, host.data(), NI_MAXHOST, nullptr, 0, NI_NUMERICHOST) != 0) return std::nullopt;
  return parse_ip(host.data());
}

// getifaddrs() needs netlink, which the systemd unit forbids. Only a local address can be bound, unless the kernel
// allows any. In that case, the route to a local address reveals it by having the same address as its source.
bool is_local_address(const Address& address) {
  return becomes_source(address, ::bind) && (!allows_nonlocal_bind(address) || becomes_source(address, ::connect));
}

bool ClusterAddresses::refresh(const std::vector<std::string>& host_ports) {
  const auto now = std::chrono::steady_clock::now();
  if (lookup_.valid() && lookup_.wait_for(std::chrono::seconds(0)) == std::future_status::ready) {
    resolved_ = lookup_.get();
    expiry_ = now + std::chrono::minutes(1);
  }
  if (host_ports.empty()) {
    resolved_.clear();
    return true;
  }
  const bool is_covered = std::ranges::all_of(host_ports, [&](const auto& peer) { return resolved_.contains(peer); });
  if (!lookup_.valid() && (!is_covered || now >= expiry_)) {
    std::packaged_task<Table()> task([host_ports, previous = resolved_]() mutable {
      Table table;
      for (const std::string& peer : host_ports) {
        const std::vector<Address> found = resolve_peer(peer);
        table[peer] = found.empty() ? previous[peer] : found;
      }
      return table;
    });
    lookup_ = task.get_future();
    std::thread(std::move(task)).detach();  // getaddrinfo() cannot be cancelled, and the task owns all of its data.
  }
  return is_covered;
}

std::vector<Address> ClusterAddresses::addresses() const {
  std::vector<Address> all;
  for (const auto& [peer, found] : resolved_) all.insert(all.end(), found.begin(), found.end());
  return all;
}

}  // namespace chasqui::outbound
