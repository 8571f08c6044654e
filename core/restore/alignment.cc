#include "core/restore/alignment.h"

#include <algorithm>
#include <utility>

#include "core/shard/apply.h"
#include "core/shard/state_verifier.h"

namespace chasqui::restore {
namespace {

state::Shard numbers_of(const State& state, ShardId shard) {
  return state.get<state::Shard>(keys::numbers(shard)).value_or(state::Shard());
}

// Whether the log agrees, below `index`, with any log whose entry there has `term`. That is Raft's log matching. A
// leader's consecutive entries prove it too.
bool agrees_below(const state::Shard& numbers, const ReplicaImage& log, RaftIndex index, RaftTerm term) {
  const LogPosition last = last_position(numbers, log);
  if (index == last.index.next()) return last.term == term;
  return index >= log.first_index && index <= last.index &&
         log.entries.at(index.value() - log.first_index.value()).term == term;
}

}  // namespace

absl::Status send_missing_entries(const SurvivorHost& host, ShardId shard, const SurvivingReplica& source,
                                  const SurvivingReplica& follower,
                                  const std::function<void(exchange::LogEntries)>& send) {
  if (follower.last == source.last) return absl::OkStatus();
  // The first entry is one that the follower has, so that it can compare the terms.
  const RaftIndex shared = follower.last.term == source.last.term ? follower.last.index : follower.applied;
  RaftIndex reach = follower.last.index;
  for (RaftIndex next = std::max(shared, RaftIndex(1)); next <= source.last.index;) {
    absl::StatusOr<exchange::LogEntries> read = host.read_log(source.node, shard, next, source.last.index);
    if (!read.ok()) return read.status();
    if (read->entries().empty() || RaftIndex(read->first_index()) > reach.next()) break;
    next = RaftIndex(read->first_index() + static_cast<std::uint64_t>(read->entries_size()));
    reach = RaftIndex(next.value() - 1);
    read->set_shard(static_cast<std::uint32_t>(shard.value()));
    send(*std::move(read));
  }
  return absl::OkStatus();
}

void apply_sent_entries(const State& state, const ReplicaImage& own_log, const exchange::LogEntries& sent) {
  CHASQUI_ASSERT(ShardId(sent.shard()) == own_log.shard && !sent.entries().empty(), "entries reach their own shard");
  const RaftIndex first(sent.first_index());
  if (const state::Shard numbers = numbers_of(state, own_log.shard); first.value() > numbers.applied_index() + 1) {
    if (!agrees_below(numbers, own_log, first, RaftTerm(sent.entries(0).term()))) return;
    apply_log_tail(state, own_log, RaftIndex(first.value() - 1));
  }
  shard::Machine machine(own_log.shard, state.shards, state.store);
  RaftIndex index = first;
  for (const exchange::LogEntries::Entry& entry : sent.entries()) {
    const std::uint64_t applied_term = machine.numbers().applied_term();
    if (index == machine.applied_index() && entry.term() != applied_term) return;
    if (index > machine.applied_index()) {
      if (entry.term() < applied_term) return;
      // A failed hash check does not stop the follower. It ends with another rolling hash, so its source is verified.
      (void)machine.apply(index, RaftTerm(entry.term()), entry.has_command(), entry.command());
    }
    index = index.next();
  }
  WriteBatch batch;
  machine.write_out(batch, 0);
  state.store.write(batch);
}

exchange::Report::Shard end_of(const State& state, ShardId shard, NodeId node) {
  const state::Shard numbers = numbers_of(state, shard);
  exchange::Report::Shard end;
  end.set_shard(static_cast<std::uint32_t>(shard.value()));
  end.set_node(node.value());
  end.set_index(numbers.applied_index());
  end.set_term(numbers.applied_term());
  end.set_rolling_hash(numbers.rolling_hash());
  return end;
}

bool finish_alignment(const State& state, const ReplicaImage& own_log, const exchange::Report::Shard& source_end) {
  const LogPosition target{RaftTerm(source_end.term()), RaftIndex(source_end.index())};
  if (last_position(numbers_of(state, own_log.shard), own_log) == target) apply_log_tail(state, own_log);
  const state::Shard numbers = numbers_of(state, own_log.shard);
  return last_position(numbers, {}) == target && numbers.rolling_hash() == source_end.rolling_hash();
}

bool is_intact(const State& state, ShardId shard) {
  shard::StateVerifier verifier;
  state.for_each_in(keys::shard_begin(shard), keys::shard_end(shard), true,
                    [&verifier](const keys::Parsed& /*key*/, const Row& row) { verifier.add(row.key, row.value); });
  return shard::is_complete_copy(verifier.finish());
}

}  // namespace chasqui::restore
