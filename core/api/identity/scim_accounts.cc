#include "core/api/identity/scim_accounts.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/api/accounts/display_names.h"
#include "core/api/commit.h"
#include "core/api/entry_points.h"
#include "core/api/handlers.h"
#include "core/api/handles.h"
#include "core/api/issuers.h"
#include "core/base/check.h"
#include "core/base/levels.h"
#include "core/shard/scim.h"

namespace chasqui::api {
namespace {

// No input of an identity's hash begins with two NULs.
std::string scim_hash(char attribute, UserId bot, const std::string& value) {
  return secret_hash(std::string(2, '\0') + attribute + shard::big_endian_64(bot.value()) + value);
}

std::vector<std::string> scim_hashes(const state::Scim& scim) {
  std::vector<std::string> hashes;
  if (!scim.user_name().empty()) hashes.push_back(user_name_hash(UserId(scim.bot()), scim.user_name()));
  if (!scim.external_id().empty()) hashes.push_back(external_id_hash(UserId(scim.bot()), scim.external_id()));
  return hashes;
}

// The attributes in the form in which single sign-on suggests a handle and a display name.
ExternalResponse scim_as_claims(const state::Scim& scim) {
  ExternalResponse claims;
  claims.set_username(scim.user_name());
  claims.set_email(scim.email());
  claims.set_name(scim_person_name(scim));
  return claims;
}

Task<> refuse_taken_scim_value(Call& call, const IdentityLookup& lookup, const state::Scim& wanted) {
  const bool is_name = lookup.identity == user_name_hash(UserId(wanted.bot()), wanted.user_name());
  const bool has_left = is_name && lookup.holder.account.row.security().scim().is_inactive();
  const std::string fix =
      has_left ? ": if this is a successor, an administrator must run `chasqui admin user release-scim-name " +
                     lookup.holder.account.row.handle() + "`"
               : ": update that user, or choose another value";
  const std::string message =
      absl::StrCat(lookup.holder.account.row.handle(), " already has the ", is_name ? "userName " : "externalId ",
                   is_name ? wanted.user_name() : wanted.external_id(), fix);
  co_await call.fail(client::ALREADY_EXISTS, message);
}

// The records of all values that a new account needs. None of them is taken.
Task<std::vector<IdentityLookup>> look_up_new_account(Call& call, const state::Scim& wanted,
                                                      const std::string& identity) {
  const std::vector<std::string> hashes = scim_hashes(wanted);
  std::vector<IdentityLookup> lookups;
  for (const std::string& hash : hashes) {
    IdentityLookup lookup = co_await look_up_identity(call, hash);
    if (has_scim_hash(lookup.holder.account, hash)) co_await refuse_taken_scim_value(call, lookup, wanted);
    lookups.push_back(std::move(lookup));
  }
  if (identity.empty()) co_return lookups;
  IdentityLookup lookup = co_await look_up_identity(call, identity);
  if (lookup.is_linked()) {
    const std::string message = absl::StrCat("the identity ", wanted.external_id(), " already logs in to the account ",
                                             lookup.holder.account.row.handle(),
                                             ": an administrator must assign that account to this SCIM client");
    co_await call.fail(client::ALREADY_EXISTS, message);
  }
  lookups.push_back(std::move(lookup));
  co_return lookups;
}

}  // namespace

Task<> require_scim_level(Call& call, std::uint32_t level) {
  const bool is_known = call.context.level >= level;
  if (!is_known) co_await call.fail(client::UNAVAILABLE, shard::no_administration_yet);
}

Task<StoredAccount> resolve_scim_client(Call& call, const std::string& name) {
  StoredAccount bot = co_await resolve_user(call, name);
  if (!bot.row.security().is_bot())
    co_await call.fail(client::FAILED_PRECONDITION, bot.row.handle() + " is not a bot: name the SCIM client's bot");
  co_return bot;
}

state::Scim scim_attributes_in(state::Scim scim) {
  scim.clear_modified_ms();
  scim.clear_owns_suspension();
  scim.clear_leaver();
  scim.clear_was_never_active();
  scim.clear_returned_ms();
  scim.clear_waiting();
  scim.clear_is_creation();
  scim.clear_earlier();
  scim.clear_first_request();
  return scim;
}

std::string scim_person_name(const state::Scim& scim) {
  if (!scim.display_name().empty()) return scim.display_name();
  if (!scim.formatted_name().empty()) return scim.formatted_name();
  return std::string(absl::StripAsciiWhitespace(absl::StrCat(scim.given_name(), " ", scim.family_name())));
}

std::string user_name_hash(UserId bot, const std::string& user_name) {
  return scim_hash('u', bot, absl::AsciiStrToLower(user_name));
}

std::string external_id_hash(UserId bot, const std::string& external_id) {
  return scim_hash('e', bot, external_id);
}

bool has_scim_hash(const StoredAccount& account, const std::string& hash) {
  return std::ranges::count(scim_hashes(account.row.security().scim()), hash) > 0;
}

Task<SignOn> find_by_scim_hash(Call& call, const std::string& hash) {
  IdentityLookup lookup = co_await look_up_identity(call, hash);
  if (!has_scim_hash(lookup.holder.account, hash)) co_return SignOn();
  co_return std::move(lookup.holder);
}

Task<bool> try_change_scim(Call& call, const SignOn& own, const state::Scim& wanted, const char* action,
                           const std::string& note) {
  CHASQUI_ASSERT(own.account.id, "only an existing account is changed");
  const state::Scim& stored = own.account.row.security().scim();
  state::Scim compared = wanted;
  compared.set_is_creation(stored.is_creation());
  if (!stored.has_leaver()) compared.clear_leaver();  // Without another change, the stored attributes say the same.
  if (compared.SerializeAsString() == stored.SerializeAsString()) co_return true;
  const std::vector<std::string> hashes = scim_hashes(wanted);
  for (const std::string& hash : hashes) {
    if (has_scim_hash(own.account, hash)) continue;
    const IdentityLookup lookup = co_await look_up_identity(call, hash);
    if (has_scim_hash(lookup.holder.account, hash)) {
      if (lookup.holder.user == own.user) co_return false;
      co_await refuse_taken_scim_value(call, lookup, wanted);
    }
    const bool is_reserved = co_await reserve_identity(call, lookup, own.user, own.account.row.handle());
    if (!is_reserved) co_return false;
  }
  AccountEdit edit(call, own.account, action, (wanted.bot() != 0 ? wanted : stored).external_id() + note);
  log::AccountChange::SetScim& change = *edit->mutable_set_scim();
  *change.mutable_scim() = wanted;
  change.mutable_scim()->set_modified_ms(call.now().wall.ms);
  // As with single sign-on, a correction lasts until the provider sends another name.
  const std::string name = provider_name_in(scim_as_claims(wanted));
  if (!name.empty() && name != provider_name_in(scim_as_claims(stored))) change.set_name(name);
  add_sign_on_write(call, edit.query, own);
  const bool is_changed = co_await try_commit(call, edit.query);
  co_return is_changed;
}

Task<ScimCreation> try_create_scim(Call& call, const state::Scim& wanted) {
  CHASQUI_ASSERT(wanted.bot() != 0 && !wanted.user_name().empty(), "a new account has an owner and a userName");
  const std::string identity = call.policy().sso_issuer.empty() ? "" : identity_of(call, wanted.external_id());
  const std::vector<IdentityLookup> lookups = co_await look_up_new_account(call, wanted, identity);
  const ExternalResponse claims = scim_as_claims(wanted);
  // Requests for one userName continue the same reservation, so that they do not keep cancelling each other.
  SignOn own = lookups.front().holder;
  std::string handle = lookups.front().handle;
  if (!lookups.front().awaits_account) {
    std::string suggested = co_await free_handle(call, claims);
    handle = std::move(suggested);
    own = SignOn();
    const UserId user = co_await new_user_id(call, cell_for_new_account(call), handle);
    own.user = user;
  }
  ScimCreation creation;
  for (const IdentityLookup& lookup : lookups) {
    if (lookup.awaits_account && lookup.holder.user == own.user) continue;
    const bool is_reserved = co_await reserve_identity(call, lookup, own.user, handle);
    if (!is_reserved) co_return creation;
  }
  const UserId rival = co_await claim_handle(call, handle, own.user);
  if (rival) co_return creation;
  StoredAccount account;
  account.id = own.user;
  account.row.set_handle(handle);
  AccountEdit edit(call, account, "scim.create", wanted.external_id());
  edit->mutable_create()->set_handle(handle);
  edit->mutable_create()->set_name(provider_name_in(claims));
  state::Security& security = *edit->mutable_create()->mutable_security();
  security.set_identity(identity);
  security.set_is_suspended(wanted.is_inactive());
  *security.mutable_scim() = wanted;
  security.mutable_scim()->set_owns_suspension(wanted.is_inactive());
  security.mutable_scim()->set_was_never_active(wanted.is_inactive() && call.context.level >= levels::scim_lifecycle);
  security.mutable_scim()->set_modified_ms(call.now().wall.ms);
  CHASQUI_ASSERT(shard::has_consistent_scim(security), "an inactive account begins suspended");
  if (!identity.empty()) index_account_grant(call, edit.query, own.user);
  add_sign_on_write(call, edit.query, own);
  const Result result = co_await commit(call, edit.query);
  if (!result.ok() && result.code() != client::ABORTED && result.code() != client::ALREADY_EXISTS)
    co_await call.fail(result.frame.error());
  creation.user = own.user;
  creation.is_done = result.ok();
  co_return creation;
}

Task<> link_external_id(Call& call, UserId user, const state::Scim& wanted) {
  const std::vector<std::string> hashes = scim_hashes(wanted);
  for (const std::string& hash : hashes) {
    const SignOn holder = co_await find_by_scim_hash(call, hash);
    if (!holder.user || holder.user == user) continue;
    const char* attribute = hash == hashes.back() ? "externalId" : "userName";
    co_await call.fail(client::ALREADY_EXISTS, absl::StrCat(holder.account.row.handle(), " already has this ",
                                                            attribute, ": unassign that account first"));
  }
  if (call.policy().sso_issuer.empty()) co_return;
  LinkIdentityRequest link;
  link.set_user(absl::StrCat("id:", user.value()));
  link.set_subject(wanted.external_id());
  Empty ignored;
  co_await link_identity(call, link, ignored);
}

Task<> give_up_scim_change(Call& call) {
  co_await call.fail(client::ABORTED, "other requests keep changing this user: try again");
}

ScimReturn describe_scim_return(const state::Scim& request) {
  ScimReturn shown;
  shown.set_name(scim_person_name(request));
  shown.set_user_name(request.user_name());
  shown.set_external_id(request.external_id());
  shown.set_id(absl::BytesToHexString(secret_hash(shown.SerializeAsString()).substr(0, 8)));
  return shown;
}

void describe_scim_assignment(const StoredAccount& account, ScimAssignment& out) {
  const state::Scim& scim = account.row.security().scim();
  out.mutable_bot()->set_id(scim.bot());
  if (!scim.user_name().empty()) out.set_user_name(scim.user_name());
  if (!scim.external_id().empty()) out.set_external_id(scim.external_id());
  out.set_is_active(!scim.is_inactive());
  if (!scim.has_waiting()) return;
  *out.mutable_waiting() = describe_scim_return(scim.waiting());
  for (const state::Scim& request : scim.waiting().earlier())
    *out.add_earlier_waiting() = describe_scim_return(request);
}

}  // namespace chasqui::api
