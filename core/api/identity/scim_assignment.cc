// The routes by which an administrator gives an existing account to a SCIM client, or takes it away.
#include "absl/strings/ascii.h"
#include "core/api/handlers.h"
#include "core/api/identity/scim_accounts.h"
#include "core/shard/scim.h"

namespace chasqui::api {
namespace {

Task<SignOn> read_assigned_account(Call& call, UserId user) {
  SignOn own = co_await read_sign_on(call, user);
  if (!own.account.id) co_await call.fail(client::NOT_FOUND, "that user has just been deleted");
  co_return own;
}

}  // namespace

Task<> assign_scim(Call& call, const AssignScimRequest& request, Empty&) {
  co_await require_scim_level(call);
  const std::string external_id(absl::StripAsciiWhitespace(request.external_id()));
  if (external_id.empty()) co_await call.invalid("external_id is empty: pass the person's ID at the provider");
  co_await check_size(call, "external_id", external_id, scim_attribute_bytes_max);
  const StoredAccount account = co_await resolve_user(call, request.user());
  const std::optional<shard::Refused> refused = shard::refuse_scim_account(account.row);
  if (refused) co_await call.fail(*refused);
  const StoredAccount bot = co_await resolve_scim_client(call, request.bot());
  const std::string hash = external_id_hash(bot.id, external_id);
  state::Scim wanted;
  wanted.set_bot(bot.id.value());
  wanted.set_external_id(external_id);
  co_await link_external_id(call, account.id, wanted);
  const std::string note = " of " + bot.row.handle();
  for (int round = 0; round < identity_rounds_max; ++round) {
    const SignOn own = co_await read_assigned_account(call, account.id);
    if (has_scim_hash(own.account, hash)) co_return;
    wanted.set_is_inactive(own.account.row.security().scim().is_inactive());  // an assignment reactivates nobody
    const bool is_assigned = co_await try_change_scim(call, own, wanted, "scim.assign", note);
    if (is_assigned) co_return;
  }
  co_await give_up_scim_change(call);
}

Task<> unassign_scim(Call& call, const UserRequest& request, Empty&) {
  const StoredAccount account = co_await resolve_user(call, request.user());
  const state::Scim none;
  for (int round = 0; round < identity_rounds_max; ++round) {
    const SignOn own = co_await read_assigned_account(call, account.id);
    const bool is_unassigned = co_await try_change_scim(call, own, none, "scim.unassign", "");
    if (is_unassigned) co_return;
  }
  co_await give_up_scim_change(call);
}

}  // namespace chasqui::api
