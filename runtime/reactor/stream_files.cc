#include "runtime/reactor/stream_files.h"
#include "core/base/text.h"
#include "runtime/base/logging.h"
#include "storage/export.h"

#include <utility>

namespace chasqui {
namespace {

// The core has one job of each stream under way, and closes.
constexpr std::size_t waiting_max = 1'024;

}  // namespace

StreamFiles::StreamFiles(storage::NodeStore& store, std::function<void(Input)> done,
                         std::function<void(const absl::Status&)> failed)
    : store_(store),
      done_(std::move(done)),
      failed_(std::move(failed)),
      reader_(1, waiting_max),
      writer_(1, waiting_max) {}

void StreamFiles::submit(Worker& worker, std::function<void()> job) {
  if (!worker.submit(std::move(job))) {
    failed_(absl::InternalError("the store cannot keep up with shard snapshot transfers"));
  }
}

void StreamFiles::carry_out(const StreamOpen& open) {
  sources_[open.stream.value()] = std::make_shared<Source>(Source{store_.store().snapshot_for_scans()});
}

// The store can only estimate its current rows. Measuring the rest directly would count all that has been written since
// the snapshot, so the copy of a busy shard would seem to stand still.
std::uint64_t StreamFiles::estimate_rest(Source& source, const RangeRead& range, const std::string& last_key) const {
  if (source.first_key.empty()) {
    source.first_key = range.begin;
    source.total_bytes = store_.store().approximate_bytes(range.begin, range.end);
  }
  const std::uint64_t done = store_.store().approximate_bytes(source.first_key, last_key);
  return std::max(source.total_bytes - std::min(done, source.total_bytes), source.total_bytes / 100);
}

void StreamFiles::carry_out(StreamRead& read) {
  const auto source = sources_.find(read.stream.value());
  if (source == sources_.end()) {
    return;
  }
  submit(reader_, [this, source = source->second, read = std::move(read)] {
    absl::StatusOr<RangeResult> rows = store_.store().read_in_bulk(*source->snapshot, read.range);
    if (rows.ok()) {
      const bool has_rest = read.estimates_rest && rows->more && !rows->rows.empty();
      const std::uint64_t rest = has_rest ? estimate_rest(*source, read.range, rows->rows.back().key) : 0;
      return done_(StreamRowsRead{read.stream, *std::move(rows), false, rest});
    }
    if (absl::IsUnavailable(rows.status())) return;  // The core has closed the stream, and replaces the shard.
    if (!absl::IsDataLoss(rows.status())) store_.fail(rows.status());
    logging::log(logging::Level::Error, "the store is damaged", {{"reason", std_view(rows.status().message())}});
    done_(StreamRowsRead{read.stream, {}, true});
  });
}

void StreamFiles::carry_out(const LogRead& read) {
  submit(reader_, [this, read] {
    auto slice = storage::read_log_slice(store_.rocks(), read.shard, read.first, read.last, read.bytes_max);
    if (!slice.ok()) {
      logging::log(logging::Level::Error, "cannot read the log for another replica, which will copy the shard instead",
                   {{"shard", read.shard.value()}, {"reason", std_view(slice.status().message())}});
    }
    const bool is_there = slice.ok() && slice->first == read.first;
    done_(LogReadDone{read, is_there ? std::move(slice->entries) : std::vector<LogEntry>()});
  });
}

void StreamFiles::carry_out(StreamWrite& write) {
  submit(writer_, [this, write = std::move(write)] {
    if (const absl::Status status = store_.staging().add(write.stream, write.rows); !status.ok()) {
      store_.fail(status);
    }
    done_(StreamRowsWritten{write.stream});
  });
}

void StreamFiles::carry_out(StreamIngest& ingest) {
  submit(writer_, [this, ingest = std::move(ingest)] {
    absl::Status status = store_.staging().ingest(ingest.stream, ingest.begin, ingest.end, ingest.local);
    if (status.ok()) status = store_.disk().shrink_ballast();
    if (!status.ok()) {
      store_.fail(status);
    }
    done_(StreamIngested{ingest.stream});
  });
}

// RocksDB tells nobody of a flush that had nothing to write.
void StreamFiles::flush_store() {
  submit(writer_, [this] {
    store_.store().flush_state();
    done_(StoreFlushed{store_.store().flushed_applied()});
  });
}

void StreamFiles::carry_out(const StreamClose& close) {
  if (sources_.erase(close.stream.value()) != 0) return;  // it was only read, so nothing is staged
  submit(writer_, [this, stream = close.stream] { store_.staging().drop(stream); });
}

}  // namespace chasqui
