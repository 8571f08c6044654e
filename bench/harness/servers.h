// What a bench measures: a standalone server or a cluster of processes, on loopback.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "net/client/server_list.h"
#include "tests/harness/server_process.h"

namespace chasqui::bench {

class Servers {
 public:
  struct Options {
    std::uint64_t nodes = 1;
    std::uint64_t shards = 64;    // 0: the server's default
    std::uint64_t threads = 1;    // reactor threads per process; the load generator needs a core too
    std::uint64_t cache_mib = 0;  // block cache per process; 0: the server's default
    std::string limits = "bench";
    std::string program = {};     // empty: the chasquid next to this program
    std::string tls_folder = {};  // contains cert.pem and key.pem for client connections; empty: no TLS
    std::string limit_keys = {};  // lines for the [limits] section of the configuration
    bool uses_callgrind = false;  // see callgrind.h
  };
  // Their data go into `folder`, which must be there.
  Servers(const std::string& folder, const Options& options);

  // Until all are ready, and each leads its part of the shards.
  [[nodiscard]] absl::Status start();
  [[nodiscard]] absl::Status stop();  // gracefully; the destructor kills them
  // Users PREFIX0 .. PREFIX(n-1), by the admin socket of the first.
  [[nodiscard]] absl::StatusOr<std::vector<client::Credentials>> provision(std::uint64_t count,
                                                                           const std::string& prefix) const;

  [[nodiscard]] std::size_t size() const { return all_.size(); }
  [[nodiscard]] std::uint64_t shards() const { return options_.shards; }  // the actual number, after start()
  [[nodiscard]] std::int64_t shards_led(std::size_t place) const;         // -1: no response
  [[nodiscard]] ServerProcess& at(std::size_t place) { return *all_[place]; }
  // All of them, those from this place on first: a device tries them in this order.
  [[nodiscard]] net::ServerList list(std::size_t first) const;
  // User and system time of all so far.
  [[nodiscard]] std::uint64_t cpu_us() const;
  [[nodiscard]] std::int64_t rss_kib() const;  // resident memory of all, now
  // A number of their inside, by its name in the stats, summed over all; -1: one does not answer.
  [[nodiscard]] std::int64_t stat(const std::string& name) const;
  // The largest value of a statistic among the nodes, or -1 if one of them does not report it.
  [[nodiscard]] std::int64_t stat_max(const std::string& name) const;

 private:
  [[nodiscard]] bool each_leads_its_part() const;

  Options options_;
  std::vector<std::unique_ptr<ServerProcess>> all_;
};

}  // namespace chasqui::bench
