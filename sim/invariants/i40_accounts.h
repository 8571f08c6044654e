// I40. An account request succeeds only with a password that was valid at some moment during the request, and is
// refused as unauthenticated only if it was invalid at some moment. Success means that the requested command was
// committed. No password changes and no account is deleted without such a request, and a handle is never registered
// twice. At the end, each replica stores the accounts, credentials and devices of the model.
#pragma once

#include <vector>

#include "sim/invariants/invariant.h"
#include "sim/model/accounts.h"

namespace chasqui::sim {

class AccountChanges : public Invariant {
 public:
  explicit AccountChanges(const AccountsModel& model) : Invariant(40, "account changes"), model_(model) {}
  void see(Time at, const Fact& fact) override;
  [[nodiscard]] bool tapped() const override { return true; }
  [[nodiscard]] bool needed() const override { return false; }

 private:
  struct Call {
    AccountCallMade made;
    bool was_valid = false;  // its password, at some moment since the call began
    bool was_invalid = false;
    bool is_committed = false;
  };
  void compare_password(Call& call) const;
  void check_command(Time at, const LoggedAccount& command);
  void check_response(Time at, const AccountCallAnswered& response);
  void check_row(Time at, const AccountRowFound& found);

  const AccountsModel& model_;
  std::vector<Call> calls_;  // includes finished calls, because a command can commit after a timeout or a crash
};

}  // namespace chasqui::sim
