// The changes that administrators and background jobs make to a group
// (docs/decisions/0041-the-server-changes-groups.md).
//
// Such a change is a send with a key whose sender is `server_user`. It has an owner's rights, but it can only add and
// remove members, name an owner, and end invitations and links. Anything else is refused like the send of a non-member,
// and so is everything below feature level 12.
#pragma once

#include "core/shard/effects.h"
#include "core/shard/group_change.h"
#include "proto/client.pb.h"
#include "proto/log.pb.h"

namespace chasqui::shard {

// Whether the command is such a change, and its condition (log.SendKey.departed) holds.
[[nodiscard]] bool is_server_change(const Changer& by, const log::Send& command, const client::GroupChange& change);

// Stores the audit entry of an accepted change, so that the two commit together.
void store_server_audit_entry(const ShardView& view, const log::SendKey& key, Effects& effects);

}  // namespace chasqui::shard
