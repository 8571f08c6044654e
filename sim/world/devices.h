// Devices: what the client core asks for, what the application sees, and the journal on their disks.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "sim/device.h"
#include "sim/world/part.h"

namespace chasqui::sim {

class Devices : public Part, public Many<std::unique_ptr<Device>> {
 public:
  Devices(Course& course, Parts& world);

  [[nodiscard]] Device& at(std::uint32_t index) const;  // honest or hostile
  Device& add(std::unique_ptr<Device> device);
  [[nodiscard]] std::uint32_t recent_events_of(const Device& device) const;  // see client::Config
  void leave_if_unserved(Device& device);
  void carry_out(Device& device, client::Outputs& outputs);
  void next_server(Device& device) const;  // that it tries, in a cluster

  // Items of the plan.
  void lose_network(Device& device, const Item& item);
  void find_network(Device& device);
  void heal();

  // What was to happen then, and does.
  void rises(Device& device);
  void wakes(Device& device, Time meant);
  void journal_synced(Device& device);

 private:
  void start(Device& device);
  void happen(Device& device, client::Happening& happening, client::Outputs& more);
  void saw(Device& device, const ConversationId& conversation, const client::Event& event, bool is_backfilled = false);
  void shown(Device& device, const ConversationId& conversation, client::Outputs& more) const;
  static void replace_outdated(Device& device);
  void set_wake(Device& device) const;

  // device_backfill.cc
  void resume_backfill(Device& device, client::Outputs& outputs);
  void observe_skips(const Device& device, const client::Outputs& outputs);
  void observe_acks(const Device& device, const client::Outputs& outputs);
  void store_backfills(Device& device, const client::Outputs& outputs, client::Outputs& more);

  std::string record_;  // for the hash; kept, so that its memory is used again
};

}  // namespace chasqui::sim
