// Stores log entries and this node's watermarks in the layout of the history.
//
// Some stores limit the versions of an object. The writer therefore begins a new stream after a bounded number of
// writes to its head, and when the head or an index is refused. To readers of any version, that looks like a restart.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "core/backup/settings.h"
#include "core/backup/survey.h"

namespace chasqui::backup {

// Consecutive entries of a shard, or the record of a gap.
struct Slice {
  ShardId shard;
  SegmentName range;
  format::Segment segment;
  std::vector<FileRef> files;
  std::int64_t time_ms = 0;  // the watermark of its last entry
  bool is_early = false;     // otherwise its attachments are stored
};

class ArchiveWriter {
 public:
  ArchiveWriter(const Settings& settings, Lane& lane, Survey& survey)
      : settings_(settings), lane_(lane), survey_(survey) {}

  // After the survey of each round. If the destination lacks this run's head or has an older one, it gets the current.
  Job begin_round(Layout layout, std::set<std::uint64_t> members);
  // In Layout::Bundles, all slices go into one object.
  Job put_slices(std::vector<Slice>& slices);
  // The archive must already reach the watermark's index.
  void set_watermark(ShardId shard, Watermark watermark) { watermarks_[shard] = watermark; }
  void set_file_error(std::string error) { file_error_ = std::move(error); }
  // Announces what was stored, and adds it to the survey.
  Job put_head();
  void set_identity(const std::string& id) { head_.set_identity(id); }
  void set_last() { head_.set_is_last(true); }
  // The latest time that this process has put into a head, or 0.
  [[nodiscard]] std::int64_t written_ms() const { return written_ms_; }
  // A copy of this process has continued its stream, so the next round begins a new one.
  void abandon_stream() { head_writes_ = std::max(head_writes_, settings_.head_writes_max); }
  void check_invariants() const;

 private:
  Job put_segments(std::vector<Slice>& slices);
  Job close_page();
  [[nodiscard]] bool is_stream_spent() const;
  void begin_stream();
  void open_page(std::uint64_t number);
  // Writes a head or an index, whose name is used again after a failure.
  Job put_listing(PutObject& put);

  const Settings& settings_;
  Lane& lane_;
  Survey& survey_;
  Layout layout_ = Layout::Segments;
  std::map<ShardId, Watermark> watermarks_;
  std::optional<StreamName> stream_;
  format::StreamHead head_;
  std::map<ShardId, std::uint64_t> highest_;        // in the bundles of this process
  std::map<ShardId, std::uint64_t> highest_early_;  // in the early extents of this stream
  std::string file_error_;
  // As of the last head that was stored. A new stream continues from these, because no head lists the later bundles.
  std::map<ShardId, Watermark> announced_watermarks_;
  std::map<ShardId, std::uint64_t> announced_highest_;
  std::int64_t written_ms_ = 0;
  std::uint64_t head_writes_ = 0;  // in this stream, including failed ones
  std::uint64_t failures_ = 0;     // of put_listing(), in a row
  bool is_locked_ = false;         // A lock of the bucket has refused the last of those writes.
};

}  // namespace chasqui::backup
