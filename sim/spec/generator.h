// Chooses the requests of a scenario.
//
// It fills candidates at random, and asks the rule what each would do. Usually it sends one that must succeed, and
// otherwise one that has a single reason for refusal, which the scenario has not met yet. It prefers situations that
// are new to the scenario, such as an admin who edits another member's poll.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "sim/spec/operations.h"
#include "sim/spec/values.h"

namespace chasqui::sim::spec {

class Generator {
 public:
  Generator(State& state, Dice& dice);

  [[nodiscard]] Request next();
  // The request may be retried later.
  void succeeded(const Request& request, const Response& response);
  // Call this when time has passed or the settings have changed, so that the last login cannot be repeated.
  void cancel_retry() { next_.reset(); }

 private:
  const Operation& choose_operation();
  std::optional<Request> search(const Operation& operation, const std::vector<Login*>& callers);
  std::optional<Request> observe();
  [[nodiscard]] std::vector<Login*> callers_of(const Operation& operation) const;
  Focus choose_focus(const Operation& operation, const std::vector<Login*>& callers);
  ConversationId choose_conversation(const Operation& operation, UserId user);
  Request build(const Operation& operation, const Focus& focus);

  State& state_;
  Dice& dice_;
  Values values_{state_, dice_};
  std::vector<Operation> operations_ = all_operations();
  std::vector<const Operation*> weighted_;  // each as often as its weight says
  std::set<std::string> tested_;            // refusals, and operations with their result and situation
  bool has_guests_ = false;
  bool has_directory_ = false;  // which provisions users and groups through SCIM
  bool may_observe_ = false;    // the last request has changed something
  std::vector<Request> retries_;
  std::optional<Request> next_;
  // A burst repeats one operation on one target, in order to reach limits.
  int burst_left_ = 0;
  const Operation* last_operation_ = nullptr;
  Focus last_focus_;
};

}  // namespace chasqui::sim::spec
