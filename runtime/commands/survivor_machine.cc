#include "runtime/commands/survivor_machine.h"

#include <filesystem>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "net/clock.h"
#include "runtime/backup/writer.h"
#include "runtime/base/status_macros.h"
#include "runtime/cluster/identity_file.h"
#include "runtime/cluster/peer_memory.h"
#include "runtime/commands/recovery_swap.h"
#include "runtime/operations/store_layout.h"
#include "storage/export.h"
#include "storage/store_clone.h"

namespace chasqui::restore {
namespace {

constexpr std::uint64_t part_bytes = 1 << 20;

}  // namespace

exchange::Survey SurvivorMachine::survey() const {
  exchange::Survey survey = own_.survey;
  survey.set_attempt(Takeover::read_attempt(own_.path));
  return survey;
}

absl::StatusOr<exchange::LogEntries> SurvivorMachine::read_log(NodeId node, ShardId shard, RaftIndex first,
                                                               RaftIndex last) const {
  CHASQUI_ASSIGN(slice, storage::read_log_slice(own_.store_of(node).node->rocks(), shard, first, last, part_bytes));
  exchange::LogEntries read;
  read.set_first_index(slice.first.value());
  for (const LogEntry& entry : slice.entries) add_entry(entry, read);
  return read;
}

absl::Status SurvivorMachine::check_takeover(const Situation& situation) {
  CHASQUI_ASSIGN(takeover, plan_takeover(job_, own_, situation));
  CHASQUI_TRY(takeover.check_is_only_successor());
  return takeover.check_others_are_stopped();
}

absl::Status SurvivorMachine::announce_takeover(const Situation& situation, const std::string& attempt) {
  CHASQUI_ASSIGN(takeover, plan_takeover(job_, own_, situation, attempt));
  CHASQUI_TRY(takeover.check_others_are_stopped());  // A node may have returned in the meantime.
  return takeover.announce();
}

absl::StatusOr<std::vector<state::Cell>> SurvivorMachine::open_backup(const Situation& situation) {
  CHASQUI_ASSIGN(found, RecoveryBackup::open(job_, directories_, situation));
  backup_ = std::move(found);
  return backup_.cells();
}

absl::Status SurvivorMachine::load_backup(NodeId node, ShardId shard) {
  NewStore& store = *checkpoints_.at(own_.place_of(node));
  if (backup_.source->continues(shard, RaftIndex(store.numbers(shard).applied_index())))
    return backup_.source->catch_up(store, shard);
  CHASQUI_TRY(storage::erase_shard_rows(store.node(), shard));
  return backup_.source->restore(store, shard).status();
}

absl::Status SurvivorMachine::load_latest(NodeId node, ShardId shard) {
  return backup_.source->load_latest(*latest_, *checkpoints_.at(own_.place_of(node)), shard);
}

absl::StatusOr<exchange::Summary> SurvivorMachine::claim_history(HistoryEpoch highest) {
  CHASQUI_ASSIGN(epoch, claim_epoch(backup_.root.get(), highest));
  exchange::Summary claimed;
  claimed.set_epoch(epoch.value());
  claimed.set_identity(storage::random_store_id());
  return claimed;
}

absl::Status SurvivorMachine::create_checkpoints(std::uint64_t run, const wire::Cells& cells) {
  checkpoints_.clear();
  latest_.reset();
  arriving_.reset();
  remove_unprepared_runs(own_.path);
  const std::string work = run_directory(own_.path, run);
  for (std::size_t place = 0; place < own_.stores.size(); ++place) {
    const std::string directory = store_directory_in(work, place);
    CHASQUI_TRY(storage::clone_store(*own_.stores[place].node, directory));
    CHASQUI_ASSIGN(store, NewStore::open_clone(directory, cells, directories_.size() * (2 * own_.stores.size() + 1)));
    (void)store->node().take_log();  // The old store has the same one.
    checkpoints_.push_back(std::move(store));
  }
  CHASQUI_ASSIGN(latest, NewStore::create(work + "/latest", cells, own_.format.cluster));
  latest_ = std::move(latest);
  return absl::OkStatus();
}

Plan SurvivorMachine::plan(const exchange::Summary& agreed) const {
  const std::string detail =
      absl::StrCat("from nodes ", absl::StrJoin(agreed.losses().survivors(), ", "),
                   "; the last recovered change was made at ", format_time(agreed.last_change_ms()));
  return {
      .epoch = {}, .latest = &latest_->state(), .audit_entry = restore_entry("cluster.recover", now().wall, detail)};
}

absl::Status SurvivorMachine::prepare(const Situation& situation, const exchange::Summary& agreed,
                                      const state::ClusterMap& map) {
  const meta::Placement placement(map, {}, own_.format.shards);
  for (std::size_t place = 0; place < checkpoints_.size(); ++place) {
    const NodeId node = own_.plan.nodes[place];
    storage::NodeStore& store = checkpoints_[place]->node();
    std::vector<LogAppend> erasures;
    for (const auto& [shard, log] : own_.stores[place].logs) {
      LogAppend& erasure = erasures.emplace_back();
      erasure.shard = shard;
      erasure.erase = true;
    }
    for (const ShardId shard : store.store().shards()) {
      if (!placement.cells().contains(shard) || !placement.holds(node, shard))
        CHASQUI_TRY(storage::erase_shard_rows(store, shard));
    }
    CHASQUI_TRY(checkpoints_[place]->finish(placement, node, std::move(erasures)));
  }
  checkpoints_.clear();
  latest_.reset();

  const std::string work = run_directory(own_.path, agreed.run());
  CHASQUI_ASSIGN(memory, PeerMemory::open(work));
  CHASQUI_TRY(memory.decide(own_.stores.size(), own_.plan.zones));
  CHASQUI_TRY(memory.keep_map(map.SerializeAsString()));
  identity::Record record = own_.record;
  *record.mutable_identity() = identity::descend(situation.identity, identity::Identity::RECOVERED, agreed.identity(),
                                                 HistoryEpoch(agreed.epoch()));
  CHASQUI_TRY(write_rebuilt_identity(work, own_.plan.process, record));
  return mark_prepared(job_, own_.path, agreed.run());
}

bool SurvivorMachine::has_prepared(std::uint64_t run) const {
  return is_prepared(own_.path, run);
}

absl::Status SurvivorMachine::copy_file_from_backup(const backup::FileRef& file) {
  absl::Status status = backup_.source->try_copy_file(file, own_.path);
  return absl::IsNotFound(status) || absl::IsDataLoss(status) ? absl::OkStatus() : status;
}

absl::Status SurvivorMachine::export_file(const exchange::FilePart& wanted, const SendPart& send) const {
  exchange::FilePart part = wanted;
  if (const absl::StatusOr<storage::MovedBlob> moved = files_.moved(wanted.hash()); moved.ok()) {
    part.mutable_objects()->Assign(moved->objects.begin(), moved->objects.end());
    part.set_content(moved->sums.text());
    send(std::move(part));
    return absl::OkStatus();
  }
  const auto reader = files_.read(wanted.hash());
  absl::Status status = reader.status();
  while (status.ok()) {
    absl::StatusOr<std::string> bytes = (*reader)->read(part.offset(), part_bytes);
    status = bytes.status();
    if (!status.ok()) break;
    part.set_content(*std::move(bytes));
    send(part);
    part.set_offset(part.offset() + part_bytes);
    if (part.offset() >= part.size_bytes()) break;
  }
  return absl::IsNotFound(status) || absl::IsDataLoss(status) ? absl::OkStatus() : status;
}

absl::Status SurvivorMachine::import_file(const exchange::FilePart& part) {
  if (has_file(part.hash())) return absl::OkStatus();  // another survivor has sent it
  CHASQUI_TRY(storage::BlobFiles::open(files_.directory()).status());
  if (!part.objects().empty()) {
    CHASQUI_ASSIGN(sums, storage::BlobSums::parse(part.content()));
    return files_.note_moved(part.hash(), {sums, {part.objects().begin(), part.objects().end()}});
  }
  if (part.offset() == 0) {
    const std::string path = own_.path + "/import-part";
    std::filesystem::remove(path);
    CHASQUI_ASSIGN(blob, storage::PartialBlob::open(path));
    arriving_ = std::move(blob);
  }
  CHASQUI_ASSERT(arriving_ && arriving_->size_bytes() == part.offset(), "the parts of a file arrive in order");
  CHASQUI_TRY(arriving_->append(part.content()));
  const bool is_complete = arriving_->size_bytes() == part.size_bytes() && arriving_->hash() == part.hash();
  return is_complete ? files_.keep(*arriving_) : absl::OkStatus();
}

void SurvivorMachine::report_lost_file(const std::string& hash) {
  job_.warn(absl::StrCat("the attachment ", absl::BytesToHexString(hash), " was only on the lost nodes"));
}

}  // namespace chasqui::restore
