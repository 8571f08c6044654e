// What befalls processes, with all nodes in them: crashes, pauses, planned stops, other programs.
#pragma once

#include <cstdint>

#include "sim/virtual_node.h"
#include "sim/world/part.h"

namespace chasqui::sim {

class Processes : public Part {
 public:
  Processes(Course& course, Parts& world);

  [[nodiscard]] bool is_up(std::uint32_t process) const;
  [[nodiscard]] bool is_frozen(std::uint32_t process) const;

  // Of a node's process. `silently`: the machine is gone with it, and says nothing to its peers.
  void crash(VirtualNode& node, Time down, bool silently);
  void cut_power(Time down);  // of all at once
  void pause(VirtualNode& node, const Item& item);
  void change_program(VirtualNode& node, const Item& item);
  // A node with a new disk does not hold back an upgrade. If the others then refuse its program, it is upgraded too.
  void upgrade_refused_programs();

  // A planned stop, as an operator's: the server sends its people away and gives to others what it leads; then its
  // program ends with all on its disk, and another runs there after a while.
  void stop(VirtualNode& node, const Item& item);
  void go_on_stopping(VirtualNode& node, Time down);  // shortly before its end, and then
};

}  // namespace chasqui::sim
