// The rows of a cluster's shards, or of some of them, while no node runs on them.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "core/base/check.h"
#include "core/base/keys.h"
#include "core/store.h"
#include "core/wire/cells.h"

namespace chasqui::restore {

struct State {
  Store& store;
  std::function<RangeResult(const RangeRead&)> read;  // sees all earlier writes to `store`
  ShardCount shards;                                  // of cell 0
  wire::Cells cells = wire::Cells(shards);
  std::function<bool(ShardId)> is_own = nullptr;  // null: it has all shards of `cells`

  // False for a shard that does not exist, which reads as empty in every process.
  [[nodiscard]] bool is_elsewhere(ShardId shard) const { return is_own && cells.contains(shard) && !is_own(shard); }
  [[nodiscard]] std::vector<ShardId> own_shards() const;

  template <class Message>
  [[nodiscard]] std::optional<Message> get(const std::string& key) const {
    CHASQUI_ASSERT(!is_elsewhere(keys::shard_of(key).value()), "no step reads the shards of another process");
    const std::optional<std::string> bytes = store.get(key);
    return bytes ? std::optional(decode<Message>(*bytes)) : std::nullopt;
  }
  template <class Message>
  [[nodiscard]] static Message decode(const std::string& bytes) {
    Message row;
    const bool is_valid = row.ParseFromString(bytes);
    CHASQUI_ASSERT(is_valid, "restored rows have been verified");
    return row;
  }

  // Visits the rows of its shards in key order, a page at a time. `visit` may write. Unless `with_events`, it seeks
  // past the events, so the cost does not depend on the number of messages.
  using Visit = std::function<void(const keys::Parsed& key, const Row& row)>;
  void for_each(bool with_events, const Visit& visit) const;
  void for_each_outside_conversations(const Visit& visit) const;  // saves a disk read for each conversation
  void for_each_in(std::string begin, std::string end, bool with_events, const Visit& visit) const;  // of one shard
};

}  // namespace chasqui::restore
