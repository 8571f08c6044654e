// The routes for TOTP and password resets.

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "core/api/access_log.h"
#include "core/api/accounts/passwords.h"
#include "core/api/handlers.h"
#include "core/api/issuers.h"
#include "core/api/rows.h"
#include "core/api/users.h"
#include "core/base/check.h"
#include "core/base/digest.h"
#include "core/shard/access.h"
#include "core/shard/totp.h"

namespace chasqui::api {
namespace {

using TotpCode = log::AccountChange::TotpCode;

// RFC 4648. The size is a multiple of 5, so there is no padding.
std::string base32(std::string_view bytes) {
  CHASQUI_ASSERT(bytes.size() % 5 == 0, "base32 without padding would drop the last bits");
  constexpr std::string_view alphabet = "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567";
  std::string encoded;
  std::uint32_t buffer = 0;
  int bits = 0;
  for (const char byte : bytes) {
    buffer = buffer << 8 | static_cast<std::uint8_t>(byte);
    for (bits += 8; bits >= 5; bits -= 5) encoded.push_back(alphabet[buffer >> (bits - 5) & 31]);
  }
  return encoded;
}

// Authenticator apps identify an entry by its label, and some overwrite an entry that has the same one. A loopback
// address would not tell two servers apart.
std::string totp_label(const std::string& handle, std::string_view url) {
  if (const std::size_t scheme = url.find("://"); scheme != std::string_view::npos) url.remove_prefix(scheme + 3);
  const bool is_ipv6 = url.starts_with('[');
  url = is_ipv6 ? url.substr(1, url.find(']') - 1) : url.substr(0, url.find_first_of(":/"));
  std::string host = absl::AsciiStrToLower(std::string(url.substr(0, 253)));
  if (host.empty() || host == "localhost" || host == "::1" || host.starts_with("127.")) return "Chasqui:" + handle;
  // A label has only one colon, and the Host header can contain anything.
  std::ranges::replace_if(host, [](unsigned char c) { return !absl::ascii_isalnum(c) && c != '.'; }, '-');
  return absl::StrCat("Chasqui:", handle, "@", host);
}

// A link stops working when the administrator who issued it loses access.
Task<> check_issuer(Call& call, const state::ResetLink& link) {
  const bool is_ended = co_await has_ended(call, link.issuer());
  const shard::Refused ended = shard::refused_for(client::ErrorDetails::LINK_INVALID, client::PERMISSION_DENIED,
                                                  "this password reset link has ended, because its issuer lost the "
                                                  "administrator role: ask an administrator for a new one");
  if (is_ended) co_await call.fail(ended);
  if (link.has_issuer() || link.issued_by().empty()) co_return;
  const UserId user = co_await resolve_id(call, link.issued_by());  // a link from before level 11 has only a handle
  const StoredAccount issuer = co_await find_account(call, user);
  const state::Security& security = issuer.row.security();
  if (security.is_suspended() || (!security.is_admin() && !security.is_bot())) co_await call.fail(ended);
}

AccountEdit use_code(Call& call, TotpCode::Purpose purpose, const std::string& code) {
  AccountEdit edit(call, call.caller.id);
  edit->mutable_totp_code()->set_purpose(purpose);
  edit->mutable_totp_code()->set_code_hash(shard::totp_code_hash(code));
  edit->mutable_totp_code()->set_request(call.random().next_64());
  return edit;
}

}  // namespace

Task<> get_settings(Call& call, const Empty&, ServerSettings& response) {
  const AccountPolicy& policy = call.policy();
  response.set_registration(static_cast<ServerSettings::Registration>(policy.registration));
  response.set_password_login(policy.password_login);
  response.set_directory(policy.directory);
  if (policy.trust == AccountPolicy::Trust::Organization) response.set_trust("organization");
  response.set_push(policy.push);
  response.set_link_previews(policy.link_previews);
  if (!policy.turn_urls.empty() && call.context.level >= levels::calls) response.set_calls(true);
  if (policy.require_totp != AccountPolicy::RequireTotp::Nobody)
    response.set_require_totp(policy.require_totp == AccountPolicy::RequireTotp::Everyone ? "everyone"
                                                                                          : "administrators");
  if (!policy.sso_issuer.empty()) response.set_sso_name(policy.sso_name);
  co_return;
}

Task<> begin_totp(Call& call, const BeginTotpRequest&, TotpSetup& response) {
  co_await verify_password(call);
  AccountEdit edit(call, call.caller.id);
  edit->set_begin_totp(call.random().bytes(shard::totp_secret_bytes));
  response.set_secret(base32(edit->begin_totp()));
  response.set_uri(absl::StrCat("otpauth://totp/", totp_label(call.caller.row.handle(), call.input.base_url),
                                "?secret=", response.secret(), "&issuer=Chasqui"));
  co_await call.ask(edit.query);
}

Task<> confirm_totp(Call& call, const ConfirmTotpRequest& request, RecoveryCodes& response) {
  constexpr int recovery_codes = 10;
  AccountEdit edit = use_code(call, TotpCode::CONFIRM, request.code());
  for (int i = 0; i < recovery_codes; ++i) {
    std::string code = absl::AsciiStrToLower(base32(call.random().bytes(10)));
    edit->mutable_totp_code()->add_recovery_hashes(shard::totp_code_hash(code));
    response.add_codes(code.insert(12, 1, '-').insert(8, 1, '-').insert(4, 1, '-'));
  }
  add_access_entry(call, edit.query, "totp.enable", call.caller.row.handle());
  co_await call.ask(edit.query);
}

Task<> disable_totp(Call& call, const DisableTotpRequest& request, Empty&) {
  co_await verify_password(call);
  AccountEdit edit = use_code(call, TotpCode::DISABLE, request.code());
  add_access_entry(call, edit.query, "totp.disable", call.caller.row.handle(),
                   shard::is_recovery_code(request.code()) ? "with a recovery code" : "");
  co_await call.ask(edit.query);
}

// The token is the user ID followed by the secret.
Task<> reset_password(Call& call, const ResetPasswordRequest& request, User& response) {
  const std::string token = link_bytes(request.token());
  if (!call.policy().password_login) co_await call.fail(shard::passwords_disabled());
  if (token.size() <= 8 || !is_valid(UserId(first_8(token)))) co_await call.fail(shard::reset_link_invalid());
  const StoredAccount account = co_await find_account(call, UserId(first_8(token)));
  const state::ResetLink& link = account.row.security().reset_link();
  // The command checks the link again. This check keeps strangers from making the server hash passwords.
  if (!equal_in_constant_time(link.secret_hash(), secret_hash(token.substr(8))) ||
      link.expires_ms() <= call.now().wall.ms)
    co_await call.fail(shard::reset_link_invalid());
  co_await check_issuer(call, link);
  co_await check_new_password(call, account.row.handle());
  const std::string credential = co_await hash_new_password(call);
  call.caller = account;
  AccountEdit edit(call, account, "password_reset.redeem",
                   link.issued_by().empty() ? "issued through the admin socket" : "issued by " + link.issued_by());
  edit->mutable_redeem_reset()->set_secret_hash(link.secret_hash());
  edit->mutable_redeem_reset()->set_credential(credential);
  co_await call.ask(edit.query);
  response.set_id(account.id.value());
  response.set_handle(account.row.handle());
}

}  // namespace chasqui::api
