// The tasks that a node starts.
#pragma once

#include <string>

#include "core/api/call.h"
#include "core/shard/jobs.h"

namespace chasqui::api {

// Authorizes `call.input`, runs its handler and sets `call.response`.
Task<> serve(Call& call);

// Creates the account of the RegisterRequest in `call.input` without a password, for the admin socket.
Task<> provision(Call& call);

// Adds the notes that logs and metrics need about a finished request to an account route.
void note_account_request(const ApiCall& request, const ApiAnswer& answer, Outputs& out);

// The coroutines of the jobs in core/shard/jobs.h, by scope.
using ShardJob = Task<>(Call& call, ShardId shard);
using UserJob = Task<>(Call& call, UserId user);
using DeviceJob = Task<>(Call& call, UserId user, DeviceId device);
#define CHASQUI_JOB(name, scope, coroutine, ...) scope##Job coroutine;
CHASQUI_JOBS(CHASQUI_JOB)
#undef CHASQUI_JOB

// Runs one instance of a job. For a job of users, the key without a user starts an instance for each user in the queue.
Task<> run_job(Call& call, ShardId shard, shard::JobKey key);

// A node's job that writes the failed logins in `call.context` to the access log. It ends when none is left.
Task<> write_failed_logins(Call& call);

}  // namespace chasqui::api
