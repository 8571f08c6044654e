// What a node writes to its store, and reads there.
//
// Shards hold the rows that they have changed lately in memory, ahead of the store; all that a node holds goes there as
// one batch every second, or when it is much (architecture.md, Data). What somebody reads, in pages or as a stream,
// goes there first: an output sees all that is applied before it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <vector>

#include "absl/container/btree_set.h"
#include "core/base/hash_index.h"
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
  // Loads single rows into the store's cache. The caller checks that reads() leaves room.
  void prefetch(std::vector<RangeRead> rows, Continuation then, Outputs& out);
  void done(Now now, ReadDone& in, Outputs& out);
  [[nodiscard]] std::size_t reads() const { return reads_.size(); }  // under way
  [[nodiscard]] std::size_t memory_bytes() const {
    return reads_.size() * sizeof(Continuation) + waiting_.size() * sizeof(Waiting);
  }

  void check_invariants() const;
  [[nodiscard]] MonoTime next_deadline() const { return ahead_.empty() ? MonoTime::never() : write_due_; }

 private:
  struct Waiting {
    std::vector<RangeRead> ranges;
    Continuation then;
  };

  void take(Shard& shard, WriteBatch& batch);
  [[nodiscard]] bool has_no_room() const;
  void begin(std::vector<RangeRead> ranges, Continuation then, Outputs& out);

  const Limits& limits_;
  Store& store_;
  Shards& shards_;
  absl::btree_set<ShardId> ahead_;  // of the store: rows of theirs are to be written
  MonoTime write_due_;              // if there are any
  std::uint64_t unwritten_bytes_ = 0;
  ReadId last_read_;
  HashIndex<ReadId, Continuation> reads_;
  std::deque<Waiting> waiting_;
};

}  // namespace chasqui
