// The changes that the server itself makes to groups (docs/operating/groups.md).
#pragma once

#include <string>

#include "sim/spec/step.h"

namespace chasqui::sim::spec {

void change_as_server(State& state, const ConversationId& id, const client::GroupChange& change);
[[nodiscard]] client::GroupChange removal_of(UserId user);
[[nodiscard]] client::GroupChange handover_to(UserId user);
// Stops unless the group has members.
[[nodiscard]] ConversationId existing_group(Step& step, const std::string& name);

// Returns the new owner, or null if the owner stays. The caller records the audit entry.
const Account* replace_suspended_owner(State& state, const ConversationId& id);
// Returns whether the user is a member afterwards.
bool join_automatically(State& state, const Account& user, const ConversationId& id);
void join_default_groups(State& state, const Account& user);
void follow_claim(State& state, Account& user, const std::string& value);
void follow_scim_members(State& state, const ConversationId& id, const std::set<UserId>& wanted);
void drop_from_scim_groups(Step& step, const Account& user);
// Follows a suspension, its end, or a deletion.
void review_groups(State& state, const Account& user);

}  // namespace chasqui::sim::spec
