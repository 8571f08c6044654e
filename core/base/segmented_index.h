// A HashIndex for millions of entries with numeric IDs. Each segment grows separately, so one insertion rehashes only a
// small part of the entries.
#pragma once

#include <array>
#include <cstddef>
#include <utility>
#include "core/base/hash_index.h"

namespace chasqui {

template <class Id, class Value>
class SegmentedIndex {
 public:
  [[nodiscard]] Value* find(Id id) { return segments_[segment_of(id)].find(id); }
  [[nodiscard]] const Value* find(Id id) const { return segments_[segment_of(id)].find(id); }
  [[nodiscard]] bool contains(Id id) const { return find(id) != nullptr; }
  Value& operator[](Id id) {
    insert(id, Value());
    return segments_[segment_of(id)][id];
  }
  bool insert(Id id, Value value) {
    const bool is_new = segments_[segment_of(id)].insert(id, std::move(value));
    if (is_new) ++size_;
    return is_new;
  }
  void erase(Id id) {
    if (segments_[segment_of(id)].erase(id)) --size_;
  }
  [[nodiscard]] std::size_t size() const { return size_; }
  [[nodiscard]] bool empty() const { return size_ == 0; }

 private:
  static constexpr std::size_t segment_count = 31;  // a prime, so that IDs with a common stride still spread
  [[nodiscard]] static std::size_t segment_of(Id id) { return id.value() % segment_count; }

  std::size_t size_ = 0;
  std::array<HashIndex<Id, Value>, segment_count> segments_;
};

}  // namespace chasqui
