// The route by which an application logs in its own users (docs/decisions/0046-embedded-accounts.md).
//
// A record maps the application's ID of a user to the account. The account's handle is drawn so that both are on one
// shard, and one transaction creates both.
#include <string>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/api/access_log.h"
#include "core/api/entry_points.h"
#include "core/api/handlers.h"
#include "core/api/issuers.h"
#include "core/api/rows.h"
#include "core/api/users.h"
#include "core/base/check.h"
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

// Fails with ABORTED unless the record `key` still has the value `stored`.
Query embedded_creation(Call& call, const std::string& key, const std::string& stored, const std::string& name) {
  const std::string handle = new_embedded_handle(call, keys::shard_of(key).value_or(ShardId()));
  AccountEdit edit(call, new_user_id(call.random(), handle, call.shards()));
  CHASQUI_ASSERT(keys::shard_of(key) == edit.query.shard, "one transaction creates the account and its record");
  edit->mutable_create()->set_handle(handle);
  edit->mutable_create()->set_name(name);
  edit->mutable_create()->mutable_security()->set_application(call.caller.id.value());
  records::Record record;
  record.set_user(edit->user());
  add_write(edit.query, key, record.SerializeAsString(), &stored);
  add_access_entry(call, edit.query, "account.register", handle, "embedded");
  return std::move(edit.query);
}

// The record of a deleted account, or of one that a restore has lost, is replaced.
Task<StoredAccount> find_or_create_embedded(Call& call, const std::string& external_id, const std::string& name) {
  constexpr int creations_max = 3;
  const std::string hash = secret_hash(shard::big_endian_64(call.caller.id.value()) + external_id);
  const std::string key = shard::hashed_record_key(call.shards(), Table::Embedded, hash);
  for (int creations = 0;; ++creations) {
    const std::string stored = co_await get_row(call, key);
    if (!stored.empty()) {
      StoredAccount account = co_await find_account(call, UserId(decode<records::Record>(stored).user()));
      if (account.id) co_return account;
    }
    if (creations == creations_max) co_await call.fail(client::UNAVAILABLE, "the account was not created: try again");
    const Result result = co_await call.try_ask(embedded_creation(call, key, stored, name));
    if (!result.ok() && result.code() != client::ABORTED) co_await call.fail(result.frame.error());
  }
}

}  // namespace

Task<> log_in_embedded(Call& call, const EmbeddedLoginRequest& request, EmbeddedLogin& response) {
  CHASQUI_ASSERT(call.is_bot() && shard::has_scope(call.token, shard::embed_scope), "an application is a bot");
  client::SetProfile profile;
  profile.set_name(request.name());
  const absl::Status name_status = gateway::tidy_profile(profile);
  if (!name_status.ok()) co_await call.fail(name_status);
  const StoredAccount account = co_await find_or_create_embedded(call, request.external_id(), profile.name());
  if (account.row.security().is_suspended()) co_await call.fail(shard::account_suspended());
  if (request.has_name() && profile.name() != account.row.name()) {
    AccountEdit renaming(call, account.id);
    renaming->set_set_name(profile.name());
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
