// Routes the inputs about damage, verification and the clock to the parts that handle them.

#include "core/node/impl.h"

namespace chasqui {

void Node::Impl::input(Now now, StreamRowsRead& in, Outputs& out) {
  if (scrub_.rows_read(now, in, out)) return;
  if (!in.is_unreadable) return state_transfer_.rows_read(now, in, out);
  if (const std::optional<ShardId> shard = state_transfer_.shard_sent_by(in.stream))
    replica_is_damaged(shards_.at(*shard), false, out);
}

// Without a verified majority elsewhere the replica keeps running: its log is intact, and the shard needs its vote.
void Node::Impl::replica_is_damaged(Shard& shard, bool is_outvoted, Outputs& out) {
  if (!std::exchange(shard.is_damaged, true)) out.push_back(Note{NoteKind::ReplicaDamaged, shard.id, {}, 0, 0});
  state_transfer_.forget(shard.id, out);
  if (is_outvoted)
    proposals_.stop(shard, absl::DataLossError("the replica's rows differ from the verified majority"), out);
  repair_.store_is_damaged(now_);
}

void Node::Impl::input(Now now, VerifyCall&, Outputs&) {
  if (verifications_.is_running(operator_ticket_)) return;
  verifications_.end(operator_ticket_);
  operator_ticket_ = verifications_.begin(now, placement_.raft_groups(), placement_.members(), false);
}

void Node::Impl::input(Now now, DiskChecked& in, Outputs&) {
  verifications_.disk_checked(in);
  if (in.is_store_damaged) repair_.store_is_damaged(now.mono);
}

void Node::Impl::input(Now now, RepairRequested& in, Outputs&) {
  repair_.requested(now, in.replacement);
}

void Node::Impl::input(Now now, ConfirmClockCall&, Outputs& out) {
  clock_.confirm(now);
  clock_.observe(now, out);
}

void Node::Impl::input(Now now, TrimLogs&, Outputs&) {
  log_trim_.begin(now);
}

}  // namespace chasqui
