#include "sim/spec/accounts.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/shard/totp.h"
#include "sim/spec/guests.h"
#include "sim/spec/membership.h"

namespace chasqui::sim::spec {
namespace {

// Empty if no scope grants the access.
std::string scope_for(api::Access access) {
  using enum api::Access;
  constexpr std::pair<api::Access, const char*> scopes[] = {{MessagesRead, "messages:read"},
                                                            {MessagesWrite, "messages:write"},
                                                            {Groups, "groups"},
                                                            {Profiles, "profiles"},
                                                            {Embed, "embed"},
                                                            {Guests, "guests"},
                                                            {Hook, "hook"},
                                                            {api::Access::Scim, "scim"},
                                                            {Admin, "admin"}};
  for (const auto& [granted, scope] : scopes) {
    if (granted == access) return scope;
  }
  return {};
}

}  // namespace

void authorize(Step& step, api::Access access, bool is_hello, bool is_logout) {
  const client::Code denied = is_hello ? client::UNAUTHENTICATED : client::PERMISSION_DENIED;
  using api::Access;
  if (access == Access::Anonymous || access == Access::Password) return;
  if (step.is_operator) return step.stop_if(access != Access::Admin && access != Access::Operator, denied);
  step.stop_if(step.login == nullptr || step.login->is_out, client::UNAUTHENTICATED);
  const Login& login = *step.login;
  step.stop_if(login.is_link, client::UNAUTHENTICATED, Reason::LINK_INVALID);
  step.stop_if(!(is_logout ? may_get_pushes : is_usable)(step.state, login), client::UNAUTHENTICATED,
               step.caller().is_bot() ? Reason::UNSPECIFIED : Reason::LOGIN_EXPIRED);
  if (step.caller().is_bot()) {
    const bool has_scope =
        access == Access::AnyToken ? !login.scopes.contains("hook") : login.scopes.contains(scope_for(access));
    return step.stop_if(!has_scope, denied, Reason::MISSING_SCOPE);
  }
  const bool administers = access == Access::Admin && step.caller().shown.is_admin();
  step.stop_if(access != Access::AnyToken && access != Access::TotpSetup && lacks_totp(step.state, login, administers),
               denied, Reason::TOTP_SETUP_REQUIRED);
  step.stop_if(access == Access::Embed || access == Access::Guests || access == Access::Hook ||
                   access == Access::Scim || access == Access::Operator || (access == Access::Admin && !administers),
               denied);
}

std::string grant_id(api::Grant::Kind kind, UserId user, std::uint32_t device) {
  return absl::StrCat(absl::AsciiStrToLower(api::Grant::Kind_Name(kind)), ".", user.value(),
                      device == 0 ? "" : absl::StrCat(".", device));
}

Issuer issuer_of(const Step& step) {
  Issuer issuer;
  issuer.shown.set_time_ms(step.state.now_ms);
  issuer.shown.set_credential(step.is_operator ? api::Issuer::ADMIN_SOCKET : api::Issuer::DEVICE);
  if (step.is_operator) return issuer;
  const Account& caller = step.caller();
  issuer.user = caller.id;
  issuer.shown.set_handle(caller.handle());
  issuer.shown.set_device(step.login->id);
  if (caller.is_bot()) issuer.authorities = step.login->issuer.authorities;
  if (caller.is_bot() || caller.shown.is_admin())
    issuer.authorities.push_back({caller.id, caller.is_bot() ? step.login->id : 0, caller.term});
  return issuer;
}

bool has_ended(const State& state, const Issuer& issuer) {
  return std::ranges::any_of(issuer.authorities, [&](const Authority& authority) {
    const Account& account = state.accounts.at(authority.user);
    return authority.token != 0 ? !account.has_login(authority.token) : account.term != authority.term;
  });
}

bool ends_with_issuer(const State& state, const Login& login) {
  return !login.issuer.authorities.empty() && (login.is_privileged() || state.accounts.at(login.user).is_embedded());
}

std::int64_t expiry_ms(const State& state, const Login& login) {
  if (login.is_link || !login.scopes.empty() || state.policy.max_login_age_s == 0) return login.expires_ms;
  const std::int64_t too_old_ms = login.login_ms + static_cast<std::int64_t>(state.policy.max_login_age_s) * 1'000;
  return login.expires_ms == 0 ? too_old_ms : std::min(login.expires_ms, too_old_ms);
}

bool has_expired(const State& state, const Login& login) {
  if (login.is_link && !state.accounts.at(login.user).has_login(login.issuer.shown.device())) return true;
  return expiry_ms(state, login) != 0 && expiry_ms(state, login) <= state.now_ms;
}

bool is_usable(const State& state, const Login& login) {
  return !login.is_out && !has_expired(state, login) &&
         !(ends_with_issuer(state, login) && has_ended(state, login.issuer));
}

bool may_get_pushes(const State& state, const Login& login) {
  if (login.push_after_expiry_ms == 0) return is_usable(state, login);
  return !login.is_out && !has_ended(state, login.issuer) &&
         state.now_ms < expiry_ms(state, login) + login.push_after_expiry_ms;
}

bool lacks_totp(const State& state, const Login& login, bool to_administer) {
  using enum AccountPolicy::RequireTotp;
  const Account& account = state.accounts.at(login.user);
  return (state.policy.require_totp == Everyone || (state.policy.require_totp == Administrators && to_administer)) &&
         state.policy.password_login && !account.password.empty() && !login.used_identity && !account.totp.is_confirmed;
}

bool can_connect(const State& state, const Login& login) {
  return is_usable(state, login) && login.kind() == api::Grant::DEVICE && !lacks_totp(state, login, false);
}

std::string free_handle(Step& step, const std::string& typed) {
  std::string handle = step.handle(typed);
  step.refuse_if(handle.starts_with("guest__"), client::INVALID_ARGUMENT);
  for (const auto& [id, account] : step.state.accounts)
    step.refuse_if(account.handle() == handle, client::ALREADY_EXISTS);
  return handle;
}

std::string handle_for(const State& state, const std::string& username, const std::string& actual) {
  const auto taken =
      std::ranges::count_if(state.accounts, [&](const auto& one) { return one.second.handle().starts_with(username); });
  return taken == 0 ? username : taken < 8 ? absl::StrCat(username, taken + 1) : actual;
}

Account& add_account(State& state, std::uint64_t id, const std::string& handle, const std::string& name) {
  require(id != 0 && !state.accounts.contains(UserId(id)), "the new account has no new ID");
  for (const auto& [other, account] : state.accounts) require(account.handle() != handle, "a handle is reused");
  Account& account = state.accounts[UserId(id)];
  account.id = UserId(id);
  account.shown.set_id(id);
  account.shown.set_handle(handle);
  account.shown.set_created_ms(state.now_ms);
  account.privacy.set_read_receipts(true);
  set_name(account, name);
  return account;
}

void set_name(Account& account, const std::string& name) {
  name.empty() ? account.shown.clear_name() : account.shown.set_name(name);
}

std::string name_in(const api::ScimAttributes& attributes) {
  if (!attributes.display_name().empty()) return attributes.display_name();
  return attributes.formatted_name().empty() ? trimmed(attributes.given_name() + " " + attributes.family_name())
                                             : attributes.formatted_name();
}

void revoke_access(Account& account) {
  for (auto& [id, login] : account.logins) login.is_out = true;
  account.reset_link.expires_ms = 0;
}

void discard_backlog(Account& bot) {
  for (auto& [id, chat] : bot.chats) chat.backlog.clear();
}

void set_suspended(State& state, Account& account, bool is_suspended) {
  if (account.shown.is_suspended() == is_suspended && !account.is_deleted) return;
  account.shown.set_is_suspended(is_suspended);
  if (is_suspended) {
    ++account.term;
    revoke_access(account);
    account.webhook.Clear();
    discard_backlog(account);
  }
  review_groups(state, account);
}

api::ScimReturn return_in(const api::ScimAttributes& attributes) {
  api::ScimReturn shown;
  shown.set_name(name_in(attributes));
  shown.set_user_name(attributes.user_name());
  shown.set_external_id(attributes.external_id());
  shown.set_id(any_text);
  return shown;
}

void erase_account(State& state, Account& account) {
  for (api::AuditEntry& entry : state.audit) {
    if (entry.action() == "group.delete" && entry.actor() == account.handle())
      entry.set_actor("id:" + std::to_string(account.id.value()));
  }
  account.is_deleted = true;
  set_suspended(state, account, true);
}

void check_new_device(Step& step, const std::string& name, const std::string& secret_hash) {
  step.stop_if(std::ranges::any_of(name, absl::ascii_iscntrl), client::INVALID_ARGUMENT);
  step.stop_if(secret_hash.size() != 32, client::INVALID_ARGUMENT);
}

void make_room_for_login(Step& step, Account& account, std::uint32_t ended) {
  std::vector<Login*> staying;
  std::vector<Login*> leaving;
  for (auto& [id, login] : account.logins) {
    const bool is_dead_link = login.is_link && (has_expired(step.state, login) || login.issuer.shown.device() == ended);
    (login.is_out || id == ended || is_dead_link ? leaving : staying).push_back(&login);
  }
  if (staying.size() == 10) {
    leaving.push_back(std::ranges::min(staying, {}, &Login::login_ms));
    step.refuse_if(leaving.back()->login_ms >= step.state.policy.expired_before_ms({step.state.now_ms}),
                   client::RESOURCE_EXHAUSTED, Reason::DEVICE_LIMIT);
  }
  step.accept();
  for (Login* login : leaving) login->is_out = true;
}

Login& add_login(State& state, Account& account, const std::string& name, const std::string& secret,
                 api::Issuer::Credential credential) {
  const std::uint32_t id = ++account.last_login;
  Login& login = account.logins[id];
  login.user = account.id;
  login.id = login.series = id;
  login.name = name;
  login.secret = secret;
  login.created_ms = login.login_ms = state.now_ms;
  login.used_identity = credential == api::Issuer::IDENTITY;
  login.issuer.shown.set_credential(credential);
  login.issuer.shown.set_handle(account.handle());
  login.issuer.shown.set_time_ms(state.now_ms);
  return login;
}

std::string adopt_token(Login& login, const std::string& token) {
  require(token.size() > 64, "the token has no secret");
  login.secret = absl::HexStringToBytes(token.substr(token.size() - 64));
  return absl::StrCat(login.user.value(), ".", login.id, ".", hex(login.secret));
}

void describe_login(const Account& account, std::uint32_t device, api::Login& out) {
  out.set_user(account.id.value());
  out.set_device(device);
  out.set_handle(account.handle());
}

void fail_login_if(Step& step, bool applies, client::Code code, Reason::Reason reason, std::string_view function) {
  if (applies && step.has_effects()) step.state.failed_logins_ms.push_back(step.state.now_ms);
  step.stop_if(applies, code, reason, function);
}

void verify_password(Step& step, const std::string& password) {
  step.stop_if(step.caller().password.empty(), client::FAILED_PRECONDITION);
  fail_login_if(step, password != step.caller().password, client::PERMISSION_DENIED, Reason::WRONG_PASSWORD);
}

// This shares the server's HMAC, which its unit tests compare with the vectors of RFC 6238.
std::string totp_code(const Totp& totp, std::int64_t time_ms) {
  return shard::totp_code(totp.secret, static_cast<std::uint64_t>(time_ms / 30'000));
}

void use_totp_code(Step& step, Account& account, const std::string& code, CodeUse use) {
  const std::int64_t now_ms = step.state.now_ms;
  const bool has_token = use == CodeUse::Setup || use == CodeUse::IdentityLink;
  const client::Code refusal = has_token ? client::PERMISSION_DENIED : client::UNAUTHENTICATED;
  step.stop_if(code.empty() && use != CodeUse::Setup, refusal, Reason::TOTP_REQUIRED);
  Totp used = account.totp;
  const bool is_locked = used.failures >= 5 && now_ms - used.failed_ms < 30'000 << std::min(used.failures - 5, 7);
  step.stop_if(is_locked && has_token, client::RESOURCE_EXHAUSTED);
  fail_login_if(step, is_locked, client::RESOURCE_EXHAUSTED);

  const bool is_recovery = std::erase(used.recovery_codes, absl::AsciiStrToLower(code)) > 0;
  for (const std::int64_t time_ms : {now_ms - 30'000, now_ms, now_ms + 30'000}) {
    if (totp_code(used, time_ms) == code) used.used_step = std::max(used.used_step, time_ms / 30'000);
  }
  const bool is_wrong = !is_recovery && used.used_step == account.totp.used_step;
  step.has_side_effect = is_wrong;
  used.failures = is_wrong ? used.failures + 1 : 0;
  used.failed_ms = now_ms;
  if (step.has_effects() && (is_wrong || use != CodeUse::DryRun)) {
    account.totp = used;
    if (is_recovery && use != CodeUse::Setup) step.log_access("totp.recovery_code", account);
  }
  step.stop_if(is_wrong && use == CodeUse::Setup, refusal, Reason::TOTP_INVALID);
  fail_login_if(step, is_wrong, refusal, Reason::TOTP_INVALID);
}

bool is_in_audience(const State& state, const Account& owner, client::Audience audience, UserId other) {
  if (owner.is_deleted || owner.blocks(other) || audience == client::NOBODY) return false;
  return audience == client::EVERYONE || owner.id == other || owner.stance(other) == client::OPEN ||
         has_written(state, owner.id, other);
}

bool has_written(const State& state, UserId sender, UserId recipient) {
  const Model::Conversation* chat = state.model.conversation(ConversationId::direct(sender, recipient));
  return chat != nullptr && chat->gates.contains(sender) && chat->gates.at(sender).has_written;
}

bool shows_presence(const State& state, const Account& user, const Account& watcher) {
  return !watcher.blocks(user.id) && may_watch(state, watcher.id, user.id) &&
         is_in_audience(state, user, user.privacy.presence(), watcher.id);
}

bool shows_profile(const State& state, const Account& owner, UserId reader) {
  return owner.id == reader || is_in_audience(state, owner, owner.privacy.profile(), reader);
}

bool matches_words(const Account& user, const std::string& shown_name, const std::string& query) {
  const std::string text = user.handle() + " " + (user.privacy.profile() == client::EVERYONE ? shown_name : "");
  const std::vector<std::string> words = absl::StrSplit(absl::AsciiStrToLower(query), ' ', absl::SkipEmpty());
  return std::ranges::all_of(
      words, [&](const std::string& word) { return absl::StrContains(" " + absl::AsciiStrToLower(text), " " + word); });
}

void describe_account(const Account& account, api::Account& out) {
  out = account.shown;
  out.set_has_password(!account.password.empty());
  out.set_has_sso(!account.identity.empty());
  if (out.has_sso()) *out.mutable_sso_linked_by() = account.identity_issuer.shown;
  out.set_has_totp(account.totp.is_confirmed);
  if (out.has_totp()) out.set_recovery_codes_left(static_cast<std::uint32_t>(account.totp.recovery_codes.size()));
}

void describe_users(const State& state, Message& message) {
  if (message.GetDescriptor() == api::User::descriptor()) {
    auto& user = static_cast<api::User&>(message);
    if (UserId(user.id()) == server_user) return user.set_handle(server_handle);
    const Account& account = state.accounts.at(UserId(user.id()));
    if (account.is_deleted) return user.set_is_deleted(true);
    user.set_handle(account.handle());
    user.set_is_bot(account.is_bot());
    if (account.is_embedded()) user.set_is_guest(true);
    if (account.shown.is_suspended()) user.set_is_suspended(true);
    return;
  }
  const auto& reflection = *message.GetReflection();
  std::vector<const Field*> fields;
  reflection.ListFields(message, &fields);
  for (const Field* field : fields) {
    if (field->message_type() == nullptr) continue;
    if (!field->is_repeated()) describe_users(state, *reflection.MutableMessage(&message, field));
    for (int i = 0; field->is_repeated() && i < reflection.FieldSize(message, field); ++i)
      describe_users(state, *reflection.MutableRepeatedMessage(&message, field, i));
  }
}

}  // namespace chasqui::sim::spec
