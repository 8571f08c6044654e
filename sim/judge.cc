#include "sim/judge.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "sim/invariants/i02_once_in_order.h"
#include "sim/invariants/i03_nothing_invented.h"
#include "sim/invariants/i04_gapless.h"
#include "sim/invariants/i05_one_answer.h"
#include "sim/invariants/i06_refused.h"
#include "sim/invariants/i07_everyone_told.h"
#include "sim/invariants/i08_replicas_agree.h"
#include "sim/invariants/i09_raft.h"
#include "sim/invariants/i10_durable_before_said.h"
#include "sim/invariants/i11_marks_grow.h"
#include "sim/invariants/i12_marks_true.h"
#include "sim/invariants/i13_receipts_true.h"
#include "sim/invariants/i14_membership.h"
#include "sim/invariants/i15_strangers.h"
#include "sim/invariants/i16_real_time.h"
#include "sim/invariants/i17_counts.h"
#include "sim/invariants/i18_devices_converge.h"
#include "sim/invariants/i19_revoked.h"
#include "sim/invariants/i20_deleted_is_gone.h"
#include "sim/invariants/i21_placed.h"
#include "sim/invariants/i22_available.h"
#include "sim/invariants/i23_settles.h"
#include "sim/invariants/i24_answers.h"
#include "sim/invariants/i25_bounded_traffic.h"
#include "sim/invariants/i26_bounded_memory.h"
#include "sim/invariants/i27_beyond_is_named.h"
#include "sim/invariants/i28_contract.h"
#include "sim/invariants/i29_levels.h"
#include "sim/invariants/i31_theirs.h"
#include "sim/invariants/i32_arrived.h"
#include "sim/invariants/i33_stops.h"
#include "sim/invariants/i34_healing.h"
#include "sim/invariants/i35_rows.h"
#include "sim/invariants/i36_added.h"
#include "sim/invariants/i37_files.h"
#include "sim/invariants/i38_guesses.h"
#include "sim/invariants/i39_cut_off.h"
#include "sim/invariants/i40_accounts.h"
#include "sim/invariants/i41_validation.h"
#include "sim/invariants/i42_integrity.h"
#include "sim/invariants/i43_restores.h"
#include "sim/invariants/i44_api_sends.h"
#include "sim/invariants/i45_webhooks.h"
#include "sim/invariants/i46_access.h"
#include "sim/invariants/i47_single_use.h"
#include "sim/invariants/i48_records.h"
#include "sim/invariants/i49_moderation.h"
#include "sim/invariants/i50_retention.h"
#include "sim/invariants/i51_pushes.h"
#include "sim/invariants/i52_chat_settings.h"
#include "sim/invariants/i53_quiescence.h"
#include "sim/invariants/i54_recovery_points.h"
#include "sim/invariants/i55_continuation.h"
#include "sim/invariants/i56_grants.h"
#include "sim/invariants/i57_trust.h"
#include "sim/invariants/i58_managed_groups.h"
#include "sim/invariants/i59_scim.h"
#include "sim/invariants/i60_leavers.h"
#include "sim/invariants/i61_polls.h"
#include "sim/invariants/i62_embedded.h"
#include "sim/invariants/i63_partial_texts.h"
#include "sim/invariants/i64_quiet.h"
#include "sim/invariants/i65_joins.h"
#include "sim/invariants/i66_cells.h"
#include "sim/invariants/i67_locality.h"
#include "sim/invariants/i68_calls.h"
#include "sim/invariants/i69_account_settings.h"
#include "sim/invariants/i70_specification.h"
#include "sim/invariants/i71_progress.h"
#include "sim/invariants/i72_slow_nodes.h"
#include "sim/invariants/i73_unsent.h"
#include "sim/invariants/i74_catch_up.h"
#include "sim/invariants/i75_control_traffic.h"
#include "sim/invariants/i76_measurements.h"
#include "sim/invariants/i77_search.h"
#include "sim/invariants/i78_backfill.h"
#include "sim/invariants/i79_recoveries.h"
#include "sim/invariants/i80_passive_members.h"

namespace chasqui::sim {

const char* word(Outcome outcome) {
  switch (outcome) {
    case Outcome::Ok: return "ok";
    case Outcome::Violated: return "violated";
    case Outcome::Stuck: return "stuck";
    case Outcome::Vacuous: return "vacuous";
    case Outcome::Undecided: return "undecided";
    case Outcome::Crashed: return "crashed";
  }
  return "?";
}

const char* word(Ending ending) {
  switch (ending) {
    case Ending::Over: return "over";
    case Ending::Stuck: return "stuck";
    case Ending::Stopped: return "stopped";
  }
  return "?";
}

std::string Verdict::text() const {
  if (outcome != Outcome::Violated || violations.empty()) return word(outcome);
  return absl::StrCat("violated I", violations.front().number);
}

Judge::Judge(Time settle_bound, const std::vector<int>& only, Sight sight, const Limits& limits, std::uint32_t shards,
             const ClusterShape& shape, std::uint64_t few)
    : model_(few), only_(only), sight_(sight) {
  const bool cluster = shape.is_cluster();
  const bool is_replicated = cluster && shape.replicas.front().size() > 1;  // from the beginning
  auto kept = std::make_unique<Kept>(&model_);
  kept_ = kept.get();
  invariants_.push_back(std::move(kept));
  invariants_.push_back(std::make_unique<OnceInOrder>(&model_));
  invariants_.push_back(std::make_unique<NothingInvented>(&model_));
  invariants_.push_back(std::make_unique<Gapless>(&model_));
  invariants_.push_back(std::make_unique<OneAnswer>(&model_));
  invariants_.push_back(std::make_unique<Refused>(&model_));
  auto told = std::make_unique<EveryoneTold>(model_);
  told_ = told.get();
  invariants_.push_back(std::move(told));
  if (cluster) {
    invariants_.push_back(std::make_unique<ReplicasAgree>(is_replicated));
    invariants_.push_back(std::make_unique<Raft>(is_replicated));
  }
  invariants_.push_back(std::make_unique<DurableBeforeSaid>(cluster ? &model_ : nullptr));
  invariants_.push_back(std::make_unique<MarksGrow>(cluster));
  invariants_.push_back(std::make_unique<MarksTrue>(model_, cluster));
  invariants_.push_back(std::make_unique<ReceiptsTrue>(&model_));
  invariants_.push_back(std::make_unique<Membership>(model_));
  invariants_.push_back(std::make_unique<Strangers>(model_));
  invariants_.push_back(std::make_unique<RealTime>(&model_, limits));
  invariants_.push_back(std::make_unique<CountsRight>(model_));
  invariants_.push_back(std::make_unique<DevicesConverge>(model_));
  invariants_.push_back(std::make_unique<Revoked>(cluster));
  invariants_.push_back(std::make_unique<DeletedIsGone>());
  if (cluster) invariants_.push_back(std::make_unique<Placed>(shape));
  if (cluster) invariants_.push_back(std::make_unique<Available>(shape, &model_));
  invariants_.push_back(std::make_unique<Settles>(settle_bound));
  invariants_.push_back(std::make_unique<Answers>());
  invariants_.push_back(std::make_unique<BoundedTraffic>());
  invariants_.push_back(std::make_unique<BoundedMemory>(limits, shards));
  invariants_.push_back(std::make_unique<Contract>());
  invariants_.push_back(std::make_unique<BeyondIsNamed>(shape));
  if (cluster) invariants_.push_back(std::make_unique<Levels>());
  invariants_.push_back(std::make_unique<Theirs>(model_, cluster, limits));
  invariants_.push_back(std::make_unique<Arrived>(model_));
  invariants_.push_back(std::make_unique<StopsEnd>(cluster || shape.rare_branches));
  invariants_.push_back(std::make_unique<Healing>(limits, shape));
  invariants_.push_back(std::make_unique<RowsRight>(model_));
  invariants_.push_back(std::make_unique<AddedWillingly>(model_));
  invariants_.push_back(std::make_unique<Files>(model_, shape, shards));
  invariants_.push_back(std::make_unique<Guesses>(limits));
  if (is_replicated) invariants_.push_back(std::make_unique<CutOff>(limits, shape.process_of));
  invariants_.push_back(std::make_unique<AccountChanges>(model_.accounts()));
  invariants_.push_back(std::make_unique<Validation>());
  invariants_.push_back(std::make_unique<Integrity>(limits, shape));
  invariants_.push_back(std::make_unique<Restores>());
  invariants_.push_back(std::make_unique<ApiSends>(model_));
  invariants_.push_back(std::make_unique<Webhooks>(model_));
  invariants_.push_back(std::make_unique<ApiAccess>(model_));
  invariants_.push_back(std::make_unique<SingleUse>(model_));
  invariants_.push_back(std::make_unique<AdminRecords>(model_));
  invariants_.push_back(std::make_unique<Moderation>(model_));
  invariants_.push_back(std::make_unique<RetentionPeriod>(model_));
  invariants_.push_back(std::make_unique<Pushes>(model_, limits));
  invariants_.push_back(std::make_unique<ChatSettingsSync>(model_));
  invariants_.push_back(std::make_unique<QuietUsers>(model_));
  invariants_.push_back(std::make_unique<AccountSettingsSync>(model_));
  if (cluster) invariants_.push_back(std::make_unique<Quiescence>());
  invariants_.push_back(std::make_unique<RecoveryPointsRestore>(model_));
  invariants_.push_back(std::make_unique<RestoredClusterServes>());
  invariants_.push_back(std::make_unique<GrantsEnd>(model_));
  invariants_.push_back(std::make_unique<StrangerPolicy>(model_, shape.is_organization));
  invariants_.push_back(std::make_unique<EmbeddedLogins>(model_));
  invariants_.push_back(std::make_unique<BotPolls>(model_));
  invariants_.push_back(std::make_unique<ManagedGroups>(model_));
  invariants_.push_back(std::make_unique<StreamedAnswers>(model_));
  invariants_.push_back(std::make_unique<JoinsAnnounced>(model_));
  invariants_.push_back(std::make_unique<ScimAccounts>(model_));
  invariants_.push_back(std::make_unique<LeaverFlags>(model_));
  invariants_.push_back(std::make_unique<PassiveFlags>(model_));
  invariants_.push_back(std::make_unique<CellsHold>(model_, shape));
  invariants_.push_back(std::make_unique<Locality>(shape));
  invariants_.push_back(std::make_unique<CallAgreement>(model_));
  invariants_.push_back(std::make_unique<Specification>());
  auto progress = std::make_unique<Progress>(model_, limits, shards, shape);
  progress_ = &progress->counts();
  ProgressRule& rule = progress->rule();
  invariants_.push_back(std::move(progress));
  invariants_.push_back(std::make_unique<SlowNodes>(shape));
  invariants_.push_back(std::make_unique<UnsentMessages>());
  invariants_.push_back(std::make_unique<CatchUp>(limits, shape));
  if (cluster) invariants_.push_back(std::make_unique<ControlTraffic>(rule));
  if (cluster) invariants_.push_back(std::make_unique<Measurements>(rule));
  invariants_.push_back(std::make_unique<SearchResults>(model_));
  auto gaps = std::make_unique<LegalGaps>(model_);
  gaps_ = gaps.get();
  invariants_.push_back(std::move(gaps));
  if (cluster) invariants_.push_back(std::make_unique<RecoveriesLoseNothing>(model_));
  for (const auto& invariant : invariants_) {
    if (judges(*invariant)) invariant->count_in(violations_);
  }
}

// Whoever is away all day writes little, and loses some of it with his phone: then half of what was sent will do.
std::uint64_t Judge::accepted_due() const {
  return std::clamp(sent_ / 2, accepted_at_least, accepted_least);
}

void Judge::see(Time at, const Fact& fact) {
  if (fact.is<MessageSent>()) ++sent_;
  if (fact.is<LoneClockJumped>()) model_.allow_hiding();
  if (const auto* committed = fact.get_if<EntryCommitted>()) {
    const bool in_order = model_.apply(committed->entry);
    CHASQUI_ASSERT(in_order, "the tap leaves out no entry");
  }
  for (const auto& invariant : invariants_) invariant->see(at, fact);
}

std::string Judge::missing() const {
  const std::string event = kept_->missing();
  return event.empty() ? gaps_->missing() : event;
}

std::uint64_t Judge::most_missing() const {
  return kept_->most_missing() + gaps_->most_missing();
}

bool Judge::awaits_jobs() const {
  return std::ranges::any_of(invariants_, [](const auto& invariant) { return !invariant->outstanding().empty(); });
}

bool Judge::judges(const Invariant& invariant) const {
  return only_.empty() || std::find(only_.begin(), only_.end(), invariant.number()) != only_.end();
}

Verdict Judge::finish(Time at, Ending ending) {
  Verdict verdict;
  for (const auto& invariant : invariants_) {
    if (ending == Ending::Over) invariant->finish(at);
    if (!judges(*invariant)) continue;
    verdict.violations.insert(verdict.violations.end(), invariant->violations().begin(), invariant->violations().end());
  }
  std::stable_sort(verdict.violations.begin(), verdict.violations.end(),
                   [](const Violation& a, const Violation& b) { return a.at < b.at; });
  if (!verdict.violations.empty()) {
    verdict.outcome = Outcome::Violated;
  } else if (ending == Ending::Stuck) {
    verdict.outcome = Outcome::Stuck;
  } else if (ending == Ending::Stopped) {
    verdict.outcome = Outcome::Undecided;
  } else if (accepted() < accepted_due()) {
    verdict.outcome = Outcome::Vacuous;
    verdict.why = absl::StrCat("only ", accepted(), " messages were accepted, of ", sent_, " sent");
  } else if (only_.empty()) {  // a file has what devices can see, and a canary's judges have their own bug to show
    for (const auto& invariant : invariants_) {
      if (!invariant->needed() || invariant->checks() > 0) continue;
      if (sight_ == Sight::Devices && invariant->tapped()) continue;
      verdict.outcome = Outcome::Vacuous;
      verdict.why = absl::StrCat("I", invariant->number(), " compared nothing");
      break;
    }
  }
  return verdict;
}

}  // namespace chasqui::sim
