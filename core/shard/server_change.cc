#include "core/shard/server_change.h"

#include <string>
#include <utility>

#include "core/base/check.h"
#include "core/base/levels.h"
#include "core/shard/group.h"
#include "core/shard/group_grants.h"
#include "core/shard/records.h"

namespace chasqui::shard {

bool is_server_change(const Changer& by, const log::Send& command, const client::GroupChange& change) {
  if (by.user != server_user || !command.has_key() || by.view.level() < levels::organizations) return false;
  if (by.group == nullptr || by.group->members().empty()) return false;
  const UserId departed(command.key().departed());
  if (change.has_add()) return command.not_added().empty();  // the server invites nobody
  if (change.has_set_role())
    return change.set_role().role() == client::OWNER && (!departed || owner_of(*by.group) == departed);
  if (change.has_remove() && departed) {
    const state::GroupInvitation* invitation = find_invitation(*by.group, UserId(change.remove().user()));
    if (invitation == nullptr || UserId(invitation->by()) != departed) return false;
  }
  return (change.has_remove() && !change.remove().ban()) || change.has_revoke_link();
}

void store_server_audit_entry(const ShardView& view, const log::SendKey& key, Effects& effects) {
  CHASQUI_ASSERT(view.level() >= levels::organizations, "an older replica would not store the entry");
  records::Record record;
  if (!record.ParseFromString(key.audit_entry()) || !record.has_audit()) return;
  std::string audit_key = record_key(view.shard(), Table::Audit, key.id());
  if (view.record(audit_key) == nullptr) effects.put(std::move(audit_key), key.audit_entry());
}

}  // namespace chasqui::shard
