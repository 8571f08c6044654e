// What the routes for applications share.
#pragma once

#include <string>

#include "core/api/call.h"

namespace chasqui::api {

// Fails the call until no node can run that would treat a confined application as open.
Task<> require_guest_level(Call& call);

// Names the calling application's user in the table of embedded accounts.
[[nodiscard]] std::string embedded_id_hash(const Call& call, const std::string& external_id);

// The least strict mode that `bot` has once it gets another token with the embed scope.
Task<state::ApplicationMode> mode_for_embed_token(Call& call, const StoredAccount& bot, bool wants_confinement);

}  // namespace chasqui::api
