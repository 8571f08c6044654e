// The workload of account settings: bursts of changes to a few entries, from several devices of a user at once.
#pragma once

#include <string>

#include "sim/device.h"
#include "sim/draw.h"
#include "sim/world/part.h"

namespace chasqui::sim {

class SettingsWorkload : public Part {
 public:
  using Part::Part;

  void start(const Device& device, const Item& item);
  // Reports the responses and the changed copy among a client's outputs to I69.
  void observe(Device& device, const client::Outputs& outputs) const;
  // Names a device that lacks its user's latest settings, or returns an empty string.
  [[nodiscard]] std::string unsettled() const;

 private:
  void change(Device& device, Dice& dice);
};

}  // namespace chasqui::sim
