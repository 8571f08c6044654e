// People who call each other. A signal stands in for the media: it keeps its recipient's call alive.
#pragma once

#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "sim/device.h"
#include "sim/world/part.h"

namespace chasqui::sim {

class Calls : public Part {
 public:
  using Part::Part;

  void act(Device& device, const Item& item);
  // Takes what a device's client has reported.
  void take(Device& device, const std::vector<client::CallUpdate>& updates);
  // Everybody hangs up.
  void heal();

 private:
  // The call that the device's running program is in, or that rings there.
  [[nodiscard]] const client::CallState* current(const Device& device) const;
  void start(Device& device, UserId other);
  void send_signal(Device& device, const client::CallState& call);
  void command(Device& device, const client::CallState& call, client::CallCommand::Action action,
               const std::string& data = "");
  void observe(const Device& device, const client::CallUpdate& update);

  std::map<std::uint32_t, std::pair<std::uint64_t, client::CallState>> current_;  // by device, with its incarnation
  std::uint64_t signals_ = 0;
};

}  // namespace chasqui::sim
