#include "core/node/integrity/scan_check.h"

#include <algorithm>

#include "proto/state.pb.h"

namespace chasqui {
namespace {

constexpr std::uint64_t numbers_checked_max = 4'096;  // per scan; one MoveCursor command looks up as many rows

}  // namespace

ScanCheck::ScanCheck(std::vector<RangeRead>& ranges) : requested_(ranges.size()) {
  for (std::size_t i = 0; i < requested_; ++i) {
    if (ranges[i].begin.size() != ranges[i].end.size()) continue;  // such as a point read
    const std::optional<keys::Parsed> begin = keys::parse(ranges[i].begin);
    if (!begin || (begin->kind != keys::Kind::Event && begin->kind != keys::Kind::Feed)) continue;
    const std::optional<keys::Parsed> end = keys::parse(ranges[i].end);
    if (!end || end->number <= begin->number) continue;
    scans_.push_back({i, *begin, end->number, ranges[i].backwards});
    ranges.push_back(RangeRead::row(begin->kind == keys::Kind::Event ? keys::header(begin->shard, begin->conversation)
                                                                     : keys::numbers(begin->shard)));
  }
}

std::optional<ShardId> ScanCheck::find_skipped(const Store& store, ReadDone& done) const {
  if (done.results.size() != requested_ + scans_.size()) return std::nullopt;
  for (std::size_t i = 0; i < scans_.size(); ++i) {
    const std::vector<Row>& bounds = done.results[requested_ + i].rows;
    const Scan& scan = scans_[i];
    if (!bounds.empty() && has_skipped(store, scan, done.results[scan.position], bounds[0].value))
      return scan.begin.shard;
  }
  done.results.resize(requested_);
  return std::nullopt;
}

bool ScanCheck::has_skipped(const Store& store, const Scan& scan, const RangeResult& found,
                            const std::string& bounds_row) {
  const bool is_of_events = scan.begin.kind == keys::Kind::Event;
  state::Header header;
  state::Shard numbers;
  if (!(is_of_events ? header.ParseFromString(bounds_row) : numbers.ParseFromString(bounds_row))) return false;
  const std::uint64_t first =
      std::max(scan.begin.number, (is_of_events ? header.floor_seq() : numbers.feed_cursor()) + 1);
  const std::uint64_t last = std::min(scan.end - 1, is_of_events ? header.head() : numbers.feed_last());

  auto row = found.rows.begin();
  for (std::uint64_t i = 0; first <= last && i <= last - first && i < numbers_checked_max; ++i) {
    const std::uint64_t number = scan.backwards ? last - i : first + i;
    const std::string key = is_of_events ? keys::event(scan.begin.shard, scan.begin.conversation, Seq(number))
                                         : keys::feed(scan.begin.shard, RaftIndex(number));
    while (row != found.rows.end() && (scan.backwards ? row->key > key : row->key < key)) ++row;
    if (row == found.rows.end() && found.more) break;
    if (row != found.rows.end() && row->key == key) {
      ++row;
    } else if (store.get(key)) {
      return true;
    }
  }
  return false;
}

}  // namespace chasqui
