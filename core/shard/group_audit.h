// The audit entry of a group's deletion.
//
// `apply` writes it, so that every route to a deletion leaves exactly one entry. The group's shard does not know
// usernames, so the entry names its actor by ID, and a listing of the audit log looks the name up.
#pragma once

#include "core/shard/group_change.h"

namespace chasqui::shard {

// `by.group` is the group before its deletion. Does nothing below levels::deletion_audit.
void audit_group_deletion(const Changer& by, Effects& effects);

}  // namespace chasqui::shard
