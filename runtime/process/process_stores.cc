// The part of ProcessNodes that decides the numbers of shards and core nodes, and opens the stores.
#include <algorithm>

#include "absl/strings/str_cat.h"
#include "net/clock.h"
#include "runtime/base/logging.h"
#include "runtime/base/status_macros.h"
#include "runtime/cluster/identity_file.h"
#include "runtime/process/process.h"
#include "runtime/process/process_nodes.h"
#include "storage/process_resources.h"

namespace chasqui {
namespace {

absl::StatusOr<std::shared_ptr<DescriptorBudget>> budget_for_clients(std::uint64_t threads,
                                                                     std::uint64_t cache_bytes_per_store) {
  const std::uint64_t limit = storage::descriptor_limit();
  const std::uint64_t for_clients = storage::client_descriptors_for(threads, limit, cache_bytes_per_store);
  if (for_clients > 0) return std::make_shared<DescriptorBudget>(for_clients);
  return absl::FailedPreconditionError(
      absl::StrCat("the limit of ", limit, " open files is too low for ", threads,
                   " threads: raise it with `ulimit -Hn`, or with LimitNOFILE in the service, to 65536 or more"));
}

}  // namespace

absl::Status ProcessNodes::open_stores() {
  const Machine machine = inspect_machine(config_.data_dir);
  CHASQUI_ASSIGN(adopted, provisional::erase_if_superseded(config_.data_dir));
  CHASQUI_ASSIGN(stored, find_stored_format(config_.data_dir));
  is_first_start_ = !stored;
  CHASQUI_TRY(open_memory());

  ShardCount shards = stored ? stored->shards : adopted.value_or(ShardCount{default_shards});
  if (config_.shards != 0) shards.value = static_cast<std::uint32_t>(config_.shards);
  std::uint64_t nodes = memory_->nodes_per_process();
  if (nodes == 0 && stored && config_.peers.size() < 2) nodes = stored->core_nodes;
  CHASQUI_TRY(open_plan(nodes != 0 ? nodes : nodes_for(config_, machine, shards)));
  CHASQUI_TRY(check_directory_is_own());
  if (member_) shards.value = member_->shards();

  const std::uint64_t cache_bytes = block_cache_bytes_for(config_, machine);
  const std::uint64_t cache_bytes_per_store = std::max<std::uint64_t>(cache_bytes / plan_.nodes.size(), 1 << 20);
  CHASQUI_ASSIGN(descriptors, budget_for_clients(plan_.nodes.size(), cache_bytes_per_store));
  descriptors_ = std::move(descriptors);

  if (!stored) {
    CHASQUI_TRY(create_stores(config_.data_dir, plan_.nodes.size(), new_format(shards)));
    // Before a store is opened, because opened stores without this file count as those of an older version.
    CHASQUI_TRY(write_rebuilt_identity(config_.data_dir, plan_.process, {}));
    const bool is_guess = !member_ && config_.peers.size() > 1 && config_.shards == 0 && !adopted;
    CHASQUI_TRY(is_guess ? provisional::mark(config_.data_dir) : provisional::confirm(config_.data_dir));
  } else if (stored->core_nodes > 1 && processes() < meta::replicas_wanted) {
    CHASQUI_TRY(check_stores_exist(config_.data_dir, stored->core_nodes));
  }

  update_may_repair();
  for (std::size_t place = 0; place < plan_.nodes.size(); place++) {
    CHASQUI_TRY(open_store(place, shards, cache_bytes_per_store));
    memory_->begin(plan_.nodes[place], stores_[place]->format().store);
  }
  logging::log(logging::Level::Info, "opened the stores",
               {{"threads", plan_.nodes.size()},
                {"block_cache_bytes", cache_bytes},
                {"connections_max", descriptors_->connections_max()},
                {"available_cores", machine.cores},
                {"available_memory_bytes", machine.memory_bytes}});
  return absl::OkStatus();
}

storage::Format ProcessNodes::new_format(ShardCount shards) const {
  storage::Format format;
  format.cluster = plan_.cluster.value_or(storage::random_store_id());
  format.shards = shards;
  format.created_ms = now().wall.ms;
  if (!member_ && plan_.others.empty() && plan_.nodes.size() > 1) {
    format.core_nodes = plan_.nodes.size();
    format.version = storage::format_version;  // an older version would serve only the first store
  }
  return format;
}

absl::Status ProcessNodes::open_store(std::size_t place, ShardCount shards, std::uint64_t cache_bytes) {
  const std::uint64_t nodes = plan_.nodes.size();
  storage::NodeStore::Options options;
  options.directory = store_directory(place);
  options.shards = shards;
  options.cluster = place == 0 ? plan_.cluster : stores_[0]->format().cluster;
  options.now_ms = now().wall.ms;
  options.block_cache_bytes = cache_bytes;
  options.stores = nodes;
  options.disk = {config_.ballast_bytes_max / nodes, config_.disk_bytes_max / nodes, nodes};
  options.fatal = [this, place](const absl::Status& failure) { store_failed(place, failure); };
  auto store = storage::NodeStore::open(options);
  if (quarantine_store(place, store.status())) store = storage::NodeStore::open(options);
  CHASQUI_TRY(store.status());
  stores_.push_back(*std::move(store));
  if (const std::uint64_t bytes = stores_.back()->torn_bytes(); bytes > 0)
    logging::log(logging::Level::Info, "truncated an incomplete write at the end of the log", {{"bytes", bytes}});
  return absl::OkStatus();
}

void ProcessNodes::on_peer_shards(ShardCount shards) {
  if (!provisional::is_marked(config_.data_dir)) return;
  const storage::Format& own = stores_[0]->format();
  // A store at a higher level was linked to its cluster by an older version, which leaves the mark in place.
  if (shards.value == own.shards.value || config_.shards != 0 || own.version > levels::first) {
    if (const absl::Status status = provisional::confirm(config_.data_dir); !status.ok()) failed_(status);
    return;
  }
  if (const absl::Status status = provisional::record_shards(config_.data_dir, shards); !status.ok())
    return failed_(status);
  const absl::Status reason = absl::FailedPreconditionError(absl::StrCat(
      "the cluster has ", shards.value, " shards, so this node must restart to recreate its empty stores"));
  logging::log_fatal("restarting with the cluster's number of shards", reason);
  restart_process();
  failed_(reason);
}

}  // namespace chasqui
