// SCIM clients provision, rename, deactivate and delete a few people, and keep them in a group, while the operator
// suspends, restores and reassigns them, and the people log in. The requests race for the same userNames and
// externalIds. I59 checks them.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <string>

#include "sim/api/http_clients.h"

namespace chasqui::sim {

class ScimWorkload : public Part {
 public:
  ScimWorkload(Course& course, Parts& world, HttpClients& clients) : Part(course, world), clients_(clients) {}

  // About every other item creates a client.
  void start(const Item& item);

 private:
  struct Person {
    std::string id;
    std::string handle;
  };
  struct Directory {
    Dice dice;
    std::string bot;  // its handle, which also begins each userName and externalId
    DeviceProof token = {};
    std::map<std::string, Person> people = {};  // by externalId
    std::string group = {};
  };

  void step(Directory& directory, int left);
  void provision(Directory& directory, const std::string& external_id);
  void change(Directory& directory, const Person& person);
  void administer(Directory& directory, const std::string& external_id, const Person& person);
  void change_group(Directory& directory);
  void log_in(const std::string& external_id);

  HttpClients& clients_;
  std::deque<Directory> directories_;  // callbacks refer to them
  std::uint64_t logins_ = 0;
};

}  // namespace chasqui::sim
