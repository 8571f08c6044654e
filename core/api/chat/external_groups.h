// Finds a group by its creator's own ID of it (docs/decisions/0079-applications-name-their-groups.md).
#pragma once

#include <string>

#include "core/api/call.h"
#include "proto/state.pb.h"

namespace chasqui::api {

struct ExternalGroup {
  [[nodiscard]] bool exists() const { return !row.members().empty(); }  // A deleted group does not.

  ConversationId id;
  state::Group row;
};

// Fails the call until no node can run that would ignore an external ID or custom data.
Task<> require_application_level(Call& call);

// The caller's group with this ID. If that does not exist, the result has the ID with which to create it.
Task<ExternalGroup> find_external_group(Call& call, const std::string& external_id);

}  // namespace chasqui::api
