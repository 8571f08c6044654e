// The mode of an application, and the routes by which an application manages its own users.
#include "core/api/guests/applications.h"

#include <algorithm>

#include "core/api/accounts/display_names.h"
#include "core/api/groups/leavers.h"
#include "core/api/handlers.h"
#include "core/api/rows.h"
#include "core/api/users.h"
#include "core/base/levels.h"
#include "core/shard/access.h"

namespace chasqui::api {
namespace {

constexpr char no_such_guest[] = "this application has no such user: create it with PUT /v1/embedded/users";

// The response is the same for a user who does not exist and for one who belongs to somebody else.
Task<> conceal_missing_user(Call& call, client::Error failure) {
  if (failure.code() == client::NOT_FOUND) co_await call.fail(client::NOT_FOUND, no_such_guest);
  co_await call.fail(failure);
}

Task<StoredAccount> resolve_own_guest(Call& call, const std::string& name) {
  call.recovery = conceal_missing_user;
  StoredAccount guest = co_await resolve_user(call, name);
  if (UserId(guest.row.security().application()) != call.caller.id)
    co_await call.fail(client::NOT_FOUND, no_such_guest);
  co_return guest;
}

AccountEdit guest_edit(Call& call, const StoredAccount& guest, const char* action, const std::string& detail = {}) {
  AccountEdit edit(call, guest, action, detail);
  edit->set_by_application(true);
  return edit;
}

}  // namespace

Task<> require_guest_level(Call& call) {
  if (call.context.level < levels::guests) co_await call.fail(client::UNAVAILABLE, shard::no_administration_yet);
}

std::string embedded_id_hash(const Call& call, const std::string& external_id) {
  return secret_hash(shard::big_endian_64(call.caller.id.value()) + external_id);
}

Task<state::ApplicationMode> mode_for_embed_token(Call& call, const StoredAccount& bot, bool wants_confinement) {
  if (call.policy().confine_applications && bot.row.security().application_mode() == state::MODE_UNSET) {
    const DeviceMap tokens = co_await get_devices(call, bot);  // An older version has stored no mode.
    const auto embeds = [](const auto& token) { return shard::has_scope(token.second, shard::embed_scope); };
    wants_confinement = wants_confinement || std::ranges::none_of(tokens, embeds);
  }
  if (!wants_confinement) co_return call.context.level < levels::guests ? state::MODE_UNSET : state::MODE_OPEN;
  co_await require_guest_level(call);
  co_return state::MODE_CONFINED;
}

Task<> set_confinement(Call& call, const ConfinementRequest& request, Empty&) {
  co_await require_guest_level(call);
  const StoredAccount bot = co_await resolve_user(call, request.user());
  AccountEdit edit(call, bot, "bot.confinement", request.is_confined() ? "confined" : "open");
  edit->set_set_confined(request.is_confined());
  co_await call.ask(edit.query);
}

Task<> find_guest(Call& call, const FindGuestRequest& request, Account& response) {
  const std::string hash = embedded_id_hash(call, request.external_id());
  const std::string stored = co_await get_row(call, shard::hashed_record_key(call.shards(), Table::Embedded, hash));
  if (stored.empty()) co_await call.fail(client::NOT_FOUND, no_such_guest);
  const StoredAccount guest = co_await find_account(call, UserId(decode<records::Record>(stored).user()));
  if (!guest.id) co_await call.fail(client::NOT_FOUND, no_such_guest);
  describe_account(guest, response);
}

Task<> rename_guest(Call& call, const RenameGuestRequest& request, Empty&) {
  const absl::StatusOr<std::string> name = fit_display_name(request.name());
  if (!name.ok()) co_await call.fail(name.status());
  const StoredAccount guest = co_await resolve_own_guest(call, request.user());
  AccountEdit edit = guest_edit(call, guest, "user.name", *name);
  edit->set_set_name(*name);
  co_await call.ask(edit.query);
}

Task<> suspend_guest(Call& call, const SuspendRequest& request, Empty&) {
  const StoredAccount guest = co_await resolve_own_guest(call, request.user());
  AccountEdit edit = guest_edit(call, guest, "user.suspend", request.reason());
  edit->set_set_suspended(true);
  co_await call.ask(edit.query);
  co_await await_leaver_flags(call, guest.id);
}

Task<> restore_guest(Call& call, const UserRequest& request, Empty&) {
  const StoredAccount guest = co_await resolve_own_guest(call, request.user());
  AccountEdit edit = guest_edit(call, guest, "user.restore");
  edit->set_set_suspended(false);
  co_await call.ask(edit.query);
}

Task<> log_out_guest(Call& call, const UserRequest& request, Empty&) {
  const StoredAccount guest = co_await resolve_own_guest(call, request.user());
  AccountEdit edit = guest_edit(call, guest, "device.revoke", "all logins");
  edit->set_revoke_all(true);
  co_await call.ask(edit.query);
}

Task<> delete_guest(Call& call, const UserRequest& request, Empty&) {
  const StoredAccount guest = co_await resolve_own_guest(call, request.user());
  AccountEdit edit = guest_edit(call, guest, "user.delete");
  edit->set_delete_account(true);
  co_await call.ask(edit.query);
  co_await await_leaver_flags(call, guest.id);
}

}  // namespace chasqui::api
