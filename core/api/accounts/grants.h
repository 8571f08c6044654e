// A uniform view of the grants that accounts and invitations hold (docs/operating/access.md).
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/api/users.h"

namespace chasqui::api {

// Written as "token.USER.DEVICE", "reset_link.USER" or "invitation.HEX".
struct GrantId {
  Grant::Kind kind = Grant::PASSWORD;
  UserId user = {};
  std::uint32_t device = 0;
  std::string invitation = {};

  [[nodiscard]] std::string text() const;
  [[nodiscard]] static std::optional<GrantId> parse(const std::string& text);
};

struct StoredGrant {
  GrantId id;
  Grant description;  // without has_ended
  state::Issuer issuer;
  std::string secret_hash;  // of a token or a reset link
};
using Grants = std::vector<StoredGrant>;

// These omit the grants that have expired or are used up.
Task<Grants> grants_of_account(Call& call, const StoredAccount& account);
[[nodiscard]] Grants grants_of_invitation(const Call& call, const std::string& id, const records::Invitation& stored);

Task<> describe_grants(Call& call, const Grants& grants, GrantPage& out);

}  // namespace chasqui::api
