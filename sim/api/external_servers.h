// The webhook endpoints and the identity provider. Until healing they are slow, fail, and lose their responses.
//
// A webhook's URL ends with the handle of its bot. An authorization code is "SUBJECT/USERNAME".
#pragma once

#include <map>
#include <string>

#include "sim/api/exchange.h"
#include "sim/api/push_service.h"
#include "sim/virtual_node.h"
#include "sim/world/part.h"

namespace chasqui::sim {

class ExternalServers : public Part {
 public:
  ExternalServers(Course& course, Parts& world, PushService& push_service)
      : Part(course, world), push_service_(push_service) {}

  void serve(VirtualNode& node, const ExternalWork& work);

 private:
  void respond(VirtualNode& node, const ExternalWork& work, const api::ExternalResponse& response,
               std::uint64_t delay_ms);

  PushService& push_service_;
  Dice dice_{plan_.seed, Concern::ApiServers, 0};
  std::map<std::string, int> failures_;  // by webhook ID
};

}  // namespace chasqui::sim
