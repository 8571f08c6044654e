#include "bench/harness/servers.h"

#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <thread>

#include "absl/strings/str_cat.h"
#include "bench/harness/callgrind.h"
#include "core/base/check.h"

namespace chasqui::bench {
namespace {

constexpr auto leads_max = std::chrono::seconds(60);

std::int64_t number_in(const std::string& stats, const std::string& name) {
  const std::string key = absl::StrCat("\"", name, "\":");
  const std::size_t at = stats.find(key);
  return at == std::string::npos ? -1 : std::strtoll(stats.c_str() + at + key.size(), nullptr, 10);
}

std::string config_of(const Servers::Options& options, std::uint64_t node, const std::string& peers) {
  std::string config =
      absl::StrCat("listen = \"127.0.0.1:", free_port(), "\"\n[log]\nformat = \"text\"\n", "[node]\nid = ", node, "\n");
  if (options.shards != 0) absl::StrAppend(&config, "shards = ", options.shards, "\n");
  absl::StrAppend(&config, "[cluster]\nnodes_per_process = ", options.threads, "\n");
  // Older servers run several threads only if they have a cluster ID.
  if (options.nodes > 1 || options.threads > 1) absl::StrAppend(&config, "id = \"bench\"\n");
  if (options.nodes > 1) absl::StrAppend(&config, "peers = [", peers, "]\n");
  if (options.threads > 1) absl::StrAppend(&config, "[metrics]\nlisten = \"127.0.0.1:", free_port(), "\"\n");
  if (options.cache_mib != 0)
    absl::StrAppend(&config, "[storage]\nblock_cache_bytes = ", options.cache_mib << 20, "\n");
  if (!options.tls_folder.empty()) {
    absl::StrAppend(&config, "[tls]\ncertificate = \"", options.tls_folder, "/cert.pem\"\nkey = \"", options.tls_folder,
                    "/key.pem\"\n");
  }
  if (!options.limit_keys.empty()) absl::StrAppend(&config, "[limits]\n", options.limit_keys);
  return config;
}

absl::StatusOr<std::uint64_t> stored_shards(const ServerProcess& server) {
  const std::string path = server.data_dir() + "/store/FORMAT";
  std::ifstream file(path);
  std::uint64_t shards = 0;
  for (std::string word; file >> word;) {
    if (word == "shards" && file >> shards) return shards;
  }
  return absl::NotFoundError(absl::StrCat("cannot read the number of shards from ", path, ": pass --shards"));
}

}  // namespace

Servers::Servers(const std::string& folder, const Options& options) : options_(options) {
  const std::string program = options.program.empty() ? program_folder() + "/chasquid" : options.program;
  std::string peers;
  for (std::uint64_t node = 1; node <= options.nodes && options.nodes > 1; ++node) {
    absl::StrAppend(&peers, "{node = ", node, ", address = \"127.0.0.1:", free_port(), "\"}, ");
  }
  for (std::uint64_t node = 1; node <= options.nodes; ++node) {
    const std::string own = absl::StrCat(folder, "/node-", node);
    std::filesystem::create_directories(own);
    all_.push_back(
        std::make_unique<ServerProcess>(program, own + "/data", options.limits, config_of(options, node, peers)));
    if (options.uses_callgrind) all_.back()->set_wrapper(callgrind::wrapper(own));
  }
}

absl::Status Servers::start() {
  for (const auto& server : all_) {
    if (absl::Status spawned = server->spawn(); !spawned.ok()) return spawned;
  }
  for (const auto& server : all_) {
    if (absl::Status ready = server->wait_until_ready(); !ready.ok()) return ready;
  }
  if (options_.shards == 0) {
    const auto shards = stored_shards(at(0));
    if (!shards.ok()) return shards.status();
    options_.shards = *shards;
  }
  const auto until = std::chrono::steady_clock::now() + leads_max;
  while (!each_leads_its_part()) {
    if (std::chrono::steady_clock::now() > until) {
      return absl::DeadlineExceededError("the nodes do not come to lead their parts of the shards");
    }
    std::this_thread::sleep_for(std::chrono::milliseconds(100));
  }
  return absl::OkStatus();
}

absl::Status Servers::stop() {
  for (const auto& server : all_) {
    if (absl::Status stopped = server->stop(); !stopped.ok()) return stopped;
  }
  return absl::OkStatus();
}

std::int64_t Servers::shards_led(std::size_t place) const {
  return number_in(all_[place]->stats(), "shards_led");
}

bool Servers::each_leads_its_part() const {
  const auto part = static_cast<std::int64_t>(options_.shards / (options_.nodes * options_.threads) * options_.threads);
  return std::all_of(all_.begin(), all_.end(),
                     [&](const auto& server) { return number_in(server->stats(), "shards_led") >= part; });
}

absl::StatusOr<std::vector<client::Credentials>> Servers::provision(std::uint64_t count,
                                                                    const std::string& prefix) const {
  return all_.front()->provision(count, prefix);
}

net::ServerList Servers::list(std::size_t first) const {
  std::string urls;
  for (std::size_t i = 0; i < all_.size(); ++i) {
    net::Endpoint endpoint = all_[(first + i) % all_.size()]->endpoint();
    endpoint.secure = !options_.tls_folder.empty();
    absl::StrAppend(&urls, urls.empty() ? "" : ",", endpoint.url());
  }
  auto list = net::parse_servers(urls);
  CHASQUI_ASSERT(list.ok(), "the servers' own addresses are URLs");
  if (!options_.tls_folder.empty()) list->set_ca_file(options_.tls_folder + "/cert.pem");
  return *list;
}

std::uint64_t Servers::cpu_us() const {
  std::uint64_t sum = 0;
  for (const auto& server : all_) sum += server->cpu_us();
  return sum;
}

std::int64_t Servers::rss_kib() const {
  std::int64_t pages = 0;
  for (const auto& server : all_) {
    std::ifstream statm(absl::StrCat("/proc/", server->pid(), "/statm"));
    std::int64_t size = 0;
    std::int64_t resident = 0;
    if (statm >> size >> resident) pages += resident;
  }
  return pages * (::sysconf(_SC_PAGESIZE) / 1024);
}

std::int64_t Servers::stat_max(const std::string& name) const {
  std::int64_t max = 0;
  for (const auto& server : all_) {
    const std::int64_t one = number_in(server->stats(), name);
    if (one < 0) return -1;
    max = std::max(max, one);
  }
  return max;
}

std::int64_t Servers::stat(const std::string& name) const {
  std::int64_t sum = 0;
  for (const auto& server : all_) {
    const std::int64_t one = number_in(server->stats(), name);
    if (one < 0) return -1;
    sum += one;
  }
  return sum;
}

}  // namespace chasqui::bench
