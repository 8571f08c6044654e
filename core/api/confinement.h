// What the users of a confined application may do (docs/decisions/0062-confined-applications.md).
//
// decide() is an allowlist. A route, request, content type or group change that it does not list is denied.
#pragma once

#include <cstdint>
#include <variant>
#include <vector>

#include "core/api/routes.h"
#include "core/base/ids.h"
#include "core/shard/apply.h"
#include "proto/client.pb.h"
#include "proto/state.pb.h"

namespace chasqui::api::confinement {

struct Guest {
  UserId user;
  UserId application;
};

// What connects a guest with another user. Each value includes the rights of those before it.
enum class Tie : std::uint8_t {
  None,    // To the guest, the user does not exist.
  Past,    // The user appears in a history that the guest can read, so the guest sees the profile.
  Member,  // Both are in one conversation now, so the guest sees presence and typing.
  Direct,  // The guest may write to the user.
};

struct Upload {
  ConversationId conversation;
};
using Action = std::variant<Operation, const client::ClientFrame*, Upload>;

struct Verdict {
  bool is_listed = false;
  // A listed action may reach only those of `users` with whom the guest has this tie. ID 0 stands for a handle.
  Tie needs = Tie::None;
  std::vector<UserId> users = {};
};

[[nodiscard]] Verdict decide(const Guest& guest, const Action& action);

// The tie through the direct conversation with `other`. `header` is null if that conversation has no row.
[[nodiscard]] Tie direct_tie(const Guest& guest, UserId other, const state::Header* header);
// The whole decision about a send or an upload, at the leader that has the conversation's header.
[[nodiscard]] bool may_write(const Guest& guest, const Action& action, const state::Header* header);

[[nodiscard]] shard::Refused denial();

}  // namespace chasqui::api::confinement
