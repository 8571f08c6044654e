// People: who they are for their servers, to whom they write, when they read.
#pragma once

#include <cstdint>
#include <vector>

#include "sim/device.h"
#include "sim/world/part.h"

namespace chasqui::sim {

// By person: their user; 0: they have no account yet.
class People : public Part, public Many<UserId> {
 public:
  People(Course& course, Parts& world);

  void has_account(std::uint32_t person, UserId user) { all_[person] = user; }
  [[nodiscard]] bool takes_an_id(std::uint32_t person);  // of Limits::devices_max; false: none is left
  // Somebody of the same cluster, who may mean harm; 0: who has no account yet.
  [[nodiscard]] UserId drawn_near(const Device& device, std::uint64_t bits) const;

  void write(Device& device, const Item& item);  // an item of the plan
  void read(Device& device);                     // what their device has shown
  void watch(Device& device, client::Outputs& outputs) const;
  // If faults have left the run with too few messages, sends those that lacked an account or a running device.
  [[nodiscard]] bool write_skipped();

 private:
  void hide(Device& device, const ConversationId& conversation, Seq seen, client::Outputs& outputs) const;

  std::vector<std::pair<std::uint32_t, Item>> skipped_;  // with the device
  std::vector<std::uint64_t> ids_;                       // by person: device ids that are taken, or may be
};

}  // namespace chasqui::sim
