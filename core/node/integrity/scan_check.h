// Checks that a scan of events or of the feed has not skipped a row.
//
// These rows are numbered, and a point read in the same snapshot (the conversation's header, or `R state`) gives the
// range of numbers in use. Each number that the scan did not return is looked up with another point read.
#pragma once

#include <optional>
#include <vector>

#include "core/base/keys.h"
#include "core/io.h"
#include "core/store.h"

namespace chasqui {

class ScanCheck {
 public:
  // Appends the point reads that the check needs to `ranges`.
  explicit ScanCheck(std::vector<RangeRead>& ranges);
  [[nodiscard]] bool is_needed() const { return !scans_.empty(); }

  // Removes the results of the added reads from `done`. Returns the shard in which a row was skipped, if any.
  [[nodiscard]] std::optional<ShardId> find_skipped(const Store& store, ReadDone& done) const;

 private:
  struct Scan {
    std::size_t position = 0;  // among the ranges
    keys::Parsed begin;
    std::uint64_t end = 0;  // the first number that is not requested
    bool backwards = false;
  };

  [[nodiscard]] static bool has_skipped(const Store& store, const Scan& scan, const RangeResult& found,
                                        const std::string& bounds_row);

  std::size_t requested_;  // the number of the caller's own ranges
  std::vector<Scan> scans_;
};

}  // namespace chasqui
