// I47. An invitation admits at most its number of uses, and nobody who registers after its revocation. A reset link
// works once. After TOTP is confirmed, each login needs a code that has not been used. An identity has one account at a
// time, which was created for it and belongs to no other identity.
#pragma once

#include "sim/invariants/api_invariant.h"

namespace chasqui::sim {

class SingleUse : public ApiInvariant {
 public:
  explicit SingleUse(const Model& model) : ApiInvariant(47, "invitations, links, codes and identities", model) {}

 private:
  void requested(const ApiExchange& exchange) override;
  void responded(const ApiExchange& exchange) override;
  void committed(const LoggedCommand& command, const EntryCommitted& entry) override;
  void check_code(const ApiExchange& exchange, const std::string& code);
  void check_identity(const ApiExchange& exchange);

  std::map<std::string, std::int64_t> uses_left_;   // by token
  std::map<std::string, std::string> tokens_;       // by invitation ID
  std::set<std::string> revoked_;                   // tokens
  std::map<std::string, std::string> registering_;  // the token by handle; empty if it was already revoked
  std::set<std::string> used_links_;
  std::map<std::string, std::set<std::string>> used_codes_;  // by handle, once TOTP is confirmed
  std::set<std::uint64_t> needs_code_;                       // open requests
  std::set<UserId> created_by_sso_;
  std::map<UserId, std::string> subjects_;
};

}  // namespace chasqui::sim
