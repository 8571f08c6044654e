// I62. An application's ID of a user names one account at a time. That application has created the account, and no
// other ID names it. A login never fails at the device limit, and no request succeeds on a login after the token that
// issued it has been revoked. A guest without conversations finds only their bot if the application is confined, and
// everybody otherwise.
#pragma once

#include <utility>

#include "sim/invariants/api_invariant.h"

namespace chasqui::sim {

class EmbeddedLogins : public ApiInvariant {
 public:
  explicit EmbeddedLogins(const Model& model) : ApiInvariant(62, "embedded logins", model) {}

 private:
  void requested(const ApiExchange& exchange) override;
  void responded(const ApiExchange& exchange) override;
  void check_lookup(const ApiExchange& exchange, bool was_confined);
  [[nodiscard]] UserId confined_application_of(UserId guest) const;  // 0: none

  std::map<UserId, std::set<std::string>> requested_ids_;   // by application
  std::map<UserId, std::pair<UserId, std::string>> names_;  // the application and its ID of each account
  std::map<std::string, DeviceProof> issuers_;              // by the secret hash of a login
  std::set<std::uint64_t> too_late_;                        // the open requests whose login had ended
  std::set<std::uint64_t> confined_;                        // the open requests whose caller was confined
};

}  // namespace chasqui::sim
