// Puts the fault-injecting proxy between every pair of processes, with one route for each process that dials another.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "tests/harness/fault_proxy.h"

namespace chasqui::cluster {

using e2e::LinkFault;

class Proxies {
 public:
  // `targets`: where each process listens, HOST:PORT.
  explicit Proxies(const std::vector<std::string>& targets) : routes_(targets.size()) {
    for (auto& from : routes_) {
      for (const std::string& target : targets) from.push_back(proxy_.open(target));
    }
  }

  // What `from` takes for the address of each process.
  [[nodiscard]] std::vector<std::string> addresses_for(std::size_t from) const {
    std::vector<std::string> all;
    for (const auto& route : routes_[from]) all.push_back(route.address);
    return all;
  }
  // From now on, whoever dialled the connection.
  void set(std::size_t from, std::size_t to, const LinkFault& fault) {
    proxy_.set(routes_[from][to], e2e::FaultProxy::Direction::Up, fault);
    proxy_.set(routes_[to][from], e2e::FaultProxy::Direction::Down, fault);
  }
  // All connections between the two end at once, without a goodbye.
  void reset(std::size_t a, std::size_t b) {
    proxy_.reset_connections(routes_[a][b]);
    proxy_.reset_connections(routes_[b][a]);
  }
  void clear() {
    for (std::size_t from = 0; from < routes_.size(); ++from) {
      for (std::size_t to = 0; to < routes_.size(); ++to) set(from, to, {});
    }
  }

  [[nodiscard]] std::uint64_t bytes() { return proxy_.bytes(); }

 private:
  e2e::FaultProxy proxy_;
  std::vector<std::vector<e2e::FaultProxy::Route>> routes_;  // by the process that dials, then by its target
};

}  // namespace chasqui::cluster
