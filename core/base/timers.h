// Holds at most one deadline for each key. Deadlines expire in order of time, then of key, which is deterministic.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <utility>

#include "core/base/check.h"
#include "core/base/now.h"

namespace chasqui {

template <class Key>
class Timers {
 public:
  void set(const Key& key, MonoTime at) {
    clear(key);
    at_[key] = at;
    order_.insert({at, key});
  }
  // Does nothing if the key already has an earlier deadline.
  void set_earlier(const Key& key, MonoTime at) {
    const auto it = at_.find(key);
    if (it == at_.end() || at < it->second) set(key, at);
  }
  void set_all(MonoTime at) {
    for (const auto& [before, key] : std::exchange(order_, {})) set(key, at);
  }
  void clear(const Key& key) {
    const auto it = at_.find(key);
    if (it == at_.end()) return;
    order_.erase({it->second, key});
    at_.erase(it);
  }
  void clear_all() {
    at_.clear();
    order_.clear();
  }
  [[nodiscard]] std::optional<Key> pop_due(MonoTime now) {
    if (order_.empty() || order_.begin()->first > now) return std::nullopt;
    Key key = order_.begin()->second;
    clear(key);
    return key;
  }
  [[nodiscard]] MonoTime next() const { return order_.empty() ? MonoTime::never() : order_.begin()->first; }
  [[nodiscard]] bool contains(const Key& key) const { return at_.contains(key); }
  [[nodiscard]] bool empty() const { return at_.empty(); }
  // These two require that a timer is set.
  [[nodiscard]] Key next_key() const { return order_.begin()->second; }
  [[nodiscard]] MonoTime last() const { return order_.rbegin()->first; }

  void check_invariants() const { CHASQUI_ASSERT(at_.size() == order_.size(), "each key has one timer"); }

 private:
  std::map<Key, MonoTime> at_;
  std::set<std::pair<MonoTime, Key>> order_;
};

}  // namespace chasqui
