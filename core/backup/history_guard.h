// Decides in every round whether the destination is the right one.
//
// An unmounted directory looks like a new destination. A node therefore records which history its configured
// destination holds, and from then on writes only while that history is there. It starts a history only in a
// destination that it has never used for it, and only if it cannot have missed the start of that history.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/backup/operations.h"
#include "core/backup/ownership.h"
#include "core/backup/settings.h"

namespace chasqui::backup {

// The version that ran before kept no record, so the destination must hold the history that the stores name.
constexpr const char* any_history = "*";

// The record to keep at a start. `stored` is nullopt if the data directory has none, and `destination` is empty if
// there is no continuous backup.
[[nodiscard]] format::Binding bind_destination(const std::optional<format::Binding>& stored,
                                               const std::string& destination, bool may_have_archived_before);

// Whose backups a process has found where it expected none. For a node that has started empty, they suggest a lost
// disk.
enum class OtherBackups : std::uint8_t { Unknown, None, OfAnotherName, OfThisName };

// Whether a process with a continuous backup must turn clients away. Empty nodes can be a majority without the node
// that still has the cluster's data, and whatever they accept is lost when that node returns.
[[nodiscard]] bool must_await_all_nodes(const identity::Identity& own, OtherBackups found);

class HistoryGuard {
 public:
  HistoryGuard(const Settings& settings, Ownership& ownership)
      : settings_(settings), ownership_(ownership), expected_(settings.expected_history) {}

  // Succeeds if the destination holds the history, in the layout `wanted` or a later one. FailedPrecondition if it
  // should hold the history and does not, or if the history is another cluster's.
  Job open(Lane& lane, std::string history, Layout wanted, const RoundRequest& request);
  [[nodiscard]] Layout layout() const { return layout_; }
  [[nodiscard]] OtherBackups other_backups() const { return other_backups_; }
  // Returns true once after the marker was missing. What was known about the destination may then be wrong.
  [[nodiscard]] bool take_doubt() { return std::exchange(has_doubt_, false); }

 private:
  [[nodiscard]] bool must_find(const std::string& history, bool has_epoch, const RoundRequest& request) const;
  void note_other_histories(const std::string& own, const std::vector<std::string>& all);

  const Settings& settings_;
  Ownership& ownership_;
  std::string expected_;
  Layout layout_ = Layout::Segments;
  OtherBackups other_backups_ = OtherBackups::None;
  bool has_doubt_ = false;
};

}  // namespace chasqui::backup
