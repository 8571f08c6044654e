#include "core/node/replication/proposals.h"

#include <algorithm>
#include <map>
#include <utility>

#include "absl/container/btree_set.h"
#include "core/base/bounds.h"
#include "core/base/check.h"
#include "core/base/points.h"
#include "core/node/cluster/node_stores.h"
#include "core/node/integrity/clock_guard.h"
#include "core/node/peer_outbox.h"
#include "core/node/service.h"
#include "core/node/shards.h"
#include "core/shard/read_set.h"

namespace chasqui {
namespace {

// While one entry is being synced the next is already with the log thread; what comes meanwhile shares the one after.
constexpr std::size_t entries_ahead_max = 2;
// Log time that is further ahead of a confirmed clock was written by a wrong one.
constexpr std::int64_t log_time_ahead_ms_max = 60'000;

}  // namespace

std::size_t Proposals::entries_ahead_most() const {
  return std::min<std::size_t>(entries_ahead_max, limits_.entries_in_flight_max);
}

// ------------------------------------------------------------------------------------------------------ at the leader

std::optional<Outcome> Proposals::enqueue(Shard& shard, const log::Command& command, Proposer proposer, Now now,
                                          MonoTime deadline, bool stores_content) {
  if (!shard.led()) return moved_from(router_, shard.id);
  if (stores_content) {
    if (pressure_.disk == Pressure::Disk::NoWrites) {
      return gateway::Refusal{client::RESOURCE_EXHAUSTED,
                              "the server's disk is nearly full: writes are rejected until space is freed", 5'000,
                              OutboxSeq()};
    }
    if (pressure_.store_behind || bytes_in_flight_ > limits_.uncommitted_node_bytes_max ||
        shard.replica.uncommitted_bytes() > limits_.uncommitted_group_bytes_max) {
      if (!pressure_.store_behind) {
        const bool is_node_full = bytes_in_flight_ > limits_.uncommitted_node_bytes_max;
        limits_reached_.push_back(is_node_full ? LimitId::uncommitted_node_bytes_max
                                               : LimitId::uncommitted_group_bytes_max);
      }

      return gateway::Refusal{client::RESOURCE_EXHAUSTED, "the server's storage is overloaded: try again", 500,
                              OutboxSeq()};
    }
  }
  return admit(shard, command, proposer, now, deadline, now.mono);
}

void Proposals::enqueue_or_tell(Shard& shard, const log::Command& command, Proposer proposer, Now now, MonoTime due,
                                Outputs& out) {
  if (!shard.led()) return tell(proposer, moved_from(router_, shard.id), now, out);
  if (auto refused = admit(shard, command, proposer, now, MonoTime::never(), due)) {
    tell(proposer, *std::move(refused), now, out);
    shards_.touch(shard.id);  // the proposer may have set a timer
  }
}

std::optional<Outcome> Proposals::admit(Shard& shard, const log::Command& command, Proposer& proposer, Now now,
                                        MonoTime deadline, MonoTime due) {
  if (shards_.is_unfounded(shard) && !command.has_raise_level())
    return gateway::Refusal{client::UNAVAILABLE, "this shard is being created: try again", 200, OutboxSeq()};
  if (CHASQUI_MAYBE("shard_full") || !shard.leading->batch.add(command, std::move(proposer), now, deadline)) {
    const bool are_too_many = shard.leading->batch.size() >= limits_.shard_waiting_commands_max;
    limits_reached_.push_back(are_too_many ? LimitId::shard_waiting_commands_max : LimitId::shard_waiting_bytes_max);

    return gateway::Refusal{client::RESOURCE_EXHAUSTED, "too many commands are queued for this shard: try again", 500,
                            OutboxSeq()};
  }
  MonoTime& batch_due = shard.leading->batch_due;
  batch_due = shard.leading->batch.size() == 1 ? due : earlier(batch_due, due);
  if (shard::needs_dry_run(command)) shard.leading->dry_run_commands = shard.leading->batch.size();
  shards_.touch(shard.id);
  return std::nullopt;
}

void Proposals::tell_late(Shard& shard, Now now, Outputs& out) {
  std::vector<Proposer> expired;
  shard.leading->batch.take_expired(now, expired);
  for (const Proposer& proposer : expired) {
    CHASQUI_MARK("command_waited_long");
    out.push_back(Note{NoteKind::CommandExpired, shard.id, {}, 0, 0});
    tell(proposer,
         gateway::Refusal{client::UNAVAILABLE, "the shard is overloaded, so the request was not stored: try again", 200,
                          OutboxSeq()},
         now, out);
  }
  for (InFlight& entry : shard.leading->in_flight) {
    if (entry.until > now.mono) break;
    if (!entry.proposers.empty()) CHASQUI_MARK("outcome_unknown");
    for (const Proposer& proposer : entry.proposers) {
      tell(proposer,
           gateway::Refusal{client::ABORTED,
                            "the commit timed out, and the request may have been stored: resend it unchanged", 500,
                            OutboxSeq()},
           now, out);
    }
    entry.proposers.clear();
  }
}

bool Proposals::leaves_now(const Leading& leading) const {
  return !leading.batch.empty() && leading.batch_due <= now_ && leading.in_flight.size() < entries_ahead_most();
}

void Proposals::propose(Shard& shard, Now now, Outputs& out) {
  while (leaves_now(*shard.leading) && shard.replica.can_propose()) {
    const std::size_t before = shard.leading->in_flight.size();
    propose_entry(shard, now, out);
    if (shard.leading->in_flight.size() == before) break;
  }
}

void Proposals::propose_entry(Shard& shard, Now now, Outputs& out) {
  Leading& leading = *shard.leading;
  LogTime time = entry_time(shard, now);
  const bool corrects_time = time.ms - now.wall.ms > log_time_ahead_ms_max && now.wall.ms > 0 &&
                             shard.machine.level() >= levels::time_corrections && clock_.may_correct_log_time();
  if (corrects_time) time = {now.wall.ms};
  InFlight entry;
  std::string payload = leading.batch.take_entry(time.ms, entry.proposers, corrects_time, [&](MonoTime added_at) {
    ++entry.messages;
    stages_.of(MessageStage::Queue).add(now.mono - added_at);
  });
  entry.bytes = payload.size();
  entry.needs_dry_run = leading.dry_run_commands > 0;
  leading.dry_run_commands -= std::min(leading.dry_run_commands, entry.proposers.size());
  entry.until = now.mono + milliseconds(static_cast<std::int64_t>(limits_.deadline_ms_max));
  entry.term = shard.replica.term();
  replica::Outputs outputs;
  const absl::Status proposed = shard.replica.propose(now, std::move(payload), entry.index, outputs);
  if (!proposed.ok()) {
    for (const Proposer& proposer : entry.proposers) tell(proposer, moved_from(router_, shard.id), now, out);
    return take(shard, outputs, out);
  }
  CHASQUI_ASSERT(!entry.proposers.empty(), "an entry has at least one command");
  CHASQUI_ASSERT(leading.in_flight.empty() || leading.in_flight.back().index < entry.index,
                 "entries follow each other");
  leading.proposed_time = time;
  leading.proposed_at = now.mono;
  entry.proposed_at = now.mono;
  entry.append = AppendId(last_append_.value() + outputs.appends.size());
  bytes_in_flight_ += entry.bytes;
  leading.in_flight.push_back(std::move(entry));
  take(shard, outputs, out);
}

void Proposals::follows(ShardId shard, Leading& former, Now now, Outputs& out) {
  std::vector<Proposer> waiting;
  former.batch.take_all(waiting);
  for (const Proposer& proposer : waiting) tell(proposer, moved_from(router_, shard), now, out);
  for (const InFlight& entry : former.in_flight) {
    bytes_in_flight_ -= entry.bytes;
    for (const Proposer& proposer : entry.proposers) tell(proposer, moved_from(router_, shard, true), now, out);
  }
}

LogTime entry_time(const Shard& shard, Now now) {
  const LogTime before = shard.leading->proposed_time;
  const std::int64_t least = before.ms == 0 ? shard.machine.log_time().ms : before.ms;
  if (before.ms == 0 || shard.machine.level() >= levels::time_corrections) return {std::max(least, now.wall.ms)};
  const std::int64_t elapsed_ms = (now.mono - shard.leading->proposed_at).ns / 1'000'000;
  const std::int64_t most = before.ms + elapsed_ms + 60'000;
  return {std::max(least, std::min(now.wall.ms, most))};
}

// ---------------------------------------------------------------------------------------------------- at each replica

// A follower receives its leader's log on disk no faster than it applies it, which bounds the committed entries here.
bool Proposals::is_busy(const Shard& shard, const replica::Outputs& outputs) const {
  constexpr std::uint64_t unapplied_entries_max = 64;
  const RaftIndex handed_out =
      outputs.committed.empty() ? shard.replica.commit_index() : outputs.committed.front().index;
  return pressure_.store_behind || pressure_.disk == Pressure::Disk::NoWrites ||
         handed_out.value() > shard.machine.applied_index().value() + unapplied_entries_max;
}

void Proposals::take(Shard& shard, replica::Outputs& outputs, Outputs& out) {
  for (LogAppend& append : outputs.appends) {
    last_append_ = last_append_.next();
    append.id = last_append_;
    append.shard = shard.id;
    appends_.push_back({append.id, shard.id, now_});
    out.push_back(std::move(append));
  }
  if (shard.led() && !outputs.committed.empty()) {
    for (InFlight& entry : shard.leading->in_flight) {
      if (entry.index <= outputs.committed.back().index) entry.committed_at = earlier(entry.committed_at, now_);
    }
  }
  for (peer::RaftMessage& message : outputs.messages) {
    if (message.has_append_result() && is_busy(shard, outputs)) message.mutable_append_result()->set_is_busy(true);
  }
  if (const auto held = held_.find(shard.id); held != held_.end()) {
    std::ranges::move(outputs.committed, std::back_inserter(held->second));
    if (outputs.install) CHASQUI_MARK("snapshot_arrives_amid_prefetch");
    if (outputs.role_changed) CHASQUI_MARK("role_changes_amid_prefetch");
    if (!may_hold(shard)) {
      CHASQUI_MARK("backlog_overtakes_prefetch");
      release(shard.id);
    }
  } else {
    for (replica::Committed& entry : outputs.committed) committed_.emplace_back(shard.id, std::move(entry));
  }
  if (outputs.install) {
    // What was handed out and not applied is in the state that comes, or is handed out again if none comes.
    forget_committed(shard.id);
    begin_install_(shard, *outputs.install, out);
  }
  for (peer::RaftMessage& message : outputs.messages) {
    // Another may have its node now, and must not be taken for it.
    if (!stores_.stands(shard.id, ReplicaId(message.to()))) continue;
    const auto released = shard.released_followers.find(node_of(ReplicaId(message.to())));
    if (released != shard.released_followers.end() && now_ < released->second) continue;
    *peers_.to(node_of(ReplicaId(message.to()))).raft.add_messages() = std::move(message);
  }
  if (!outputs.stopped.ok() && !std::exchange(shard.has_stopped, true)) {
    out.push_back(Note{NoteKind::ReplicaStopped, shard.id, {}, static_cast<std::uint64_t>(outputs.stopped.code()), 0});
  }
  if (outputs.has_forgotten) out.push_back(Note{NoteKind::StoreIsOld, shard.id, {}, 0, 0});
  if (outputs.role_changed || !outputs.committed.empty()) shards_.touch(shard.id);
}

void Proposals::appended(Now now, AppendId id, Outputs& out) {
  absl::btree_set<ShardId> synced;
  while (!appends_.empty() && appends_.front().id <= id) {
    if (!appends_.front().is_probe) {
      ++shards_.at(appends_.front().shard).appends_synced;
      synced.insert(appends_.front().shard);
    }
    appends_.pop_front();
  }
  for (const ShardId of : synced) {
    Shard& shard = shards_.at(of);
    if (shard.led()) {
      for (InFlight& entry : shard.leading->in_flight) {
        if (entry.append <= id) entry.synced_at = earlier(entry.synced_at, now.mono);
      }
    }
    replica::Outputs outputs;
    shard.replica.appended(now, shard.appends_synced, outputs);
    take(shard, outputs, out);
    shards_.touch(of);
  }
}

void Proposals::probe_disk(Outputs& out) {
  // An append that changes nothing would still create the log of a replica that has none.
  const auto shard =
      std::ranges::find_if(shards_.held(), [](const Shard* one) { return bool{one->replica.last_index()}; });
  if (!appends_.empty() || shard == shards_.held().end()) return;
  LogAppend append;
  append.id = last_append_ = last_append_.next();
  append.shard = (*shard)->id;
  appends_.push_back({append.id, append.shard, now_, true});
  out.push_back(std::move(append));
}

void Proposals::record_stages(const InFlight& entry) {
  if (entry.messages == 0) return;
  CHASQUI_ASSERT(entry.committed_at <= now_, "an entry is committed before it is applied");
  const MonoTime synced_at = earlier(entry.synced_at, entry.committed_at);
  stages_.of(MessageStage::DiskSync).add(synced_at - entry.proposed_at, entry.messages);
  stages_.of(MessageStage::Replication).add(entry.committed_at - synced_at, entry.messages);
  stages_.of(MessageStage::Apply).add(now_ - entry.committed_at, entry.messages);
}

void Proposals::stop(Shard& shard, const absl::Status& why, Outputs& out) {
  forget_committed(shard.id);
  replica::Outputs outputs;
  shard.replica.stop(why, outputs);
  take(shard, outputs, out);
  shards_.touch(shard.id);
}

bool Proposals::may_hold(const Shard& shard) {
  constexpr std::uint64_t entries_held_max = 64;
  return shard.replica.commit_index().value() <= shard.machine.applied_index().value() + entries_held_max;
}

void Proposals::hold(ShardId shard, replica::Committed entry) {
  std::vector<replica::Committed> entries{std::move(entry)};
  for (auto& [id, later] : committed_) {
    if (id == shard) entries.push_back(std::move(later));
  }
  forget_committed(shard);
  held_[shard] = std::move(entries);
}

void Proposals::release(ShardId shard) {
  auto held = held_.extract(shard);
  if (!held) return;
  for (replica::Committed& entry : held.mapped()) committed_.emplace_back(shard, std::move(entry));
}

void Proposals::forget_committed(ShardId shard) {
  held_.erase(shard);
  std::erase_if(committed_, [shard](const auto& entry) { return entry.first == shard; });
}

std::pair<ShardId, replica::Committed> Proposals::take_committed() {
  CHASQUI_ASSERT(!committed_.empty(), "only what is committed is applied");
  auto next = std::move(committed_.front());
  committed_.pop_front();
  return next;
}

std::vector<Proposer> Proposals::proposers_of(Shard& shard, const replica::Committed& entry, Now now, Outputs& out) {
  std::vector<Proposer> proposers;
  while (shard.led() && !shard.leading->in_flight.empty() && shard.leading->in_flight.front().index <= entry.index) {
    InFlight& front = shard.leading->in_flight.front();
    CHASQUI_ASSERT(bytes_in_flight_ >= front.bytes, "an entry in flight is counted");
    bytes_in_flight_ -= front.bytes;
    if (front.index == entry.index && front.term == entry.term) {
      proposers = std::move(front.proposers);
      record_stages(front);
    } else {  // another leader's entry took its place
      for (const Proposer& proposer : front.proposers) tell(proposer, moved_from(router_, shard.id, true), now, out);
    }
    shard.leading->in_flight.pop_front();
  }
  return proposers;
}

std::optional<MonoTime> Proposals::oldest_append() const {
  return appends_.empty() ? std::nullopt : std::optional(appends_.front().at);
}

void Proposals::check_invariants(const Shard& shard) const {
  const Leading& leading = *shard.leading;
  leading.batch.check_invariants();
  CHASQUI_ASSERT(leading.in_flight.size() <= entries_ahead_most(), "further commands wait for the next entry");
  CHASQUI_ASSERT(leading.proposed_at <= now_, "the last entry was proposed in the past");
  RaftIndex below = shard.machine.applied_index();
  MonoTime until;
  for (const InFlight& entry : leading.in_flight) {
    CHASQUI_ASSERT(entry.index > below, "entries are applied in their order, and then no longer in flight");
    CHASQUI_ASSERT(entry.term == shard.replica.term(), "entries of a lost leadership go with it");
    CHASQUI_ASSERT(entry.until >= until, "the oldest entry times out first");
    below = entry.index;
    until = entry.until;
  }
  CHASQUI_ASSERT(leading.in_flight.empty() || below <= shard.replica.last_index(), "what is proposed is in the log");
}

void Proposals::check_invariants() const {
  std::uint64_t bytes = 0;
  for (const Shard* shard : shards_.held()) {
    if (!shard->led()) continue;
    for (const InFlight& entry : shard->leading->in_flight) bytes += entry.bytes;
  }
  CHASQUI_ASSERT(bytes == bytes_in_flight_, "what is proposed is counted until it is applied, or led elsewhere");
  const auto by_id = [](const Unsynced& one, const Unsynced& other) { return one.id < other.id; };
  CHASQUI_ASSERT(std::ranges::is_sorted(appends_, by_id), "appends are synced in their order");
  CHASQUI_ASSERT(appends_.empty() || appends_.back().id <= last_append_, "ids are given in order");
  CHASQUI_ASSERT(appends_.empty() || appends_.front().at <= now_, "an append was handed out before it is waited for");
  std::map<ShardId, RaftIndex> last;
  for (const auto& [shard, entry] : committed_) {
    CHASQUI_ASSERT(shards_.find(shard) != nullptr, "what is committed is of a shard that is here");
    CHASQUI_ASSERT(last[shard] < entry.index, "a shard's entries are applied in their order");
    last[shard] = entry.index;
  }
  for (const auto& [id, entries] : held_) {
    const Shard* shard = shards_.find(id);
    CHASQUI_ASSERT(shard != nullptr && !shard->replica.installing(), "a snapshot replaces the entries that wait");
    CHASQUI_ASSERT(!last.contains(id), "no entry passes one that waits for its rows");
    CHASQUI_ASSERT(entries.front().index == shard->machine.applied_index().next(), "the next entry to apply waits");
  }
}

// ----------------------------------------------------------------------------------------------------- who proposed it

void Proposals::tell(const Proposer& proposer, const shard::Reply& reply, Now now, Outputs& out) {
  if (const auto* refused = std::get_if<shard::Refused>(&reply)) {
    return tell(proposer, as_refusal(*refused), now, out);
  }
  if (!proposer) return;
  Fate fate = &reply;
  proposer(now, fate, out);
}

void Proposals::tell(const Proposer& proposer, Outcome why_not, Now now, Outputs& out) {
  if (!proposer) return;
  Fate fate = std::move(why_not);
  proposer(now, fate, out);
}

}  // namespace chasqui
