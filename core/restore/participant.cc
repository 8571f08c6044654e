#include "core/restore/participant.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/restore/reconciliation.h"

namespace chasqui::restore {

using exchange::Summary;

Summary sum_of(const std::vector<Summary>& parts) {
  Summary sum;
  sum.set_complete_until_ms(INT64_MAX);
  for (const Summary& part : parts) {
    sum.set_highest_index(std::max(sum.highest_index(), part.highest_index()));
    sum.set_highest_epoch(std::max(sum.highest_epoch(), part.highest_epoch()));
    sum.set_last_change_ms(std::max(sum.last_change_ms(), part.last_change_ms()));
    sum.set_shards_behind(sum.shards_behind() + part.shards_behind());
    if (part.complete_until_ms() >= sum.complete_until_ms()) continue;
    sum.set_complete_until_ms(part.complete_until_ms());
    sum.set_earliest_shard(part.earliest_shard());
  }
  return sum;
}

Reapplied counts_in(const Summary& summary) {
  return {summary.devices(), summary.passwords(), summary.blocks(), summary.group_restrictions(), summary.deletions()};
}

void add_counts(const Reapplied& counts, Summary& summary) {
  summary.set_devices(summary.devices() + counts.devices);
  summary.set_passwords(summary.passwords() + counts.passwords);
  summary.set_blocks(summary.blocks() + counts.blocks);
  summary.set_group_restrictions(summary.group_restrictions() + counts.group_changes);
  summary.set_deletions(summary.deletions() + counts.deletions);
}

namespace parallel {
namespace {

// Returns a node that has found more in the backup than `own`, or 0.
ProcessId find_ahead(const std::map<ProcessId, Coverage>& coverages, const Coverage& own) {
  const auto ahead = std::ranges::find_if(coverages, [&own](const auto& other) { return !own.includes(other.second); });
  return ahead == coverages.end() ? ProcessId() : ahead->first;
}

}  // namespace

Participant::Participant(Settings settings, MonoTime now)
    : settings_(std::move(settings)), channel_(now), step_(restore()) {
  step_.frame().resume();
}

absl::Status Participant::outcome() {
  CHASQUI_ASSERT(step_.frame().done(), "only a finished restore has an outcome");
  return step_.await_resume();
}

Step Participant::restore() {
  CHASQUI_AWAIT_STEP(exchange_.refuse_repetition());
  CHASQUI_AWAIT_STEP(exchange_.enter());
  while (!exchange_.published()) {
    absl::Status status = co_await take_part_in_run();
    if (!status.ok() && !(absl::IsAborted(status) && exchange_.has_run_ended())) co_return status;
  }
  CHASQUI_AWAIT_STEP(exchange_.refuse_repetition());  // the exchange may have been unmounted the first time
  pristine_ = nullptr;
  const Operation write = WriteStores{*exchange_.published()};
  const absl::Status written = co_await channel_.perform(write);
  if (!written.ok()) co_return resumable(written);
  CHASQUI_AWAIT_STEP(exchange_.finish());
  co_return absl::OkStatus();
}

Step Participant::take_part_in_run() {
  CHASQUI_AWAIT_STEP(exchange_.begin_run());
  CHASQUI_AWAIT_STEP(catch_up());
  if (pristine_ == nullptr) CHASQUI_AWAIT_STEP(load());
  Summary agreed;
  CHASQUI_AWAIT_STEP(agree(agreed));
  Summary counts;
  CHASQUI_AWAIT_STEP(reconcile(agreed, counts));
  const Operation upload = UploadShards{agreed, exchange_.entry_path()};
  const absl::Status uploaded = co_await channel_.perform(upload);
  if (!uploaded.ok()) co_return resumable(uploaded);
  std::vector<Summary> parts;
  CHASQUI_AWAIT_STEP(exchange_.gather(Exchange::Phase::Uploaded, counts, parts));
  for (const Summary& part : parts) add_counts(counts_in(part), agreed);
  CHASQUI_AWAIT_STEP(exchange_.publish(agreed));
  co_return absl::OkStatus();
}

// The restore must contain all that any node has found in the backup, which may have grown since this node read it.
Step Participant::catch_up() {
  CHASQUI_ASSERT(exchange_.coverages().size() == settings_.all.size(), "a run begins when all nodes have entered");
  point_ms_ = 0;
  for (const auto& entry : exchange_.coverages()) point_ms_ = std::max(point_ms_, entry.second.point_ms);
  if (!find_ahead(exchange_.coverages(), surveyed_)) co_return absl::OkStatus();
  pristine_ = nullptr;
  const Operation survey = SurveyBackup{};
  CHASQUI_AWAIT_STEP(channel_.perform(survey));
  surveyed_ = channel_.result().coverage;
  const ProcessId ahead = find_ahead(exchange_.coverages(), surveyed_);
  if (!ahead) co_return absl::OkStatus();
  co_return absl::FailedPreconditionError(absl::StrCat(
      "--from ", settings_.source, " lacks changes that node ", ahead.value(),
      " has found in its backup: use the same backup on all nodes, and not an older copy. If the backup has lost "
      "files since that node started, run the command again there too"));
}

Step Participant::load() {
  const Operation notice = ShowNotice{"a node has started again, so this node reloads its shards"};
  if (loaded_) CHASQUI_AWAIT_STEP(channel_.perform(notice));
  const Operation operation = LoadShards{};
  CHASQUI_AWAIT_STEP(channel_.perform(operation));
  pristine_ = channel_.result().state;
  loaded_ = channel_.result().summary;
  co_return absl::OkStatus();
}

// Each run has its own epoch and identity. Only those of the published run reach a data directory.
Step Participant::agree(Summary& agreed) {
  std::vector<Summary> parts;
  CHASQUI_AWAIT_STEP(exchange_.gather(Exchange::Phase::Loaded, *loaded_, parts));
  if (exchange_.is_coordinator()) {
    agreed = sum_of(parts);
    const Operation claim = ClaimHistory{HistoryEpoch(agreed.highest_epoch())};
    CHASQUI_AWAIT_STEP(channel_.perform(claim));
    agreed.set_epoch(channel_.result().epoch.value());
    agreed.set_identity(channel_.result().identity);
    agreed.set_recovery_point_ms(point_ms_);
    CHASQUI_ASSERT(agreed.epoch() > agreed.highest_epoch(), "a restore raises the history epoch (R14)");
    CHASQUI_ASSERT(agreed.identity().size() == 16, "an identity has 16 bytes");
  }
  CHASQUI_AWAIT_STEP(exchange_.share_plan(agreed));
  co_return absl::OkStatus();
}

Step Participant::reconcile(const Summary& agreed, Summary& counts) {
  CHASQUI_ASSERT(pristine_ != nullptr, "the rounds cannot be repeated on their own result");
  const Operation prepare = PreparePlan{agreed};
  CHASQUI_AWAIT_STEP(channel_.perform(prepare));
  const Plan plan = std::move(channel_.result().plan);
  CHASQUI_ASSERT(plan.epoch.value() == agreed.epoch() && plan.highest_index == agreed.highest_index(),
                 "all nodes continue at the same Raft index");
  Reconciliation own(*std::exchange(pristine_, nullptr), plan, [this](ShardId to, const Update& update) {
    exchange_.send(settings_.owners.at(to.value()), update);
  });
  const Exchange::Receive receive = std::bind_front(&Reconciliation::receive, &own);
  for (int round = 0; round < Reconciliation::rounds; ++round) {
    own.run_round();
    CHASQUI_AWAIT_STEP(exchange_.end_round(receive));
  }
  add_counts(own.finish(), counts);
  co_return absl::OkStatus();
}

void Participant::check_invariants() const {
  exchange_.check_invariants();
  CHASQUI_ASSERT((operation() == nullptr) == step_.frame().done(), "a node that has not ended awaits an operation");
  CHASQUI_ASSERT(pristine_ == nullptr || loaded_, "loaded shards have a summary");
}

}  // namespace parallel
}  // namespace chasqui::restore
