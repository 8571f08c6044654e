// What is right about accounts: whose a device is and by which secret, and what each user lets others know. The model's
// own account of it, written from client.proto and log.proto, apart from core/shard/.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/ids.h"
#include "proto/client.pb.h"
#include "proto/state.pb.h"
#include "sim/model/logged.h"

namespace chasqui::sim {

// Empty: there is none.
[[nodiscard]] std::string hash_of_picture(const std::string& picture);

class AccountsModel {
 public:
  struct Settings {
    client::Audience presence = client::EVERYONE;
    client::Audience adds = client::EVERYONE;
    client::Audience profile = client::EVERYONE;
    bool reads_private = false;
  };

  struct Profile {
    std::string name;
    std::string picture;  // its bytes
  };
  struct Device {
    std::string secret_hash;
    bool is_out = false;
    std::string name;
    LogTime created;
    LogTime seen;                          // to the hour
    std::int64_t inherited_login_ms = 0;   // of a linked or renewed device
    std::vector<std::string> scopes = {};  // of a bot's token
    std::string hook_conversation = {};
    std::optional<state::PushSubscription> push = {};
    // From level 11 on: see state.Device.
    std::optional<state::Issuer> issuer = {};
    state::Issuer::Credential login = state::Issuer::UNKNOWN;
    std::int64_t link_expires_ms = 0;
    DeviceId from_link = {};
    DeviceId rotated_from = {};
    std::int64_t expires_ms = 0;  // of an embedded login

    [[nodiscard]] std::int64_t login_ms() const { return inherited_login_ms != 0 ? inherited_login_ms : created.ms; }
  };
  struct Account {
    std::string handle;
    std::string credential;
    LogTime created;
    std::map<DeviceId, Device> devices;  // 1, 2, 3, ...: an id is never used again
    Settings settings;
    Profile profile;
    state::Security security;       // without TOTP and a webhook's delivery status
    std::uint64_t terms_ended = 0;  // how often a demotion or a suspension has taken the administrator's power away
    client::Quiet quiet = {};

    [[nodiscard]] bool administers() const { return security.is_admin() && !security.is_suspended(); }
    [[nodiscard]] std::vector<DeviceId> logged_in() const;
    [[nodiscard]] bool has_active_webhook() const { return security.has_webhook() && !security.is_suspended(); }
    [[nodiscard]] bool polls_for_events() const {
      return security.is_bot() && !security.has_webhook() && !security.is_suspended();
    }
  };

  static constexpr std::uint64_t devices_max = 10;

  // `level` is the shard's feature level. `device_limit` is devices_max, unless the plan lowers it.
  void apply(const LoggedAccount& command, LogTime now, std::uint32_t level, std::uint64_t device_limit);
  // Returns the result. TOTP is not modelled: I47 checks it from the responses alone.
  client::Code apply(const log::AccountChange& change, const LoggedEntry& entry, std::uint32_t level);
  void apply(const log::SetPush& command, const LoggedEntry& entry);
  void apply(const log::FinishPush& command, LogTime now);
  client::Code apply(const log::SetQuiet& command);
  void apply(const LoggedPrivacy& command);
  void apply(const LoggedProfile& command);
  void apply(const LoggedGate& command) { stances_[{command.user, command.other}] = command.stance; }

  // Why the command is refused, usually because a suspension, a new password or a logout has overtaken it; OK if it is
  // not. The account must exist.
  [[nodiscard]] client::Code overtaken(const LoggedAccount& command, std::uint32_t level) const;
  [[nodiscard]] const Account* find(UserId user) const;
  [[nodiscard]] UserId owner_of(const std::string& handle) const;  // 0: the handle is free
  // Null unless the device is logged in and subscribed.
  [[nodiscard]] const state::PushSubscription* subscription(UserId user, DeviceId id) const;
  // The deleted users who must leave their groups, and whether each was suspended.
  [[nodiscard]] const std::map<UserId, bool>& departed() const { return departed_; }
  // That device has, or had, the secret with that hash.
  [[nodiscard]] bool is_secret_of(UserId user, DeviceId id, std::string_view secret_hash) const;
  [[nodiscard]] bool stands(UserId user, DeviceId id) const;  // it is logged in
  // Whether the device is a link that has not been removed yet, but has expired or lost its issuing device.
  [[nodiscard]] bool is_dead_link(UserId user, DeviceId id, LogTime now) const;
  [[nodiscard]] std::string handle(UserId user) const;  // empty: there is no such user
  [[nodiscard]] const Settings& settings(UserId user) const;
  // A state.Stance: what the user has said of the other, as of now; the conversation may not have heard of it.
  [[nodiscard]] std::uint32_t stance(UserId user, UserId other) const;
  // Of each pair of whom the first has ever said something of the other.
  [[nodiscard]] const std::map<std::pair<UserId, UserId>, std::uint32_t>& stances() const { return stances_; }
  [[nodiscard]] const std::map<UserId, Account>& all() const { return accounts_; }
  // Whose each was, and is, if that account still is.
  [[nodiscard]] const std::map<std::string, UserId>& handles() const { return handles_; }
  // The secret hashes of each user's last 64 revoked devices, concatenated.
  [[nodiscard]] const std::map<UserId, std::string>& revocations() const { return revocations_; }
  [[nodiscard]] bool is_revoked(UserId user, std::string_view secret_hash) const {
    return revocations_.contains(user) && revocations_.at(user).find(secret_hash) != std::string::npos;
  }

 private:
  static Device& add(Account& account, const std::string& name, const std::string& secret_hash, LogTime now);
  void revoke(UserId user, Device& device, std::uint32_t level);
  void revoke_all(UserId user, std::uint32_t level);
  void erase(UserId user, bool leaves_groups, std::uint32_t level);
  void add_device(const LoggedAccount& command, LogTime now, std::uint32_t level, std::uint64_t device_limit);
  void renew_device(const LoggedAccount& command, LogTime now, std::uint32_t level);
  client::Code edit(const log::AccountChange& change, LogTime now, std::uint32_t level);
  client::Code redeem(UserId user, const log::AccountChange::RedeemReset& reset, LogTime now, std::uint32_t level);
  client::Code set_scim(UserId user, const log::AccountChange::SetScim& change, std::uint32_t level);
  // account_grants.cc. `actor` is null if the change has none, and below level 11.
  client::Code add_token(UserId user, const state::Device& token, const state::Issuer* actor, LogTime now);
  client::Code revoke_device(UserId user, DeviceId id, const state::Issuer* actor, std::uint32_t level);
  client::Code keep(UserId user, const log::AccountChange::Keep& kept, const state::Issuer* actor);
  client::Code unlink_identity(UserId user, DeviceId own, std::uint32_t level);

  std::map<UserId, Account> accounts_;
  std::map<UserId, bool> departed_;
  std::map<UserId, std::string> revocations_;
  std::map<std::string, UserId> handles_;
  std::map<std::pair<UserId, UserId>, std::uint32_t> stances_;
};

}  // namespace chasqui::sim
