// Lets an election finish however long the disks take to sync its votes (consensus.md, rules 28 and 29).
//
// No timeout grows, so leases are unaffected, and elections are fast again as soon as the disks are.
#include "core/base/check.h"
#include "core/replica/raft_group.h"

namespace chasqui::replica {

// The replica's messages are held until its term and vote are synced, so it would only add outdated ones to them.
bool RaftGroup::waits_for_disk() const {
  return rules_->wait_for_own_vote && running() && !is_leader() && fence_.is_raised(writes_.synced());
}

// The peers have only now received this replica's request or vote, and need time to respond.
void RaftGroup::resume_election_timer() {
  if (!running() || is_leader() || clock_.now() < raft_timeout(&raft_)) return;
  raft_.election_timer_start = clock_.now();
}

// A vote is valid for its whole term, and a pre-vote phase does not end the term. The library discards the votes when
// that phase begins, so this restores them. The caller then passes the response to the library, which counts them.
void RaftGroup::count_vote(ReplicaId voter) {
  if (votes_.empty() || !rules_->count_late_votes) return;
  CHASQUI_ASSERT(raft_.state == RAFT_CANDIDATE, "a change of role discards the votes");
  votes_.insert(voter);
  if (!raft_.candidate_state.in_pre_vote) return;
  raft_.candidate_state.in_pre_vote = false;
  std::size_t place = 0;
  for (const raft_server& server : servers()) {
    if (server.role == RAFT_VOTER) raft_.candidate_state.votes[place++].grant = votes_.contains(ReplicaId(server.id));
  }
}

}  // namespace chasqui::replica
