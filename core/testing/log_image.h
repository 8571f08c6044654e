// What a log on disk holds after an append: for worlds that keep it in memory.
#pragma once

#include <vector>

#include "core/base/check.h"
#include "core/io.h"
#include "core/log_image.h"

namespace chasqui::testing {

inline void apply_append(const LogAppend& append, ReplicaImage& image) {
  CHASQUI_ASSERT(!append.erase, "a log that is erased has no image");
  image.shard = append.shard;
  if (append.reset) {
    image.entries.clear();
    image.first_index = append.snapshot ? append.snapshot->index.next() : RaftIndex(1);
  }
  if (append.hard_state) image.hard_state = *append.hard_state;
  if (append.snapshot) image.snapshot = *append.snapshot;
  if (!append.entries.empty()) {
    if (image.entries.empty()) image.first_index = append.first_index;
    CHASQUI_ASSERT(append.first_index >= image.first_index, "a log is truncated above its beginning");
    image.entries.resize(append.first_index.value() - image.first_index.value());
    image.entries.insert(image.entries.end(), append.entries.begin(), append.entries.end());
  }
  if (append.retained) image.retained = *append.retained;
  while (append.drop_below > image.first_index && !image.entries.empty()) {
    image.entries.erase(image.entries.begin());
    image.first_index = image.first_index.next();
  }
}

inline std::vector<LogEntry> read_entries(const ReplicaImage& image, const LogRead& read) {
  std::vector<LogEntry> entries;
  if (read.first < image.first_index) return entries;
  std::uint64_t bytes = 0;
  for (RaftIndex index = read.first; index <= read.last && bytes < read.bytes_max; index = index.next()) {
    const std::uint64_t place = index.value() - image.first_index.value();
    if (place >= image.entries.size()) break;
    const LogEntry& entry = entries.emplace_back(image.entries[place]);
    bytes += entry.payload ? entry.payload->size() : 0;
  }
  return entries;
}

}  // namespace chasqui::testing
