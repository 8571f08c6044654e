// What a device remembers of a conversation's hash chain, and the search for the last event that it shares with a
// restored server (docs/internals/backup.md).
#pragma once

#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "core/base/ids.h"
#include "proto/client.pb.h"

namespace chasqui::client {

class ChainTrail {
 public:
  void add(const Event& event);  // the next event that the device stores
  void note_restore_point(const HistoryPage& page);
  void truncate(Seq last);

  // Whether the device has stored this very event; nullopt if its seq is not in the trail.
  [[nodiscard]] std::optional<bool> matches(const Event& event) const;
  // Whether the event belongs to another history than the events up to `position`.
  [[nodiscard]] bool contradicts(const Event& event, Seq position) const;

  [[nodiscard]] Seq last() const { return links_.empty() ? Seq() : links_.back().first; }
  [[nodiscard]] std::int64_t time_ms() const { return time_ms_; }
  [[nodiscard]] Seq restore_point() const { return restore_point_; }

  void save(JournalPosition& record) const;
  void load(const JournalPosition& record);

 private:
  [[nodiscard]] std::optional<std::uint32_t> chain_at(Seq seq) const;

  std::vector<std::pair<Seq, std::uint32_t>> links_;  // the chain after each of the last 8 events
  std::int64_t time_ms_ = 0;                          // the latest log time of any stored event
  Seq restore_point_;                                 // where the current history epoch began
};

// Reads the server's history backwards from the device's position.
class ForkSearch {
 public:
  // `epoch` is the history epoch in which the device last synced.
  ForkSearch(Seq position, HistoryEpoch epoch) : position_(position), below_(position.next()), epoch_(epoch) {}

  // The next page is the newest `limit()` events below `below()`.
  [[nodiscard]] Seq below() const { return below_; }
  [[nodiscard]] std::uint32_t limit() const { return has_diverged_ ? 200 : 1; }
  // Returns the last shared seq, or nullopt if another page is needed. In doubt it repeats events and never skips any.
  [[nodiscard]] std::optional<Seq> on_page(const ChainTrail& trail, const HistoryPage& page);

 private:
  [[nodiscard]] std::optional<Seq> recorded_point(const ChainTrail& trail, const HistoryPage& page) const;

  Seq position_;
  Seq below_;
  HistoryEpoch epoch_;
  bool has_diverged_ = false;
  bool trusts_time_ = true;
};

}  // namespace chasqui::client
