#include "core/restore/state.h"

#include <cstdint>
#include <utility>

namespace chasqui::restore {

std::vector<ShardId> State::own_shards() const {
  std::vector<ShardId> own = cells.shards();
  std::erase_if(own, [this](ShardId shard) { return is_elsewhere(shard); });
  return own;
}

void State::for_each(bool with_events, const Visit& visit) const {
  for (const ShardId shard : own_shards())
    for_each_in(keys::shard_begin(shard), keys::shard_end(shard), with_events, visit);
}

void State::for_each_outside_conversations(const Visit& visit) const {
  for (const ShardId shard : own_shards()) {
    for_each_in(keys::shard_begin(shard), keys::conversations_begin(shard), true, visit);
    for_each_in(keys::prefix_end(keys::conversations_begin(shard)), keys::shard_end(shard), true, visit);
  }
}

void State::for_each_in(std::string begin, std::string end, bool with_events, const Visit& visit) const {
  RangeRead range{std::move(begin), std::move(end), with_events ? 4'096U : 32U};
  for (bool more = true; more;) {
    const RangeResult page = read(range);
    for (const Row& row : page.rows) {
      const std::optional<keys::Parsed> key = keys::parse(row.key);
      const bool skips = key && key->kind == keys::Kind::Event && !with_events;
      range.begin = (skips ? keys::event(key->shard, key->conversation, Seq(UINT64_MAX)) : row.key) + '\0';
      if (key && !skips) visit(*key, row);
    }
    more = page.more;
  }
}

}  // namespace chasqui::restore
