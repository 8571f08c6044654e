// How administrators and background jobs read and change groups of which they are not members.
#pragma once

#include <cstdint>
#include <string>

#include "core/api/call.h"
#include "proto/client.pb.h"
#include "proto/records.pb.h"
#include "proto/state.pb.h"

namespace chasqui::api {

struct ManagedGroupRow {
  [[nodiscard]] bool exists() const { return !row.members().empty(); }  // a deleted group does not
  [[nodiscard]] bool has_room_for(std::uint64_t more) const;

  ConversationId id;
  state::Group row;
};

// Fails the call with UNAVAILABLE during an upgrade from a version that cannot apply the server's changes.
Task<> require_group_management(Call& call);

Task<ManagedGroupRow> read_managed_group(Call& call, ConversationId id);
// `name` is a group's ID as the user has typed it. Fails the call unless the group exists.
Task<ManagedGroupRow> resolve_managed_group(Call& call, const std::string& name);

// A change whose sender is `server_user` (core/shard/server_change.h), and its audit entry.
struct ServerChange {
  client::GroupChange change;
  const char* action = "";
  std::string detail;
  UserId departed;  // see log.SendKey.departed
};
// The caller has checked the change against the group's row. If the group refuses it all the same, the call fails with
// ABORTED. No rate limit applies.
Task<> commit_server_change(Call& call, ConversationId group, const ServerChange& wanted);

// Passes the group to the first member in the order of succession who may inherit it, or else to the member
// `last_heir`. Returns false if there is neither.
Task<bool> replace_owner(Call& call, const ManagedGroupRow& group, const std::string& reason, UserId last_heir = {});
// Does that if the owner is suspended. A deleted owner's group passes on when that user leaves it.
Task<> replace_suspended_owner(Call& call, ConversationId id);

Task<records::GroupRules> read_group_rules(Call& call);

}  // namespace chasqui::api
