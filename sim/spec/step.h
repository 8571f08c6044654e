// One request as a rule sees it.
//
// A rule first states every reason for a refusal, and changes nothing. It then calls accept(), updates the state and
// fills in the expected response. The generator runs the first half on its own, to learn what a request would test.
#pragma once

#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include "sim/spec/compare.h"
#include "sim/spec/mismatch.h"
#include "sim/spec/state.h"

namespace chasqui::sim::spec {

using Reason = client::ErrorDetails;

struct Response {
  client::Error error;
  std::shared_ptr<Message> body;  // of a success; the items of all pages
};

class Step {
 public:
  struct Refusal {
    client::Code code;
    Reason::Reason reason;      // UNSPECIFIED matches any
    std::string_view function;  // that has stated it
    int number;                 // among the statements of that function
  };
  struct Stop {};  // thrown to leave a rule early

  // Without a response, this is a dry run.
  Step(State& shared, Login* token, const Response* response) : state(shared), login(token), response_(response) {}

  // If several refusals apply, the server may choose among them.
  void refuse_if(bool applies, client::Code code, Reason::Reason reason = {},
                 std::string_view function = __builtin_FUNCTION()) {
    const int number = ++statements_[function];
    if (applies) refusals.push_back({code, reason, function, number});
  }
  // For a refusal after which the rule cannot continue.
  void stop_if(bool applies, client::Code code, Reason::Reason reason = {},
               std::string_view function = __builtin_FUNCTION()) {
    refuse_if(applies, code, reason, function);
    if (applies) accept();
  }
  // The rule does not cover the request unless this holds. The generator then discards the request.
  void assume(bool holds) { is_covered = is_covered && holds; }
  // Checks the response's code. Returns only if the request had to succeed.
  void accept() const;
  // Whether the request was really sent, and no refusal applies so far. Some refusals have side effects.
  [[nodiscard]] bool has_effects() const { return is_real() && refusals.empty(); }
  [[nodiscard]] bool is_real() const { return response_ != nullptr; }

  // After accept(): the actual response, for the values that the server chooses.
  template <class Body>
  [[nodiscard]] Body& actual(const Body& /*expected*/) const {
    return static_cast<Body&>(*response_->body);
  }

  [[nodiscard]] UserId caller_id() const { return login == nullptr ? UserId() : login->user; }
  [[nodiscard]] Account& caller() const { return state.accounts.at(login->user); }

  void stop_if_hidden(UserId user);  // from a confined caller
                                     // These resolve a name as people type it, and stop if it names nothing.
  [[nodiscard]] Account& user_or_deleted(const std::string& name);
  [[nodiscard]] Account& user(const std::string& name);
  [[nodiscard]] ConversationId conversation(const std::string& name, UserId self = {});
  [[nodiscard]] ConversationId group(const std::string& name);
  [[nodiscard]] std::string handle(const std::string& typed);
  [[nodiscard]] std::string display_name(const std::string& typed);

  // These record an entry of the audit log.
  void audit(const char* action, const std::string& target, const std::string& detail = "") const;
  void log_access(const char* action, const Account& account, const std::string& detail = "") const;

  State& state;
  Login* login;  // null for the operator and for an anonymous caller
  bool is_operator = false;
  std::vector<Refusal> refusals;
  bool is_covered = true;
  bool has_side_effect = false;  // of its refusal, which is therefore worth repeating

 private:
  const Response* response_;
  std::map<std::string_view, int> statements_;
};

template <class List, class Predicate>
void drop_if(List& list, const Predicate& is_dropped) {
  list.erase(std::remove_if(list.begin(), list.end(), is_dropped), list.end());
}

[[nodiscard]] std::string trimmed(const std::string& text);
[[nodiscard]] std::string hash_of(const std::string& secret);
[[nodiscard]] std::string hex(const std::string& bytes);

}  // namespace chasqui::sim::spec
