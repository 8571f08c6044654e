// The routes of the SCIM resource User (RFC 7644). A client sees only the accounts of its own bot.
#include <algorithm>
#include <optional>
#include <set>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "core/api/groups/scim_group_records.h"
#include "core/api/handlers.h"
#include "core/api/identity/scim_accounts.h"
#include "core/api/identity/scim_returns.h"
#include "core/base/check.h"

namespace chasqui::api {
namespace {

bool is_callers_scim_user(const Call& call, const StoredAccount& account) {
  const state::Scim& scim = account.row.security().scim();
  return UserId(scim.bot()) == call.caller.id && !scim.is_deleted();
}

Task<> refuse_unknown_scim_user(Call& call) {
  co_await call.fail(client::NOT_FOUND, "this SCIM client has no user with that id: find the user with a filter");
}

Task<UserId> parse_scim_id(Call& call, const std::string& id) {
  std::uint64_t number = 0;
  if (!absl::SimpleAtoi(id, &number) || !is_valid(UserId(number))) co_await refuse_unknown_scim_user(call);
  co_return UserId(number);
}

void describe_scim_user(const Call& call, const StoredAccount& account, ScimUser& out) {
  CHASQUI_ASSERT(is_callers_scim_user(call, account), "a SCIM client sees only its own accounts");
  const state::Scim& scim = account.row.security().scim();
  out.set_id(account.id.value());
  out.set_handle(account.row.handle());
  out.set_is_suspended(account.row.security().is_suspended());
  out.set_created_ms(account.row.created_ms());
  out.set_modified_ms(std::max(scim.modified_ms(), account.row.created_ms()));
  out.set_location(absl::StrCat(call.input.base_url, "/v1/scim/v2/Users/", account.id.value()));
  ScimAttributes& attributes = *out.mutable_attributes();
  attributes.set_user_name(scim.user_name().empty() ? account.row.handle() : scim.user_name());
  attributes.set_external_id(scim.external_id());
  attributes.set_display_name(scim.display_name());
  attributes.set_formatted_name(scim.formatted_name());
  attributes.set_given_name(scim.given_name());
  attributes.set_family_name(scim.family_name());
  attributes.set_email(scim.email());
  attributes.set_active(!scim.is_inactive());
}

Task<> read_scim_user(Call& call, UserId user, ScimUser& out) {
  const StoredAccount account = co_await find_account(call, user);
  if (!is_callers_scim_user(call, account)) co_await refuse_unknown_scim_user(call);
  describe_scim_user(call, account, out);
}

std::string scim_identifier(const std::string& sent) {
  return std::string(absl::StripAsciiWhitespace(sent));
}

Task<> check_scim_attributes(Call& call, const ScimAttributes& sent) {
  if (sent.has_user_name() && scim_identifier(sent.user_name()).empty())
    co_await call.invalid("userName is empty: every user needs one");
  co_await check_size(call, "userName", sent.user_name(), scim_attribute_bytes_max);
  co_await check_size(call, "externalId", sent.external_id(), scim_attribute_bytes_max);
  co_await check_size(call, "displayName", sent.display_name(), scim_attribute_bytes_max);
  co_await check_size(call, "name.formatted", sent.formatted_name(), scim_attribute_bytes_max);
  co_await check_size(call, "name.givenName", sent.given_name(), scim_attribute_bytes_max);
  co_await check_size(call, "name.familyName", sent.family_name(), scim_attribute_bytes_max);
  co_await check_size(call, "emails.value", sent.email(), scim_attribute_bytes_max);
}

state::Scim with_scim_attributes(state::Scim scim, const ScimAttributes& sent) {
  if (sent.has_user_name()) scim.set_user_name(scim_identifier(sent.user_name()));
  if (sent.has_external_id()) scim.set_external_id(scim_identifier(sent.external_id()));
  if (sent.has_display_name()) scim.set_display_name(sent.display_name());
  if (sent.has_formatted_name()) scim.set_formatted_name(sent.formatted_name());
  if (sent.has_given_name()) scim.set_given_name(sent.given_name());
  if (sent.has_family_name()) scim.set_family_name(sent.family_name());
  if (sent.has_email()) scim.set_email(sent.email());
  if (sent.has_active()) scim.set_is_inactive(!sent.active());
  return scim;
}

const char* scim_action(const state::Scim& stored, const state::Scim& wanted) {
  if (stored.is_inactive() == wanted.is_inactive()) return "scim.update";
  return wanted.is_inactive() ? "scim.deactivate" : "scim.reactivate";
}

bool has_same_scim_attributes(const StoredAccount& account, const state::Scim& wanted) {
  return scim_attributes_in(account.row.security().scim()).SerializeAsString() == wanted.SerializeAsString();
}

Task<bool> try_update_scim(Call& call, const SignOn& own, const state::Scim& wanted) {
  const state::Scim& stored = own.account.row.security().scim();
  CHASQUI_ASSERT(!needs_return_approval(call, stored, wanted),
                 "a client alone cannot give an account to another person");
  const state::Scim tracked = with_employment(call, stored, wanted);
  const bool is_changed = co_await try_change_scim(call, own, tracked, scim_action(stored, wanted), "");
  co_return is_changed;
}

// An account that was assigned to the client, or that the client has deactivated or deleted, is found by its externalId
// alone.
Task<UserId> provision_scim_user(Call& call, const state::Scim& wanted) {
  const std::string hash = wanted.external_id().empty() ? user_name_hash(call.caller.id, wanted.user_name())
                                                        : external_id_hash(call.caller.id, wanted.external_id());
  std::set<UserId> attempted;  // an attempt whose outcome is unknown may have succeeded
  for (int round = 0; round < identity_rounds_max; ++round) {
    const SignOn known = co_await find_by_scim_hash(call, hash);
    const state::Scim& stored = known.account.row.security().scim();
    const bool is_repeated = attempted.contains(known.user) || stored.is_creation();
    if (is_repeated && has_same_scim_attributes(known.account, wanted)) co_return known.user;
    const bool returns = stored.is_inactive() && !wanted.is_inactive() && !wanted.external_id().empty();
    if (returns && needs_return_approval(call, stored, wanted)) {
      state::Scim waiting = wanted;
      waiting.set_is_creation(true);
      co_await hold_scim_return(call, known, waiting);
    } else if (known.user && (returns || stored.user_name().empty())) {
      attempted.insert(known.user);
      const bool is_changed = co_await try_update_scim(call, known, wanted);
      if (is_changed) co_return known.user;
    } else {
      const ScimCreation creation = co_await try_create_scim(call, wanted);
      if (creation.is_done) co_return creation.user;
      if (creation.user) attempted.insert(creation.user);
    }
  }
  co_await give_up_scim_change(call);
  co_return UserId();
}

std::string hash_of_scim_condition(const Call& call, const ScimAttributes& condition) {
  return condition.has_user_name() ? user_name_hash(call.caller.id, scim_identifier(condition.user_name()))
                                   : external_id_hash(call.caller.id, scim_identifier(condition.external_id()));
}

Task<> find_scim_user(Call& call, const ScimListRequest& request, ScimUserPage& page) {
  std::uint64_t id = 0;
  const bool is_by_id = request.conditions().empty();
  if (is_by_id && (!absl::SimpleAtoi(request.terms(0).value(), &id) || !is_valid(UserId(id)))) co_return;
  const std::string hash = is_by_id ? "" : hash_of_scim_condition(call, request.conditions(0));
  Task<SignOn> lookup = is_by_id ? read_sign_on(call, UserId(id)) : find_by_scim_hash(call, hash);
  const SignOn found = co_await lookup;
  const auto matches = [&](const ScimTerm& term) {
    return term.attribute() == ScimTerm::ID && term.value() == absl::StrCat(found.user.value());
  };
  if (!std::ranges::all_of(request.terms(), matches)) co_return;
  const auto holds = [&](const ScimAttributes& condition) {
    return has_scim_hash(found.account, hash_of_scim_condition(call, condition));
  };
  if (!is_callers_scim_user(call, found.account) || !std::ranges::all_of(request.conditions(), holds)) co_return;
  page.set_total(1);
  if (page.start_index() == 1 && request.count() > 0) describe_scim_user(call, found.account, *page.add_items());
}

// SCIM pages by position and reports the total, so each request reads the client's whole index, but only the accounts
// of one page.
Task<> page_scim_users(Call& call, const ScimListRequest& request, ScimUserPage& page) {
  constexpr std::uint32_t batch_rows = 4'096;
  const std::string prefix = shard::provisioned_key(ShardId(), call.caller.id, "");
  const std::uint32_t count = std::min(request.count(), scim_page_max);
  Listing wanted;
  const NameRange all;
  std::optional<std::string> start = std::string();
  while (start) {
    const Listing batch = co_await list_range(call, prefix, *start, all, batch_rows);
    for (const auto& row : batch.rows) {
      page.set_total(page.total() + 1);
      if (page.total() >= page.start_index() && wanted.rows.size() < count) wanted.rows.insert(row);
    }
    start = batch.next;
  }
  const std::vector<StoredAccount> accounts = co_await accounts_of(call, wanted, false);
  for (const StoredAccount& account : accounts) {
    if (is_callers_scim_user(call, account)) describe_scim_user(call, account, *page.add_items());
  }
}

state::Scim with_scim_update(state::Scim scim, const ScimUpdateRequest& request) {
  for (const ScimEmailEdit& edit : request.email_edits()) {
    if (absl::EqualsIgnoreCase(scim.email(), edit.from())) scim.set_email(edit.to());
  }
  return with_scim_attributes(std::move(scim), request.attributes());
}

bool withdraws_reactivation(const ScimUpdateRequest& request) {
  ScimAttributes only_inactive;
  only_inactive.set_active(false);
  return !request.has_refusal() && request.attributes().SerializeAsString() == only_inactive.SerializeAsString();
}

Task<> update_scim_user(Call& call, UserId user, const ScimUpdateRequest& request) {
  for (int round = 0; round < identity_rounds_max; ++round) {
    const SignOn own = co_await read_sign_on(call, user);
    if (!is_callers_scim_user(call, own.account)) co_await refuse_unknown_scim_user(call);
    const state::Scim& stored = own.account.row.security().scim();
    state::Scim wanted = with_scim_update(stored, request);
    if (withdraws_reactivation(request)) wanted.clear_waiting();
    co_await check_size(call, "emails.value", wanted.email(), scim_attribute_bytes_max);
    if (needs_return_approval(call, stored, wanted)) {
      // A retry that sets only `active` must not hide the earlier attributes from the administrator.
      const state::Scim waiting = stored.has_waiting() ? with_scim_update(stored.waiting(), request) : wanted;
      co_await hold_scim_return(call, own, waiting);
      continue;
    }
    if (!stored.external_id().empty() && wanted.external_id() != stored.external_id()) {
      const std::string message =
          absl::StrCat("externalId is ", stored.external_id(),
                       " and cannot change: send a permanent ID, or ask an administrator to assign the account again");
      co_await call.fail(client::FAILED_PRECONDITION, message);
    }
    const bool is_changed = co_await try_update_scim(call, own, wanted);
    if (is_changed) co_return;
  }
  co_await give_up_scim_change(call);
}

// A mistake in a provider's mapping must not let a leaver keep their access.
Task<> deactivate_despite_refusal(Call& call, client::Error failure) {
  const client::Code code = failure.code();
  if (code == client::INVALID_ARGUMENT || code == client::FAILED_PRECONDITION || code == client::ALREADY_EXISTS) {
    const UserId user = co_await parse_scim_id(call, static_cast<const ScimUpdateRequest&>(*call.input.request).id());
    ScimUpdateRequest deactivation;
    deactivation.mutable_attributes()->set_active(false);
    deactivation.set_refusal(failure.message());
    co_await update_scim_user(call, user, deactivation);
    failure.mutable_message()->append(" (only the deactivation was applied)");
  }
  co_await call.fail(failure);
}

}  // namespace

Task<> list_scim_users(Call& call, const ScimListRequest& request, ScimUserPage& response) {
  response.set_start_index(std::max(request.startindex(), 1U));
  response.set_total(0);
  return request.conditions().empty() && request.terms().empty() ? page_scim_users(call, request, response)
                                                                 : find_scim_user(call, request, response);
}

Task<> get_scim_user(Call& call, const ScimIdRequest& request, ScimUser& response) {
  const UserId user = co_await parse_scim_id(call, request.id());
  co_await read_scim_user(call, user, response);
}

Task<> create_scim_user(Call& call, const ScimCreateRequest& request, ScimUser& response) {
  co_await check_scim_attributes(call, request.attributes());
  state::Scim wanted = with_scim_attributes(state::Scim(), request.attributes());
  wanted.set_bot(call.caller.id.value());
  if (wanted.user_name().empty()) co_await call.invalid("userName is missing: every user needs one");
  if (wanted.external_id().empty() && !call.policy().sso_issuer.empty()) {
    const std::string message =
        absl::StrCat("externalId is missing, so single sign-on could not find this user: send the value of the claim ",
                     call.policy().sso_subject_claim, " in it");
    co_await call.invalid(message);
  }
  const UserId user = co_await provision_scim_user(call, wanted);
  co_await read_scim_user(call, user, response);
}

Task<> patch_scim_user(Call& call, const ScimUpdateRequest& request, ScimUser& response) {
  const UserId user = co_await parse_scim_id(call, request.id());
  if (request.attributes().has_active() && !request.attributes().active()) call.recovery = deactivate_despite_refusal;
  if (request.has_refusal()) co_await call.invalid(request.refusal());
  co_await check_scim_attributes(call, request.attributes());
  co_await update_scim_user(call, user, request);
  co_await read_scim_user(call, user, response);
}

// The parser has already marked the attributes that the request omits as removed.
Task<> replace_scim_user(Call& call, const ScimUpdateRequest& request, ScimUser& response) {
  return patch_scim_user(call, request, response);
}

// The account keeps its externalId and its identity. A login is therefore refused instead of creating another account,
// and a person who returns gets the same account.
Task<> delete_scim_user(Call& call, const ScimIdRequest& request, Empty&) {
  const UserId user = co_await parse_scim_id(call, request.id());
  for (int round = 0; round < identity_rounds_max; ++round) {
    const SignOn own = co_await read_sign_on(call, user);
    const state::Scim& stored = own.account.row.security().scim();
    // This also completes a deletion that was interrupted.
    if (stored.is_deleted() && UserId(stored.bot()) == call.caller.id)
      co_await drop_from_scim_groups(call, call.caller.id, user);
    if (round > 0 && stored.is_deleted()) co_return;
    if (!is_callers_scim_user(call, own.account)) co_await refuse_unknown_scim_user(call);
    const state::Scim wanted = deleted_scim(call, stored);
    const bool is_deleted = co_await try_change_scim(call, own, wanted, "scim.delete", "");
    if (!is_deleted) continue;
    co_await drop_from_scim_groups(call, call.caller.id, user);
    co_return;
  }
  co_await give_up_scim_change(call);
}

}  // namespace chasqui::api
