// A shard's whole state or old log on its way out of the store, and a state on its way in, beside the reactor.
//
// Snapshots are taken on the reactor's thread, when the core asks. One thread reads, another does all else in order,
// and may wait seconds for a compaction. A snapshot that is kept holds old versions of rows back: the core bounds how
// many and for how long.
#pragma once

#include <functional>
#include <memory>
#include <unordered_map>

#include "core/io.h"
#include "runtime/base/worker.h"
#include "storage/node_store.h"

namespace chasqui {

class StreamFiles {
 public:
  // `store` outlives it. `done` is called on its threads; `failed` too, and must end the process.
  StreamFiles(storage::NodeStore& store, std::function<void(Input)> done,
              std::function<void(const absl::Status&)> failed);
  void stop() {
    reader_.stop();
    writer_.stop();
  }

  void carry_out(const StreamOpen& open);
  void carry_out(StreamRead& read);
  void carry_out(StreamWrite& write);
  void carry_out(StreamIngest& ingest);
  void carry_out(const StreamClose& close);
  void carry_out(const LogRead& read);
  void flush_store();  // so that a stream can take the place of a log

 private:
  // An outgoing stream. Only the reader's thread changes it.
  struct Source {
    std::shared_ptr<const storage::ReadSnapshot> snapshot;
    std::string first_key = {};     // of the estimated range; empty before the first estimate
    std::uint64_t total_bytes = 0;  // of that range at the time
  };

  void submit(Worker& worker, std::function<void()> job);
  [[nodiscard]] std::uint64_t estimate_rest(Source& source, const RangeRead& range, const std::string& last_key) const;

  storage::NodeStore& store_;
  std::function<void(Input)> done_;
  std::function<void(const absl::Status&)> failed_;
  std::unordered_map<std::uint64_t, std::shared_ptr<Source>> sources_;
  // Last: their threads must be gone before what they use.
  Worker reader_;
  Worker writer_;
};

}  // namespace chasqui
