#include "core/restore/editor.h"

#include <algorithm>

#include "core/base/check.h"
#include "core/shard/blobs.h"
#include "core/shard/records.h"

namespace chasqui::restore {

Editor::Editor(const State& state, HistoryEpoch epoch, std::uint64_t highest_index) : state_(state) {
  for (const ShardId shard : state.own_shards()) {
    const state::Shard& numbers = numbers_[shard] =
        state.get<state::Shard>(keys::numbers(shard)).value_or(state::Shard());
    CHASQUI_ASSERT(numbers.history_epoch() < epoch.value(), "a restore raises the history epoch (R14)");
    if (!state.is_own) highest_index = std::max(highest_index, numbers.applied_index());
    CHASQUI_ASSERT(numbers.applied_index() <= highest_index + 1, "only complete_founding() has added an entry since");
  }
  // Epochs count seconds, and no shard commits 2^20 entries a second. The second bound holds if the clock is wrong.
  first_index_ = std::max(epoch.value() << 20, highest_index + (std::uint64_t{1} << 32));
  for (auto& [shard, numbers] : numbers_) {
    numbers.set_history_epoch(static_cast<std::uint32_t>(epoch.value()));
    numbers.set_feature_level(levels::newest);
    numbers.set_applied_index(first_index_);
    numbers.set_applied_term(numbers.applied_term() + 1);
  }
}

void Editor::apply(ShardId shard, const Change& change) {
  CHASQUI_ASSERT(!state_.is_elsewhere(shard), "no step changes the shards of another process");
  if (!numbers_.contains(shard)) return;  // a client has made up an ID in a cell that does not exist
  state::Shard& numbers = numbers_.at(shard);
  numbers.set_applied_index(numbers.applied_index() + 1);
  shard::Overlay overlay(state_.store);
  const shard::Place place{
      shard, state_.shards, RaftIndex(numbers.applied_index()), {numbers.log_time_ms()}, levels::newest};
  const shard::ShardView view(overlay, place, numbers);
  shard::Effects effects;
  change(view, effects);
  shard::count_namings(view, effects);
  shard::index_changed_accounts(view, effects);
  if (shard::writes_records(effects)) numbers.set_has_records(true);
  for (shard::Effects::Change& row : effects.changes) {
    CHASQUI_ASSERT(keys::shard_of(row.key) == shard, "a change stays in its shard, whose checksums count it");
    row.row ? overlay.put(std::move(row.key), *std::move(row.row)) : overlay.remove(row.key);
  }
  numbers.set_expiries(numbers.expiries() + static_cast<std::uint64_t>(effects.expiries));
  numbers.set_unnamed_blobs(numbers.unnamed_blobs() + static_cast<std::uint64_t>(effects.unnamed_blobs));
  (void)overlay.entry_changes(numbers.mutable_checksums());
  overlay.entry_ends();
  WriteBatch batch;
  overlay.take_changes(batch, 0);
  if (!batch.writes.empty()) state_.store.write(batch);
}

void Editor::put(const std::string& key, shard::RowValue row) {
  apply(keys::shard_of(key).value(),
        [&](const shard::ShardView&, shard::Effects& effects) { effects.put(key, std::move(row)); });
}

void Editor::remove(const std::string& key) {
  apply(keys::shard_of(key).value(), [&](const shard::ShardView&, shard::Effects& effects) { effects.remove(key); });
}

void Editor::finish() {
  WriteBatch batch;
  for (auto& [shard, numbers] : numbers_) {
    numbers.set_feed_cursor(numbers.applied_index());
    numbers.clear_feed_last();
    batch.put(keys::numbers(shard), shard::serialize(numbers));
    batch.remove(keys::ingested(shard));
  }
  state_.store.write(batch);
}

}  // namespace chasqui::restore
