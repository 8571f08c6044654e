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

void note_person(const Attributes& attributes, Attributes& person) {
  if (!name_in(attributes).empty()) person.set_display_name(name_in(attributes));
  if (!attributes.given_name().empty()) person.set_given_name(attributes.given_name());
  if (!attributes.family_name().empty()) person.set_family_name(attributes.family_name());
  person.set_external_id(attributes.external_id());
}

bool may_be_successor(const State& state, const Scim& scim, const Attributes& wanted, bool is_put = false) {
  const std::string& stored_id = scim.attributes.external_id();
  if (!wanted.active() || scim.was_never_active || (wanted.external_id().empty() && !stored_id.empty())) return false;
  Attributes known = scim.leaver;
  if (scim.attributes.active()) {
    if (state.now_ms >= scim.returned_ms + 600'000) return false;
    if (!is_put) return !stored_id.empty() && wanted.external_id() != stored_id;
    note_person(scim.attributes, known);
  }
  // The order of the merges matters only if an attribute is known on both sides, and differs.
  Attributes arrived = known;
  note_person(wanted, arrived);
  Attributes left = arrived;
  left.MergeFrom(known);
  return scim.waiting || !difference(left, arrived).empty();
}

void store_scim(State& state, Account& user, UserId bot, const Attributes& wanted) {
  if (!name_in(wanted).empty() && name_in(wanted) != name_in(user.scim.attributes)) set_name(user, name_in(wanted));
  const bool is_held_by_administrator = !user.is_active() && !user.scim.owns_suspension;
  Scim& scim = user.scim;
  if (wanted.active()) {
    const bool returns = scim.bot && !scim.attributes.active() && !scim.was_never_active;
    scim = {.bot = bot, .attributes = wanted, .returned_ms = returns ? state.now_ms : scim.returned_ms};
  } else if (scim.attributes.active()) {
    note_person(scim.attributes, scim.leaver);
    note_person(wanted, scim.leaver);
    scim.waits_for_creation = false;
  }
  scim.bot = bot;
  scim.attributes = wanted;
  scim.is_deleted = false;
  scim.owns_suspension = !wanted.active() && !is_held_by_administrator;
  scim.modified_ms = state.now_ms;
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

void deactivate(State& state, Account& user) {
  Attributes inactive = user.scim.attributes;
  inactive.set_active(false);
  if (user.scim.attributes.active()) store_scim(state, user, user.scim.bot, inactive);
}

void hold_return(Step& step, Account& user, const Attributes& wanted, bool is_creation) {
  Scim& scim = user.scim;
  if (step.has_effects() &&
      (!scim.waiting || !difference(*scim.waiting, wanted).empty() || scim.waits_for_creation != is_creation)) {
    step.audit("scim.hold", user.handle(), scim.attributes.external_id());
    deactivate(step.state, user);
    const std::string shown = *scim.requests.insert(return_in(wanted).SerializeAsString()).first;
    scim.waiting ? scim.earlier_waiting.push_back(return_in(*scim.waiting)) : scim.earlier_waiting.clear();
    std::erase_if(scim.earlier_waiting, [&](const api::ScimReturn& one) { return one.SerializeAsString() == shown; });
    if (scim.earlier_waiting.size() > 3) scim.earlier_waiting.erase(scim.earlier_waiting.begin());
    scim.waiting = wanted;
    scim.waits_for_creation = is_creation;
    scim.modified_ms = step.state.now_ms;
  }
  step.has_side_effect = true;
  step.stop_if(true, client::ALREADY_EXISTS);
}

void hide_from_client(Step& step, Account& user, const char* action, const std::string& external_id) {
  if (!user.scim.is_deleted || user.scim.waiting) step.audit(action, user.handle(), external_id);
  store_scim(step.state, user, user.scim.bot, blank_attributes(external_id, false));
  user.scim.is_deleted = true;
  user.scim.waiting.reset();
  user.scim.waits_for_creation = false;
  drop_from_scim_groups(step, user);
}

Account& scim_leaver(Step& step, const std::string& name) {
  Account& user = step.user(name);
  step.stop_if(!user.scim.bot || user.scim.attributes.active(), client::FAILED_PRECONDITION);
  return user;
}

void link_subject(Step& step, const std::string& user, const std::string& subject) {
  api::LinkIdentityRequest link;
  link.set_user(user);
  link.set_subject(subject);
  api::Empty ignored;
  if (!step.state.policy.sso_issuer.empty()) http::link_identity(step, link, ignored);
}

void update_scim_user(Step& step, Account& user, const Attributes& wanted, bool withdraws, api::ScimUser& expected) {
  step.accept();
  if (!difference(wanted, user.scim.attributes).empty() || (withdraws && user.scim.waiting)) {
    if (withdraws) user.scim.waiting.reset();
    user.scim.waits_for_creation &= !withdraws;
    const char* action = wanted.active() == user.scim.attributes.active() ? "scim.update"
                         : wanted.active()                                ? "scim.reactivate"
                                                                          : "scim.deactivate";
    step.audit(action, user.handle(), wanted.external_id());
    store_scim(step.state, user, step.caller_id(), wanted);
  }
  describe_scim_user(user, expected);
}

void change_scim_user(Step& step, const api::ScimUpdateRequest& request, bool is_put, api::ScimUser& expected) {
  merged(step, {}, request.attributes());
  step.refuse_if(request.has_refusal(), client::INVALID_ARGUMENT);
  Account& user = provisioned_user(step, request.id());
  const auto updated = [&](Attributes stored) {
    for (const api::ScimEmailEdit& edit : request.email_edits()) {
      if (absl::EqualsIgnoreCase(stored.email(), edit.from())) stored.set_email(edit.to());
    }
    Step repeated(step.state, step.login, nullptr);
    return merged(repeated, stored, request.attributes());
  };
  const Attributes wanted = updated(user.scim.attributes);
  if (may_be_successor(step.state, user.scim, wanted, is_put))
    hold_return(step, user, updated(user.scim.waiting.value_or(user.scim.attributes)), user.scim.waits_for_creation);
  const std::string stored_id = user.scim.attributes.external_id();
  step.refuse_if(!stored_id.empty() && wanted.external_id() != stored_id, client::FAILED_PRECONDITION);
  require_unique(step, step.caller_id(), wanted, &user);
  step.has_side_effect = user.scim.attributes.active() && !wanted.active();
  if (step.is_real() && !step.refusals.empty() && step.has_side_effect) {
    step.audit("scim.deactivate", user.handle(), stored_id);
    deactivate(step.state, user);
  }
  update_scim_user(step, user, wanted, request.attributes().ShortDebugString() == "active: false", expected);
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
    const Attributes& stored = one.scim.attributes;
    const bool is_approved = one.scim.waits_for_creation && stored.active() && difference(stored, wanted).empty();
    return one.scim.bot == step.caller_id() &&
           (stored.user_name().empty() || is_approved || (!stored.active() && wanted.active())) &&
           !stored.external_id().empty() && stored.external_id() == wanted.external_id();
  });
  if (returning != nullptr && may_be_successor(state, returning->scim, wanted))
    hold_return(step, *returning, wanted, true);
  require_unique(step, step.caller_id(), wanted, returning);
  if (returning != nullptr) return update_scim_user(step, *returning, wanted, true, expected);
  step.refuse_if(has_sso && state.find_account(
                                [&](const Account& one) { return one.identity == wanted.external_id(); }) != nullptr,
                 client::ALREADY_EXISTS);
  step.accept();
  Account& user = add_account(state, step.actual(expected).id(),
                              handle_for(state, wanted.user_name(), step.actual(expected).handle()));
  if (has_sso) user.identity = wanted.external_id();
  user.identity_issuer = issuer_of(step);
  store_scim(state, user, step.caller_id(), wanted);
  user.scim.was_never_active = !wanted.active();
  step.audit("scim.create", user.handle(), wanted.external_id());
  join_default_groups(state, user);
  describe_scim_user(user, expected);
}

void http::get_scim_user(Step& step, const api::ScimIdRequest& request, api::ScimUser& expected) {
  describe_scim_user(provisioned_user(step, request.id()), expected);
}

void http::patch_scim_user(Step& step, const api::ScimUpdateRequest& request, api::ScimUser& expected) {
  change_scim_user(step, request, false, expected);
}

// The runtime's parser turns a replacement into a patch.
void http::replace_scim_user(Step& step, const api::ScimUpdateRequest& request, api::ScimUser& expected) {
  change_scim_user(step, request, true, expected);
}

void http::delete_scim_user(Step& step, const api::ScimIdRequest& request, api::Empty&) {
  Account& user = provisioned_user(step, request.id());
  step.accept();
  hide_from_client(step, user, "scim.delete", user.scim.attributes.external_id());
}

void http::approve_scim_return(Step& step, const api::ApproveReturnRequest& request, api::Empty&) {
  Account& user = scim_leaver(step, request.user());
  step.stop_if(!user.scim.waiting, client::FAILED_PRECONDITION);
  // No generated ID is that of a request. The tests of the HTTP API approve by ID.
  step.stop_if(request.has_request() || user.scim.requests.size() > 1, client::FAILED_PRECONDITION);
  const Attributes wanted = user.scim.waiting.value_or(Attributes());
  require_unique(step, user.scim.bot, wanted, &user);
  if (wanted.external_id() != user.scim.attributes.external_id()) {
    // The model tells the identities of two claims apart only by their prefix, and the claim may have changed since.
    step.assume(wanted.external_id().starts_with(step.state.policy.sso_subject_claim));
    link_subject(step, request.user(), wanted.external_id());
  }
  step.accept();
  step.audit("scim.approve", user.handle(), wanted.external_id());
  const bool is_creation = user.scim.waits_for_creation;
  store_scim(step.state, user, user.scim.bot, wanted);
  user.scim.returned_ms = 0;
  user.scim.waits_for_creation = is_creation;
}

void http::release_scim_name(Step& step, const api::UserRequest& request, api::Empty& expected) {
  Account& user = scim_leaver(step, request.user());
  if (user.scim.waits_for_creation && !user.identity.empty()) unlink_identity(step, request, expected);
  step.accept();
  hide_from_client(step, user, "scim.release", user.scim.waits_for_creation ? "" : user.scim.attributes.external_id());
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
    const auto has_id = [&](const api::ScimTerm& term) {
      return term.attribute() == api::ScimTerm::ID && term.value() == absl::StrCat(user.id.value());
    };
    if (!std::ranges::all_of(request.terms(), has_id)) continue;
    if (!is_provisioned(step, user) || !std::ranges::all_of(request.conditions(), holds)) continue;
    expected.set_total(expected.total() + 1);
    if (std::ranges::count(actual, id.value(), &api::ScimUser::id) > 0) describe_scim_user(user, *expected.add_items());
  }
  const std::int64_t remaining = std::int64_t{1} + expected.total() - expected.start_index();
  require(actual.size() == std::clamp<std::int64_t>(remaining, 0, request.count()), "the page has the wrong size");
}

void http::assign_scim(Step& step, const api::AssignScimRequest& request, api::Empty&) {
  const std::string external_id = trimmed(request.external_id());
  step.stop_if(external_id.empty(), client::INVALID_ARGUMENT);
  Account& user = step.user(request.user());
  step.refuse_if(!user.is_person(), client::FAILED_PRECONDITION);
  const Account& bot = step.user(request.bot());
  step.refuse_if(!bot.is_bot(), client::FAILED_PRECONDITION);
  const Attributes wanted = blank_attributes(external_id, !user.scim.bot || user.scim.attributes.active());
  require_unique(step, bot.id, wanted, &user);
  link_subject(step, request.user(), external_id);
  step.accept();
  if (user.scim.bot == bot.id && user.scim.attributes.external_id() == external_id) return;
  step.audit("scim.assign", user.handle(), external_id + " of " + bot.handle());
  user.scim = {.bot = bot.id, .attributes = wanted, .owns_suspension = user.scim.owns_suspension};
  if (!wanted.active()) note_person(wanted, user.scim.leaver);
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
