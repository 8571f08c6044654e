#include "core/replica/lagging_followers.h"

#include <algorithm>

#include "core/base/check.h"
#include "core/base/points.h"
#include "core/replica/lease.h"
#include "core/replica/raft_group_messages.h"

namespace chasqui::replica {

using Step = LaggingFollowers::Follower::Step;

void LaggingFollowers::add(MonoTime now, ReplicaId follower, RaftIndex position) {
  const auto [added, is_new] = followers_.try_emplace(follower);
  if (!is_new) return;
  added->second.position = position;
  added->second.heard_at = now;
}

void LaggingFollowers::move_to(Follower& follower, RaftIndex position) {
  follower.position = position;
  follower.term = position == follower.sent_last && position ? std::optional(follower.sent_term) : std::nullopt;
  follower.step = Step::Ready;
}

void LaggingFollowers::responded(MonoTime now, ReplicaId id, const peer::AppendResult& result) {
  const auto found = followers_.find(id);
  if (found == followers_.end()) return;
  Follower& follower = found->second;
  follower.heard_at = now;
  follower.is_busy = result.is_busy();
  const RaftIndex index(result.last_index());
  const bool is_sent = follower.step == Step::Sent;
  if (result.rejected() != 0) {
    // A rejection of a message from before the offer would release the log that the copy needs.
    const bool is_outdated = follower.offer_stamp != 0 && result.echo() <= follower.offer_stamp;
    if (index < follower.position && !is_outdated) move_to(follower, index);
  } else if (is_sent ? index >= follower.sent_last : index > follower.position) {
    move_to(follower, index);
  }
  if (follower.step == Step::Sent && result.echo() > Lease::stamp(follower.sent_at + batch_lost_after)) {
    CHASQUI_MARK("backlog_batch_lost");
    follower.step = Step::Ready;
  }
}

void LaggingFollowers::offered_snapshot(MonoTime now, ReplicaId follower, RaftIndex index) {
  followers_.at(follower).offer_stamp = Lease::stamp(now);
  move_to(followers_.at(follower), index);
}

bool LaggingFollowers::can_serve(ReplicaId follower, const RetainedLog& retained) const {
  const RaftIndex position = followers_.at(follower).position;
  const bool knows_base_term = retained.base_term || !retained.base;
  return position >= readable_from_ && (position > retained.base || (position == retained.base && knows_base_term));
}

std::vector<Backlog> LaggingFollowers::backlogs(MonoTime now, const RetainedLog& retained) const {
  std::vector<Backlog> backlogs;
  for (const auto& [id, follower] : followers_) {
    if (follower.step == Step::Ready) {
      const bool responds = now < follower.heard_at + batch_lost_after;
      if (responds && !follower.is_busy && can_serve(id, retained)) backlogs.push_back({id, false});
    } else if (follower.step == Step::Reading || now < follower.sent_at + batch_lost_after) {
      backlogs.push_back({id, true});
    }
  }
  return backlogs;
}

// While the term at the follower's position is unknown, so is whether its log matches there. The batch then has one
// entry, because it may be rejected.
LogRead LaggingFollowers::begin_batch(ReplicaId id, const RetainedLog& retained, RaftIndex last,
                                      std::uint64_t bytes_max) {
  Follower& follower = followers_.at(id);
  CHASQUI_ASSERT(follower.step == Step::Ready && can_serve(id, retained), "only a batch that is due is read");
  follower.step = Step::Reading;
  if (follower.position == retained.base) follower.term = retained.base_term;
  LogRead read;
  read.follower = id;
  read.first = follower.term ? follower.position.next() : follower.position;
  read.last = std::min(last, RaftIndex(follower.position.value() + (follower.term ? batch_entries_max : 1)));
  read.bytes_max = follower.term ? bytes_max : UINT64_MAX;
  return read;
}

bool LaggingFollowers::fill_batch(MonoTime now, const LogReadDone& read, peer::AppendEntries& append) {
  const auto found = followers_.find(read.request.follower);
  if (found == followers_.end() || found->second.step != Step::Reading) return false;
  Follower& follower = found->second;
  if (read.request.first != (follower.term ? follower.position.next() : follower.position)) return false;
  std::span<const LogEntry> entries(read.entries);
  if (entries.empty() && (!follower.term || read.request.first <= read.request.last)) {
    CHASQUI_MARK("backlog_unreadable");
    readable_from_ = std::max(readable_from_, follower.position.next());
    follower.step = Step::Ready;
    return false;
  }
  if (!follower.term) {
    follower.term = entries.front().term;
    entries = entries.subspan(1);
  }
  append.set_prev_index(follower.position.value());
  append.set_prev_term(follower.term->value());
  for (const LogEntry& entry : entries) add_entry(entry, append);
  follower.step = Step::Sent;
  follower.sent_at = now;
  follower.sent_last = RaftIndex(follower.position.value() + entries.size());
  follower.sent_term = entries.empty() ? *follower.term : entries.back().term;
  return true;
}

void LaggingFollowers::check_invariants() const {
  for (const auto& [id, follower] : followers_) {
    CHASQUI_ASSERT(follower.step != Step::Sent || (follower.term && follower.sent_last >= follower.position),
                   "a batch continues the follower's position");
  }
}

}  // namespace chasqui::replica
