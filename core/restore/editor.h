// Changes restored rows outside any Raft log, and keeps the counters and checksums of their shards correct.
#pragma once

#include <functional>
#include <map>
#include <string>

#include "core/restore/state.h"
#include "core/shard/effects.h"
#include "core/shard/view.h"

namespace chasqui::restore {

class Editor {
 public:
  // Moves the state's shards to `epoch`, and to Raft indexes above any that an earlier epoch can have used. For
  // `highest_index`, see Plan.
  Editor(const State& state, HistoryEpoch epoch, std::uint64_t highest_index);

  [[nodiscard]] const State& state() const { return state_; }
  [[nodiscard]] std::uint64_t first_index() const { return first_index_; }

  // Applies a change as if it were the shard's next entry. Its feed is dropped, because indexes are rebuilt.
  using Change = std::function<void(const shard::ShardView&, shard::Effects&)>;
  void apply(ShardId shard, const Change& change);
  void put(const std::string& key, shard::RowValue row);
  void remove(const std::string& key);

  void finish();  // writes the numbers of all shards

 private:
  const State& state_;
  std::map<ShardId, state::Shard> numbers_;
  std::uint64_t first_index_ = 0;
};

}  // namespace chasqui::restore
