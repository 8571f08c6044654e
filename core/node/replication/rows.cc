#include "core/node/replication/rows.h"

#include <algorithm>
#include <utility>

#include "core/base/bounds.h"
#include "core/base/check.h"
#include "core/base/keys.h"
#include "core/base/points.h"
#include "core/node/integrity/scan_check.h"
#include "core/node/shards.h"

namespace chasqui {
namespace {

// Written at once: a millisecond's work for the store.
constexpr std::uint64_t shard_bytes_max = 256 * 1024;
constexpr std::uint64_t staggered_bytes_min = std::uint64_t{32} * 1024;
constexpr std::size_t scans_max = 128;    // The worker needs about a second for these.
constexpr std::int64_t write_slots = 61;  // a prime, because a node may hold only every nth shard

}  // namespace

// A quiet node writes all its shards in one wake-up. On a busy node that would stall the sessions once per period, so
// each shard is written in its own slot of the period.
MonoTime Rows::write_time(ShardId shard, MonoTime now) const {
  const Duration period = limit_ms(limits_.overlay_write_ms);
  if (ahead_.empty() || period.ns == 0) return now + period;
  if (unwritten_bytes_ < staggered_bytes_min) return ahead_.last();
  const std::int64_t offset_ns = period.ns / write_slots * (static_cast<std::int64_t>(shard.value()) % write_slots);
  return now + Duration{period.ns - (now.ns + offset_ns) % period.ns};
}

void Rows::changed(Shard& shard, std::uint64_t unwritten_before, Now now) {
  unwritten_bytes_ += shard.machine.unwritten_bytes() - unwritten_before;
  if (!ahead_.contains(shard.id)) ahead_.set(shard.id, write_time(shard.id, now.mono));
  if (shard.machine.unwritten_bytes() >= shard_bytes_max) write(shard);
}

// Each step writes only part of the due rows, so that it stays short. Above the memory limit, it writes the next shards
// early, until the unwritten rows fit again.
void Rows::write_due(Now now) {
  const std::uint64_t before = unwritten_bytes_;
  const auto must_write = [&] {
    if (ahead_.empty()) return false;
    if (unwritten_bytes_ >= limits_.overlay_unwritten_bytes_max) return true;
    return next_deadline() <= now.mono && before - unwritten_bytes_ < shard_bytes_max;
  };
  if (!must_write()) return;
  WriteBatch batch;
  while (must_write()) take(shards_.at(ahead_.next_key()), batch);
  store_.write(batch);
}

void Rows::write(Shard& shard) {
  if (!ahead_.contains(shard.id)) return;
  WriteBatch batch;
  take(shard, batch);
  store_.write(batch);
}

void Rows::take(Shard& shard, WriteBatch& batch) {
  CHASQUI_ASSERT(unwritten_bytes_ >= shard.machine.unwritten_bytes(), "what the store lacks is counted");
  unwritten_bytes_ -= shard.machine.unwritten_bytes();
  shard.machine.write_out(batch, limits_.overlay_bytes_max / shards_.held().size());
  CHASQUI_ASSERT(shard.machine.unwritten_bytes() == 0, "a shard's rows are written together (R6)");
  ahead_.clear(shard.id);
}

void Rows::write_all() {
  while (!ahead_.empty()) write(shards_.at(ahead_.next_key()));
}

bool Rows::has_no_room() const {
  return reads_.size() >= limits_.reads_outstanding_max || CHASQUI_MAYBE("reads_full");
}

bool Rows::read(std::vector<RangeRead> ranges, Continuation then, Outputs& out) {
  if (has_no_room()) {
    CHASQUI_MARK("reads_full");
    return false;
  }
  begin(std::move(ranges), std::move(then), out);
  return true;
}

bool Rows::read_in_turn(std::vector<RangeRead> ranges, Continuation then, Outputs& out) {
  if (waiting_.size() >= limits_.reads_outstanding_max) return false;
  if (has_no_room() && reads_.size() > 0) {
    CHASQUI_MARK("read_waits_its_turn");
    waiting_.push_back({std::move(ranges), std::move(then)});
  } else {
    begin(std::move(ranges), std::move(then), out);
  }
  return true;
}

bool Rows::has_room_for_scan() const {
  return scans_.size() < scans_max && !has_no_room();
}

void Rows::scan(std::vector<RangeRead> ranges, std::shared_ptr<const RowFilter> filter, Continuation then,
                Outputs& out) {
  begin(std::move(ranges), std::move(then), out);
  Read& read = std::get<Read>(out.back());
  read.is_scan = true;
  read.filter = std::move(filter);
  scans_.insert(read.read);
}

void Rows::begin(std::vector<RangeRead> ranges, Continuation then, Outputs& out) {
  for (const RangeRead& range : ranges) {
    const auto shard = keys::shard_of(range.begin);
    if (!shard || !ahead_.contains(*shard)) continue;
    if (shards_.at(*shard).machine.is_ahead_in(range.begin, range.end)) write(shards_.at(*shard));
  }
  CHASQUI_ASSERT(then != nullptr, "somebody waits for each read");
  const ScanCheck check(ranges);
  if (check.is_needed()) {
    then = [this, check, verified = std::move(then)](Now now, ReadDone& done, Outputs& outputs) {
      const std::optional<ShardId> incomplete = check.find_skipped(store_, done);
      if (!incomplete) return verified(now, done, outputs);
      outputs.push_back(Note{NoteKind::ScanIncomplete, *incomplete, {}, 0, 0});
    };
  }
  out.push_back(Read{track(std::move(then)), std::move(ranges)});
}

ReadId Rows::track(Continuation then) {
  last_read_ = last_read_.next();
  reads_.insert(last_read_, std::move(then));
  return last_read_;
}

void Rows::prefetch(std::vector<RangeRead> rows, Continuation then, Outputs& out) {
  out.push_back(Read{track(std::move(then)), std::move(rows), true});
}

void Rows::done(Now now, ReadDone& in, Outputs& out) {
  Continuation* found = reads_.find(in.read);
  if (found == nullptr) return;
  const Continuation then = std::move(*found);
  reads_.erase(in.read);
  scans_.erase(in.read);
  if (!waiting_.empty()) {
    begin(std::move(waiting_.front().ranges), std::move(waiting_.front().then), out);
    waiting_.pop_front();
  }
  then(now, in, out);
}

void Rows::check_invariants() const {
  std::uint64_t bytes = 0;
  for (const Shard* shard : shards_.held()) {
    const std::uint64_t unwritten = shard->machine.unwritten_bytes();
    CHASQUI_ASSERT(unwritten == 0 || ahead_.contains(shard->id), "what the store lacks is written some time");
    bytes += unwritten;
  }
  ahead_.check_invariants();
  CHASQUI_ASSERT(bytes == unwritten_bytes_, "what the store lacks is counted");
  CHASQUI_ASSERT(reads_.size() <= limits_.reads_outstanding_max, "one more read is refused");
  CHASQUI_ASSERT(scans_.size() <= std::min(scans_max, reads_.size()), "scans are bounded, and count as reads");
  CHASQUI_ASSERT(waiting_.empty() || reads_.size() > 0, "a read that waits has its turn when another ends");
}

}  // namespace chasqui
