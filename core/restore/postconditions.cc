// What holds after a Reconciliation. A restore that breaks one of these must not start a cluster.
//
// Only rows that the restore has written or removed itself are asserted. The others come from a backup, which may have
// gaps.
#include "core/base/check.h"
#include "core/restore/steps.h"
#include "core/shard/chat_row.h"
#include "core/shard/records.h"

namespace chasqui::restore {
namespace {

void check_numbers(const Editor& editor, std::uint32_t epoch, ShardId shard) {
  const auto numbers = editor.state().get<state::Shard>(keys::numbers(shard)).value_or(state::Shard());
  CHASQUI_ASSERT(numbers.history_epoch() == epoch, "all shards begin the same history epoch (R14)");
  CHASQUI_ASSERT(numbers.applied_index() >= editor.first_index(), "no Raft index of an earlier epoch is reused");
  CHASQUI_ASSERT(numbers.feed_cursor() == numbers.applied_index(), "no cross-shard update is pending");
}

void check_header(std::uint32_t epoch, const state::Header& header) {
  if (header.head() == 0) return;  // it may have been created for a block
  CHASQUI_ASSERT(!header.restore_points().empty() && header.restore_points().rbegin()->epoch() == epoch,
                 "each conversation records where the new epoch begins");
  CHASQUI_ASSERT(header.restore_points().rbegin()->seq() <= header.head(), "a restore only appends events");
}

void check_hidden(const State& state, const keys::Parsed& key, const state::Hidden& row) {
  if (state.is_elsewhere(shard_of(key.conversation, state.shards))) return;
  const std::uint64_t kept = last_kept_seq(state, key.conversation);
  const shard::ChatRow chat = shard::ChatRow::of(&row);
  CHASQUI_ASSERT(chat.hidden.empty() || chat.hidden.numbers().back() <= kept, "no future event is hidden");
  CHASQUI_ASSERT(chat.settings.deleted_seq() <= kept, "a new message brings a deleted chat back");
}

void check_record(const keys::Parsed& key) {
  const auto table = static_cast<shard::Table>(key.table);
  CHASQUI_ASSERT(table != shard::Table::FileGrants && table != shard::Table::PushQueues,
                 "no grant or queued push names a seq that may be reused");
}

}  // namespace

void check_postconditions(const Editor& editor, const Plan& plan) {
  using enum keys::Kind;
  const State& state = editor.state();
  const auto epoch = static_cast<std::uint32_t>(plan.epoch.value());
  for (const ShardId shard : state.own_shards()) check_numbers(editor, epoch, shard);
  state.for_each(false, [&](const keys::Parsed& key, const Row& row) {
    CHASQUI_ASSERT(key.kind != Feed && key.kind != Parked, "the rebuilt indexes replace all pending updates");
    CHASQUI_ASSERT(key.kind != ClusterMap && key.kind != Ingested, "nothing describes the earlier cluster's nodes");
    CHASQUI_ASSERT(key.kind != Version || key.number >= editor.first_index(), "each index version is of the new epoch");
    CHASQUI_ASSERT(key.kind != Index || State::decode<state::Index>(row.value).version() >= editor.first_index(),
                   "each index entry has been rebuilt, so that every device receives it again");
    if (key.kind == Header) check_header(epoch, State::decode<state::Header>(row.value));
    if (key.kind == Hidden) check_hidden(state, key, State::decode<state::Hidden>(row.value));
    if (key.kind == Record) check_record(key);
  });
}

}  // namespace chasqui::restore
