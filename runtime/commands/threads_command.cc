// `set-threads`: divides the shards of a stopped standalone server among a different number of stores.
//
// Rows, log positions and the history epoch stay the same, so clients and the backup archive see only a restart.
// The new stores are built in set-threads/built while the old ones remain valid. Writing INCOMPLETE commits the change:
// from then on the server refuses to start, and running the command again finishes the swap.
#include <boost/json.hpp>
#include <filesystem>

#include "absl/strings/str_cat.h"
#include "core/replica/configuration.h"
#include "core/restore/recovery.h"
#include "runtime/base/status_macros.h"
#include "runtime/cluster/peer_memory.h"
#include "runtime/commands/new_store.h"
#include "runtime/operations/store_layout.h"
#include "storage/sizing.h"

namespace chasqui::restore {
namespace {

namespace fs = std::filesystem;

constexpr char interrupted_swap_advice[] =
    "`chasquid set-threads` has not finished with this data directory: run it again. No data was lost";

// nullopt unless the log's latest Raft configuration has exactly one member.
std::optional<NodeId> only_member_of(const ReplicaImage& log) {
  std::string_view latest = log.snapshot.configuration;
  for (const LogEntry& entry : log.entries) {
    if (entry.type == EntryType::Change && entry.payload) latest = *entry.payload;
  }
  const std::optional<peer::Configuration> configuration = replica::parse_configuration(latest);
  if (!configuration || configuration->servers_size() != 1) return std::nullopt;
  return node_of(ReplicaId(configuration->servers(0).replica()));
}

// Also moves CLUSTER, in which a server with a cluster.id has recorded the old number. Its next start recreates it.
absl::Status move_stores(const std::string& from, const std::string& to) {
  std::vector<std::string> names{"/CLUSTER"};
  for (std::size_t place = 0; place < nodes_per_process_max; ++place) names.push_back(store_directory_in("", place));
  for (const std::string& name : names) {
    if (fs::exists(from + name)) fs::rename(from + name, to + name);
  }
  CHASQUI_TRY(storage::sync_directory(to));
  return storage::sync_directory(from);
}

class ThreadChange {
 public:
  explicit ThreadChange(Job& job) : job_(job), data_dir_(job.args.data_dirs.front()), threads_(job.args.threads) {}

  absl::Status run() {
    CHASQUI_TRY(finish_earlier_run());
    CHASQUI_TRY(open_old_stores());
    if (old_stores_.size() == threads_) return absl::OkStatus();
    if (absl::Status status = build(); !status.ok()) {
      fs::remove_all(work_);
      return status;
    }
    old_stores_.clear();
    CHASQUI_TRY(storage::write_file(data_dir_, incomplete_file, interrupted_swap_advice));
    return swap_stores();
  }

 private:
  struct OldReplica {
    storage::NodeStore* store = nullptr;
    ReplicaImage log;
  };

  absl::Status finish_earlier_run() {
    const absl::Status complete = check_not_incomplete(data_dir_);
    if (complete.message() == interrupted_swap_advice) return swap_stores();
    CHASQUI_TRY(complete);
    if (fs::exists(work_ + "/old")) {
      return absl::FailedPreconditionError(absl::StrCat("the file ", incomplete_file,
                                                        " of an interrupted run was removed: move the contents of ",
                                                        work_, "/old back to ", data_dir_, ", and delete ", work_));
    }
    fs::remove_all(work_);
    return absl::OkStatus();
  }

  [[nodiscard]] absl::Status not_standalone() const {
    return absl::FailedPreconditionError(absl::StrCat(
        data_dir_, " belongs to a cluster: replace the node by one that runs `chasqui cluster join --threads ",
        threads_, "`"));
  }

  absl::Status open_old_stores() {
    CHASQUI_ASSIGN(memory, PeerMemory::open(data_dir_));
    if (state::ClusterMap map; map.ParseFromString(memory.map()) && map.processes_size() == 1 && !map.cells().empty()) {
      return absl::FailedPreconditionError(
          "the threads of a server with several cells cannot be changed in place: create a backup, and restore it with "
          "cluster.nodes_per_process in --config");
    }
    if (fs::exists(data_dir_ + "/MEMBER") || !memory.map().empty() || !memory.stores().empty()) return not_standalone();
    CHASQUI_ASSIGN(format, storage::read_format(store_directory_in(data_dir_, 0)));
    format_ = format;
    if (threads_ > format.shards.value) {
      return absl::InvalidArgumentError(absl::StrCat("this server has ", format.shards.value, " shards, too few for ",
                                                     threads_, " threads: pass at most ", format.shards.value));
    }
    const std::uint64_t count = std::max(format.core_nodes, memory.nodes_per_process());
    CHASQUI_TRY(check_stores_exist(data_dir_, count));
    for (std::size_t place = 0; place < count; ++place) CHASQUI_TRY(open_old_store(place, count));
    if (replicas_.size() == format.shards.value) return absl::OkStatus();
    return absl::FailedPreconditionError(absl::StrCat(data_dir_, " has ", replicas_.size(), " of its ",
                                                      format.shards.value,
                                                      " shards: let the server finish its first start, and try again"));
  }

  absl::Status open_old_store(std::size_t place, std::uint64_t stores) {
    storage::NodeStore::Options options;
    options.directory = store_directory_in(data_dir_, place);
    if (fs::is_symlink(options.directory)) {
      return absl::FailedPreconditionError(
          absl::StrCat(options.directory, " is a symbolic link: move the store into the data directory first"));
    }
    options.shards = format_.shards;
    options.cluster = format_.cluster;
    options.stores = stores;
    options.compacts = false;
    options.disk.ballast_bytes_max = 0;
    CHASQUI_ASSIGN(store, storage::NodeStore::open(options));
    for (ReplicaImage& log : store->take_log()) {
      const std::optional<NodeId> node = only_member_of(log);
      if (!node) return not_standalone();
      if (place == 0) process_ = ProcessId(node->value());
      const ShardId shard = log.shard;
      replicas_[shard] = {store.get(), std::move(log)};
    }
    old_stores_.push_back(std::move(store));
    return absl::OkStatus();
  }

  // Each store needs room for the copy, and a share of the disk on which the server will agree to open it.
  [[nodiscard]] absl::Status check_disk() const {
    const fs::space_info disk = fs::space(data_dir_);
    const std::uint64_t reserve_bytes = threads_ * storage::sizing_for(0).room_needed_bytes();
    std::uint64_t needed_bytes = 4 * reserve_bytes;
    for (const auto& store : old_stores_) {
      std::error_code deleted;  // RocksDB may still be removing obsolete files
      for (const fs::directory_entry& file : fs::directory_iterator(store->directory() + "/db")) {
        if (const std::uint64_t bytes = file.file_size(deleted); !deleted) needed_bytes += bytes;
      }
    }
    if (disk.available >= needed_bytes) return absl::OkStatus();
    return absl::ResourceExhaustedError(absl::StrCat("the disk of ", data_dir_, " has ", disk.available >> 20,
                                                     " MiB free, but the new stores need ", needed_bytes >> 20,
                                                     " MiB: free up disk space"));
  }

  absl::Status build() {
    if (process_.value() > processes_max) {
      return absl::FailedPreconditionError(absl::StrCat("node.id is ", process_.value(), ", but several threads need ",
                                                        "an ID up to ", processes_max, ": restore a backup instead"));
    }
    CHASQUI_TRY(check_disk());
    std::vector<Member> members;
    for (std::size_t place = 0; place < threads_; ++place)
      members.push_back({node_of(process_, place), process_.value()});
    const meta::Placement placement(members);
    for (std::size_t place = 0; place < threads_; ++place) CHASQUI_TRY(build_store(placement, place));
    return absl::OkStatus();
  }

  absl::Status build_store(const meta::Placement& placement, std::size_t place) {
    const NodeId node = node_of(process_, place);
    const std::string directory = store_directory_in(work_ + "/built", place);
    CHASQUI_ASSIGN(store, NewStore::create(directory, wire::Cells(format_.shards), format_.cluster));
    CHASQUI_TRY(job_.for_each_shard("copying shards", store->state().cells.shards(), [&](ShardId shard) {
      return placement.holds(node, shard) ? copy_shard(shard, *store) : absl::OkStatus();
    }));
    CHASQUI_TRY(store->finish(placement, node));
    // The file records which clock the server trusts (R7).
    const auto maintenance = storage::read_file(old_stores_.front()->directory() + "/MAINTENANCE", 4'096);
    return maintenance.ok() ? storage::write_file(directory, "MAINTENANCE", *maintenance) : absl::OkStatus();
  }

  // With a single voter, every entry in the log is committed, whether or not its rows were flushed.
  absl::Status copy_shard(ShardId shard, NewStore& target) const {
    const auto& [store, log] = replicas_.at(shard);
    if (!absl::IsNotFound(store->store().numbers(shard).status())) CHASQUI_TRY(target.copy(shard, store->store()));
    apply_log_tail(target.state(), log);
    const std::uint64_t applied = target.numbers(shard).applied_index();
    if (applied + 1 >= log.first_index.value() + log.entries.size()) return absl::OkStatus();
    return absl::DataLossError(absl::StrCat("the log of shard ", shard.value(),
                                            " does not continue its state at entry ", applied,
                                            ": run `chasquid check`"));
  }

  // Can be repeated after a crash: renaming built/ to ready/ records that no old store is left in the data directory.
  absl::Status swap_stores() {
    if (fs::exists(work_ + "/built")) {
      CHASQUI_TRY(storage::make_directory(work_ + "/old"));
      CHASQUI_TRY(move_stores(data_dir_, work_ + "/old"));
      fs::rename(work_ + "/built", work_ + "/ready");
    }
    if (fs::exists(work_ + "/ready")) {
      CHASQUI_TRY(storage::sync_directory(work_));
      CHASQUI_TRY(move_stores(work_ + "/ready", data_dir_));
    }
    fs::remove_all(work_);
    CHASQUI_TRY(storage::sync_directory(data_dir_));
    fs::remove(data_dir_ + "/" + incomplete_file);
    return storage::sync_directory(data_dir_);
  }

  Job& job_;
  const std::string data_dir_;
  const std::string work_ = data_dir_ + "/set-threads";
  const std::uint64_t threads_;
  storage::Format format_;
  ProcessId process_;
  std::vector<std::unique_ptr<storage::NodeStore>> old_stores_;
  std::map<ShardId, OldReplica> replicas_;
};

}  // namespace

absl::Status run_set_threads(Job& job) {
  const std::string& data_dir = job.args.data_dirs.front();
  if (!fs::exists(store_directory_in(data_dir, 0)) && !fs::exists(data_dir + "/set-threads"))
    return absl::NotFoundError(absl::StrCat(data_dir, " contains no store: pass the server's --data-dir"));
  const auto lock = storage::DirectoryLock::take(data_dir);
  CHASQUI_TRY(lock.status());
  const absl::Status status = ThreadChange(job).run();
  adopt_owner(data_dir);
  CHASQUI_TRY(status);
  job.result["threads"] = job.args.threads;
  job.print(absl::StrCat("the number of threads is now ", job.args.threads, ": start chasquid on ", data_dir));
  return absl::OkStatus();
}

}  // namespace chasqui::restore
