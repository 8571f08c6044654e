// Disks that return wrong scans, and the owner's part in a repair: it quarantines a store and asks the others to admit
// the new one (runtime/process/process_integrity.cc). A plan corrupts at most one node.
#pragma once

#include <optional>
#include <set>

#include "sim/virtual_node.h"
#include "sim/world/part.h"

namespace chasqui::sim {

class Repairs : public Part {
 public:
  Repairs(Course& course, Parts& world);

  void configure(const VirtualNode& node, NodeConfig& config) const;
  void corrupt(const VirtualNode& node, const Item& item);
  // Apply the corruption, if the node has one. falsify() returns false if the scan fails with an error.
  [[nodiscard]] bool falsify(const VirtualNode& node, RangeResult& scan, const SimStore::Rows& snapshot) const;
  void falsify(const VirtualNode& node, const Read& read, ReadDone& done) const;
  // Whether damage may be reported at this node.
  [[nodiscard]] bool is_suspect(const VirtualNode& node) const;
  [[nodiscard]] bool has_corrupt_disk(const VirtualNode& node) const { return corrupt_ == node.index; }

  void note(VirtualNode& node, const Note& note);
  void tick();
  void heal();
  [[nodiscard]] std::string unsettled() const;  // empty: no repair is outstanding

 private:
  [[nodiscard]] bool is_skipped(const Row& row) const;
  void request_admission() const;

  const Item* fault_ = nullptr;           // the plan's Corrupt or Rot item; its ItemEnds events drive tick()
  bool is_enabled_ = true;                // NodeConfig::repairs
  bool has_only_copy_ = false;            // the corrupt node
  std::optional<std::uint32_t> corrupt_;  // the node
  std::optional<std::uint32_t> failed_;   // the node whose store is quarantined in the next tick
  std::set<std::uint32_t> rebuilding_;    // nodes
  Time next_request_ = 0;
};

}  // namespace chasqui::sim
