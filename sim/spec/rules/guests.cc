// The rules for applications and their guests (docs/using/embedded_chat.md).
#include <algorithm>
#include <string>
#include <tuple>

#include "absl/strings/escaping.h"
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

Account& add_guest(Step& step, const std::string& external_id, std::uint64_t id, const std::string& handle) {
  Account& user = add_account(step.state, id, handle);
  user.shown.mutable_application()->set_id(step.caller_id().value());
  user.external_id = external_id;
  step.log_access("account.register", user, "embedded");
  return user;
}

}  // namespace

void http::save_guest(Step& step, const api::SaveGuestRequest& request, api::Account& expected) {
  const std::string name = step.display_name(request.name());
  std::string picture;
  const bool is_image =
      absl::Base64Unescape(request.picture(), &picture) && (picture.empty() || picture.starts_with("\x89PNG"));
  step.refuse_if(!is_image, client::INVALID_ARGUMENT);
  step.accept();
  Account* user = guest_with_id(step, request.external_id());
  const api::Account& actual = step.actual(expected);
  if (user == nullptr) user = &add_guest(step, request.external_id(), actual.id(), actual.handle());
  if (request.has_name()) set_name(*user, name);
  if (request.has_picture()) user->picture = picture;
  describe_account(*user, expected);
}

void http::log_in_embedded(Step& step, const api::EmbeddedLoginRequest& request, api::EmbeddedLogin& expected) {
  State& state = step.state;
  const std::string name = step.display_name(request.name());
  Account* user = guest_with_id(step, request.external_id());
  step.refuse_if(user != nullptr && !user->is_active(), client::PERMISSION_DENIED, Reason::SUSPENDED);
  step.accept();
  const api::EmbeddedLogin& actual = step.actual(expected);
  if (user == nullptr) user = &add_guest(step, request.external_id(), actual.user(), actual.handle());
  if (request.has_name()) set_name(*user, name);
  if (const std::vector<Login*> logins = user->current_logins(); logins.size() == 10)
    std::ranges::min(logins, {}, [&](const Login* one) {
      const bool is_valid = one->expires_ms > state.now_ms;
      const bool keeps_pushes =
          one->push && one->push_after_expiry_ms > 0 && one->expires_ms + one->push_after_expiry_ms > state.now_ms;
      return std::tuple(is_valid && one->is_connected, keeps_pushes, is_valid);
    })->is_out = true;
  Login& login = add_login(state, *user, step.caller().handle(), "", {});
  login.issuer = issuer_of(step);
  login.expires_ms = state.now_ms + std::int64_t{1'000} * request.expires_in_s();
  login.push_after_expiry_ms = std::int64_t{1'000} * request.push_after_expiry_s();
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
