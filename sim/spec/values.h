// Fills a request by reflection, with values that its fields' names select.
#pragma once

#include <iterator>
#include <map>
#include <string>
#include <vector>

#include "core/base/bounds.h"
#include "sim/draw.h"
#include "sim/spec/compare.h"
#include "sim/spec/state.h"

namespace chasqui::sim::spec {

// What a request is about, so that its fields fit together.
struct Focus {
  Login* login = nullptr;
  bool is_operator = false;
  const Account* user = nullptr;  // the target
  ConversationId conversation;
  std::uint64_t seq = 1;
};

class Values {
 public:
  Values(State& state, Dice& dice) : state_(state), dice_(dice) {}

  void fill(Message& message, const Focus& focus);
  // Moves one field just outside the limits of core/api/field_limits.cc. Returns false if the message has no limit.
  bool exceed_a_limit(Message& message);
  // Before cells, a client could choose every bit of the first half of a group's ID.
  void create_old_group(UserId creator, client::Send& send);

 private:
  struct Pool {
    std::vector<std::string> common;
    std::vector<std::string> rare;
    std::uint64_t items_min = 0;
  };

  const Pool& pool_of(const Field& field);
  void add_value(Message& message, const Field& field, const Focus& focus);
  std::string expand(const std::string& variable, const Focus& focus, const Field& field);
  std::string credential(const std::string& variable, const Focus& focus);
  std::string record(const std::string& variable, const Focus& focus);
  std::string name_of(const Account& user, const Field& field);

  State& state_;
  Dice& dice_;
  std::map<std::string, Pool> pools_;  // by the field's full name
};

}  // namespace chasqui::sim::spec
