// Connects stale-store detection (core/meta/stale_stores.h) to the stores of this process, and keeps the generations
// of its neighbours in the file GENERATIONS.
//
// The file is a peer.StoreGenerations (net/peer/checked_message.h). It is evidence, not a promise: without
// it, or with an older one, less is found out, and nothing else changes.
//
// One thread, that of the links; the file is written by another.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>

#include "absl/status/status.h"
#include "core/meta/stale_stores.h"
#include "net/peer/peer_hello.h"
#include "runtime/base/worker.h"
#include "storage/node_store.h"

namespace chasqui {

// Why a store ends that is found to be one, in whatever way.
[[nodiscard]] absl::Status old_copy_status();

class StoreGenerations {
 public:
  // Reads the file in `directory`. `own`: the stores of this process, which outlive it.
  StoreGenerations(std::string directory, std::map<NodeId, storage::NodeStore*> own);
  ~StoreGenerations();  // writes the file, if anything was heard
  StoreGenerations(const StoreGenerations&) = delete;
  StoreGenerations& operator=(const StoreGenerations&) = delete;

  // Those of this process, if one has risen since they were taken last; else none.
  [[nodiscard]] peer::StoreGenerations take_risen();
  // A store of this process that is behind what `process` remembers of it; nullptr: none is. Ask before telling it any.
  [[nodiscard]] storage::NodeStore* old_copy(ProcessId process, const peer::StoreGenerations& remembered);

  void hear(const peer::StoreGenerations::Store& told);
  [[nodiscard]] storage::NodeStore& first_store() const { return *own_.begin()->second; }
  [[nodiscard]] peer::StoreGenerations heard_of(ProcessId process) const;
  // If anything new was heard: forgets those of all but these processes, and has the file written.
  void keep(const std::function<bool(ProcessId)>& is_wanted);

 private:
  [[nodiscard]] peer::StoreGenerations read() const;
  [[nodiscard]] peer::StoreGenerations own_generations(bool at_start) const;
  [[nodiscard]] std::string to_bytes() const;
  void write(const std::string& bytes) const;

  const std::string directory_;
  const std::map<NodeId, storage::NodeStore*> own_;
  std::uint64_t sum_taken_ = 0;  // of the own generations
  meta::StaleStores stale_;
  bool has_heard_ = false;  // anything since the start
  bool is_file_behind_ = false;
  Worker writer_{1, 1};  // last: its thread must be gone before what it uses
};

}  // namespace chasqui
