// Applications log in their own users, while an operator deletes the users, confines the applications and revokes their
// tokens. I62 checks the results.
//
// A third of the plan's grant items each start an application. All applications use the same two IDs.
#pragma once

#include <deque>
#include <string>
#include <vector>

#include "sim/api/http_clients.h"

namespace chasqui::sim {

class EmbeddedWorkload : public Part {
 public:
  EmbeddedWorkload(Course& course, Parts& world, HttpClients& clients) : Part(course, world), clients_(clients) {}

  void start(const Item& item);

 private:
  struct Application {
    Dice dice;
    std::string handle;
    DeviceProof token = {};
    std::vector<api::EmbeddedLogin> logins = {};
  };

  void run_round(Application& application, int rounds_left);
  void look_around(Application& application);
  void disturb(Application& application);

  HttpClients& clients_;
  std::deque<Application> applications_;  // callbacks refer to them
};

}  // namespace chasqui::sim
