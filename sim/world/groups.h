// Groups: what a person does in them. All of it is drawn from the item, so a plan with an item less runs as before.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "sim/device.h"
#include "sim/world/part.h"

namespace chasqui::sim {

struct CreatedGroup {
  ConversationId id;
  std::uint32_t cluster = 0;
  std::vector<std::string> secrets;  // of its links
  std::uint32_t creator = 0;         // a device
  std::string door = {};             // the secret of the link by which others come just now; empty: none
  bool is_asked = false;             // by it one only asks to be let in
  std::deque<UserId> askers = {};
  std::vector<UserId> people = {};  // whom its creator took in
  std::uint64_t doors_made = 0;
  std::vector<UserId> admins = {};  // of those, as its creator said
  UserId muted = {};                // the last one
};

class Groups : public Part, public Many<CreatedGroup> {
 public:
  using Part::Part;

  // Items of the plan.
  void create(Device& device, const Item& item);
  void talk(Device& device, const Item& item);
  void change(Device& device, const Item& item);
  void come_in(Device& device, const Item& item);
  void try_roles(Device& device, const Item& item);
  void try_ended_grants(Device& device, const Item& item);

  // Mostly one that this device has seen; now and then any, or one that nobody has created.
  [[nodiscard]] ConversationId drawn(const Device& device, std::uint64_t bits) const;

 private:
  // An admin issues an invitation and a link, something may end them, and both are tried. Each item takes one step.
  struct GrantTrial {
    enum class Step : std::uint8_t { Issue, End, Join };
    ConversationId group;
    UserId owner;
    UserId admin;
    UserId guest;
    std::string secret;
    Step next = Step::Issue;
  };

  [[nodiscard]] Device* device_of(UserId user);  // nullptr: none of the user's devices is up
  void begin_grant_trial(Device& guest, std::uint64_t bits);
  void consider_grants(const GrantTrial& trial, bool declines);
  void send_change_as(UserId user, const ConversationId& group, client::GroupChange change);
  [[nodiscard]] CreatedGroup* near(const Device& device, std::uint64_t bits);
  void send_change(Device& device, const ConversationId& group, client::GroupChange change);
  void drawn_change(const Device& device, const ConversationId& group, std::uint64_t bits, client::GroupChange& change);

  std::optional<GrantTrial> trial_;
};

}  // namespace chasqui::sim
