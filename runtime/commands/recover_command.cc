// `cluster recover`: rebuilds the stores of the stopped survivors as a cluster of their own, in a new history epoch.
// The cluster keeps its ID, keys and addresses, so a lost node that returns reaches a survivor and is told to halt.
#include <boost/json.hpp>
#include <filesystem>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/levels.h"
#include "core/identity/agreement.h"
#include "net/clock.h"
#include "net/peer/joining.h"
#include "runtime/backup/binding.h"
#include "runtime/backup/hold_file.h"
#include "runtime/base/status_macros.h"
#include "runtime/cluster/identity_file.h"
#include "runtime/cluster/peer_memory.h"
#include "runtime/commands/recovery_swap.h"
#include "runtime/commands/source.h"
#include "runtime/commands/takeover.h"
#include "runtime/config/cluster_plan.h"
#include "runtime/operations/store_layout.h"
#include "storage/blob_files.h"

namespace chasqui::restore {
namespace {

struct Survivor {
  std::string data_dir;
  Config config;
  ClusterPlan plan;
  state::ClusterMap map;
  std::vector<std::unique_ptr<storage::NodeStore>> stores;  // their locks keep the server from starting
  identity::Record record = {};

  [[nodiscard]] std::string work_dir() const { return recovery_work_dir(data_dir); }
};

absl::StatusOr<Survivor> open_survivor(const Arguments& args, std::size_t number) {
  CHASQUI_ASSIGN(config, args.load_config(args.configs.empty() ? "" : args.configs.at(number)));
  Survivor survivor{args.data_dirs[number], config, {}, {}, {}};
  CHASQUI_TRY(check_not_incomplete(survivor.data_dir));
  CHASQUI_ASSIGN(memory, PeerMemory::open(survivor.data_dir));
  const absl::StatusOr<peer::Welcome> member = read_member(survivor.data_dir);
  if (!absl::IsNotFound(member.status())) CHASQUI_TRY(member.status());
  if (memory.nodes_per_process() == 0 || !survivor.map.ParseFromString(memory.map())) {
    return absl::FailedPreconditionError(absl::StrCat(
        survivor.data_dir,
        " is not the data directory of a cluster's node: use `chasqui backup restore` for a standalone server"));
  }
  if (!member.ok() && config.cluster_id.empty())
    return absl::InvalidArgumentError(absl::StrCat("pass the configuration of ", survivor.data_dir, " with --config"));
  CHASQUI_ASSIGN(plan, member.ok() ? plan_member(config, *member) : plan_cluster(config, memory.nodes_per_process()));
  survivor.plan = plan;
  for (std::size_t place = 0; place < plan.nodes.size(); ++place) {
    storage::NodeStore::Options options;
    options.directory = store_directory_in(survivor.data_dir, place);
    CHASQUI_ASSIGN(format, storage::read_format(options.directory));
    if (const auto known = memory.stores();
        known.contains(plan.nodes[place]) && known.at(plan.nodes[place]) != format.store) {
      return absl::InvalidArgumentError(absl::StrCat(survivor.data_dir, " is not the store of node ",
                                                     plan.process.value(),
                                                     ": pass --config and --data-dir in the same order"));
    }
    options.shards = format.shards;
    options.cluster = plan.cluster;
    options.stores = args.data_dirs.size() * plan.nodes.size();
    options.compacts = false;
    options.disk.ballast_bytes_max = 0;
    CHASQUI_ASSIGN(store, storage::NodeStore::open(options));
    survivor.stores.push_back(std::move(store));
  }
  const absl::StatusOr<identity::Record> stored = read_identity(survivor.data_dir);
  survivor.record = stored.value_or(identity::Record());
  if (const absl::Status own = identity::check_process(survivor.record.identity(), plan.process); !own.ok())
    return absl::InvalidArgumentError(absl::StrCat(survivor.data_dir, ": ", own.message()));
  const identity::Start start{
      plan.process, survivor.stores.front()->format().store, survivor.record.identity(), {}, !stored.ok()};
  *survivor.record.mutable_identity() = identity::Agreement(start).identity();
  return survivor;
}

class Recovery {
 public:
  explicit Recovery(Job& job) : job_(job) {}

  absl::Status run() {
    if (job_.args.are_lost_nodes_stopped && !job_.args.is_dry_run) {
      CHASQUI_ASSIGN(has_resumed, resume_swap(job_));
      if (has_resumed) return absl::OkStatus();
    }
    CHASQUI_TRY(open_survivors());
    if (other_members().empty())
      return absl::FailedPreconditionError(
          "every shard has a majority on these nodes, and the cluster has no others: start them");
    CHASQUI_TRY(check_backup_is_named());
    Takeover takeover(job_, plan_takeover());
    CHASQUI_TRY(takeover.check_is_only_successor());
    CHASQUI_TRY(takeover.check_others_are_stopped());  // first, so that the backup has their last entries
    CHASQUI_TRY(open_backup());
    CHASQUI_TRY(choose_sources());
    job_.result["dry_run"] = job_.args.is_dry_run;
    if (job_.args.is_dry_run) {
      job_.notice(
          "to recover, make sure that the lost nodes cannot restart, and replace --dry-run with "
          "--lost-nodes-are-stopped");
      return absl::OkStatus();
    }
    if (!job_.args.are_lost_nodes_stopped) {
      return absl::FailedPreconditionError(
          "nothing was changed. Make sure that the lost nodes are stopped and cannot restart, then pass "
          "--lost-nodes-are-stopped");
    }
    CHASQUI_TRY(build());
    absl::Status is_alone = takeover.check_others_are_stopped();  // A node may have returned in the meantime.
    if (is_alone.ok()) is_alone = takeover.announce();
    if (!is_alone.ok()) {
      remove_work();
      return is_alone;
    }
    CHASQUI_TRY(begin_swap(job_, old_epoch()));
    for (Survivor& survivor : survivors_) survivor.stores.clear();
    return finish_swap(job_);
  }

 private:
  struct Choice {
    LogPosition position;
    storage::NodeStore* store = nullptr;  // nullptr: the backup
    std::uint64_t process = 0;
    ReplicaImage log;
  };

  absl::Status open_survivors() {
    for (std::size_t i = 0; i < job_.args.data_dirs.size(); ++i) {
      CHASQUI_ASSIGN(survivor, open_survivor(job_.args, i));
      if (i == 0) format_ = survivor.stores.front()->format();
      if (!processes_.insert(survivor.plan.process.value()).second || survivor.plan.cluster != format_.cluster) {
        return absl::InvalidArgumentError(
            absl::StrCat(survivor.data_dir, " must belong to another node of the same cluster"));
      }
      const identity::Identity& own = survivor.record.identity();
      if (!own.id().empty() && !identity_.id().empty() && !identity::is_same_cluster(own, identity_)) {
        return absl::FailedPreconditionError(
            absl::StrCat(survivor.data_dir,
                         " belongs to another cluster, restore or recovery than the nodes before it: leave it out"));
      }
      if (identity_.id().empty()) identity_ = own;
      if (survivor.map.version() > map_.version()) map_ = survivor.map;
      for (const auto& store : survivor.stores) CHASQUI_TRY(add_replicas(*store, survivor.plan.process.value()));
      survivors_.push_back(std::move(survivor));
    }
    for (const Survivor& survivor : survivors_) {
      if (identity::is_unfounded(survivor.record.identity()) && !identity_.id().empty() &&
          !identity::is_same_cluster(survivor.record.identity(), identity_))
        return absl::FailedPreconditionError(survivor.data_dir +
                                             " has started empty, and has none of the cluster's data: leave it out");
    }
    if (survivors_.front().config.peers.size() > 1 && identity::is_unfounded(identity_)) {
      job_.warn(survivors_.back().data_dir +
                " has started empty, and has never met all other nodes. Unless the cluster is new, this recovers none "
                "of its accounts and messages: use a node that has its data, or restore the backup");
    }
    return absl::OkStatus();
  }

  absl::Status add_replicas(storage::NodeStore& store, std::uint64_t process) {
    for (ReplicaImage& log : store.take_log()) {
      if (log.shard == map_shard_of(format_.shards)) continue;  // the cluster map is rebuilt
      const absl::StatusOr<state::Shard> numbers = store.store().numbers(log.shard);
      if (!absl::IsNotFound(numbers.status())) CHASQUI_TRY(numbers.status());
      const bool is_unfounded =
          cell_of(log.shard, format_.shards) && numbers.ok() && numbers->feature_level() < levels::cells;
      if (numbers.ok() && !is_unfounded) epochs_.emplace(numbers->history_epoch());
      if (epochs_.size() > 1)
        return absl::FailedPreconditionError(
            "these nodes are in different history epochs: leave out those that an earlier recovery declared lost");
      const LogPosition position = last_position(numbers.value_or(state::Shard()), log);
      if (Choice& best = choices_[log.shard]; position > best.position)
        best = {position, &store, process, std::move(log)};
    }
    return absl::OkStatus();
  }

  [[nodiscard]] HistoryEpoch old_epoch() const { return epochs_.empty() ? HistoryEpoch(1) : *epochs_.begin(); }

  [[nodiscard]] std::vector<PeerProcess> other_members() const {
    const Survivor& first = survivors_.front();
    std::vector<PeerProcess> others =
        map_.processes().empty() ? first.plan.others : others_of(first.plan.process, map_, first.config);
    std::erase_if(others, [this](const PeerProcess& other) {
      return other.is_removed || processes_.contains(other.process.value());
    });
    return others;
  }

  // The checks use the destination of the running cluster, even if the data comes from a copy or from no backup at all.
  [[nodiscard]] Takeover::Plan plan_takeover() const {
    const Survivor& first = survivors_.front();
    Takeover::Plan plan{std::nullopt, backup::history_name(old_epoch(), format_.cluster), identity_, processes_};
    plan.discarded = other_members();
    plan.survivors = job_.args.data_dirs;
    auto root = probe_destination(backup::location_of(first.config), plan.history, identity_);
    if (!root.ok() && !job_.args.ignores_backup) root = probe_destination(job_.args.location, plan.history, identity_);
    if (root.ok()) {
      plan.root = *std::move(root);
    } else {
      job_.notice(absl::StrCat("without the backup (", root.status().message(),
                               "), this command cannot detect a node behind a network partition, or a recovery on "
                               "another machine. Run it only once, and name all survivors"));
    }
    return plan;
  }

  // A node that has joined with a token needs no --config, but the backup may have messages that it lacks.
  [[nodiscard]] absl::Status check_backup_is_named() const {
    if (!job_.args.location.url.empty() || job_.args.ignores_backup) return absl::OkStatus();
    for (const Survivor& survivor : survivors_) {
      CHASQUI_ASSIGN(destination, backup::last_destination(survivor.data_dir));
      if (destination.empty()) continue;
      return absl::FailedPreconditionError(absl::StrCat(
          "nothing was changed, because ", survivor.data_dir, " was backed up to ", destination,
          ", which can have newer messages. Pass the server's --config, or --from, or --no-backup to lose them"));
    }
    return absl::OkStatus();
  }

  // Whether a survivor has continued without the newer entries of the archive with this claim.
  [[nodiscard]] bool is_abandoned(const identity::Claim& claim) const {
    return std::ranges::any_of(survivors_, [&](const Survivor& survivor) {
      const backup::HoldFile holds(survivor.data_dir, backup::last_destination(survivor.data_dir).value_or(""),
                                   survivor.stores.front()->format().store);
      return holds.accepted().contains(claim.token());
    });
  }

  absl::Status open_backup() {
    const backup::Location& location = job_.args.location;
    if (location.url.empty() || job_.args.ignores_backup) return absl::OkStatus();
    CHASQUI_ASSIGN(root, job_.open_root(location));
    const auto history = root.open_history(backup::history_name(old_epoch(), format_.cluster));
    auto source = history.ok() ? Source::open(job_, *history, {}) : history.status();
    if (!source.ok())
      return absl::FailedPreconditionError(
          absl::StrCat(source.status().message(), ". Pass --no-backup to recover without the backup"));
    CHASQUI_ASSIGN(owner, backup::read_owner(*history));
    if (const absl::Status own = identity::check_storage(identity_, owner); owner.claim && !own.ok()) {
      return absl::FailedPreconditionError(absl::StrCat("cannot use the backup in ", location.url, ": ", own.message(),
                                                        ". Pass this cluster's with --from, or pass --no-backup"));
    }
    root_ = std::make_unique<backup::Repository>(root);
    if (owner.claim && is_abandoned(*owner.claim)) {
      job_.notice("the backup is not used, because `chasqui cluster accept-data-loss` has abandoned its history");
    } else {
      source_ = std::make_unique<Source>(*std::move(source));
    }
    return absl::OkStatus();
  }

  absl::Status choose_sources() {
    const meta::Placement placement(map_, survivors_.front().plan.members, format_.shards);
    const auto survives = [this](NodeId node) { return processes_.contains(process_of(node).value()); };
    std::set<std::uint64_t> lost;
    for (const NodeId node : placement.members()) {
      if (!survives(node)) lost.insert(process_of(node).value());
    }
    boost::json::array at_risk;
    std::map<std::string, std::uint64_t> shards_by_origin;
    // The survivors' map may lack a cell that the backup has, or the end of its founding.
    cells_ = placement.cells().founded();
    if (source_) cells_.merge(source_->cells().all());
    for (state::Cell cell : placement.cells().all()) {
      const std::vector<ShardId> shards = placement.cells().shards_of(cell);
      if (cells_.contains(shards.front()) ||
          std::ranges::none_of(shards, [this](ShardId shard) { return choices_.contains(shard); }))
        continue;
      cell.set_is_founding(false);
      cells_.put(cell);
    }
    for (const ShardId shard : cells_.shards()) {
      const std::uint64_t number = shard.value();
      Choice& choice = choices_[shard];
      const bool is_backed_up = source_ && source_->cells().contains(shard);
      CHASQUI_ASSIGN(archived, is_backed_up ? source_->reach(shard) : LogPosition());
      if (archived > choice.position) choice = {archived, nullptr, 0, {}};
      const bool may_be_empty = placement.is_founding(shard) || (is_backed_up && cell_of(shard, format_.shards));
      if (!choice.position.index && !may_be_empty)
        return absl::FailedPreconditionError(
            absl::StrCat("shard ", number, " has no surviving replica: name a backup with --from"));
      if (placement.cells().contains(shard) && has_majority(placement, shard, survives)) continue;
      const std::string origin = choice.store == nullptr ? "the backup" : absl::StrCat("node ", choice.process);
      ++shards_by_origin[origin];
      at_risk.push_back(
          boost::json::object{{"shard", number}, {"source", origin}, {"last_index", choice.position.index.value()}});
    }
    if (at_risk.empty()) {
      return absl::FailedPreconditionError(
          "every shard has a majority on these nodes: start them, and drain or replace the lost nodes, which loses "
          "nothing");
    }
    job_.print(absl::StrCat("nodes that are declared lost and removed: ", absl::StrJoin(lost, ", ")));
    for (const auto& [origin, count] : shards_by_origin) {
      job_.print(absl::StrCat(
          count, " of ", cells_.shard_count(), " shards have lost their majority and continue from ", origin,
          ": messages, revocations and deletions that had not reached it are lost, even if they were acknowledged"));
    }
    job_.result["lost_nodes"] = boost::json::array(lost.begin(), lost.end());
    job_.result["shards_at_risk"] = std::move(at_risk);
    return absl::OkStatus();
  }

  absl::Status load(NewStore& all, NewStore& latest, ShardId shard) const {
    const bool is_backed_up = source_ && source_->cells().contains(shard);
    if (const Choice& choice = choices_.at(shard); choice.store != nullptr) {
      if (choice.store->store().numbers(shard).ok()) CHASQUI_TRY(all.copy(shard, choice.store->store()));
      apply_log_tail(all.state(), choice.log);
    } else if (is_backed_up) {
      CHASQUI_TRY(source_->restore(all, shard).status());
    }
    return is_backed_up ? source_->load_latest(latest, all, shard) : absl::OkStatus();
  }

  // From a survivor or from the backup. NotFound if the file is lost.
  [[nodiscard]] absl::Status supply_file(const backup::FileRef& file, const std::string& data_dir) const {
    const storage::BlobFiles target(data_dir + "/files", nullptr);
    if (!file.direct_id.empty() || file.is_moved || target.has(file.hash) || target.has_moved(file.hash))
      return absl::OkStatus();
    for (const Survivor& survivor : survivors_) {
      const storage::BlobFiles files(survivor.data_dir + "/files", nullptr);
      if (const auto moved = files.moved(file.hash); moved.ok()) return target.note_moved(file.hash, *moved);
      absl::Status status = import_file(file, data_dir, [&](storage::PartialBlob& blob) {
        CHASQUI_ASSIGN(reader, files.read(file.hash));
        for (std::uint64_t part = 0; part < backup::parts_of(file); ++part) {
          CHASQUI_ASSIGN(bytes, reader->read(part * backup::chunk_bytes, backup::chunk_bytes));
          CHASQUI_TRY(blob.append(bytes));
        }
        return absl::OkStatus();
      });
      if (!absl::IsNotFound(status) && !absl::IsDataLoss(status)) return status;
    }
    absl::Status status = source_ ? source_->copy_file(file, data_dir) : absl::DataLossError("");
    if (!absl::IsDataLoss(status)) return status;
    job_.warn(absl::StrCat("the attachment ", absl::BytesToHexString(file.hash), " was only on the lost nodes"));
    return absl::NotFoundError("");
  }

  [[nodiscard]] std::string describe(const NewStore& all) const {
    std::int64_t last_ms = 0;
    for (const ShardId shard : cells_.shards()) last_ms = std::max(last_ms, all.numbers(shard).log_time_ms());
    return absl::StrCat("from nodes ", absl::StrJoin(processes_, ", "), "; the last recovered change was made at ",
                        format_time(last_ms));
  }

  void remove_work() const {
    for (const Survivor& survivor : survivors_) std::filesystem::remove_all(survivor.work_dir());
  }

  absl::Status build() {
    remove_work();
    const std::string work = survivors_.front().work_dir();
    CHASQUI_ASSIGN(all, NewStore::create(work + "/all", cells_, format_.cluster));
    CHASQUI_ASSIGN(latest, NewStore::create(work + "/latest", cells_, format_.cluster));
    CHASQUI_TRY(job_.for_each_shard("loading shards", cells_.shards(),
                                    [&](ShardId shard) { return load(*all, *latest, shard); }));
    CHASQUI_ASSIGN(epoch, claim_epoch(root_.get(), old_epoch()));
    const ClusterPlan& plan = survivors_.front().plan;
    state::ClusterMap map = recovered_map(map_, plan.members, processes_, epoch, plan.region_names);
    place_cells(job_, cells_, epoch, map);
    const meta::Placement placement(map, {}, format_.shards);
    std::map<NodeId, std::string> data_dirs;
    std::map<NodeId, std::string> stores;
    for (const Survivor& survivor : survivors_) {
      for (std::size_t place = 0; place < survivor.stores.size(); ++place) {
        data_dirs[survivor.plan.nodes[place]] = survivor.data_dir;
        stores[survivor.plan.nodes[place]] = store_directory_in(survivor.work_dir(), place);
      }
      CHASQUI_TRY(storage::make_directory(survivor.work_dir()));
      CHASQUI_ASSIGN(memory, PeerMemory::open(survivor.work_dir()));
      CHASQUI_TRY(memory.decide(survivor.stores.size(), survivor.plan.zones));
      CHASQUI_TRY(memory.keep_map(map.SerializeAsString()));
    }
    CHASQUI_ASSIGN(lost_files, for_each_file(job_, all->state(), [&](const backup::FileRef& file) {
                     for (const NodeId node : placement.replicas_of(file.shard))
                       CHASQUI_TRY(supply_file(file, data_dirs.at(node)));
                     return absl::OkStatus();
                   }));
    const records::Audit entry = restore_entry("cluster.recover", now().wall, describe(*all));
    const Plan history{.epoch = epoch,
                       .latest = &latest->state(),
                       .lost_files = lost_files,
                       .audit_entry = entry,
                       .keeps_direct_objects = true};
    report_reapplied(job_, epoch, begin_new_history(all->state(), history));
    install_map(all->state(), map);
    CHASQUI_TRY(distribute(job_, std::move(all), placement, stores));
    const auto recovered =
        identity::descend(identity_, identity::Identity::RECOVERED, storage::random_store_id(), epoch);
    for (Survivor& survivor : survivors_) {
      *survivor.record.mutable_identity() = recovered;
      CHASQUI_TRY(write_rebuilt_identity(survivor.work_dir(), survivor.plan.process, survivor.record));
    }
    return absl::OkStatus();
  }

  Job& job_;
  std::vector<Survivor> survivors_;
  std::set<std::uint64_t> processes_;
  std::set<HistoryEpoch> epochs_;
  storage::Format format_;
  identity::Identity identity_;  // before the recovery
  state::ClusterMap map_;        // the newest that a survivor has
  wire::Cells cells_;
  std::map<ShardId, Choice> choices_;
  std::unique_ptr<backup::Repository> root_;
  std::unique_ptr<Source> source_;
};

}  // namespace

absl::Status run_recover(Job& job) {
  if (!job.args.configs.empty() && job.args.configs.size() != job.args.data_dirs.size())
    return absl::InvalidArgumentError("pass one --config for each --data-dir, in the same order");
  absl::Status status = Recovery(job).run();
  for (const std::string& data_dir : job.args.data_dirs) {  // even a dry run has opened the stores
    if (std::filesystem::exists(data_dir + "/CLUSTER")) adopt_owner(data_dir);
  }
  return status;
}

}  // namespace chasqui::restore
