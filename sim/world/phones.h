// What happens to phones: killed, reinstalled, restored from an old backup, copied, moved to another network.
//
// A phone that is reinstalled logs in as a new device of the same person; its old id stays registered and nobody uses
// it. A restored one, or a copy, has an id that may be no more (whoever shares it may have renewed it): its person logs
// in again, and the journal stays. Each of these may take one of the Limits::devices_max ids that a person can have,
// so what might need one too many does not happen; nor does it where the node has said DATA_LOSS, and gives none.
#pragma once

#include <cstdint>
#include <map>

#include "sim/device.h"
#include "sim/virtual_node.h"
#include "sim/world/part.h"

namespace chasqui::sim {

class Phones : public Part {
 public:
  using Part::Part;

  [[nodiscard]] Device& of(std::uint32_t subject) const;  // an item's, or who goes on in its place

  // Items of the plan.
  void crash(Device& device, Time down);
  void reinstall(Device& device, Time down);
  void back_up(Device& device) const;
  void restore(Device& device, Time down);
  void copy(Device& device, const Item& item);
  void end_copy(const Item& item);
  void roam(Device& device, Time late);
  void log_out(Device& device);
  void log_out_elsewhere(const VirtualNode& node, const Item& item);
  void throw_away_twins();  // when all heals

  // own_devices.cc
  void end_elsewhere(Device& device);  // by another device of its person; in a cluster, at another node
  void end_those_at(const VirtualNode& node);
  void add_another(Device& device, const Item& item);
  void take_new_secret(Device& device);

  void sent_away(Device& device, const client::Ended& ended);
  void returns(Device& device);

 private:
  void program_ends(Device& device, std::uint64_t survivors);  // of the records that were not synced
  void adopt(Device& device, const Device::Copy& copy);
  void throw_away(Device& device);
  [[nodiscard]] Device* other_copy_of(const Device& device) const;  // that lives; none: it is the last
  [[nodiscard]] bool takes_an_id(const Device& device);             // false: the person has as many as there may be

  std::map<std::uint64_t, std::uint32_t> twins_;  // by item
};

}  // namespace chasqui::sim
