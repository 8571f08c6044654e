// The changes of a group that depend on whether accounts are suspended, deleted or bots.
//
// A group's shard does not know that, so its leader asks the shards of those accounts before it proposes the change
// (sends.h), and writes the result into the command. This begins with feature level 12.
//
//   An owner leaves          Members who cannot manage a group inherit it only if nobody else remains.
//   An owner names another   The new owner must be neither suspended nor deleted.
//   Someone is added         The account must not be deleted.
//   Someone joins            The issuer of the link or invitation must be neither suspended nor deleted.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "core/base/ids.h"
#include "core/shard/apply.h"
#include "proto/log.pb.h"
#include "proto/peer.pb.h"

namespace chasqui {

// Returns no users if the send is none of these changes.
[[nodiscard]] std::vector<UserId> accounts_to_check(shard::Machine& machine, const log::Send& send);

// `answers` are about those users. Returns a reason if the caller must reject the send with it.
[[nodiscard]] std::string note_checked_accounts(const std::map<UserId, peer::GateAnswer>& answers, log::Send& send);

// `answers` are about the users that a change adds. Returns a reason if the caller must reject the change.
[[nodiscard]] std::string fault_of_addition(const std::map<UserId, peer::GateAnswer>& answers);

}  // namespace chasqui
