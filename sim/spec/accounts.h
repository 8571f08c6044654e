// The parts of the specification of accounts and access that several rules share (docs/operating/access.md).
#pragma once

#include <string>

#include "core/api/routes.h"
#include "sim/spec/step.h"

namespace chasqui::sim::spec {

// Stops unless the caller has this access.
void authorize(Step& step, api::Access access, bool is_hello, bool is_logout);
// Whether the login is usable, or has only expired and gets pushes for longer.
[[nodiscard]] bool may_get_pushes(const State& state, const Login& login);

[[nodiscard]] std::string grant_id(api::Grant::Kind kind, UserId user, std::uint32_t device);
[[nodiscard]] Issuer issuer_of(const Step& step);
[[nodiscard]] bool has_ended(const State& state, const Issuer& issuer);
[[nodiscard]] bool ends_with_issuer(const State& state, const Login& login);
[[nodiscard]] std::int64_t expiry_ms(const State& state, const Login& login);  // 0: never
[[nodiscard]] bool has_expired(const State& state, const Login& login);        // also a link whose device is logged out
[[nodiscard]] bool is_usable(const State& state, const Login& login);
[[nodiscard]] bool lacks_totp(const State& state, const Login& login, bool to_administer);
// Whether the login is a device whose Hello must succeed.
[[nodiscard]] bool can_connect(const State& state, const Login& login);

// Returns the folded handle of a new account.
[[nodiscard]] std::string free_handle(Step& step, const std::string& typed);
// The handle that the server derives from a provider's username. After eight duplicates it chooses at random.
[[nodiscard]] std::string handle_for(const State& state, const std::string& username, const std::string& actual);
Account& add_account(State& state, std::uint64_t id, const std::string& handle, const std::string& name = "");
[[nodiscard]] std::string name_in(const api::ScimAttributes& attributes);
[[nodiscard]] api::ScimReturn return_in(const api::ScimAttributes& attributes);
void set_name(Account& account, const std::string& name);
void set_suspended(State& state, Account& account, bool is_suspended);
void erase_account(State& state, Account& account);
void revoke_access(Account& account);
void discard_backlog(Account& bot);

void check_new_device(Step& step, const std::string& name, const std::string& secret_hash);
// Calls accept(), and then logs out `ended`. At the device limit, an expired login gives way.
void make_room_for_login(Step& step, Account& account, std::uint32_t ended);
Login& add_login(State& state, Account& account, const std::string& name, const std::string& secret,
                 api::Issuer::Credential credential);
// Reads the secret from a token that the server has chosen, and returns the token as it should be.
std::string adopt_token(Login& login, const std::string& token);
void describe_login(const Account& account, std::uint32_t device, api::Login& out);

// Stops with a refusal that the access log counts.
void fail_login_if(Step& step, bool applies, client::Code code, Reason::Reason reason = {},
                   std::string_view function = __builtin_FUNCTION());
void verify_password(Step& step, const std::string& password);
enum class CodeUse : std::uint8_t { Login, DryRun, IdentityLink, Setup };
void use_totp_code(Step& step, Account& account, const std::string& code, CodeUse use);
// What an authenticator app displays.
[[nodiscard]] std::string totp_code(const Totp& totp, std::int64_t time_ms);

[[nodiscard]] bool is_in_audience(const State& state, const Account& owner, client::Audience audience, UserId other);
[[nodiscard]] bool has_written(const State& state, UserId sender, UserId recipient);
[[nodiscard]] bool shows_presence(const State& state, const Account& user, const Account& watcher);
[[nodiscard]] bool shows_profile(const State& state, const Account& owner, UserId reader);
// Only a name that everyone may see can be found.
[[nodiscard]] bool matches_words(const Account& user, const std::string& shown_name, const std::string& query);
void describe_account(const Account& account, api::Account& out);
// Completes each api.User in the message from its ID.
void describe_users(const State& state, Message& message);

}  // namespace chasqui::sim::spec
