// A replica's invariants, checked between two steps in dev, simulator and fuzz builds (core/node/invariants.cc).
#include "core/base/check.h"
#include "core/replica/raft_group.h"

namespace chasqui::replica {

void LogTail::check_invariants() const {
  CHASQUI_ASSERT(base_ <= released_ && released_ <= last(), "payloads are let go of from the oldest on");
  CHASQUI_ASSERT(entries_.empty() || base_term_ <= entries_.front().entry.term, "terms do not fall");
  CHASQUI_ASSERT(entries_.empty() || entries_.front().end >= base_offset_, "payloads are counted from the base on");
  RaftIndex before = base_;
  for (const RaftIndex change : changes_) {
    CHASQUI_ASSERT(change > before && change <= last(), "changes stand in their order");
    CHASQUI_ASSERT(at(change).type == EntryType::Change && has_payload(change), "and are there as a whole");
    before = change;
  }
}

// Numbers: the invariants of raft_group.h.
void RaftGroup::check_invariants() const {
  if (!running()) return;
  tail_.check_invariants();
  retention_.check_invariants(tail_, snapshot_.index);
  lagging_.check_invariants();
  CHASQUI_ASSERT((lagging_.empty() && repeated_appends_.empty()) || is_leader(), "only a leader tracks followers");
  writes_.check_invariants();
  fence_.check_invariants(writes_.given(), writes_.synced());  // 1
  CHASQUI_ASSERT(stopped_.ok(), "a replica that has stopped does not run again");
  CHASQUI_ASSERT(starting_ == nullptr, "the image is let go of once the library has started");
  CHASQUI_ASSERT(!answering_stale_, "no message is under way between two steps");
  CHASQUI_ASSERT(own_term_ <= term(), "a term that a sole voter gave itself is not taken back");
  CHASQUI_ASSERT(gone_.term <= term(), "a dead leader is of this term or an earlier one");
  CHASQUI_ASSERT(!descriptor_ || !all_synced(), "a pending descriptor waits for a write");
  CHASQUI_ASSERT(!install_written_ || !all_synced(), "and so does the end of an install");
  CHASQUI_ASSERT(drop_below_ <= snapshot_.index.next(), "the disk drops only what a synced descriptor covers");
  CHASQUI_ASSERT(snapshot_.configuration_index <= snapshot_.index, "a snapshot's configuration is not of its future");
  CHASQUI_ASSERT(raft_.current_term > 0, "a group that runs has had a leader, or a beginning");
  CHASQUI_ASSERT(!is_leader() || raft_.voted_for == raft_.id, "who leads has voted for itself");
  CHASQUI_ASSERT(!is_quiesced() || (leader() && delivered_ == tail_.last()),
                 "a quiesced replica has a leader and has committed its whole log");
  CHASQUI_ASSERT(votes_.empty() || (raft_.state == RAFT_CANDIDATE && raft_.voted_for == raft_.id),
                 "only a candidate that has stood in this term collects votes (rule 29)");
  CHASQUI_ASSERT(!term_begin_ || is_leader(), "the beginning of a term is its leader's");
  CHASQUI_ASSERT(term_begin_ <= tail_.last(), "and stands in the log");
  CHASQUI_ASSERT(!install_written_ || installing_, "an install ends after it has begun");
  if (installing_) {  // 6
    CHASQUI_ASSERT(!descriptor_, "nothing is compacted while a state comes");
    CHASQUI_ASSERT(!is_leader(), "nor is anything led");
    CHASQUI_ASSERT(installing_->index > snapshot_.index, "the state that comes is newer");
    return;
  }
  const RaftIndex change(raft_.configuration_uncommitted_index);
  CHASQUI_ASSERT(!rules_->split_at_changes || !tail_.has(change) || tail_.at(change).type == EntryType::Change,
                 "the library knows where the change stands that it may have to take back (rule 5)");
  CHASQUI_ASSERT(!barrier_due_, "a new leader has proposed its barrier");
  CHASQUI_ASSERT(raft_.last_stored <= tail_.last().value(), "what is stored is in the log");  // 3
  CHASQUI_ASSERT(delivered_.value() <= raft_.last_stored, "what is handed out is stored");    // 2
  CHASQUI_ASSERT(delivered_.value() <= raft_.commit_index, "and committed");
  CHASQUI_ASSERT(delivered_ >= stored_and_committed(), "all that may be handed out is");
  CHASQUI_ASSERT(tail_.base() <= snapshot_.index && snapshot_.index <= delivered_,
                 "what the log begins with was handed out, and a descriptor stands for it");
  CHASQUI_ASSERT(!descriptor_ || (descriptor_->index > snapshot_.index && descriptor_->index <= delivered_),
                 "the next descriptor is of what was handed out since");
}

}  // namespace chasqui::replica
