#include "core/shard/account_change.h"

#include <algorithm>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/bounds.h"
#include "core/base/digest.h"
#include "core/shard/access.h"
#include "core/shard/commands/commands.h"
#include "core/shard/devices.h"
#include "core/shard/embedded.h"
#include "core/shard/records.h"
#include "core/shard/scim.h"
#include "core/shard/totp.h"

namespace chasqui::shard {
namespace {

// Changes a copy of an existing account.
class AccountEditor {
 public:
  AccountEditor(const ShardView& view, UserId user) : view_(view), user_(user), account_(*view.account(user)) {}

  Effects apply(const log::AccountChange& change) && {
    const bool was_admin = is_acting_admin(account_.security());
    if (has_grants() && change.has_actor()) actor_ = &change.actor();
    effects_.reply = edit(change);
    if (exceeds_embedding(account_.security())) return Effects::only(only_application_logs_in());
    // A restore may set a counter back, but it never reuses a log index.
    const bool begins_term = has_grants() && !was_admin && is_acting_admin(account_.security());
    if (begins_term) security().set_admin_term(view_.index().value());
    if (account_.security().ByteSizeLong() == 0) account_.clear_security();
    if (serialize(account_) != serialize(*view_.account(user_)))
      effects_.put(keys::account(view_.shard(), user_), std::move(account_));
    return std::move(effects_);
  }

 private:
  using Change = log::AccountChange;

  [[nodiscard]] bool has_grants() const { return view_.level() >= levels::grants; }
  state::Security& security() { return *account_.mutable_security(); }

  [[nodiscard]] Refused unsuitable(const char* why) const {
    return {client::FAILED_PRECONDITION, absl::StrCat(account_.handle(), " ", why), {}};
  }

  Reply edit(const Change& change) {
    const bool needs_bot = change.has_add_token() || change.has_set_webhook() || change.has_set_confined();
    const bool needs_person =
        change.set_admin() || change.has_set_identity() || change.has_issue_reset() || change.has_begin_totp();
    if (needs_bot && !security().is_bot()) return unsuitable("is not a bot: create a bot for tokens and webhooks");
    if (needs_person && security().is_bot())
      return unsuitable("is a bot, which has no login or role: create a token instead");
    if ((change.has_add_token() || change.has_issue_reset()) && security().is_suspended())
      return unsuitable("is suspended: restore the account first");
    if ((change.has_keep() || change.has_revoke_reset() || change.has_unlink_identity_from()) && !has_grants())
      return Refused{client::UNAVAILABLE, no_administration_yet, {}};
    if ((change.has_move_identity() || change.has_set_name()) && !has_grants())
      return Refused{client::UNAVAILABLE, no_administration_yet, {}};
    switch (change.what_case()) {
      case Change::kSetSuspended: return change_suspension(change.set_suspended(), change.by_application());
      case Change::kSetConfined:
        security().set_application_mode(change.set_confined() ? state::MODE_CONFINED : state::MODE_OPEN);
        break;
      case Change::kRevokeAll: revoke_all_access(); break;
      case Change::kSetScim: return set_scim(change.set_scim());
      case Change::kSetAdmin: security().set_is_admin(change.set_admin()); break;
      case Change::kSetIdentity: set_identity(change.set_identity()); break;
      case Change::kMoveIdentity: return move_identity(change.move_identity());
      case Change::kSetName: return set_name(change.set_name());
      case Change::kIssueReset: return issue_reset(change.issue_reset());
      case Change::kRedeemReset: return redeem_reset(change.redeem_reset());
      case Change::kBeginTotp: return begin_totp(change.begin_totp());
      case Change::kTotpCode: return use_totp_code(change.totp_code());
      case Change::kRemoveTotp: security().clear_totp(); break;
      case Change::kAddToken: return add_token(change.add_token(), change.least_mode());
      case Change::kRevokeDevice: return revoke(DeviceId(change.revoke_device()));
      case Change::kSetWebhook:
        *security().mutable_webhook() = change.set_webhook();
        if (actor_ != nullptr) *security().mutable_webhook()->mutable_issuer() = *actor_;
        if (change.set_webhook().url().empty()) security().clear_webhook();
        effects_.consequences.emplace_back(WorkQueued{{Job::PendingWork, user_}});
        break;
      case Change::kIndexName: index_account(view_, user_, effects_); break;
      case Change::kKeep: return keep(change.keep());
      case Change::kRevokeReset: security().clear_reset_link(); break;
      case Change::kUnlinkIdentityFrom: return unlink_own_identity(DeviceId(change.unlink_identity_from()));
      case Change::kCreate:
      case Change::kDeleteAccount:
      case Change::WHAT_NOT_SET: return unknown_command().reply;
    }
    return Done{};
  }

  Reply revoke(DeviceId device) {
    if (!stands(account_, device)) {
      return Refused{
          client::NOT_FOUND,
          absl::StrCat(account_.handle(), " has no device or token ", device.value(), ": it may already be revoked"),
          {}};
    }
    revoke_device(view_, user_, account_, device, effects_);
    if (actor_ == nullptr || UserId(actor_->user()) == user_) return Done{};
    // A bot may rotate its own token. When someone else revokes a token, its successors must not survive it.
    const std::uint32_t series = series_of(device);
    revoke_if([&](DeviceId id, const state::Device& row) { return id > device && row.rotated_from() == series; });
    return Done{};
  }

  [[nodiscard]] std::uint32_t series_of(DeviceId token) const {
    const state::Device* row = view_.device(user_, token);
    return row != nullptr && row->rotated_from() != 0 ? row->rotated_from() : static_cast<std::uint32_t>(token.value());
  }

  template <class Predicate>
  void revoke_if(const Predicate& goes) {
    const std::vector<std::uint32_t> devices(account_.devices().begin(), account_.devices().end());
    for (const std::uint32_t id : devices) {
      if (goes(DeviceId(id), *view_.device(user_, DeviceId(id))))
        revoke_device(view_, user_, account_, DeviceId(id), effects_);
    }
  }

  Reply keep(const Change::Keep& kept) {
    const state::Device* token = view_.device(user_, DeviceId(kept.token()));
    const bool is_link = kept.token() == 0 && security().has_reset_link();
    if (actor_ == nullptr || (token == nullptr && !is_link) ||
        kept.secret_hash() != (is_link ? security().reset_link().secret_hash() : token->secret_hash()))
      return Refused{client::NOT_FOUND, "this grant has just been used, replaced or revoked", {}};
    if (is_link) {
      keep_grant(*security().mutable_reset_link()->mutable_issuer(), *actor_);
      return Done{};
    }
    state::Device row = *token;
    keep_grant(*row.mutable_issuer(), *actor_);
    effects_.put(keys::device(view_.shard(), user_, DeviceId(kept.token())), std::move(row));
    return Done{};
  }

  Reply unlink_own_identity(DeviceId own) {
    if (security().identity().empty()) return Done{};
    if (!has_password(account_)) return unsuitable("has no password, so single sign-on is the only way to log in");
    if (!stands(account_, own)) return Refused{client::UNAUTHENTICATED, "this device has been logged out", {}};
    revoke_if(
        [&](DeviceId id, const state::Device& row) { return id != own && row.login() != state::Issuer::PASSWORD; });
    state::Device row = *view_.device(user_, own);
    row.set_login(state::Issuer::PASSWORD);
    effects_.put(keys::device(view_.shard(), user_, own), std::move(row));
    security().clear_identity();
    security().clear_identity_issuer();
    return Done{};
  }

  void revoke_all_access() {
    while (!account_.devices().empty()) revoke_device(view_, user_, account_, DeviceId(account_.devices(0)), effects_);
    security().clear_reset_link();
  }

  void set_suspended(bool is_suspended) {
    const bool has_queue = security().has_webhook() || queues_events(account_, view_.level());
    security().set_is_suspended(is_suspended);
    if (is_suspended) revoke_all_access();
    if (has_queue) effects_.consequences.emplace_back(WorkQueued{{Job::PendingWork, user_}});
    if (is_suspended && has_grants()) security().clear_webhook();
  }

  Reply change_suspension(bool is_suspended, bool by_application) {
    if (by_application && is_suspended && security().is_suspended()) return Done{};
    if (!is_suspended && security().scim().is_inactive())
      return unsuitable("is deactivated through SCIM: reactivate them at the provider, or unassign the account first");
    if (security().has_scim()) security().mutable_scim()->clear_owns_suspension();
    security().set_is_suspended_by_application(is_suspended && by_application);
    set_suspended(is_suspended);
    return Done{};
  }

  Reply set_scim(const Change::SetScim& change) {
    if (view_.level() < levels::organizations) return Refused{client::UNAVAILABLE, no_administration_yet, {}};
    const state::Scim& wanted = change.scim();
    if (wanted.bot() == 0) {
      security().clear_scim();
      return Done{};
    }
    if (auto refused = refuse_scim_account(account_)) return *std::move(refused);
    if (change.has_name()) {
      if (Reply reply = set_name(change.name()); std::holds_alternative<Refused>(reply)) return reply;
    }
    const bool is_inactive = wanted.is_inactive() || wanted.is_deleted();
    const bool is_held_by_administrator = security().is_suspended() && !security().scim().owns_suspension();
    const bool is_suspended = is_inactive || is_held_by_administrator;
    if (is_suspended != security().is_suspended()) set_suspended(is_suspended);
    *security().mutable_scim() = wanted;
    security().mutable_scim()->set_is_inactive(is_inactive);
    security().mutable_scim()->set_owns_suspension(is_inactive && !is_held_by_administrator);
    return Done{};
  }

  void set_identity(const std::string& identity) {
    if (identity == security().identity()) return;
    if (!security().identity().empty()) revoke_all_access();  // the previous identity's logins
    security().clear_reset_link();
    security().set_identity(identity);
    security().clear_identity_issuer();
    if (actor_ != nullptr && !identity.empty()) *security().mutable_identity_issuer() = *actor_;
  }

  Reply move_identity(const Change::MoveIdentity& move) {
    if (move.from().empty() || move.to().empty() || security().identity() != move.from())
      return Refused{client::ABORTED, "the identity of this account has just changed: try again", {}};
    security().set_identity(move.to());
    return Done{};
  }

  Reply set_name(const std::string& name) {
    constexpr std::size_t bytes_max = 4 * bounds::name_points_max;
    if (name.size() > bytes_max)
      return Refused{
          client::INVALID_ARGUMENT, absl::StrCat("a display name can have at most ", bytes_max, " bytes"), {}};
    account_.set_name(name);
    return Done{};
  }

  Reply issue_reset(const state::ResetLink& link) {
    if (!security().identity().empty() && !has_password(account_))
      return unsuitable("uses single sign-on: reset the password at the identity provider");
    *security().mutable_reset_link() = link;
    if (actor_ != nullptr) *security().mutable_reset_link()->mutable_issuer() = *actor_;
    return Done{};
  }

  Reply redeem_reset(const Change::RedeemReset& reset) {
    const state::ResetLink& link = security().reset_link();
    if (link.expires_ms() <= view_.time().ms || !equal_in_constant_time(link.secret_hash(), reset.secret_hash()))
      return reset_link_invalid();
    if (std::string why = credential_fault(reset.credential()); !why.empty())
      return Refused{client::INVALID_ARGUMENT, std::move(why), {}};
    const bool is_first_password = !has_password(account_) && account_.last_device() == 0;
    if (!is_first_password) {
      security().set_reset_ms(view_.time().ms);
      security().set_reset_by(link.issued_by());
    }
    account_.set_credential(reset.credential());
    revoke_all_access();
    return Done{};
  }

  Reply add_token(const state::Device& token, state::ApplicationMode least_mode) {
    if (std::string why = device_fault(token.name(), token.secret_hash()); !why.empty())
      return Refused{client::INVALID_ARGUMENT, std::move(why), {}};
    if (token.scopes().empty()) return Refused{client::INVALID_ARGUMENT, "a token requires at least one scope", {}};
    if (static_cast<std::uint64_t>(account_.devices_size()) >= Limits{}.devices_max) {
      return unsuitable("has 10 tokens and incoming webhooks, which is the limit: revoke one, or create another bot");
    }
    const bool is_own = actor_ != nullptr && UserId(actor_->user()) == user_;
    if (is_own && !stands(account_, DeviceId(actor_->device())))
      return Refused{client::UNAUTHENTICATED, "this token has just been revoked", {}};
    state::Device row;
    *row.mutable_scopes() = token.scopes();
    row.set_hook_conversation(token.hook_conversation());
    if (actor_ != nullptr) *row.mutable_issuer() = *actor_;
    if (is_own && ends_with_issuer(row)) {
      // The successor has the authorities of the token that it replaces, and does not depend on that token.
      row.set_rotated_from(series_of(DeviceId(actor_->device())));
      *row.mutable_issuer()->mutable_authorities() =
          view_.device(user_, DeviceId(actor_->device()))->issuer().authorities();
    }
    put_new_device(view_, user_, account_, token.name(), token.secret_hash(), effects_, row);
    if (view_.level() >= levels::guests)
      security().set_application_mode(std::max(security().application_mode(), least_mode));
    return Done{};
  }

  Reply begin_totp(const std::string& secret) {
    if (security().totp().is_confirmed()) return unsuitable("already has TOTP: turn it off before you set it up again");
    security().mutable_totp()->Clear();
    security().mutable_totp()->set_secret(secret);
    return Done{};
  }

  // Replicated state counts the wrong codes, so that using many nodes or IP addresses gives no extra guesses.
  Reply use_totp_code(const Change::TotpCode& code) {
    constexpr std::uint32_t free_failures = 5;
    constexpr std::int64_t retry_window_ms = 300'000;
    const std::int64_t now_ms = view_.time().ms;
    const bool confirms = code.purpose() == Change::TotpCode::CONFIRM;
    if (!confirms && !security().totp().is_confirmed()) return Done{};
    if (!security().has_totp()) return unsuitable("has not begun to set up TOTP: begin the setup first");
    state::Totp& totp = *security().mutable_totp();
    if (code.request() == totp.used_request() && now_ms - totp.used_ms() < retry_window_ms) return Done{};
    if (confirms && totp.is_confirmed()) return unsuitable("already has TOTP: there is nothing to confirm");
    if (totp.failures() >= free_failures && now_ms >= totp.failed_ms()) {
      const std::int64_t wait_ms =
          (totp_step_ms << std::min(totp.failures() - free_failures, 7U)) - (now_ms - totp.failed_ms());
      Refused locked{client::RESOURCE_EXHAUSTED,
                     absl::StrCat("too many wrong codes: try again in ", wait_ms / 1'000 + 1, " s"),
                     {}};
      locked.retry_after_ms = static_cast<std::uint32_t>(wait_ms);
      if (wait_ms > 0) return locked;
    }
    state::Totp used = totp;
    if (!consume(code.code_hash(), used)) {
      totp.set_failures(totp.failures() + 1);
      totp.set_failed_ms(now_ms);
      const bool has_token = confirms || code.purpose() == Change::TotpCode::DISABLE;
      return refused_for(client::ErrorDetails::TOTP_INVALID,
                         has_token ? client::PERMISSION_DENIED : client::UNAUTHENTICATED,
                         "the code is wrong or already used: enter the next code from your authenticator app");
    }
    if (code.purpose() == Change::TotpCode::DRY_RUN) return Done{};
    totp = std::move(used);
    totp.clear_failures();
    totp.set_used_request(code.request());
    totp.set_used_ms(now_ms);
    totp.set_is_confirmed(true);
    if (confirms) *totp.mutable_recovery_hashes() = code.recovery_hashes();
    if (code.purpose() == Change::TotpCode::DISABLE) security().clear_totp();
    return Done{};
  }

  bool consume(const std::string& code_hash, state::Totp& totp) const {
    const auto current = static_cast<std::uint64_t>(view_.time().ms / totp_step_ms);
    if (totp.used_step() > current + 1) totp.clear_used_step();  // a wrong clock has been corrected
    for (const std::uint64_t step : {current - 1, current, current + 1}) {
      if (step <= totp.used_step() ||
          !equal_in_constant_time(totp_code_hash(totp_code(totp.secret(), step)), code_hash))
        continue;
      totp.set_used_step(step);
      return true;
    }
    const auto recovery = std::ranges::find(totp.recovery_hashes(), code_hash);
    if (recovery == totp.recovery_hashes().end()) return false;
    totp.mutable_recovery_hashes()->erase(recovery);
    return true;
  }

  const ShardView& view_;
  UserId user_;
  state::Account account_;
  Effects effects_;
  const state::Issuer* actor_ = nullptr;  // null below level 11
};

}  // namespace

Effects change_account(const ShardView& view, const log::AccountChange& change) {
  const UserId user(change.user());
  if (change.has_create()) {
    log::AccountChange::Create create = change.create();
    if (create.security().application() != 0 && view.level() < levels::organizations)
      return Effects::refused(client::UNAVAILABLE, no_embedding_yet);
    if (exceeds_embedding(create.security())) return Effects::only(only_application_logs_in());
    if (create.security().has_scim() && view.level() < levels::organizations)
      return Effects::refused(client::UNAVAILABLE, no_administration_yet);
    if (!has_consistent_scim(create.security()))
      return Effects::refused(client::INVALID_ARGUMENT, "the SCIM state of a new account contradicts its suspension");
    if (view.level() >= levels::grants && change.has_actor()) {
      state::Security& security = *create.mutable_security();
      if (security.has_reset_link()) *security.mutable_reset_link()->mutable_issuer() = change.actor();
      if (!security.identity().empty()) *security.mutable_identity_issuer() = change.actor();
    }
    return create_managed_account(view, user, create);
  }
  const state::Account* account = view.account(user);
  if (account == nullptr)
    return Effects::refused(client::NOT_FOUND, absl::StrCat("there is no user with the ID ", user.value()));
  if (auto refused = refuse_application_change(view, *account, change)) return Effects::only(*std::move(refused));
  if (change.has_delete_account()) return erase_account(view, user, true);
  return AccountEditor(view, user).apply(change);
}

}  // namespace chasqui::shard
