// A shard's turn: what it can do now, whenever something has happened that concerns it. What is proposed comes back
// committed, is applied, answered and passed on.
#include <algorithm>
#include <utility>

#include "absl/container/inlined_vector.h"
#include "core/base/check.h"
#include "core/base/points.h"
#include "core/node/impl.h"

namespace chasqui {
namespace {

#if defined(CHASQUI_SLOW_ASSERTS) || defined(CHASQUI_SIMULATED)
constexpr bool are_invariants_checked = true;
#else
constexpr bool are_invariants_checked = false;
#endif
constexpr std::uint64_t steps_between_counts = 1024;  // where they are not

constexpr std::size_t prefetch_backlog_max = 1024;  // entries

// So that a step stays under a millisecond; what is left is applied in the next one, which is due at once.
constexpr std::size_t commands_per_step_max = 128;

}  // namespace

// Runs until nothing is left that this step can do: propose, apply a bounded part, move what shards owe each other.
void Node::Impl::settle(Now now, Outputs& out) {
  absl::InlinedVector<ShardId, 8> seen;
  apply_some(now, out);
  state_transfer_.move(now, out);
  state_check_.propose(now);
  repair_.move(now, out);
  verifications_.move(now, out);
  scrub_.move(now, out);
  log_trim_.move(now, out);
  tasks_.run(now, out);
  const auto pump_touched = [&] {
    while (shards_.any_touched()) {
      Shard& shard = shards_.take_touched();
      pump(shard, now, out);
      seen.push_back(shard.id);
    }
  };
  // Each round hands on what the one before caused; notifies cause acks and those cause nothing new.
  feed_.resend_to_new_leaders(now);
  for (int round = 0; round < 4 && shards_.any_touched(); ++round) {
    pump_touched();
    feed_.resend_to_new_leaders(now);
    feed_.move(now, out);
  }
  while (shards_.any_touched()) seen.push_back(shards_.take_touched().id);
  sessions_.tell_gone();
  pump_touched();
  backlog_reads_.move(now, out);
  std::ranges::sort(seen);
  seen.erase(std::ranges::unique(seen).begin(), seen.end());
  // What came while a long log was replayed may be as long again. beat() repeats this check.
  const bool much_waits = proposals_.committed() > commands_per_step_max;
  for (const ShardId id : seen) {
    set_timer(shards_.at(id), now);
    if (!much_waits) replay_.applied(shards_.at(id));
  }
  ++steps_;
  if (are_invariants_checked) {
    check_invariants(seen);
  } else if (steps_ % steps_between_counts == 0) {
    check_counts();
  }
}

void Node::Impl::pump(Shard& shard, Now now, Outputs& out) {
  role(shard, now, out);
  backlog_reads_.notice(shard);
  if (!shard.led()) return;
  proposals_.tell_late(shard, now, out);
  fresh_reads_.serve(now, shard, out);
  archive_.confirm(now, shard);
  gather(shard, now, out);
  map_changes_.propose(now, shard, out);
  leadership_.hand_over(now, shard, out);
  if (leadership_.may_propose(shard) && archive_.may_propose(shard)) proposals_.propose(shard, now, out);
  feed_.read_due(shard, now, out);
  expiry_.read_due(shard, now, out);
  ephemeral_.tell_presence(now, shard, out);
  receipts_.tell_due(now, shard, out);
  feed_.look(shard, now);
  jobs_.start_due(shard);
}

// Commands of the shard's own join those that wait: what is due, and all of it if an entry is about to leave anyway.
void Node::Impl::gather(Shard& shard, Now now, Outputs& out) {
  const Leading& leading = *shard.leading;
  const bool at_once =
      proposals_.leaves_now(leading) || leading.marks.next_deadline() <= now.mono || leading.notify.is_due(now);
  receipts_.propose_due(shard, now, at_once, out);
  feed_.propose_due(shard, now, at_once, out);
  expiry_.propose_due(shard, now, out);
  feature_level_.propose(shard, now);
  feed_.propose_cursor(shard, now, proposals_.leaves_now(leading));
}

// -------------------------------------------------------------------------------------------------------- leadership

// A new leader acts as one only once it has applied all that was committed before: else a Hello that comes while a long
// log is replayed would not find its own device. What it applies later it has proposed itself. Nor does it begin when
// another leads in a later term already, of which its replica has not heard.
void Node::Impl::role(Shard& shard, Now now, Outputs& out) {
  liveness_.observe_role(now, shard);
  const bool may_begin =
      shard.machine.applied_index() >= shard.replica.commit_index() && shard.replica.term() >= router_.term(shard.id);
  const bool is_leader = shard.replica.leads() && (shard.led() || may_begin);
  if (is_leader == shard.led()) return;
  out.push_back(
      Note{is_leader ? NoteKind::ShardLeads : NoteKind::ShardFollows, shard.id, {}, shard.replica.term().value(), 0});
  if (is_leader) return leads(shard, now, out);
  follows(shard, now, out);
}

void Node::Impl::leads(Shard& shard, Now now, Outputs& out) {
  CHASQUI_ASSERT(!shard.led(), "a leadership begins with nothing of an earlier one");
  const RaftIndex applied = shard.machine.applied_index();
  if (applied > RaftIndex(1)) CHASQUI_MARK("leads_after_replay");
  shard.leading = std::make_unique<Leading>(shard.id, config_.shards, config_.limits, shard.last_feed_batch, tick_);
  leadership_.leads(now, shard);
  router_.leads(shard.id, config_.node, shard.replica.term());
  shard.leading->feed.lead(shard.replica.term(), RaftIndex(shard.machine.numbers().feed_cursor()), applied);
  expiry_.leads(shard);
  scrub_.reschedule(now);
  archive_.leads(shard, out);
  announce(shard.id);
  leader_known(now, shard.id, out);
}

void Node::Impl::follows(Shard& shard, Now now, Outputs& out) {
  const std::unique_ptr<Leading> former = std::move(shard.leading);
  CHASQUI_ASSERT(former->feed.last_batch() >= shard.last_feed_batch, "no id of a batch is used twice");
  shard.last_feed_batch = former->feed.last_batch();
  if (router_.of(shard.id).here) router_.leads(shard.id, NodeId(), router_.term(shard.id));
  jobs_.stop(shard.id);
  polls_.follows(now, shard.id, out);
  // Whoever waits is sent elsewhere.
  files_.follows(now, shard.id, out);
  map_changes_.follows(now, out);
  sends_.follows(shard.id, *former, now, out);
  prefetcher_.leadership_ended(now, shard.id, out);
  for (const Unfresh& read : former->unfresh) respond(now, read.asker, moved_from(router_, shard.id), out);
  proposals_.follows(shard.id, *former, now, out);
  if (shard.announced.term > router_.term(shard.id)) {
    router_.leads(shard.id, shard.announced.node, shard.announced.term);
    leader_known(now, shard.id, out);
  }
}

// ---------------------------------------------------------------------------------------------------------- applying

// So many for all steps of one moment: what has come meanwhile, which may be a leader's entries that it waits for us to
// store, must not wait for a long log to be replayed.
void Node::Impl::apply_some(Now now, Outputs& out) {
  if (std::exchange(applied_at_, now.mono) != now.mono) applied_then_ = 0;
  while (proposals_.committed() > 0 && applied_then_ < commands_per_step_max) {
    const auto [id, entry] = proposals_.take_committed();
    Shard& shard = shards_.at(id);
    if (shard.led() && !shard.leading->in_flight.empty()) {
      applied_then_ += shard.leading->in_flight.front().proposers.size();
    }
    ++applied_then_;
    // Holding an entry scans the queue, which would be quadratic during a long replay.
    if (proposals_.committed() <= prefetch_backlog_max && prefetcher_.delays(shard, entry, out)) continue;
    apply(shard, entry, now, out);
    shards_.touch(id);
  }
}

void Node::Impl::apply(Shard& shard, const replica::Committed& entry, Now now, Outputs& out) {
  const bool is_command = entry.type == EntryType::Command;
  static const std::string nothing;
  const std::string& bytes = is_command && entry.payload != nullptr ? *entry.payload : nothing;
  const std::uint64_t unwritten = shard.machine.unwritten_bytes();
  const std::uint32_t level = shard.machine.level();
  shard::Applied applied = shard.machine.apply(entry.index, entry.term, is_command, bytes);
  CHASQUI_ASSERT(shard.machine.applied_index() == entry.index, "applying cannot fail (R6)");
  rows_.changed(shard, unwritten, now);
  shard.applied_bytes += bytes.size();
  feature_level_.see(shard, out);
  applied_.push_back({shard.id, entry.index});
  if (applied.malformed) out.push_back(Note{NoteKind::MalformedEntry, shard.id, {}, entry.index.value(), 0});
  const std::vector<Proposer> proposers = proposals_.proposers_of(shard, entry, now, out);
  CHASQUI_ASSERT(proposers.empty() || proposers.size() == applied.replies.size(),
                 "each command that we proposed has a reply");
  for (std::size_t i = 0; i < proposers.size(); ++i) Proposals::tell(proposers[i], applied.replies[i], now, out);
  state_check_.applied(shard, applied, now, out);
  files_.applied(shard, applied, out);
  if (shard.machine.level() != level) scrub_.reschedule(now);
  if (scrub_.applied(shard, applied, now, out)) applied_then_ = commands_per_step_max;
  const auto moves_map = [](const auto& one) { return std::holds_alternative<shard::ClusterMapMoved>(one); };
  if (std::ranges::any_of(applied.consequences, moves_map)) stores_.see(shard, out);
  if (shard.led()) consequences(shard, entry.index, applied, now, out);
}

void Node::Impl::consequences(Shard& shard, RaftIndex index, shard::Applied& applied, Now now, Outputs& out) {
  Leading& leading = *shard.leading;
  expiry_.applied(shard);
  std::vector<fanout::FreshEvent> events;
  for (shard::Consequence& consequence : applied.consequences) {
    if (auto* event = std::get_if<shard::EventStored>(&consequence)) {
      expiry_.stored(shard, event->expires_ms);
      ++shard.events_as_leader;
      if (event->audience) receipts_.event_stored(now, shard, event->conversation, event->audience->size());
      events.push_back({event->conversation, event->seq, std::move(event->event), std::move(event->audience),
                        event->messages, now.wall});
    } else if (auto* erasure = std::get_if<shard::ErasureScheduled>(&consequence)) {
      expiry_.stored(shard, erasure->expires_ms);
    } else if (auto* owed = std::get_if<shard::FeedOwed>(&consequence)) {
      CHASQUI_ASSERT(owed->index == index, "an entry owes under its own index");
      leading.feed.add(index, owed->feed, events);
    } else if (auto* moved = std::get_if<shard::MarksMoved>(&consequence)) {
      receipts_.marks_moved(now, shard, *moved, out);
    } else if (auto* passive = std::get_if<shard::PassiveChanged>(&consequence)) {
      receipts_.passive_changed(now, shard, passive->conversation, out);
    } else if (auto* head = std::get_if<shard::IndexMoved>(&consequence)) {
      if (head->marks.head != 0 || head->hides != 0 || head->gate_is_news) sessions_.tell_head(now, shard, *head, out);
    } else if (auto* gate = std::get_if<shard::GateMoved>(&consequence)) {
      const bool may_see_less = gate->stance != state::ACCEPTED;
      if (may_see_less) leading.watchers.forget(gate->user, gate->other);
    } else if (auto* presence = std::get_if<shard::PresenceMoved>(&consequence)) {
      // Who may watch him still says so again.
      leading.watchers.forget(presence->user);
    } else if (auto* gone = std::get_if<shard::DeviceGone>(&consequence)) {
      sessions_.tell_device_gone(shard, gone->user, gone->device, out);
      polls_.review(now, shard, gone->user, out);
    } else if (auto* privacy = std::get_if<shard::PrivacyMoved>(&consequence)) {
      sessions_.tell_privacy(shard, *privacy);
    } else if (auto* work = std::get_if<shard::WorkQueued>(&consequence)) {
      jobs_.wake(shard.id, work->key);
      if (shard::spec_of(work->key.job).reviews_polls) polls_.review(now, shard, work->key.user, out);
    } else if (auto* quiet = std::get_if<shard::QuietChanged>(&consequence)) {
      sessions_.tell_quiet(now, shard, *quiet, out);
    } else if (auto* settings = std::get_if<shard::SettingsResult>(&consequence)) {
      sessions_.tell_settings(now, shard, *settings, out);
    }
  }
}

}  // namespace chasqui
