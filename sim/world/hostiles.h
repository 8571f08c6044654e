// Hostile clients: the world itself speaks for them, raw frames over ordinary connections (hostile/hostile.h).
#pragma once

#include <memory>
#include <string>

#include "sim/connection.h"
#include "sim/hostile/hostile.h"
#include "sim/world/part.h"

namespace chasqui::sim {

class Hostiles : public Part, public Many<std::unique_ptr<Hostile>> {
 public:
  Hostiles(Course& course, Parts& world);

  void trick(const Item& item);  // an item of the plan
  void has_account(Device& device);
  void join_anew(Hostile& hostile);
  void leave();

  // Of connections of theirs.
  void connected(Connection& connection);
  void acts(Connection& connection);
  void hears(Connection& connection, const std::string& bytes);
  void lost(Connection& connection);

 private:
  [[nodiscard]] Hostile& of(const Connection& connection) const { return *all_[connection.device - hostile_base]; }
  void connect(Hostile& hostile, HostileSession session);
  void say(Hostile& hostile, Connection& connection, const std::string& bytes);
};

}  // namespace chasqui::sim
