// What the requests of a scenario have established. It is written only from requests, and from the IDs and secrets that
// the server has chosen. Nothing is forgotten, so revoked tokens and deleted accounts keep appearing in requests.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/base/trust.h"
#include "proto/api.pb.h"
#include "proto/client.pb.h"
#include "sim/model/model.h"

namespace chasqui::sim::spec {

inline constexpr char base_url[] = "https://chat.example";
inline constexpr char common_password[] = "password";
// Each request has this long for all of its effects. No fixed duration of the server is a multiple of it.
inline constexpr std::int64_t step_ms = 7'000;
inline constexpr std::int64_t day_ms = 86'400'000;
inline constexpr std::int64_t indefinitely_ms = 253'402'300'799'000;
inline constexpr std::int32_t utc_offset_s = -5 * 3'600;  // of the only known time zone
inline constexpr std::uint64_t upload_bytes = 1'234;

// A grant ends with this bot's token, or else with this administrator's term of office.
struct Authority {
  UserId user;
  std::uint32_t token = 0;
  std::uint64_t term = 0;
};

struct Issuer {
  api::Issuer shown;
  UserId user;
  std::vector<Authority> authorities;
};

// A device, a device link, a bot's token or an incoming webhook.
struct Login {
  UserId user;
  std::uint32_t id = 0;
  std::string secret;
  std::string name;
  bool is_out = false;
  std::int64_t created_ms = 0;
  std::int64_t login_ms = 0;    // a linked or renewed device inherits it
  std::int64_t expires_ms = 0;  // of a link or an embedded login
  bool is_link = false;
  std::uint32_t from_link = 0;
  bool used_identity = false;
  std::set<std::string> scopes;
  ConversationId hook;
  Issuer issuer;
  std::uint32_t series = 0;  // the first of the tokens that a bot has rotated to this one
  std::optional<api::SetPushRequest> push;
  std::int64_t subscribed_ms = 0;
  std::int64_t push_after_expiry_ms = 0;
  bool is_connected = false;
  bool was_confined = false;  // when it connected

  [[nodiscard]] api::Grant::Kind kind() const {
    if (scopes.empty()) return is_link ? api::Grant::DEVICE_LINK : api::Grant::DEVICE;
    return scopes.contains("hook") ? api::Grant::INCOMING_WEBHOOK : api::Grant::TOKEN;
  }
  [[nodiscard]] bool is_privileged() const {
    return scopes.contains("admin") || scopes.contains("embed") || scopes.contains("guests") || scopes.contains("scim");
  }
};

struct Totp {
  std::string secret;
  bool is_confirmed = false;
  std::vector<std::string> recovery_codes;
  std::int64_t used_step = 0;
  int failures = 0;
  std::int64_t failed_ms = 0;
};

// A reset link, or the ticket of an identity link.
struct Ticket {
  std::string token;  // it stays when the ticket ends
  std::int64_t expires_ms = 0;
  Issuer issuer = {};
};

struct Scim {
  UserId bot;
  api::ScimAttributes attributes;
  bool is_deleted = false;
  bool owns_suspension = false;
  std::int64_t modified_ms = 0;
  api::ScimAttributes leaver = {};  // The display name is the one that the account showed.
  bool was_never_active = false;
  std::int64_t returned_ms = 0;
  std::optional<api::ScimAttributes> waiting = {};
  bool waits_for_creation = false;
  std::vector<api::ScimReturn> earlier_waiting = {};  // only meaningful with `waiting`
  std::set<std::string> requests = {};                // each ScimReturn since the person left
};

struct ScimGroup {
  UserId bot;
  api::ScimGroup shown;
  bool is_unclaimed = false;
  std::set<UserId> unsettled;  // who could not be added or removed

  [[nodiscard]] std::set<UserId> members() const { return {shown.members().begin(), shown.members().end()}; }
};

// One user's private state of a conversation.
struct Chat {
  client::ChatSettings settings;
  std::set<std::uint64_t> hidden;
  Seq head;     // the last event that was addressed to the user
  Seq invited;  // the last invitation that was announced
  bool is_invitation = false;
  bool is_announced = false;  // the invitation that the group holds, even if the user has declined it
  std::set<Seq> backlog;      // of a bot
};

// A rate limit that never refills. Only a restart resets it.
struct Quota {
  std::uint64_t size = 0;
  std::uint64_t used = 0;
  std::uint64_t maybe_used = 0;  // by requests that were refused for another reason
};
inline constexpr std::uint64_t first_messages_max = 2;
inline constexpr std::uint64_t strangers_added_max = 6;
inline constexpr std::uint64_t colleagues_added_max = 9;

struct Quotas {
  Quota first_messages{first_messages_max};
  Quota strangers_added{strangers_added_max};
  Quota colleagues_added{colleagues_added_max};
};

struct Account {
  UserId id;
  api::Account shown;  // the fields that need no computation
  bool is_deleted = false;
  std::uint64_t term = 0;
  std::string picture;
  std::string password;
  Totp totp;
  Ticket reset_link;
  std::map<std::uint32_t, Login> logins;
  std::uint32_t last_login = 0;
  std::int64_t left_ms = 0;  // when a session was last closed

  std::string identity;  // the subject
  Issuer identity_issuer;
  Ticket identity_ticket;
  std::string provider_name;
  bool is_name_corrected = false;
  std::set<ConversationId> claimed_groups;
  Scim scim;
  std::string external_id;  // of an embedded account
  bool is_suspended_by_application = false;
  api::Webhook webhook;
  Issuer webhook_issuer;
  std::string webhook_secret;

  client::PrivacySet privacy;
  client::Quiet quiet;
  std::map<std::string, std::string> nicknames;
  std::uint64_t settings_version = 0;
  std::map<UserId, client::Gate> stances;  // as last requested
  std::set<UserId> declined;
  Quotas quotas;
  std::map<ConversationId, Chat> chats;

  [[nodiscard]] const std::string& handle() const { return shown.handle(); }
  [[nodiscard]] bool is_bot() const { return shown.is_bot(); }
  [[nodiscard]] bool is_embedded() const { return shown.has_application(); }
  [[nodiscard]] bool is_person() const { return !is_bot() && !is_embedded(); }
  [[nodiscard]] bool is_active() const { return !is_deleted && !shown.is_suspended(); }
  [[nodiscard]] bool is_passive() const { return is_bot() || !is_active(); }
  [[nodiscard]] bool is_online() const {
    return std::ranges::any_of(logins, [](const auto& one) { return one.second.is_connected && !one.second.is_link; });
  }
  [[nodiscard]] bool has_login(std::uint32_t number) const {
    return logins.contains(number) && !logins.at(number).is_out;
  }
  [[nodiscard]] std::vector<Login*> current_logins() {
    std::vector<Login*> current;
    for (auto& [number, login] : logins) {
      if (!login.is_out) current.push_back(&login);
    }
    return current;
  }
  [[nodiscard]] client::Gate stance(UserId other) const {
    return stances.contains(other) ? stances.at(other) : client::REQUEST;
  }
  [[nodiscard]] bool blocks(UserId other) const { return stance(other) == client::BLOCKED; }
  [[nodiscard]] bool hides(const ConversationId& chat, std::uint64_t seq) const {
    return chats.contains(chat) && chats.at(chat).hidden.contains(seq);
  }
};

// What the reference model does not keep about a conversation.
struct Conversation {
  struct Event {
    client::Payload payload;
    client::Event fixed;  // the fields that no later event changes
  };
  std::vector<Event> events;
  std::string title;
  std::string description;
  std::string external_id;
  std::string data;
  std::vector<std::string> link_secrets;
  bool is_default = false;
  std::string claim_value;
  ScimGroup scim;
};

struct Invitation {
  api::Invitation shown;
  std::string token;
  Issuer issuer;
  bool is_revoked = false;

  [[nodiscard]] bool is_open(std::int64_t now_ms) const {
    return !is_revoked && now_ms < shown.expires_ms() && shown.uses() < shown.max_uses();
  }
};

using LoginId = std::pair<UserId, std::uint32_t>;

// What a step sends besides its response.
struct Deliveries {
  std::map<LoginId, client::ServerMessage> frames;
  std::map<std::string, api::PolledEvents> webhooks;         // by signing secret
  std::map<std::string, api::ExternalRequest::Push> pushes;  // by the key "auth", which names the device
};

struct State {
  AccountPolicy policy;
  bool limits_strangers = false;  // whether the Quotas apply
  std::int64_t now_ms = 0;        // the start of the current step
  std::int64_t restarted_ms = 0;
  std::map<UserId, Account> accounts;
  std::map<ConversationId, Conversation> conversations;
  Model model;  // It gets commands that are built from the requests, and never sees the cluster's log.
  std::vector<Invitation> invitations;
  std::vector<api::Report> reports;
  std::vector<api::AuditEntry> audit;
  std::vector<std::int64_t> failed_logins_ms;
  api::Retention retention;
  std::map<std::string, std::string> secrets;     // that clients have chosen, by hash
  std::function<void(const std::string&)> trace;  // may be empty
  Deliveries due;
  std::vector<UserId> reviews_due;  // inactive users who have joined a group in this step
  // The sender of a stored event. It is consulted only for the order of two jobs that race.
  std::function<UserId(const ConversationId&, Seq)> sender_in_log;

  // Such as "ana.2" for the second login of the user ana.
  [[nodiscard]] std::string name_of(LoginId id) const {
    return accounts.at(id.first).handle() + "." + std::to_string(id.second);
  }

  template <class Predicate>
  [[nodiscard]] Account* find_account(const Predicate& matches) {
    for (auto& [id, account] : accounts) {
      if (!account.is_deleted && matches(account)) return &account;
    }
    return nullptr;
  }
};

}  // namespace chasqui::sim::spec
