// Connects the Raft group to the log on disk: what is retained there, and which followers are served from it.
#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/base/points.h"
#include "core/replica/raft_group.h"

namespace chasqui::replica {
namespace {

// A follower that has been silent for longer counts as absent, even if it was catching up.
constexpr Duration catching_up_silence_max = seconds(30);
constexpr Duration responsive_within = seconds(2);

}  // namespace

RaftIndex RaftGroup::match_of(ReplicaId peer) const {
  raft_index match = 0;
  return raft_match_index(&raft_, peer.value(), &match) == 0 ? RaftIndex(match) : RaftIndex();
}

// The library knows the term at the base of its log only if that is the snapshot or the beginning.
bool RaftGroup::library_serves(RaftIndex position) const {
  const RaftIndex base = tail_.base();
  return position > base || (position == base && (base == snapshot_.index || !base));
}

template <class Visit>
void RaftGroup::for_each_need(Visit visit) const {
  if (!is_leader()) return visit({retention_.floor(), false});
  for (const raft_server& server : servers()) {
    const ReplicaId peer(server.id);
    if (peer == settings_.self) continue;
    const RaftIndex match = match_of(peer);
    // A follower that responds is not absent. Otherwise, a compaction could make it copy the shard for a few entries.
    const MonoTime recently{now_.mono.ns - responsive_within.ns};
    const bool responds = match && !links_down_.contains(peer) && lease_.has_echoed_since(peer, recently);
    visit({match ? match : inherited_floor_, responds});
    const auto lagging = lagging_.all().find(peer);
    if (lagging != lagging_.all().end())
      visit({lagging->second.position, now_.mono < lagging->second.heard_at + catching_up_silence_max});
  }
}

// The leader counts too, because a crash would take its unsynced entries.
RaftIndex RaftGroup::announce_floor() {
  RaftIndex floor(raft_.last_stored);
  for_each_need([&](const LogRetention::Need& need) {
    if (need.after >= retention_.base()) floor = std::min(floor, need.after);
  });
  retention_.hear_floor(floor);
  return floor;
}

void RaftGroup::release(const RetentionPolicy& policy) {
  std::vector<LogRetention::Need> needs;
  for_each_need([&needs](const LogRetention::Need& need) { needs.push_back(need); });
  retention_.release(now_.wall, policy, needs);
}

void RaftGroup::retain_or_drop(RaftIndex up_to) {
  retention_.extend(tail_, up_to, now_.wall);
  release(retention_policy_);
  if (retention_.bytes() > 0) CHASQUI_MARK("log_retained");
  drop_below_ = retention_.base().next();  // It goes with the next write.
}

void RaftGroup::drop_from_disk(Now now, Outputs& out) {
  now_ = now;
  retain_or_drop(snapshot_.index);
  give_write(new_append(out));
}

void RaftGroup::release_retained(Now now, const RetentionPolicy& policy, Outputs& out) {
  if (!running() || installing_) return;
  now_ = now;
  const RaftIndex before = retention_.base();
  release(policy);
  if (retention_.base() == before) return;
  drop_below_ = retention_.base().next();
  give_write(new_append(out));
}

void RaftGroup::track_lagging(ReplicaId peer, const peer::AppendResult& result) {
  if (!settings_.reads_log) return;
  const RaftIndex index(result.last_index());
  if (result.rejected() != 0 && !library_serves(index)) lagging_.add(now_.mono, peer, index);
  if (lagging_.empty()) return;
  lagging_.responded(now_.mono, peer, result);
  if (result.rejected() == 0 && index && library_serves(index)) lagging_.remove(peer);
}

bool RaftGroup::needs_snapshot(ReplicaId peer) {
  if (!settings_.reads_log) return true;
  const RaftIndex match = match_of(peer);
  lagging_.add(now_.mono, peer, match ? match : snapshot_.index);
  if (lagging_.can_serve(peer, retention_.log()) && !CHASQUI_CANARY("backlog_not_sent")) return false;
  lagging_.offered_snapshot(now_.mono, peer, snapshot_.index);
  return true;
}

std::vector<Backlog> RaftGroup::backlogs(Now now) const {
  if (!is_leader()) return {};
  std::vector<Backlog> backlogs = lagging_.backlogs(now.mono, retention_.log());
  std::erase_if(backlogs, [this](const Backlog& backlog) { return links_down_.contains(backlog.follower); });
  return backlogs;
}

std::optional<LogRead> RaftGroup::read_backlog(Now now, ReplicaId follower, Outputs& out) {
  LogRead read = lagging_.begin_batch(follower, retention_.log(), delivered_, settings_.backlog_bytes);
  read.shard = settings_.shard;
  if (read.first <= read.last) return read;
  send_backlog(now, {read, {}}, out);
  return std::nullopt;
}

void RaftGroup::send_backlog(Now now, const LogReadDone& read, Outputs& out) {
  peer::RaftMessage message;
  peer::AppendEntries& append = *message.mutable_append();
  if (!is_leader() || !lagging_.fill_batch(now.mono, read, append)) return;
  CHASQUI_MARK("backlog_sent");
  now_ = now;
  message.set_shard(static_cast<std::uint32_t>(settings_.shard.value()));
  message.set_from(settings_.self.value());
  message.set_to(read.request.follower.value());
  message.set_term(term().value());
  append.set_commit(raft_.commit_index);
  stamp_append(read.request.follower, append);
  append.set_quiesce(false);
  if (!links_down_.contains(read.request.follower)) fence_.send(std::move(message), writes_.synced(), out.messages);
}

void RaftGroup::forget_removed_followers() {
  const auto is_removed = [this](ReplicaId peer) {
    return std::ranges::count(servers(), peer.value(), &raft_server::id) == 0;
  };
  repeated_appends_.forget_if(is_removed);
  std::vector<ReplicaId> removed;
  for (const auto& [peer, follower] : lagging_.all()) {
    if (is_removed(peer)) removed.push_back(peer);
  }
  for (const ReplicaId peer : removed) lagging_.remove(peer);
}

bool RaftGroup::is_far_behind() const {
  return !is_leader() && heard_commit_.value() > tail_.last().value() + settings_.window_entries;
}

}  // namespace chasqui::replica
