// I55. A restored cluster serves the devices that are ahead of it.
//
// - Each device whose login was restored catches up, and its messages are answered.
// - It keeps no position beyond the restored conversation, and receives only what the cluster has stored.
// - A new message is stored once and reaches every member. No hidden range covers it, although its seq may be reused.
// - A lost account's ID cannot be added to a group or blocked, but it can be unblocked.
// - Each replica still verifies.
#pragma once

#include <string>

#include "sim/continued_run.h"
#include "sim/invariants/invariant.h"

namespace chasqui::sim {

class RestoredClusterServes : public Invariant {
 public:
  RestoredClusterServes() : Invariant(55, "continuation") {}
  void see(Time at, const Fact& fact) override;
  [[nodiscard]] bool needed() const override { return false; }
  [[nodiscard]] bool tapped() const override { return true; }

 private:
  void expect(bool holds, const ContinuedDevice& device, const std::string& mistake);
  void check_replica(const testing::MemStore& store);
  void check_device(const ContinuedDevice& device);
  void check_message(const ContinuedDevice& sender, const ContinuedDevice::Position& position, const std::string& text);
  [[nodiscard]] bool may_see(UserId user, const ConversationId& id, const client::Event& event) const;
  template <class Row>
  [[nodiscard]] Row stored(const std::string& key) const;

  Time at_ = 0;
  const ContinuedRun* run_ = nullptr;
};

}  // namespace chasqui::sim
