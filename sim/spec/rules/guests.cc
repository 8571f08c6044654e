// The rules for applications and their guests (docs/using/embedded_chat.md).
#include <algorithm>
#include <string>

#include "sim/spec/accounts.h"
#include "sim/spec/rules/rules.h"

namespace chasqui::sim::spec {
namespace {

Account* guest_with_id(Step& step, const std::string& external_id) {
  return step.state.find_account([&](const Account& one) {
    return UserId(one.shown.application().id()) == step.caller_id() && one.external_id == external_id;
  });
}

Account& own_guest(Step& step, const std::string& name) {
  Account& guest = step.user_or_deleted(name);
  step.stop_if(guest.is_deleted || UserId(guest.shown.application().id()) != step.caller_id(), client::NOT_FOUND);
  return guest;
}

void respect_administrators_suspension(Step& step, const Account& guest) {
  step.refuse_if(!guest.is_active() && !guest.is_suspended_by_application, client::PERMISSION_DENIED,
                 Reason::SUSPENDED);
}

}  // namespace

void http::log_in_embedded(Step& step, const api::EmbeddedLoginRequest& request, api::EmbeddedLogin& expected) {
  State& state = step.state;
  const std::string name = step.display_name(request.name());
  Account* user = guest_with_id(step, request.external_id());
  step.refuse_if(user != nullptr && !user->is_active(), client::PERMISSION_DENIED, Reason::SUSPENDED);
  step.accept();
  const api::EmbeddedLogin& actual = step.actual(expected);
  if (user == nullptr) {
    user = &add_account(state, actual.user(), actual.handle());
    user->shown.mutable_application()->set_id(step.caller_id().value());
    user->external_id = request.external_id();
    step.log_access("account.register", *user, "embedded");
  }
  if (request.has_name()) set_name(*user, name);
  if (const std::vector<Login*> logins = user->current_logins(); logins.size() == 10)
    std::ranges::min(logins, {}, [&](const Login* one) {
      return std::pair(one->expires_ms > state.now_ms, one->is_connected);
    })->is_out = true;
  Login& login = add_login(state, *user, step.caller().handle(), "", {});
  login.issuer = issuer_of(step);
  login.expires_ms = state.now_ms + std::int64_t{1'000} * request.expires_in_s();
  step.log_access("login.embedded", *user);
  expected.set_user(user->id.value());
  expected.set_handle(user->handle());
  expected.set_token(adopt_token(login, actual.token()));
  expected.set_expires_in_s(static_cast<std::uint32_t>((expiry_ms(state, login) - state.now_ms) / 1'000));
}

void http::set_confinement(Step& step, const api::ConfinementRequest& request, api::Empty&) {
  Account& bot = step.user(request.user());
  step.refuse_if(!bot.is_bot(), client::FAILED_PRECONDITION);
  step.accept();
  step.audit("bot.confinement", bot.handle(), request.is_confined() ? "confined" : "open");
  bot.shown.set_is_confined(request.is_confined());
}

void http::find_guest(Step& step, const api::FindGuestRequest& request, api::Account& expected) {
  const Account* guest = guest_with_id(step, request.external_id());
  step.stop_if(guest == nullptr, client::NOT_FOUND);
  describe_account(*guest, expected);
}

void http::rename_guest(Step& step, const api::RenameGuestRequest& request, api::Empty&) {
  const std::string name = step.display_name(request.name());
  Account& guest = own_guest(step, request.user());
  step.accept();
  step.audit("user.name", guest.handle(), name);
  set_name(guest, name);
}

void http::suspend_guest(Step& step, const api::SuspendRequest& request, api::Empty&) {
  Account& guest = own_guest(step, request.user());
  step.accept();
  step.audit("user.suspend", guest.handle(), request.reason());
  guest.is_suspended_by_application |= guest.is_active();
  set_suspended(step.state, guest, true);
}

void http::restore_guest(Step& step, const api::UserRequest& request, api::Empty&) {
  Account& guest = own_guest(step, request.user());
  respect_administrators_suspension(step, guest);
  step.accept();
  step.audit("user.restore", guest.handle());
  guest.is_suspended_by_application = false;
  set_suspended(step.state, guest, false);
}

void http::log_out_guest(Step& step, const api::UserRequest& request, api::Empty&) {
  Account& guest = own_guest(step, request.user());
  step.accept();
  step.audit("device.revoke", guest.handle(), "all logins");
  revoke_access(guest);
}

void http::delete_guest(Step& step, const api::UserRequest& request, api::Empty&) {
  Account& guest = own_guest(step, request.user());
  respect_administrators_suspension(step, guest);
  step.accept();
  step.audit("user.delete", guest.handle());
  erase_account(step.state, guest);
}

}  // namespace chasqui::sim::spec
