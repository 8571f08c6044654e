// A Store in memory, for tests and for the simulator's disks. Deterministic: an ordered map, nothing else.
//
// write() is atomic and visible at once, as the contract asks; what a crash forgets is for the owner to model (copy
// rows() before, set_rows() after).
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/btree_map.h"
#include "core/store.h"

namespace chasqui::testing {

class MemStore final : public Store {
 public:
  using Rows = absl::btree_map<std::string, std::string, std::less<>>;
  // The work since construction.
  struct Counts {
    std::uint64_t lookups = 0;        // calls of get()
    std::uint64_t rows_written = 0;   // including removals
    std::uint64_t bytes_written = 0;  // keys and values
  };

  [[nodiscard]] std::optional<std::string> get(std::string_view key) const override;
  [[nodiscard]] std::optional<CachedRow> get_cached(std::string_view key) const override {
    return is_cached(key) ? Store::get_cached(key) : std::nullopt;
  }
  void write(const WriteBatch& batch) override;

  // What a Read output asks for one range, answered from the rows as they are now.
  [[nodiscard]] RangeResult read(const RangeRead& range) const;

  [[nodiscard]] const Rows& rows() const { return rows_; }
  [[nodiscard]] const Counts& counts() const { return counts_; }
  void set_rows(Rows rows) { rows_ = std::move(rows); }
  // XXH3 over all rows in order with their lengths: equal stores have equal digests.
  [[nodiscard]] std::uint64_t digest() const;

  // Empties the cache. From now on, only the rows that are written or prefetched are cached.
  void evict_all() { cached_.emplace(); }
  void prefetch(const std::string& key);
  // The keys for which get() would have waited for the disk, in the order of the calls.
  [[nodiscard]] const std::vector<std::string>& blocking_reads() const { return blocking_reads_; }

  std::function<bool(std::string_view key)> is_cold;  // whether the row is missing from the cache

 private:
  [[nodiscard]] bool is_cached(std::string_view key) const;

  Rows rows_;
  std::optional<std::set<std::string, std::less<>>> cached_;  // nullopt until evict_all()
  mutable std::vector<std::string> blocking_reads_;
  mutable Counts counts_;
};

}  // namespace chasqui::testing
