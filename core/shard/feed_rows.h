// Remembers which recent log entries wrote no feed row, so that MoveCursor does not search the store for those rows.
#pragma once

#include <bitset>
#include "core/base/ids.h"

namespace chasqui::shard {

class RecentFeedRows {
 public:
  // Must be called for consecutive indexes.
  void add(RaftIndex index, bool has_row) {
    last_ = index;
    lacks_row_[index.value() % entries] = !has_row;
  }

  // Returns true for any entry that is not remembered.
  [[nodiscard]] bool may_exist(RaftIndex index) const {
    return index > last_ || index.value() + entries <= last_.value() || !lacks_row_[index.value() % entries];
  }

 private:
  static constexpr std::size_t entries = 4096;

  std::bitset<entries> lacks_row_;
  RaftIndex last_;
};

}  // namespace chasqui::shard
