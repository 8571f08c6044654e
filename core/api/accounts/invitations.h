// How a registration uses an invitation. `token` is the token or the link, as pasted.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "core/api/call.h"

namespace chasqui::api {

[[nodiscard]] std::string invitation_key(const Call& call, const std::string& id);

// False during an upgrade from a version that would accept an ended invitation, and revive it with a promotion.
[[nodiscard]] bool can_invitations_end(const Call& call);

struct InvitationCheck {
  std::optional<shard::Refused> refusal;  // why the invitation admits no further user
  bool is_reserved = false;               // it is used up, but an earlier attempt has counted this handle
  std::vector<std::string> groups;        // that the new account joins
};
// Changes nothing, and does not depend on whether the handle is taken.
Task<InvitationCheck> check_invitation(Call& call, const std::string& token, const std::string& handle);

struct RedeemedInvitation {
  std::string id;
  std::vector<std::string> groups;
};
// Counts a registration. Repeating it for the same handle counts once.
Task<RedeemedInvitation> redeem_invitation(Call& call, const std::string& token, const std::string& handle);

}  // namespace chasqui::api
