// I46. A request succeeds only if its token, scope and role, or its password, were valid at some time during the
// request, and a valid token is not rejected. An acknowledged suspension, revocation, reset, deletion or role change is
// committed, so no later request has the old access. A history page has only events that the caller may read.
#pragma once

#include "sim/invariants/api_invariant.h"

namespace chasqui::sim {

class ApiAccess : public ApiInvariant {
 public:
  explicit ApiAccess(const Model& model) : ApiInvariant(46, "HTTP access", model) {}

 private:
  struct Open {
    ApiExchange exchange;
    std::vector<DeviceId> old_devices;  // of the target, when the request began
    bool was_allowed = false;
    bool was_denied = false;
    bool is_committed = false;
  };

  void requested(const ApiExchange& exchange) override;
  void responded(const ApiExchange& exchange) override;
  void committed(const LoggedCommand& command, const EntryCommitted& entry) override;
  [[nodiscard]] bool is_allowed(const ApiExchange& exchange) const;
  [[nodiscard]] bool ends_with_issuer(const DeviceProof& token) const;
  void check_effect(const Open& open, const ApiExchange& exchange);

  std::map<std::uint64_t, Open> open_;
};

}  // namespace chasqui::sim
