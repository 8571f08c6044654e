// The rules for SCIM (docs/operating/scim.md).
#include <algorithm>
#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "sim/spec/accounts.h"
#include "sim/spec/membership.h"
#include "sim/spec/rules/rules.h"

namespace chasqui::sim::spec {
namespace {

using Attributes = api::ScimAttributes;

// Every attribute is present.
Attributes blank_attributes(const std::string& external_id, bool is_active) {
  Attributes blank;
  for (int i = 0; i < Attributes::descriptor()->field_count(); ++i) {
    const Field* field = Attributes::descriptor()->field(i);
    if (field->name() != "active") Attributes::GetReflection()->SetString(&blank, field, "");
  }
  blank.set_external_id(external_id);
  blank.set_active(is_active);
  return blank;
}

Attributes merged(Step& step, Attributes stored, const Attributes& sent) {
  step.refuse_if(sent.has_user_name() && trimmed(sent.user_name()).empty(), client::INVALID_ARGUMENT);
  step.refuse_if(sent.ByteSizeLong() > 1'000,
                 client::INVALID_ARGUMENT);  // The generator's values are short, or longer than this.
  stored.MergeFrom(sent);
  stored.set_user_name(trimmed(stored.user_name()));
  stored.set_external_id(trimmed(stored.external_id()));
  return stored;
}

std::string name_in(const Attributes& attributes) {
  if (!attributes.display_name().empty()) return attributes.display_name();
  return attributes.formatted_name().empty() ? trimmed(attributes.given_name() + " " + attributes.family_name())
                                             : attributes.formatted_name();
}

bool shares_identifier(const Attributes& one, const Attributes& other) {
  return (!one.user_name().empty() &&
          absl::AsciiStrToLower(one.user_name()) == absl::AsciiStrToLower(trimmed(other.user_name()))) ||
         (!one.external_id().empty() && one.external_id() == trimmed(other.external_id()));
}

void require_unique(Step& step, UserId bot, const Attributes& wanted, const Account* owner) {
  const auto conflicts = [&](const Account& one) {
    return &one != owner && one.scim.bot == bot && shares_identifier(one.scim.attributes, wanted);
  };
  step.refuse_if(step.state.find_account(conflicts) != nullptr, client::ALREADY_EXISTS);
}

bool is_provisioned(const Step& step, const Account& account) {
  return !account.is_deleted && account.scim.bot == step.caller_id() && !account.scim.is_deleted;
}

Account& provisioned_user(Step& step, const std::string& id) {
  Account* user = step.state.find_account(
      [&](const Account& one) { return is_provisioned(step, one) && absl::StrCat(one.id.value()) == id; });
  step.stop_if(user == nullptr, client::NOT_FOUND);
  return *user;
}

void store_scim(State& state, Account& user, UserId bot, const Attributes& wanted) {
  if (!name_in(wanted).empty() && name_in(wanted) != name_in(user.scim.attributes)) set_name(user, name_in(wanted));
  const bool is_held_by_administrator = !user.is_active() && !user.scim.owns_suspension;
  user.scim = {bot, wanted, false, !wanted.active() && !is_held_by_administrator, state.now_ms};
  set_suspended(state, user, !wanted.active() || is_held_by_administrator);
}

void describe_scim_user(const Account& user, api::ScimUser& out) {
  out.set_id(user.id.value());
  out.set_handle(user.handle());
  out.set_is_suspended(!user.is_active());
  out.set_created_ms(user.shown.created_ms());
  out.set_modified_ms(user.scim.modified_ms);
  out.set_location(absl::StrCat(base_url, "/v1/scim/v2/Users/", user.id.value()));
  *out.mutable_attributes() = user.scim.attributes;
  if (out.attributes().user_name().empty()) out.mutable_attributes()->set_user_name(user.handle());
}

void update_scim_user(Step& step, Account& user, const Attributes& wanted, api::ScimUser& expected) {
  require_unique(step, step.caller_id(), wanted, &user);
  step.accept();
  if (!difference(wanted, user.scim.attributes).empty()) {
    const char* action = wanted.active() == user.scim.attributes.active() ? "scim.update"
                         : wanted.active()                                ? "scim.reactivate"
                                                                          : "scim.deactivate";
    step.audit(action, user.handle(), wanted.external_id());
    store_scim(step.state, user, step.caller_id(), wanted);
  }
  describe_scim_user(user, expected);
}

// The tests of the HTTP API check these fixed documents in detail.
void expect_document(Step& step, const char* keyword, api::JsonObject& expected) {
  step.accept();
  expected = step.actual(expected);
  require(absl::StrContains(expected.text(), keyword), "the document is incomplete");
}

}  // namespace

void http::create_scim_user(Step& step, const api::ScimCreateRequest& request, api::ScimUser& expected) {
  State& state = step.state;
  const Attributes wanted = merged(step, blank_attributes("", true), request.attributes());
  const bool has_sso = !state.policy.sso_issuer.empty();
  step.refuse_if(wanted.user_name().empty(), client::INVALID_ARGUMENT);
  step.refuse_if(has_sso && wanted.external_id().empty(), client::INVALID_ARGUMENT);
  Account* returning = state.find_account([&](const Account& one) {
    return one.scim.bot == step.caller_id() && one.scim.attributes.user_name().empty() &&
           shares_identifier(one.scim.attributes, wanted);
  });
  if (returning != nullptr) return update_scim_user(step, *returning, wanted, expected);
  require_unique(step, step.caller_id(), wanted, nullptr);
  step.refuse_if(has_sso && state.find_account(
                                [&](const Account& one) { return one.identity == wanted.external_id(); }) != nullptr,
                 client::ALREADY_EXISTS);
  step.accept();
  Account& user = add_account(state, step.actual(expected).id(),
                              handle_for(state, wanted.user_name(), step.actual(expected).handle()));
  if (has_sso) user.identity = wanted.external_id();
  user.identity_issuer = issuer_of(step);
  store_scim(state, user, step.caller_id(), wanted);
  step.audit("scim.create", user.handle(), wanted.external_id());
  join_default_groups(state, user);
  describe_scim_user(user, expected);
}

void http::get_scim_user(Step& step, const api::ScimIdRequest& request, api::ScimUser& expected) {
  describe_scim_user(provisioned_user(step, request.id()), expected);
}

void http::patch_scim_user(Step& step, const api::ScimUpdateRequest& request, api::ScimUser& expected) {
  merged(step, {}, request.attributes());
  Account& user = provisioned_user(step, request.id());
  const Attributes wanted = merged(step, user.scim.attributes, request.attributes());
  const std::string& stored_id = user.scim.attributes.external_id();
  step.refuse_if(!stored_id.empty() && wanted.external_id() != stored_id, client::FAILED_PRECONDITION);
  update_scim_user(step, user, wanted, expected);
}

// The runtime's parser turns a replacement into a patch.
void http::replace_scim_user(Step& step, const api::ScimUpdateRequest& request, api::ScimUser& expected) {
  patch_scim_user(step, request, expected);
}

void http::delete_scim_user(Step& step, const api::ScimIdRequest& request, api::Empty&) {
  Account& user = provisioned_user(step, request.id());
  step.accept();
  step.audit("scim.delete", user.handle(), user.scim.attributes.external_id());
  store_scim(step.state, user, step.caller_id(), blank_attributes(user.scim.attributes.external_id(), false));
  user.scim.is_deleted = true;
}

// The order is unspecified, so a partial page may hold any of the matches.
void http::list_scim_users(Step& step, const api::ScimListRequest& request, api::ScimUserPage& expected) {
  for (const Attributes& condition : request.conditions())
    step.assume(condition.has_user_name() != condition.has_external_id());
  step.accept();
  const auto& actual = step.actual(expected).items();
  expected.set_start_index(std::max(request.startindex(), 1U));
  for (const auto& [id, user] : step.state.accounts) {
    const auto holds = [&](const Attributes& condition) { return shares_identifier(user.scim.attributes, condition); };
    if (!is_provisioned(step, user) || !std::ranges::all_of(request.conditions(), holds)) continue;
    expected.set_total(expected.total() + 1);
    if (std::ranges::count(actual, id.value(), &api::ScimUser::id) > 0) describe_scim_user(user, *expected.add_items());
  }
  const std::int64_t remaining = std::int64_t{1} + expected.total() - expected.start_index();
  require(actual.size() == std::clamp<std::int64_t>(remaining, 0, request.count()), "the page has the wrong size");
}

void http::assign_scim(Step& step, const api::AssignScimRequest& request, api::Empty& expected) {
  const std::string external_id = trimmed(request.external_id());
  step.stop_if(external_id.empty(), client::INVALID_ARGUMENT);
  Account& user = step.user(request.user());
  step.refuse_if(!user.is_person(), client::FAILED_PRECONDITION);
  const Account& bot = step.user(request.bot());
  step.refuse_if(!bot.is_bot(), client::FAILED_PRECONDITION);
  const Attributes wanted = blank_attributes(external_id, !user.scim.bot || user.scim.attributes.active());
  require_unique(step, bot.id, wanted, &user);
  api::LinkIdentityRequest link;
  link.set_user(request.user());
  link.set_subject(external_id);
  if (!step.state.policy.sso_issuer.empty()) link_identity(step, link, expected);
  step.accept();
  if (user.scim.bot == bot.id && user.scim.attributes.external_id() == external_id) return;
  step.audit("scim.assign", user.handle(), external_id + " of " + bot.handle());
  store_scim(step.state, user, bot.id, wanted);
}

void http::unassign_scim(Step& step, const api::UserRequest& request, api::Empty&) {
  Account& user = step.user(request.user());
  step.accept();
  if (user.scim.bot) step.audit("scim.unassign", user.handle(), user.scim.attributes.external_id());
  user.scim = {};
}

void http::get_scim_features(Step& step, const api::Empty&, api::JsonObject& expected) {
  expect_document(step, "authenticationSchemes", expected);
}

void http::list_scim_types(Step& step, const api::Empty&, api::JsonObject& expected) {
  expect_document(step, "/Users", expected);
}

void http::get_scim_type(Step& step, const api::ScimIdRequest& request, api::JsonObject& expected) {
  step.refuse_if(request.id() != "User", client::NOT_FOUND);
  expect_document(step, "/Users", expected);
}

void http::list_scim_schemas(Step& step, const api::Empty&, api::JsonObject& expected) {
  expect_document(step, "userName", expected);
}

void http::get_scim_schema(Step& step, const api::ScimIdRequest& request, api::JsonObject& expected) {
  step.refuse_if(request.id() != "urn:ietf:params:scim:schemas:core:2.0:User", client::NOT_FOUND);
  expect_document(step, "userName", expected);
}

}  // namespace chasqui::sim::spec
