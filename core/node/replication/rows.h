// What a node writes to its store, and reads there.
//
// A shard keeps its changed rows in memory for up to `overlay_write_ms`, or until they exceed a size limit
// (design_reference.md, Data). Rows are also written before they are read in pages or as a stream, so an output sees
// everything that was applied before it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "core/base/hash_index.h"
#include "core/base/timers.h"
#include "core/io.h"
#include "core/store.h"

namespace chasqui {

struct Limits;
struct Shard;
class Shards;

class Rows {
 public:
  using Continuation = std::function<void(Now, ReadDone&, Outputs&)>;
  Rows(const Limits& limits, Store& store, Shards& shards) : limits_(limits), store_(store), shards_(shards) {}

  // Its machine has changed some, and held so many bytes that were not written before.
  void changed(Shard& shard, std::uint64_t unwritten_before, Now now);
  void write_due(Now now);  // in each step
  void write(Shard& shard);
  void write_all();
  [[nodiscard]] const Store& store() const { return store_; }
  [[nodiscard]] bool is_ahead(ShardId shard) const { return ahead_.contains(shard); }

  // False: too many reads are under way, and `then` is not kept.
  bool read(std::vector<RangeRead> ranges, Continuation then, Outputs& out);
  // The same for what nobody asks again soon: it waits for the next read that ends. False: as many wait already.
  bool read_in_turn(std::vector<RangeRead> ranges, Continuation then, Outputs& out);
  // See Read::is_scan. The caller checks that there is room.
  [[nodiscard]] bool has_room_for_scan() const;
  void scan(std::vector<RangeRead> ranges, std::shared_ptr<const RowFilter> filter, Continuation then, Outputs& out);
  // Loads single rows into the store's cache. The caller checks that reads() leaves room.
  void prefetch(std::vector<RangeRead> rows, Continuation then, Outputs& out);
  void done(Now now, ReadDone& in, Outputs& out);
  [[nodiscard]] std::size_t reads() const { return reads_.size(); }  // under way
  [[nodiscard]] std::size_t memory_bytes() const {
    return reads_.size() * sizeof(Continuation) + waiting_.size() * sizeof(Waiting);
  }

  void check_invariants() const;
  [[nodiscard]] MonoTime next_deadline() const { return ahead_.next(); }

 private:
  struct Waiting {
    std::vector<RangeRead> ranges;
    Continuation then;
  };

  [[nodiscard]] MonoTime write_time(ShardId shard, MonoTime now) const;
  void take(Shard& shard, WriteBatch& batch);
  [[nodiscard]] bool has_no_room() const;
  void begin(std::vector<RangeRead> ranges, Continuation then, Outputs& out);
  [[nodiscard]] ReadId track(Continuation then);

  const Limits& limits_;
  Store& store_;
  Shards& shards_;
  Timers<ShardId> ahead_;  // the shards with unwritten rows, and when these are due
  std::uint64_t unwritten_bytes_ = 0;
  ReadId last_read_;
  HashIndex<ReadId, Continuation> reads_;
  std::set<ReadId> scans_;  // among reads_
  std::deque<Waiting> waiting_;
};

}  // namespace chasqui
