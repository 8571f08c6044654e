// Accounts: a person's first device makes it, the others log in; again and again, under the same secret, until done.
// And who guesses passwords.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "sim/device.h"
#include "sim/virtual_node.h"
#include "sim/world/part.h"

namespace chasqui::sim {

class Logins : public Part {
 public:
  using Part::Part;

  void set_call(Device& device, Time at) const;  // when it asks next; what was set before is off
  void call_due(Device& device, Time meant);
  void abandon(Device& device);

  // Somebody without an account, who tries one password after the other for that of a person.
  struct Guesser {
    std::string handle;
    std::uint32_t address = 0;
    std::uint64_t left = 0;  // passwords that they will try
  };
  void sign_up(const Item& item);
  void guess(VirtualNode& node, const Guesser& guesser);

  void count_verification(const VirtualNode& node, const Output& output);  // also those of the HTTP API
  void hash(VirtualNode& node, Time at, const PasswordWork& work) const;
  void hashed(VirtualNode& node, std::uint64_t token) const;
  void answered(VirtualNode& node, Time at, const HttpAnswer& answer);
  void node_crashed(const VirtualNode& node);

 private:
  std::map<std::pair<std::uint32_t, std::uint64_t>, Guesser> guesses_;  // by node and call
  std::map<std::uint32_t, std::uint64_t> verifications_;                // by node
};

}  // namespace chasqui::sim
