// Lets an election finish however long the disks take to sync its votes (consensus.md, rules 28 and 29).
//
// The election timeout itself never changes, so leases are unaffected. A replica only delays its own next candidacy,
// by the time that its last vote took to sync. Elections are therefore fast again as soon as the disks are.
#include <algorithm>

#include "core/base/check.h"
#include "core/base/points.h"
#include "core/replica/raft_group.h"

namespace chasqui::replica {
namespace {

constexpr Duration slow_vote = milliseconds(100);
constexpr Duration patience_max = seconds(4);  // A disk that has stalled once says little about the others.

}  // namespace

// The replica's messages are held until its term and vote are synced, so it would only add outdated ones to them.
bool RaftGroup::waits_for_disk() const {
  if (CHASQUI_CANARY("slow_votes_wasted")) return false;
  return rules_->wait_for_own_vote && running() && !is_leader() && fence_.is_raised(writes_.synced());
}

// The peers have only now received this replica's request or vote, and need time to respond.
void RaftGroup::resume_election_timer() {
  // If their disks are as slow, they may first have to finish another sync. A new term would waste their votes.
  if (const Duration waited = now_.mono - vote_written_at_; waited >= slow_vote) {
    const Duration timeout = clock_.at(raft_timeout(&raft_)) - clock_.at(raft_.election_timer_start);
    patient_until_ = now_.mono + timeout + std::min(Duration{2 * waited.ns}, patience_max);
  }
  if (clock_.now() < raft_timeout(&raft_)) return;
  CHASQUI_MARK("election_outlasts_own_sync");
  raft_.election_timer_start = clock_.now();
}

// A vote is valid for its whole term, and a pre-vote phase does not end the term. The library discards the votes when
// that phase begins, so this restores them. The caller then passes the response to the library, which counts them.
void RaftGroup::count_vote(ReplicaId voter) {
  if (votes_.empty() || !rules_->count_late_votes || CHASQUI_CANARY("slow_votes_wasted")) return;
  CHASQUI_ASSERT(raft_.state == RAFT_CANDIDATE, "a change of role discards the votes");
  votes_.insert(voter);
  if (!raft_.candidate_state.in_pre_vote) return;
  CHASQUI_MARK("late_vote_counted");
  raft_.candidate_state.in_pre_vote = false;
  std::size_t place = 0;
  for (const raft_server& server : servers()) {
    if (server.role == RAFT_VOTER) raft_.candidate_state.votes[place++].grant = votes_.contains(ReplicaId(server.id));
  }
}

}  // namespace chasqui::replica
