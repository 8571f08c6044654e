// The tasks that a node starts.
#pragma once

#include <string>

#include "core/api/call.h"

namespace chasqui::api {

// Authorizes `call.input`, runs its handler and sets `call.response`.
Task<> serve(Call& call);

// Creates the account of the RegisterRequest in `call.input` without a password, for the admin socket.
Task<> provision(Call& call);

// Adds the notes that logs and metrics need about a finished request to an account route.
void note_account_request(const ApiCall& request, const ApiAnswer& answer, Outputs& out);

// The background jobs of a shard's leader. They keep their progress in replicated state or can start over, so a job can
// be cancelled whenever it is suspended.
Task<> find_pending_work(Call& call, ShardId shard);
Task<> do_pending_work(Call& call, UserId user);
Task<> find_group_work(Call& call, ShardId shard);
Task<> do_group_work(Call& call, UserId user);
Task<> remove_expired_records(Call& call, ShardId shard);
Task<> build_name_index(Call& call, ShardId shard);
Task<> enforce_retention(Call& call, ShardId shard);
Task<> flag_leavers(Call& call, ShardId shard);
Task<> find_due_pushes(Call& call, ShardId shard);
Task<> deliver_pushes(Call& call, UserId user, DeviceId device);

// A node's job that writes the failed logins in `call.context` to the access log. It ends when none is left.
Task<> write_failed_logins(Call& call);

}  // namespace chasqui::api
