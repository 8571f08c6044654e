#include "core/backup/archive_writer.h"

#include <algorithm>

namespace chasqui::backup {
namespace {

void add_head(format::Heads& heads, ShardId shard, Watermark watermark) {
  format::Heads::Head& head = *heads.add_heads();
  head.set_shard(static_cast<std::uint32_t>(shard.value()));
  head.set_index(watermark.index);
  head.set_time_ms(watermark.time_ms);
}

void describe(const Slice& slice, format::BundleTable::Extent& extent) {
  extent.set_shard(static_cast<std::uint32_t>(slice.shard.value()));
  extent.set_first(slice.range.first);
  extent.set_last(slice.range.last);
  extent.set_is_gap(slice.range.is_gap);
  extent.set_time_ms(slice.time_ms);
  for (const FileRef& ref : slice.files) {
    format::BundleTable::File& file = *extent.add_files();
    file.set_stored_index(ref.stored_index);
    file.set_hash(ref.hash);
    file.set_size_bytes(ref.size_bytes);
  }
}

void set_members(format::StreamHead& head, const std::set<std::uint64_t>& members, WallTime now) {
  const std::map<std::uint64_t, std::int64_t> known = members_since_ms(head);
  head.mutable_members()->Assign(members.begin(), members.end());
  head.clear_members_since_ms();
  for (const std::uint64_t node : members)
    head.add_members_since_ms(known.contains(node) ? std::min(known.at(node), now.ms) : now.ms);
}

}  // namespace

Job ArchiveWriter::begin_round(Layout layout, std::set<std::uint64_t> members) {
  layout_ = layout;
  if (layout == Layout::Segments) co_return absl::OkStatus();
  set_members(head_, members, lane_.now().wall);
  // A bucket that refuses to replace the head also refuses deletions, so nothing is added until the lock is gone.
  if (is_locked_) CHASQUI_AWAIT_JOB(put_head());
  if (!stream_ || is_stream_spent()) begin_stream();
  // A cell is listed before any bundle has its entries.
  const int cells_before = head_.cells_size();
  survey_.cells().copy_to(*head_.mutable_cells());
  if (head_.cells_size() > cells_before || !survey_.bundles().has_head(*stream_, head_.next_bundle()))
    CHASQUI_AWAIT_JOB(put_head());
  co_return absl::OkStatus();
}

// A round gets this far only if the destination is readable, so repeated failures suggest that the name is refused. If
// a new name has not helped, the next one comes later, because each failed write may still have left a head.
bool ArchiveWriter::is_stream_spent() const {
  const std::uint64_t failures_max = head_writes_ > failures_ ? 2 : 16;
  return head_writes_ >= settings_.head_writes_max || failures_ >= failures_max;
}

void ArchiveWriter::begin_stream() {
  const std::uint64_t run = std::max(survey_.bundles().next_run(settings_.node), stream_ ? stream_->run + 1 : 0);
  if (stream_) watermarks_ = announced_watermarks_;
  stream_ = StreamName{settings_.node, run, settings_.nonce};
  highest_ = announced_highest_;
  highest_early_.clear();
  head_writes_ = failures_ = 0;
  open_page(0);
}

void ArchiveWriter::open_page(std::uint64_t number) {
  format::Page& page = *head_.mutable_page();
  page.Clear();
  page.set_number(number);
  for (const auto& [shard, index] : highest_) add_head(*page.mutable_before(), shard, {index, 0});
  for (const auto& [shard, index] : highest_early_) add_head(*page.mutable_early_before(), shard, {index, 0});
  head_.set_next_bundle(number * bundles_per_page);
}

Job ArchiveWriter::put_listing(PutObject& put) {
  Result stored = co_await lane_.perform(put);
  is_locked_ = absl::IsAlreadyExists(stored.status);
  if (!is_locked_) failures_ = stored.status.ok() ? 0 : failures_ + 1;
  co_return stored.status;
}

Job ArchiveWriter::put_slices(std::vector<Slice>& slices) {
  for (const Slice& slice : slices) {
    const std::uint64_t count = slice.range.is_gap ? 0 : slice.range.last - slice.range.first + 1;
    CHASQUI_ASSERT(std::cmp_equal(slice.segment.entries_size(), count), "a slice has the entries that it names");
    CHASQUI_ASSERT(slice.is_early == slices.front().is_early && (!slice.is_early || layout_ == Layout::Bundles),
                   "early entries have bundles of their own");
  }
  if (slices.empty()) co_return absl::OkStatus();
  if (layout_ == Layout::Segments) {
    CHASQUI_AWAIT_JOB(put_segments(slices));
    co_return absl::OkStatus();
  }
  const bool is_page_full = head_.next_bundle() / bundles_per_page != head_.page().number() ||
                            head_.page().ByteSizeLong() > settings_.page_bytes;
  if (is_page_full) CHASQUI_AWAIT_JOB(close_page());

  // A write that fails may still take effect later, so its name is never used again.
  const std::uint64_t number = head_.next_bundle();
  head_.set_next_bundle(number + 1);
  PutBundle put{stream_->bundle_path(number), {}, {}};
  put.table.set_number(number);
  for (const Slice& slice : slices) {
    describe(slice, slice.is_early ? *put.table.add_early_extents() : *put.table.add_extents());
    if (!slice.range.is_gap) put.segments.push_back(slice.segment.SerializeAsString());
  }
  CHASQUI_AWAIT(stored, lane_.perform(put));
  *head_.mutable_page()->add_tables() = std::move(stored.table);
  for (const Slice& slice : slices) {
    std::uint64_t& highest = (slice.is_early ? highest_early_ : highest_)[slice.shard];
    highest = std::max(highest, slice.range.last);
  }
  co_return absl::OkStatus();
}

Job ArchiveWriter::put_segments(std::vector<Slice>& slices) {
  for (const Slice& slice : slices) {
    PutObject put{slice.range.path(slice.shard), slice.segment.SerializeAsString()};
    CHASQUI_AWAIT(stored, lane_.perform(put));
    survey_.segments().add(slice.shard, slice.range);
  }
  co_return absl::OkStatus();
}

Job ArchiveWriter::close_page() {
  const std::uint64_t number = head_.page().number();
  PutObject put{stream_->index_path(number), head_.page().SerializeAsString()};
  CHASQUI_AWAIT_JOB(put_listing(put));
  open_page(number + 1);
  co_return absl::OkStatus();
}

Job ArchiveWriter::put_head() {
  format::Heads heads;
  heads.set_file_error(file_error_);
  heads.set_interval_ms(settings_.archive_interval.ns / 1'000'000);
  for (const auto& [shard, watermark] : watermarks_) add_head(heads, shard, watermark);
  if (layout_ == Layout::Segments) {
    if (watermarks_.empty()) co_return absl::OkStatus();
    PutObject put{"heads/" + std::to_string(settings_.node), heads.SerializeAsString()};
    CHASQUI_AWAIT(stored, lane_.perform(put));
    survey_.segments().set_heads(settings_.node, heads);
    co_return absl::OkStatus();
  }
  *head_.mutable_watermarks() = std::move(heads);
  head_.set_seat(settings_.seat.current);
  if (settings_.member) *head_.mutable_member() = *settings_.member;
  head_.set_time_ms(lane_.now().wall.ms);
  written_ms_ = std::max(written_ms_, head_.time_ms());
  PutObject put{stream_->head_path(), head_.SerializeAsString()};
  if (!is_locked_) ++head_writes_;
  CHASQUI_AWAIT_JOB(put_listing(put));
  announced_watermarks_ = watermarks_;
  announced_highest_ = highest_;
  CHASQUI_AWAIT_JOB(survey_.add_head(lane_, *stream_, head_));
  co_return absl::OkStatus();
}

void ArchiveWriter::check_invariants() const {
  const std::uint64_t page_begin = head_.page().number() * bundles_per_page;
  CHASQUI_ASSERT(page_begin <= head_.next_bundle() && head_.next_bundle() <= page_begin + bundles_per_page,
                 "the next bundle is in the open page, or that page is full");
  CHASQUI_ASSERT(stream_ || head_.next_bundle() == 0, "bundles belong to a stream");
  CHASQUI_ASSERT(watermarks_.size() <= shard_ids_max, "a head has one watermark for each shard");
  CHASQUI_ASSERT(head_writes_ <= settings_.head_writes_max + 1, "a head has a bounded number of versions");
  std::uint64_t lowest = page_begin;
  for (const format::BundleTable& table : head_.page().tables()) {
    CHASQUI_ASSERT(lowest <= table.number() && table.number() < head_.next_bundle(),
                   "a page lists its bundles in order");
    lowest = table.number() + 1;
  }
}

}  // namespace chasqui::backup
