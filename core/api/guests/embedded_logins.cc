// The routes by which an application creates and logs in its users (docs/decisions/0046-embedded-accounts.md).
//
// A record maps the application's ID of a user to the account. For an account in cell 0, the handle is chosen so that
// both are on one shard, and one transaction creates both. For an account in another cell, the record is written first
// and decides the user ID. Every later login then tries to create that account.
#include <string>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/api/access_log.h"
#include "core/api/accounts/display_names.h"
#include "core/api/chat/external_groups.h"
#include "core/api/commit.h"
#include "core/api/entry_points.h"
#include "core/api/guests/applications.h"
#include "core/api/handlers.h"
#include "core/api/handles.h"
#include "core/api/issuers.h"
#include "core/api/rows.h"
#include "core/api/users.h"
#include "core/base/check.h"
#include "core/base/digest.h"
#include "core/gateway/profile_content.h"
#include "core/shard/access.h"
#include "core/shard/embedded.h"

namespace chasqui::api {
namespace {

// A random handle reveals nothing about the application's user, and nobody can register it in advance.
std::string new_embedded_handle(Call& call, ShardId home) {
  for (;;) {
    std::string handle = std::string(shard::embedded_handle_prefix) + absl::BytesToHexString(call.random().bytes(8));
    if (shard_of_handle(handle, call.shards()) == home) return handle;
  }
}

Query embedded_creation(Call& call, UserId user, const std::string& handle, const std::string& name) {
  AccountEdit edit(call, user);
  edit->mutable_create()->set_handle(handle);
  edit->mutable_create()->set_name(name);
  edit->mutable_create()->mutable_security()->set_application(call.caller.id.value());
  add_access_entry(call, edit.query, "account.register", handle, "embedded");
  return std::move(edit.query);
}

// Points the record `key` at a new user, unless its value is no longer `stored`.
Task<> replace_embedded_record(Call& call, const std::string& key, const std::string& stored, const std::string& name) {
  const ShardId home = shard_of_key(key);
  const std::string handle = new_embedded_handle(call, home);
  const UserId user = co_await new_user_id(call, cell_for_new_account(call), handle);
  Query query = is_in_first_cell(user, call.shards()) ? embedded_creation(call, user, handle, name) : Query(home);
  CHASQUI_ASSERT(query.shard == home, "in cell 0, one transaction creates the account and its record");
  records::Record record;
  record.set_user(user.value());
  add_write(query, key, record.SerializeAsString(), &stored);
  co_await try_commit(call, std::move(query));
}

// For a user outside cell 0 whom a record names. The ID of the result is 0 if the account can never be created.
Task<StoredAccount> complete_embedded(Call& call, const std::string& hash, UserId user, const std::string& name) {
  const std::string digest = secret_hash(hash + shard::big_endian_64(user.value()));
  const std::string handle = std::string(shard::embedded_handle_prefix) + absl::BytesToHexString(digest.substr(0, 8));
  const UserId rival = co_await claim_handle(call, handle, user);
  if (!rival) {
    const Result result = co_await call.try_ask(embedded_creation(call, user, handle, name));
    if (!result.ok() && result.code() != client::ALREADY_EXISTS) co_await call.fail(result.frame.error());
  }
  StoredAccount account = co_await find_account(call, user);
  co_return account;
}

Task<> charge_guest_sign_up(Call& call) {
  Query query(shard_of(call.caller.id, call.shards()));
  query.body.set_user(call.caller.id.value());
  query.body.mutable_quota();
  co_await call.ask(std::move(query));
}

// The record of a deleted account, or of one that a restore has lost, is replaced.
Task<StoredAccount> find_or_create_embedded(Call& call, const std::string& external_id, const std::string& name) {
  constexpr int creations_max = 3;
  const std::string hash = embedded_id_hash(call, external_id);
  const std::string key = shard::hashed_record_key(call.shards(), Table::Embedded, hash);
  for (int creations = 0;; ++creations) {
    const std::string stored = co_await get_row(call, key);
    const UserId user(decode<records::Record>(stored).user());
    if (user) {
      StoredAccount account = co_await find_account(call, user);
      if (account.id) co_return account;
    }
    if (!is_in_first_cell(user, call.shards())) {
      StoredAccount account = co_await complete_embedded(call, hash, user, name);
      if (account.id) co_return account;
    }
    if (creations == creations_max) co_await call.fail(client::UNAVAILABLE, "the account was not created: try again");
    if (creations == 0 && shard::is_confined(call.caller.row)) co_await charge_guest_sign_up(call);
    co_await replace_embedded_record(call, key, stored, name);
  }
}

}  // namespace

Task<> save_guest(Call& call, const SaveGuestRequest& request, Account& response) {
  const absl::StatusOr<std::string> name = fit_display_name(request.name());
  if (!name.ok()) co_await call.fail(name.status());
  client::ClientFrame frame;
  client::SetProfile& profile = *frame.mutable_set_profile();
  if (request.has_picture() && !absl::Base64Unescape(request.picture(), profile.mutable_picture()))
    co_await call.invalid("picture must be Base64, without a prefix such as data:");
  const absl::Status is_valid_picture = gateway::tidy_profile(profile);
  if (!is_valid_picture.ok()) co_await call.fail(is_valid_picture);

  StoredAccount account = co_await find_or_create_embedded(call, request.external_id(), *name);
  // An application may repeat this request for each page view, so an unchanged user is not written.
  const std::string hash = profile.picture().empty() ? "" : std::string(view(blake2b_256(profile.picture())));
  if (hash == account.row.picture_hash()) profile.clear_picture();
  if (request.has_name() && *name != account.row.name()) profile.set_name(*name);
  if (profile.has_name() || profile.has_picture()) {
    Query query = frame_query(call, shard_of(account.id, call.shards()), frame);
    query.body.set_user(account.id.value());
    co_await call.ask(std::move(query));
    if (profile.has_name()) account.row.set_name(*name);
  }
  describe_account(account, response);
}

Task<> log_in_embedded(Call& call, const EmbeddedLoginRequest& request, EmbeddedLogin& response) {
  CHASQUI_ASSERT(call.is_bot() && shard::has_scope(call.token, shard::embed_scope), "an application is a bot");
  const absl::StatusOr<std::string> name = fit_display_name(request.name());
  if (!name.ok()) co_await call.fail(name.status());
  if (request.push_after_expiry_s() != 0) co_await require_application_level(call);
  const StoredAccount account = co_await find_or_create_embedded(call, request.external_id(), *name);
  if (account.row.security().is_suspended_by_application()) {
    co_await call.fail(shard::refused_for(client::ErrorDetails::SUSPENDED, client::PERMISSION_DENIED,
                                          "this application has suspended the user: restore the user first"));
  }
  if (account.row.security().is_suspended()) co_await call.fail(shard::account_suspended());
  if (request.has_name() && *name != account.row.name()) {
    AccountEdit renaming(call, account.id);
    renaming->set_set_name(*name);
    co_await call.ask(renaming.query);
  }

  const std::string secret = call.random().bytes(bounds::secret_bytes);
  Query query(shard_of(account.id, call.shards()));
  log::AddDevice& add = *query.body.mutable_command()->mutable_add_device();
  add.set_user(account.id.value());
  add.set_device_name(call.caller.row.handle());
  add.set_secret_hash(secret_hash(secret));
  *add.mutable_embedded()->mutable_issuer() = caller_as_issuer(call);
  add.mutable_embedded()->set_lasts_s(request.expires_in_s());
  add.mutable_embedded()->set_push_after_expiry_s(request.push_after_expiry_s());
  add_access_entry(call, query, "login.embedded", account.row.handle());
  const Result added = co_await call.ask(std::move(query));

  const std::uint64_t age_s_max = call.policy().max_login_age_s;
  response.set_user(account.id.value());
  response.set_handle(account.row.handle());
  response.set_token(absl::StrCat(account.id.value(), ".", added.device.value(), ".", absl::BytesToHexString(secret)));
  response.set_expires_in_s(request.expires_in_s());
  if (age_s_max != 0 && age_s_max < request.expires_in_s())
    response.set_expires_in_s(static_cast<std::uint32_t>(age_s_max));
}

}  // namespace chasqui::api
