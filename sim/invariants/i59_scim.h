// I59. A SCIM client sees and changes only its own accounts, no two of which share a userName or an externalId. A
// response shows a state that the model had during the request, so an acknowledged deactivation has suspended the
// account, and a reactivation has ended no suspension by an administrator. A SCIM group's conversation eventually has
// exactly the client's bot and the listed members.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "sim/invariants/api_invariant.h"

namespace chasqui::sim {

class ScimAccounts : public ApiInvariant {
 public:
  explicit ScimAccounts(const Model& model) : ApiInvariant(59, "SCIM accounts", model) {}
  [[nodiscard]] std::string outstanding() const override;

 private:
  struct State {
    std::uint64_t since = 0;  // see changes_
    state::Security security;
  };

  void requested(const ApiExchange& exchange) override;
  void responded(const ApiExchange& exchange) override;
  void committed(const LoggedCommand& command, const EntryCommitted& entry) override;
  // Whether the caller's account satisfied `holds` at some time from the change `began` on.
  template <class Predicate>
  [[nodiscard]] bool was_ever(const ApiExchange& exchange, UserId user, std::uint64_t began,
                              const Predicate& holds) const;

  std::uint64_t changes_ = 0;                    // counts the changes to the accounts in states_
  std::map<UserId, std::vector<State>> states_;  // of each account from the time at which a client first managed it
  std::map<std::uint64_t, std::uint64_t> open_;  // by request: changes_ when it began
};

}  // namespace chasqui::sim
