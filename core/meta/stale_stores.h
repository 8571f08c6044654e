// Detects that a store is an old copy of itself before its node votes (R3 f).
//
// A store's generation increases durably while its log is written. Each process reports the generations of its stores
// to its neighbours, which remember them and send them back whenever a link is established. A store that had a lower
// generation at start-up than a neighbour remembers has lost writes.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>

#include "core/base/ids.h"
#include "proto/peer.pb.h"

namespace chasqui::meta {

class StaleStores {
 public:
  using Generation = peer::StoreGenerations::Store;
  using NodeFilter = std::function<bool(NodeId)>;

  // `own`: this process's stores as found at start-up. `kept`: the last value of remembered() that reached the disk.
  StaleStores(peer::StoreGenerations own, const peer::StoreGenerations& kept);

  // Returns the local node whose store is behind what `process` remembers. Call this before reporting any generation
  // to that process: its first message is compared with the generations at start-up. Later ones may reflect this run,
  // so they are compared with the `current` ones, which go back if a virtual machine returns to a snapshot of its
  // memory.
  [[nodiscard]] std::optional<NodeId> find_stale(std::uint64_t process, const peer::StoreGenerations& remembered,
                                                 const peer::StoreGenerations& current);

  // Records a neighbour's report. Returns false if it contains nothing new.
  bool record(const Generation& reported);
  [[nodiscard]] peer::StoreGenerations remembered(const NodeFilter& wanted = nullptr) const;
  void retain(const NodeFilter& wanted);

 private:
  peer::StoreGenerations own_;
  std::set<std::uint64_t> compared_;  // processes
  std::map<NodeId, Generation> remembered_;
};

}  // namespace chasqui::meta
