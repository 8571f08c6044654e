// The rules for what administrators do to accounts, and for invitations.
#include <algorithm>
#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "sim/spec/accounts.h"
#include "sim/spec/membership.h"
#include "sim/spec/rules/rules.h"

namespace chasqui::sim::spec {
namespace {

Account& other_user(Step& step, const std::string& name) {
  Account& account = step.user(name);
  step.refuse_if(account.id == step.caller_id(), client::FAILED_PRECONDITION);
  return account;
}

Ticket issue_link(const Step& step, const char* kind, const api::Link& actual, std::int64_t lasts_ms,
                  api::Link& expected) {
  expected.set_token(any_text);
  expected.set_url(absl::StrCat(base_url, "/#", kind, "=", actual.token()));
  expected.set_expires_ms(step.state.now_ms + lasts_ms);
  return {actual.token(), expected.expires_ms(), issuer_of(step)};
}

bool has_admin_token(const State& state, const Account& bot) {
  return std::ranges::any_of(
      bot.logins, [&](const auto& one) { return one.second.scopes.contains("admin") && is_usable(state, one.second); });
}

void describe_device(const State& state, const Login& login, api::Device& out) {
  out.set_id(login.id);
  out.set_name(login.name);
  out.set_created_ms(login.created_ms);
  out.mutable_scopes()->Assign(login.scopes.begin(), login.scopes.end());
  *out.mutable_issuer() = login.issuer.shown;
  if (login.scopes.contains("hook")) out.set_hook_conversation(login.hook.str());
  if (login.is_link) out.set_link_expires_ms(login.expires_ms);
  if (ends_with_issuer(state, login) && has_ended(state, login.issuer)) out.set_has_ended(true);
}

void describe_invitation(const State& state, const Invitation& invitation, api::Invitation& out) {
  out.MergeFrom(invitation.shown);
  *out.mutable_issuer() = invitation.issuer.shown;
  if (out.issuer().has_handle()) out.set_created_by(out.issuer().handle());
  if (has_ended(state, invitation.issuer)) out.set_has_ended(true);
}

}  // namespace

void http::create_user(Step& step, const api::CreateUserRequest& request, api::CreatedUser& expected) {
  const std::string name = step.display_name(request.name());
  const std::string handle = free_handle(step, request.handle());
  step.accept();
  Account& account = add_account(step.state, step.actual(expected).account().id(), handle, name);
  account.shown.set_is_admin(request.is_admin());
  if (step.state.policy.password_login)
    account.reset_link = issue_link(step, "reset", step.actual(expected).link(), 7 * day_ms, *expected.mutable_link());
  step.audit("user.create", handle, request.is_admin() ? "administrator" : "");
  describe_account(account, *expected.mutable_account());
  join_default_groups(step.state, account);
}

void http::list_users(Step& step, const api::ListUsersRequest& request, api::AccountPage& expected) {
  using Request = api::ListUsersRequest;
  step.accept();
  const std::string query = absl::AsciiStrToLower(trimmed(request.q()));
  const bool by_name = step.state.policy.directory && !request.has_filter() && !query.empty();
  for (const auto& [id, user] : step.state.accounts) {
    const bool matches = by_name ? !user.is_embedded() && matches_words(user, user.shown.name(), query)
                                 : user.handle().starts_with(query);
    const bool passes = request.filter() == Request::BOTS ? user.is_bot()
                        : request.filter() == Request::SUSPENDED
                            ? !user.is_active()
                            : user.shown.is_admin() || has_admin_token(step.state, user);
    if (user.is_deleted || !matches || (request.has_filter() && !passes)) continue;
    api::Account& item = *expected.add_items();
    describe_account(user, item);
    if (request.has_filter() && request.filter() == Request::ADMINS && user.is_bot()) item.set_has_admin_token(true);
  }
}

void http::get_user(Step& step, const api::UserRequest& request, api::Account& expected) {
  const Account& user = step.user(request.user());
  step.accept();
  describe_account(user, expected);
  for (const auto& [id, login] : user.logins) {
    const bool has_lapsed =
        login.is_link ? has_expired(step.state, login) : user.is_embedded() && login.expires_ms <= step.state.now_ms;
    if (!login.is_out && !has_lapsed) describe_device(step.state, login, *expected.add_devices());
  }
  if (user.is_bot()) expected.set_has_admin_token(has_admin_token(step.state, user));
  if (user.webhook.has_url())
    *(*expected.mutable_webhook() = user.webhook).mutable_issuer() = user.webhook_issuer.shown;
  if (!user.scim.bot) return;
  const api::ScimAttributes& attributes = user.scim.attributes;
  api::ScimAssignment& scim = *expected.mutable_scim();
  scim.mutable_bot()->set_id(user.scim.bot.value());
  scim.set_is_active(attributes.active());
  if (!attributes.user_name().empty()) scim.set_user_name(attributes.user_name());
  if (!attributes.external_id().empty()) scim.set_external_id(attributes.external_id());
  if (!user.scim.waiting) return;
  *scim.mutable_waiting() = return_in(*user.scim.waiting);
  scim.mutable_earlier_waiting()->Assign(user.scim.earlier_waiting.begin(), user.scim.earlier_waiting.end());
}

void http::delete_user(Step& step, const api::UserRequest& request, api::Empty&) {
  Account& user = other_user(step, request.user());
  step.accept();
  step.audit("user.delete", user.handle());
  erase_account(step.state, user);
}

void http::suspend_user(Step& step, const api::SuspendRequest& request, api::Empty&) {
  Account& user = other_user(step, request.user());
  step.accept();
  step.audit("user.suspend", user.handle(), request.reason());
  user.scim.owns_suspension = user.is_suspended_by_application = false;
  user.webhook.Clear();
  set_suspended(step.state, user, true);
}

void http::restore_user(Step& step, const api::UserRequest& request, api::Empty&) {
  Account& user = other_user(step, request.user());
  step.refuse_if(user.scim.bot && !user.scim.attributes.active(), client::FAILED_PRECONDITION);
  step.accept();
  step.audit("user.restore", user.handle());
  user.is_suspended_by_application = false;
  set_suspended(step.state, user, false);
}

void http::set_admin(Step& step, const api::SetAdminRequest& request, api::Empty&) {
  Account& user = other_user(step, request.user());
  step.refuse_if(request.is_admin() && !user.is_person(), client::FAILED_PRECONDITION);
  step.accept();
  step.audit("user.role", user.handle(), request.is_admin() ? "administrator" : "user");
  user.shown.set_is_admin(request.is_admin());
  if (!request.is_admin()) ++user.term;
}

void http::set_user_name(Step& step, const api::SetUserNameRequest& request, api::Empty&) {
  const std::string name = step.display_name(request.name());
  Account& user = step.user(request.user());
  step.accept();
  step.audit("user.name", user.handle(), name);
  set_name(user, name);
  user.is_name_corrected = true;
}

void http::issue_reset(Step& step, const api::UserRequest& request, api::Link& expected) {
  require_passwords(step);
  Account& user = step.user(request.user());
  step.refuse_if(!user.is_person(), client::FAILED_PRECONDITION);
  step.refuse_if(!user.is_active(), client::FAILED_PRECONDITION);
  step.refuse_if(!user.identity.empty() && user.password.empty(), client::FAILED_PRECONDITION);
  step.accept();
  step.audit("password_reset.issue", user.handle());
  user.reset_link = issue_link(step, "reset", step.actual(expected), day_ms, expected);
}

void http::remove_totp(Step& step, const api::UserRequest& request, api::Empty&) {
  Account& user = step.user(request.user());
  step.accept();
  step.audit("totp.remove", user.handle());
  user.totp = {};
}

void http::revoke_device(Step& step, const api::DeviceRequest& request, api::Empty&) {
  Account& user = step.user(request.user());
  step.refuse_if(!user.has_login(request.device()), client::NOT_FOUND);
  step.accept();
  step.audit("device.revoke", user.handle(), absl::StrCat("device ", request.device()));
  Login& revoked = user.logins[request.device()];
  revoked.is_out = true;
  for (auto& [id, login] : user.logins)
    login.is_out |= user.id != step.caller_id() && id > revoked.id && login.series == revoked.series;
}

void http::create_invitation(Step& step, const api::CreateInvitationRequest& request, api::Invitation& expected) {
  require_passwords(step);
  api::Invitation shown;
  for (const std::string& name : request.groups()) {
    const std::string group = existing_group(step, name).str();
    if (std::ranges::count(shown.groups(), group) == 0) shown.add_groups(group);
  }
  step.accept();
  const Ticket link = issue_link(step, "invite", step.actual(expected).link(),
                                 std::int64_t{1'000} * request.expires_in_s(), *expected.mutable_link());
  shown.set_id(step.actual(expected).id());
  shown.set_note(request.note());
  shown.set_max_uses(request.max_uses());
  shown.set_created_ms(step.state.now_ms);
  shown.set_expires_ms(link.expires_ms);
  describe_invitation(step.state, step.state.invitations.emplace_back(Invitation{shown, link.token, link.issuer}),
                      expected);
  step.audit("invitation.create", hex(shown.id()), shown.groups().empty() ? request.note() : any_text);
}

void http::list_invitations(Step& step, const api::PageRequest&, api::InvitationPage& expected) {
  step.accept();
  for (auto one = step.state.invitations.rbegin(); one != step.state.invitations.rend(); ++one) {
    if (!one->is_revoked) describe_invitation(step.state, *one, *expected.add_items());
  }
}

void http::revoke_invitation(Step& step, const api::IdRequest& request, api::Empty&) {
  const auto found = std::ranges::find_if(step.state.invitations,
                                          [&](const Invitation& one) { return one.shown.id() == request.id(); });
  step.refuse_if(found == step.state.invitations.end() || found->is_revoked, client::NOT_FOUND);
  step.accept();
  found->is_revoked = true;
  step.audit("invitation.revoke", hex(request.id()), found->shown.note());
}

}  // namespace chasqui::sim::spec
