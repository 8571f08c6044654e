// Reads beside the reactor: a thousand people who come back must not stop heartbeats.
//
// Each job is read from one snapshot of the store, on a thread of its own, in the order of asking. Prefetches
// mostly wait for the disk, so they run in parallel on further threads. The scans of searches have a thread of their
// own, with a low priority, which pauses after each scan so that it uses about a third of a core.
#pragma once

#include <algorithm>
#include <chrono>
#include <functional>
#include <memory>
#include <thread>
#include <vector>

#include "core/io.h"
#include "runtime/base/background_priority.h"
#include "runtime/base/worker.h"
#include "storage/rocks_store.h"

namespace chasqui {

class ReadPool {
 public:
  // `store` outlives it. `done` is called on its thread.
  ReadPool(const storage::RocksStore& store, std::size_t waiting_max, std::function<void(ReadDone)> done)
      : store_(store),
        done_(std::move(done)),
        worker_(1, waiting_max),
        prefetchers_(prefetch_threads, waiting_max),
        scanner_(1, waiting_max + 1) {
    (void)scanner_.submit(use_background_priority);
  }

  // The core bounds how many are outstanding (reads_outstanding_max). False: more wait than that.
  [[nodiscard]] bool submit(std::shared_ptr<const storage::ReadSnapshot> snapshot, Read read) {
    Worker& worker = read.is_scan ? scanner_ : worker_;
    return worker.submit([this, snapshot = std::move(snapshot), read = std::move(read)] {
      const auto began = std::chrono::steady_clock::now();
      ReadDone done{read.read, {}};
      done.results.reserve(read.ranges.size());
      for (const RangeRead& range : read.ranges) {
        done.results.push_back(read.is_scan ? store_.read_uncached(*snapshot, range) : store_.read(*snapshot, range));
      }
      if (read.filter) read.filter->apply(done.results.front().rows);
      done_(std::move(done));
      if (read.is_scan)
        std::this_thread::sleep_for(std::min<Pause>(2 * (std::chrono::steady_clock::now() - began), scan_pause_max));
    });
  }
  [[nodiscard]] bool prefetch(Read read) {
    return prefetchers_.submit([this, read = std::move(read)] {
      for (const RangeRead& row : read.ranges) store_.prefetch(row.begin);
      done_({read.read, {}});
    });
  }

  void stop() {
    worker_.stop();
    prefetchers_.stop();
    scanner_.stop();
  }

 private:
  using Pause = std::chrono::steady_clock::duration;
  static constexpr std::chrono::milliseconds scan_pause_max{10};  // A scan that took longer waited for the disk.
  static constexpr std::size_t prefetch_threads = 16;

  const storage::RocksStore& store_;
  std::function<void(ReadDone)> done_;
  Worker worker_;
  Worker prefetchers_;
  Worker scanner_;
};

}  // namespace chasqui
