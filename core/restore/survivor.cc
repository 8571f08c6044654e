#include "core/restore/survivor.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/number_list.h"
#include "core/restore/alignment.h"
#include "core/restore/participant.h"
#include "core/restore/reconciliation.h"
#include "core/restore/routed_store.h"

namespace chasqui::restore::parallel {
namespace {

using exchange::Report;

bool is_refusal(const absl::Status& status) {
  return absl::IsFailedPrecondition(status) || absl::IsInvalidArgument(status);
}

}  // namespace

Survivor::Survivor(Settings settings, ShardCount shards, SurvivorHost& host, MonoTime now)
    : settings_(std::move(settings)), shards_(shards), host_(host), channel_(now), step_(recover()) {
  CHASQUI_ASSERT(settings_.is_recovery, "the exchange must allow for fewer survivors");
  step_.frame().resume();
}

absl::Status Survivor::outcome() {
  CHASQUI_ASSERT(step_.frame().done(), "only a finished recovery has an outcome");
  return step_.await_resume();
}

Step Survivor::recover() {
  CHASQUI_AWAIT_STEP(exchange_.enter());
  while (!exchange_.published()) {
    absl::Status status = co_await take_part_in_run();
    if (!status.ok() && !(absl::IsAborted(status) && exchange_.has_run_ended())) co_return status;
  }
  if (host_.has_prepared(result().run())) co_return absl::OkStatus();
  const std::vector<std::uint64_t> survivors(result().losses().survivors().begin(),
                                             result().losses().survivors().end());
  co_return absl::AlreadyExistsError(absl::StrCat(
      "nothing was changed, because this cluster was already recovered from ", number_list("node", survivors, 10)));
}

Step Survivor::take_part_in_run() {
  CHASQUI_AWAIT_STEP(exchange_.begin_run());
  run_ = {};
  CHASQUI_AWAIT_STEP(assign());
  CHASQUI_AWAIT_STEP(align());
  CHASQUI_AWAIT_STEP(agree());
  Summary counts;
  CHASQUI_AWAIT_STEP(reconcile(counts));
  CHASQUI_AWAIT_STEP(prepare(counts));
  co_return absl::OkStatus();
}

Step Survivor::share(const char* step, absl::Status status, const Report& own, Reports& all) {
  if (!status.ok() && !is_refusal(status)) co_return status;  // the others wait for this node's next start
  Report refusal;
  refusal.set_refusal_code(static_cast<int>(status.code()));
  refusal.set_refusal(std::string(status.message()));
  const Report& sent = status.ok() ? own : refusal;
  const std::string name = step;
  CHASQUI_AWAIT_STEP(exchange_.share(name, sent, all));
  if (!status.ok()) co_return status;
  for (const auto& [process, report] : all) {
    if (report.refusal_code() == 0) continue;
    co_return absl::Status(static_cast<absl::StatusCode>(report.refusal_code()),
                           absl::StrCat("on node ", process.value(), ", ", report.refusal()));
  }
  co_return absl::OkStatus();
}

Step Survivor::assign() {
  Report own;
  *own.mutable_survey() = host_.survey();
  Reports all;
  absl::Status status;
  CHASQUI_AWAIT_STEP(share("survey", status, own, all));
  std::map<ProcessId, exchange::Survey> surveys;
  for (auto& [process, report] : all) surveys[process] = std::move(*report.mutable_survey());
  absl::StatusOr<Situation> situation = combine_surveys(surveys, shards_);
  if (!situation.ok()) co_return situation.status();
  run_.situation = *std::move(situation);

  // The check comes first, so that the backup has the last entries of the lost nodes.
  own.Clear();
  if (exchange_.is_coordinator()) status = host_.check_takeover(run_.situation);
  CHASQUI_AWAIT_STEP(share("check", status, own, all));
  const absl::StatusOr<std::vector<state::Cell>> own_cells = host_.open_backup(run_.situation);
  if (own_cells.ok()) own.mutable_backup_cells()->Add(own_cells->begin(), own_cells->end());
  CHASQUI_AWAIT_STEP(share("backup", own_cells.status(), own, all));
  run_.has_backup = !own_cells->empty();
  run_.backup_cells = wire::Cells(shards_);
  run_.backup_cells.merge(*own_cells);
  const auto& first = all.begin()->second.backup_cells();
  for (const auto& [process, report] : all) {
    if (std::ranges::equal(report.backup_cells(), first, {}, &state::Cell::number, &state::Cell::number)) continue;
    co_return absl::FailedPreconditionError(absl::StrCat("nodes ", all.begin()->first.value(), " and ", process.value(),
                                                         " have found different backups: name the same one on all"));
  }
  absl::StatusOr<Assignment> assignment = assign_shards(run_.situation, {first.begin(), first.end()});
  if (!assignment.ok()) co_return assignment.status();
  run_.assignment = *std::move(assignment);
  co_return absl::OkStatus();
}

NodeId Survivor::own_follower_of(ShardId shard) const {
  for (const SurvivingReplica& follower : run_.assignment.shards.at(shard).followers) {
    if (is_own(follower.node)) return follower.node;
  }
  return {};
}

absl::Status Survivor::bring_to_end(ShardId id, const Assignment::Shard& shard, Report& own) {
  const SurvivingReplica& source = shard.source;
  const absl::StatusOr<LogPosition> archived = is_backed_up(id) ? host_.backup_end(id, source.applied) : LogPosition();
  if (!archived.ok()) return archived.status();
  // Then the followers are not kept. There are hardly any, because a surviving majority has all archived entries.
  const bool is_from_backup = *archived > source.last;
  absl::Status status;
  if (is_from_backup) {
    status = host_.load_backup(source.node, id);
  } else if (source.last.index) {
    apply_log_tail(host_.checkpoint(source.node), host_.log(source.node, id));
    for (const SurvivingReplica& follower : shard.followers) {
      status.Update(send_missing_entries(host_, id, source, follower, [&](exchange::LogEntries entries) {
        Update update;
        *update.mutable_entries() = std::move(entries);
        exchange_.send(process_of(follower.node), update);
      }));
    }
  } else if (!shard.may_be_empty) {
    return no_surviving_replica(id);
  }
  if (status.ok() && is_backed_up(id)) status = host_.load_latest(source.node, id);
  if (!status.ok()) return status;
  Report::Shard& end = *own.add_shards() = end_of(host_.checkpoint(source.node), id, source.node);
  end.set_is_from_backup(is_from_backup);
  return find_missing_files(id, source.node, own);
}

// Only the source needs each file. The other replicas fetch theirs from it after the start.
absl::Status Survivor::find_missing_files(ShardId id, NodeId node, Report& own) {
  absl::Status status;
  std::set<std::string> reported;
  host_.checkpoint(node).for_each_in(
      keys::blob_begin(id), keys::blob_end(id), true, [&](const keys::Parsed& /*key*/, const Row& row) {
        const std::optional<backup::FileRef> file = backup::FileRef::of(row);
        if (!status.ok() || !file || !file->direct_id.empty() || file->is_moved || host_.has_file(file->hash)) return;
        if (is_backed_up(id)) status = host_.copy_file_from_backup(*file);
        if (host_.has_file(file->hash)) return;
        run_.missing_files[row.key] = file->hash;
        if (!reported.insert(file->hash).second) return;
        exchange::FilePart& wanted = *own.add_missing_files();
        wanted.set_hash(file->hash);
        wanted.set_size_bytes(file->size_bytes);
      });
  return status;
}

Step Survivor::align() {
  absl::Status status = host_.create_checkpoints(exchange_.run(), run_.assignment.cells);
  Report own;
  for (const auto& [id, shard] : run_.assignment.shards) {
    if (status.ok() && is_own(shard.source.node)) status = bring_to_end(id, shard, own);
  }
  Reports all;
  CHASQUI_AWAIT_STEP(share("align", status, own, all));
  for (const auto& [process, report] : all) {
    for (const Report::Shard& end : report.shards()) run_.ends[ShardId(end.shard())] = end;
    for (const exchange::FilePart& wanted : report.missing_files()) {
      if (process == settings_.self || !status.ok()) break;
      status = host_.export_file(wanted, [this, to = process](exchange::FilePart part) {
        Update update;
        *update.mutable_file_part() = std::move(part);
        exchange_.send(to, update);
      });
    }
  }
  if (!status.ok()) co_return status;
  const Exchange::Receive receive = [this, &status](const Update& update) {
    if (update.has_file_part()) return status.Update(host_.import_file(update.file_part()));
    const ShardId shard(update.entries().shard());
    const NodeId node = own_follower_of(shard);
    apply_sent_entries(host_.checkpoint(node), host_.log(node, shard), update.entries());
  };
  CHASQUI_AWAIT_STEP(exchange_.end_round(receive));
  if (!status.ok()) co_return status;
  CHASQUI_AWAIT_STEP(keep_replicas());
  co_return absl::OkStatus();
}

Step Survivor::keep_replicas() {
  Report own;
  for (const auto& [id, end] : run_.ends) {
    run_.kept[id].emplace_back(end.node());
    const NodeId node = own_follower_of(id);
    if (!node) continue;
    const bool is_aligned = finish_alignment(host_.checkpoint(node), host_.log(node, id), end);
    const Report::Shard reached = end_of(host_.checkpoint(node), id, node);
    if (is_aligned) {
      *own.add_shards() = reached;
    } else if (reached.index() == end.index() && reached.term() == end.term()) {
      *own.add_differing() = reached;
    }
  }
  Reports all;
  const absl::Status status;
  CHASQUI_AWAIT_STEP(share("keep", status, own, all));
  for (const auto& [process, report] : all) {
    for (const Report::Shard& follower : report.shards())
      run_.kept.at(ShardId(follower.shard())).emplace_back(follower.node());
    for (const Report::Shard& follower : report.differing()) {
      exchange::Losses::Shard& dropped = run_.differing.emplace_back();
      dropped.set_shard(follower.shard());
      dropped.set_process(process.value());
    }
  }
  if (!run_.differing.empty()) CHASQUI_AWAIT_STEP(verify_disputed_sources());
  co_return absl::OkStatus();
}

// One of two replicas that differ is damaged. Before the other is dropped, the source must match its checksums.
Step Survivor::verify_disputed_sources() {
  absl::Status status;
  std::set<ShardId> verified;
  for (const exchange::Losses::Shard& dropped : run_.differing) {
    const ShardId id(dropped.shard());
    const NodeId source = run_.kept.at(id).front();
    if (!is_own(source) || !verified.insert(id).second || is_intact(host_.checkpoint(source), id)) continue;
    status = absl::FailedPreconditionError(
        absl::StrCat("the replica of shard ", id.value(), " is damaged, and differs from that of node ",
                     dropped.process(), ": leave node ", settings_.self.value(), " out of the recovery"));
  }
  const Report nothing;
  Reports all;
  CHASQUI_AWAIT_STEP(share("verify", status, nothing, all));
  co_return absl::OkStatus();
}

// Each run has its own epoch and identity. Only those of the published run are ever served.
Step Survivor::agree() {
  Summary own;
  own.set_highest_epoch(run_.situation.epoch.value());
  for (const auto& [id, end] : run_.ends) {
    if (!is_own(NodeId(end.node()))) continue;
    const auto numbers = host_.checkpoint(NodeId(end.node())).get<state::Shard>(keys::numbers(id));
    own.set_highest_index(std::max(own.highest_index(), end.index()));
    if (numbers) own.set_last_change_ms(std::max(own.last_change_ms(), numbers->log_time_ms()));
  }
  std::vector<Summary> parts;
  CHASQUI_AWAIT_STEP(exchange_.gather(Exchange::Phase::Loaded, own, parts));
  if (exchange_.is_coordinator()) {
    run_.agreed = sum_of(parts);
    const absl::StatusOr<Summary> claimed = host_.claim_history(run_.situation.epoch);
    if (!claimed.ok()) co_return claimed.status();
    run_.agreed.MergeFrom(*claimed);
    CHASQUI_ASSERT(claimed->epoch() > run_.situation.epoch.value(), "a recovery raises the history epoch (R14)");
    exchange::Losses& losses = *run_.agreed.mutable_losses() = losses_of(run_.situation, run_.assignment, run_.ends);
    losses.mutable_differing()->Add(run_.differing.begin(), run_.differing.end());
    const auto is_single = [](const auto& shard) { return shard.second.size() == 1; };
    losses.set_single_copies(static_cast<std::uint32_t>(std::ranges::count_if(run_.kept, is_single)));
  }
  CHASQUI_AWAIT_STEP(exchange_.share_plan(run_.agreed));
  run_.map = map_in_place(run_.situation, run_.assignment.cells, run_.kept, HistoryEpoch(run_.agreed.epoch()));
  co_return host_.note_attempt(attempt());
}

std::string Survivor::attempt() const {
  return run_.situation.attempts.empty() ? run_.agreed.identity() : *run_.situation.attempts.begin();
}

Step Survivor::reconcile(Summary& counts) {
  Plan plan = host_.plan(run_.agreed);
  plan.epoch = HistoryEpoch(run_.agreed.epoch());
  plan.highest_index = run_.agreed.highest_index();
  plan.keeps_direct_objects = true;
  for (const auto& [key, hash] : run_.missing_files) {
    if (host_.has_file(hash)) continue;
    plan.lost_files.push_back(key);
    host_.report_lost_file(hash);
  }
  std::map<ShardId, const State*> routes;
  for (const auto& [id, nodes] : run_.kept) {
    if (is_own(nodes.front())) routes[id] = &host_.checkpoint(nodes.front());
  }
  RoutedStore sources(run_.assignment.cells, std::move(routes), [this](const exchange::RowChanges& changes) {
    Update update;
    *update.mutable_row_changes() = changes;
    for (const NodeId node : run_.kept.at(ShardId(changes.shard()))) {
      if (!is_own(node)) exchange_.send(process_of(node), update);
    }
  });
  Reconciliation own(sources.state(), plan, [this](ShardId to, const Update& update) {
    exchange_.send(process_of(run_.kept.at(to).front()), update);
  });
  const Exchange::Receive receive = [this, &own](const Update& update) {
    if (!update.has_row_changes()) return own.receive(update);
    apply_changes(update.row_changes(), host_.checkpoint(own_follower_of(ShardId(update.row_changes().shard()))).store);
  };
  for (int round = 0; round < Reconciliation::rounds; ++round) {
    own.run_round();
    CHASQUI_AWAIT_STEP(exchange_.end_round(receive));
  }
  add_counts(own.finish(), counts);
  if (!sources.state().is_elsewhere(ShardId(0))) install_map(sources.state(), run_.map);
  CHASQUI_AWAIT_STEP(exchange_.end_round(receive));
  co_return absl::OkStatus();
}

// A two-phase commit: the result is published only after every survivor has made its part durable.
Step Survivor::prepare(const Summary& counts) {
  absl::Status status;
  if (exchange_.is_coordinator()) status = host_.announce_takeover(run_.situation, attempt());
  const Report nothing;
  Reports all;
  CHASQUI_AWAIT_STEP(share("announce", status, nothing, all));
  status = host_.prepare(run_.situation, run_.agreed, run_.map);
  if (!status.ok()) co_return status;
  std::vector<Summary> parts;
  CHASQUI_AWAIT_STEP(exchange_.gather(Exchange::Phase::Uploaded, counts, parts));
  for (const Summary& part : parts) add_counts(counts_in(part), run_.agreed);
  CHASQUI_AWAIT_STEP(exchange_.publish(run_.agreed));
  co_return absl::OkStatus();
}

void Survivor::check_invariants() const {
  exchange_.check_invariants();
  CHASQUI_ASSERT((operation() == nullptr) == step_.frame().done(), "a node that has not ended awaits an operation");
  CHASQUI_ASSERT(run_.ends.empty() || run_.ends.size() == run_.assignment.shards.size(), "each shard has one source");
  for (const auto& [id, nodes] : run_.kept) {
    CHASQUI_ASSERT(nodes.front() == run_.assignment.shards.at(id).source.node, "the source of a shard is kept");
    CHASQUI_ASSERT(nodes.size() <= meta::replicas_wanted, "a shard keeps no extra replica of a move");
  }
}

}  // namespace chasqui::restore::parallel
