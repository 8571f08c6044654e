#include "runtime/config/machine.h"

#include <sched.h>
#include <sys/sysinfo.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <thread>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "net/peer/peer_hello.h"
#include "storage/units.h"

namespace chasqui {
namespace {

// A core node has up to 192 MiB of memtables (storage/sizing.h), a 64 MiB row cache and a share of the block cache.
constexpr std::uint64_t memory_per_node_bytes = 512 * storage::mib;
constexpr std::uint64_t disk_per_node_bytes = 256 * storage::mib;
constexpr std::uint64_t fallback_cache_bytes = 64 * storage::mib;

std::string read_system_file(const std::string& path) {
  std::ostringstream contents;
  contents << std::ifstream(path).rdbuf();
  return contents.str();
}

// Both "max" (v2) and "-1" (v1) mean unlimited.
std::uint64_t parse_cgroup_limit(const std::string& value) {
  std::uint64_t limit = 0;
  return absl::SimpleAtoi(value, &limit) && limit > 0 ? limit : UINT64_MAX;
}

std::uint64_t cores_of_quota(const std::string& quota, const std::string& period) {
  const std::uint64_t quota_us = parse_cgroup_limit(quota);
  const std::uint64_t period_us = parse_cgroup_limit(period);
  return quota_us == UINT64_MAX || period_us == UINT64_MAX ? UINT64_MAX : (quota_us - 1) / period_us + 1;
}

void apply_cgroup(const std::string& directory, const ReadSystemFile& read, Machine& machine) {
  const std::pair<std::string, std::string> cpu = absl::StrSplit(read(directory + "/cpu.max"), ' ');
  machine.cores =
      std::min({machine.cores, cores_of_quota(cpu.first, cpu.second),
                cores_of_quota(read(directory + "/cpu.cfs_quota_us"), read(directory + "/cpu.cfs_period_us"))});
  for (const char* name : {"/memory.max", "/memory.high", "/memory.limit_in_bytes"})
    machine.memory_bytes = std::min(machine.memory_bytes, parse_cgroup_limit(read(directory + name)));
}

// One core in four is left for compactions and reads.
std::uint64_t nodes_for_cores(std::uint64_t cores) {
  return std::clamp<std::uint64_t>(cores - cores / 4, 1, nodes_per_process_max);
}

}  // namespace

Machine apply_cgroup_limits(Machine machine, const ReadSystemFile& read) {
  const std::vector<std::string> lines = absl::StrSplit(read("/proc/self/cgroup"), '\n');
  for (const std::string& line : lines) {
    const std::vector<std::string> fields = absl::StrSplit(line, absl::MaxSplits(':', 2));  // ID:CONTROLLERS:PATH
    if (fields.size() != 3) continue;
    // A container may see the host's path while its own cgroup is mounted as the root, so the root is read too.
    std::string directory = absl::StrCat("/sys/fs/cgroup", fields[1].empty() ? "" : "/", fields[1]);
    apply_cgroup(directory, read, machine);
    for (const absl::string_view name : absl::StrSplit(fields[2], '/', absl::SkipEmpty())) {
      absl::StrAppend(&directory, "/", name);
      apply_cgroup(directory, read, machine);
    }
  }
  return machine;
}

// It uses system calls because a hardened systemd unit may hide /proc/meminfo (ProcSubset=pid).
Machine inspect_machine(const std::string& data_dir) {
  Machine machine;
  machine.cores = std::thread::hardware_concurrency();
  if (cpu_set_t allowed{}; ::sched_getaffinity(0, sizeof allowed, &allowed) == 0)
    machine.cores = static_cast<std::uint64_t>(CPU_COUNT(&allowed));
  if (struct sysinfo info{}; ::sysinfo(&info) == 0) machine.memory_bytes = std::uint64_t{info.totalram} * info.mem_unit;

  std::error_code ignored;
  std::filesystem::path existing = std::filesystem::absolute(data_dir, ignored);
  while (existing.has_relative_path() && !std::filesystem::exists(existing, ignored)) existing = existing.parent_path();
  machine.disk_bytes = std::filesystem::space(existing, ignored).capacity;
  return apply_cgroup_limits(machine, read_system_file);
}

std::uint64_t nodes_for(const Config& config, const Machine& machine, ShardCount shards) {
  if (config.nodes_per_process != 0) return config.nodes_per_process;
  if (config.peers.size() > 1) return nodes_for_cores(std::thread::hardware_concurrency());
  if (config.node_id > processes_max) return 1;  // node_of() cannot number further core nodes
  const std::uint64_t disk_bytes =
      config.disk_bytes_max == 0 ? machine.disk_bytes : std::min(machine.disk_bytes, config.disk_bytes_max);
  const std::uint64_t nodes_max = std::min(
      {std::uint64_t{shards.value}, machine.memory_bytes / memory_per_node_bytes, disk_bytes / disk_per_node_bytes});
  return std::clamp<std::uint64_t>(nodes_max, 1, nodes_for_cores(machine.cores));
}

std::uint64_t block_cache_bytes_for(const Config& config, const Machine& machine) {
  if (config.block_cache_bytes != 0) return config.block_cache_bytes;
  return machine.memory_bytes == UINT64_MAX ? fallback_cache_bytes : machine.memory_bytes / 4;
}

}  // namespace chasqui
