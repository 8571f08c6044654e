// Password changes, account deletions, and logins and registrations that race with them. I40 checks the responses, and
// I19 checks that the devices they log out receive nothing more.
//
// The calls use the accounts of hostile users. These have sessions, conversations and group memberships, but no checker
// expects messages to reach their devices.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "sim/device.h"
#include "sim/virtual_node.h"
#include "sim/world/part.h"

namespace chasqui::sim {

class AccountCalls : public Part {
 public:
  using Part::Part;

  void start(const Item& item);
  // The current password of the device's owner.
  [[nodiscard]] std::string password_of(const Device& device) const;

  // Both return false if the call was not made by start().
  bool hash(VirtualNode& node, Time at, const PasswordWork& work) const;
  bool answered(const VirtualNode& node, const HttpAnswer& answer);
  void node_crashed(const VirtualNode& node);

 private:
  struct Call {
    AccountCallMade made;
    Time hashing = 0;           // the duration of each password hash
    std::uint64_t devices = 0;  // device ids that the account had used when the call began
  };
  std::map<std::pair<std::uint32_t, CallId>, Call> calls_;  // by node and call
};

}  // namespace chasqui::sim
