// The shards of which a replica is here, and which of them have something to do in this step.
#pragma once

#include <algorithm>
#include <functional>
#include <memory>
#include <span>
#include <utility>
#include <vector>

#include "core/base/check.h"
#include "core/base/levels.h"
#include "core/node/shard.h"

namespace chasqui {

class Shards {
 public:
  explicit Shards(ShardCount count) : count_(count), by_id_(count.value) {}
  // A Shard stays where it is for the life of the node, held or not: what was begun for it may end at any time.
  void add(std::unique_ptr<Shard> shard) {
    CHASQUI_ASSERT(!was_made(shard->id), "a shard is made once");
    by_id_.resize(std::max<std::size_t>(by_id_.size(), shard->id.value() + 1));
    by_id_[shard->id.value()] = std::move(shard);
  }
  [[nodiscard]] bool was_made(ShardId id) const { return id.value() < by_id_.size() && by_id_[id.value()] != nullptr; }
  void hold(ShardId id) {
    CHASQUI_ASSERT(!at(id).is_held, "a node has one replica of a shard");
    at(id).is_held = true;
    held_.insert(std::ranges::lower_bound(held_, id, {}, &Shard::id), &at(id));
  }
  void let_go(ShardId id) {
    at(id).is_held = false;
    std::erase(held_, &at(id));
  }
  [[nodiscard]] std::size_t first_cell_count() const { return count_.value; }
  // These two do not depend on the cluster map, which may lack the newest cells.
  [[nodiscard]] static bool may_exist(std::uint64_t id) { return id < shard_ids_max; }
  [[nodiscard]] bool may_have_data(std::uint64_t id) const { return may_exist(id) && !is_of_map(ShardId(id)); }
  // A new cell's shard whose replica here has not applied its first command, which sets its history epoch and level.
  [[nodiscard]] bool is_unfounded(const Shard& shard) const {
    return cell_of(shard.id, count_) && shard.machine.level() < levels::cells;
  }
  [[nodiscard]] bool is_of_map(ShardId id) const { return id == map_shard_of(count_); }
  [[nodiscard]] std::span<Shard* const> held() const { return held_; }  // by id
  // nullptr: there is none, or no replica of it here.
  [[nodiscard]] Shard* find(ShardId id) const {
    Shard* shard = id.value() < by_id_.size() ? by_id_[id.value()].get() : nullptr;
    return shard != nullptr && shard->is_held ? shard : nullptr;
  }
  [[nodiscard]] Shard* led(ShardId id) const {
    Shard* shard = find(id);
    return shard != nullptr && shard->led() ? shard : nullptr;
  }
  [[nodiscard]] std::size_t count_led() const {
    const auto counts = [this](const Shard* shard) { return shard->led() && !is_of_map(shard->id); };
    return static_cast<std::size_t>(std::ranges::count_if(held_, counts));
  }
  [[nodiscard]] Shard& at(ShardId id) const {
    CHASQUI_ASSERT(was_made(id), "a replica of it is here, or was");
    return *by_id_[id.value()];
  }

  void touch(ShardId id) {
    if (std::exchange(at(id).is_touched, true)) return;
    touched_.push_back(id);
    std::ranges::push_heap(touched_, std::greater<>());
  }
  [[nodiscard]] bool any_touched() const { return !touched_.empty(); }
  Shard& take_touched() {
    CHASQUI_ASSERT(any_touched(), "only what was touched has a turn");
    std::ranges::pop_heap(touched_, std::greater<>());
    Shard& lowest = at(touched_.back());
    touched_.pop_back();
    lowest.is_touched = false;
    return lowest;
  }

 private:
  ShardCount count_;
  std::vector<std::unique_ptr<Shard>> by_id_;
  std::vector<Shard*> held_;
  std::vector<ShardId> touched_;  // a heap
};

}  // namespace chasqui
