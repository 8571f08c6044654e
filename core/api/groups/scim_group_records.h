// The groups of SCIM clients (docs/decisions/0063-scim-groups.md).
//
// A request changes only a record of what the client wants. The same transaction updates the index of display names,
// and queues the job that makes the conversation follow. core/shard/group_work.h has the keys.
#pragma once

#include <string>
#include <vector>

#include "core/api/groups/managed_groups.h"
#include "core/api/rows.h"

namespace chasqui::api {

struct StoredScimGroup {
  [[nodiscard]] UserId client() const { return group.is_deleted() ? UserId() : UserId(group.bot()); }  // 0: none

  ConversationId id;
  std::string stored;  // empty if there is no record
  records::ScimGroup group;
};

Task<StoredScimGroup> read_scim_group(Call& call, ConversationId id);
Task<StoredScimGroup> find_scim_group(Call& call, UserId bot, const std::string& display_name);

// Reads the groups of one client, a page at a time.
class ScimGroupScan {
 public:
  explicit ScimGroupScan(UserId bot);

  [[nodiscard]] bool is_done() const { return scan_.is_done(); }
  Task<std::vector<StoredScimGroup>> next(Call& call);

 private:
  UserId bot_;
  Scan scan_;
};

// Whether the job has yet to create the conversation.
[[nodiscard]] bool awaits_creation(const StoredScimGroup& known, const ManagedGroupRow& conversation);
// False once the conversation's owner has deleted it. The client then no longer sees the group.
Task<bool> is_visible_scim_group(Call& call, UserId bot, const StoredScimGroup& known);

// Returns false if another request came first. Fails the call with ALREADY_EXISTS if the display name is taken.
Task<bool> try_store_scim_group(Call& call, const StoredScimGroup& known, records::ScimGroup wanted,
                                const char* action);
// Returns false if the conversation has not followed within ten seconds. It never fails the call.
Task<bool> await_scim_group(Call& call, ConversationId id);
// Call it before each attempt to store a group. It fails the call after too many.
Task<> pace_scim_attempt(Call& call, int round);

// A provider expects that a deleted user is in none of its groups.
Task<> drop_from_scim_groups(Call& call, UserId bot, UserId user);

}  // namespace chasqui::api
