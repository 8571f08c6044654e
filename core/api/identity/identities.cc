#include "core/api/identity/identities.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/api/access_log.h"
#include "core/api/accounts/suggested_handle.h"
#include "core/api/commit.h"
#include "core/api/handlers.h"
#include "core/api/handles.h"
#include "core/api/rows.h"
#include "core/base/check.h"
#include "core/gateway/content.h"
#include "core/shard/access.h"

namespace chasqui::api {
namespace {

constexpr const char* standard_subject_claim = "sub";
constexpr int subject_claims_max = 16;  // bounds the reads of a first login

// The form for `sub` is that of released versions. Neither an issuer nor a claim is empty or contains NUL, so no two
// claims share an input.
std::string identity_under(const Call& call, const std::string& claim, const std::string& subject) {
  CHASQUI_ASSERT(!call.policy().sso_issuer.empty() && !claim.empty() && !subject.empty(),
                 "an identity has an issuer, a claim and a subject");
  const std::string prefix = claim == standard_subject_claim ? std::string() : '\0' + claim + '\0';
  return secret_hash(prefix + call.policy().sso_issuer + '\0' + subject);
}

std::string identity_key(const Call& call, const std::string& identity) {
  return shard::hashed_record_key(call.shards(), Table::Identities, identity);
}

std::string sign_on_key(const Call& call, UserId user) {
  return shard::record_key(shard_of(user, call.shards()), Table::Identities, shard::big_endian_64(user.value()));
}

std::string subject_claims_key(const Call& call) {
  return shard::hashed_record_key(call.shards(), Table::Identities, "claims" + secret_hash(call.policy().sso_issuer));
}

SignOn sign_on_from(const Call& call, UserId user, RowMap& rows) {
  const std::string& account = rows[account_key(call, user)];
  const std::string& stored = rows[sign_on_key(call, user)];
  return {user, StoredAccount{account.empty() ? UserId() : user, decode<state::Account>(account)}, stored,
          decode<records::Record>(stored).sign_on()};
}

// The claims other than the configured one under which an account may be linked, newest first.
std::vector<std::string> earlier_claims_in(const Call& call, const std::string& stored) {
  const auto record = decode<records::Record>(stored);
  std::vector<std::string> claims(record.subject_claims().names().rbegin(), record.subject_claims().names().rend());
  claims.emplace_back(standard_subject_claim);
  std::erase(claims, call.policy().sso_subject_claim);
  return claims;
}

// Lists the configured claim before an identity is stored under it. Returns false if another request came first.
Task<bool> remember_subject_claim(Call& call) {
  const std::string& claim = call.policy().sso_subject_claim;
  if (claim == standard_subject_claim) co_return true;
  const std::string key = subject_claims_key(call);
  const std::string stored = co_await get_row(call, key);
  auto record = decode<records::Record>(stored);
  records::SubjectClaims& known = *record.mutable_subject_claims();
  if (std::ranges::count(known.names(), claim) > 0) co_return true;
  if (known.names_size() >= subject_claims_max) {
    co_await call.fail(client::FAILED_PRECONDITION,
                       absl::StrCat("oidc.subject_claim has had ", subject_claims_max,
                                    " values besides sub, which is the limit: the operator must set it to one of ",
                                    absl::StrJoin(known.names(), ", ")));
  }
  known.add_names(claim);
  const bool is_written = co_await try_commit(call, write_record(key, record.SerializeAsString(), &stored));
  co_return is_written;
}

}  // namespace

std::string identity_of(const Call& call, const std::string& subject) {
  return identity_under(call, call.policy().sso_subject_claim, subject);
}

Task<SignOn> read_sign_on(Call& call, UserId user) {
  std::vector<std::string> wanted;
  wanted.push_back(account_key(call, user));
  wanted.push_back(sign_on_key(call, user));
  RowMap rows = co_await get_rows(call, wanted);
  co_return sign_on_from(call, user, rows);
}

void add_sign_on_write(Call& call, Query& transaction, const SignOn& sign_on) {
  CHASQUI_ASSERT(transaction.shard == shard_of(sign_on.user, call.shards()), "the record is on its account's shard");
  records::Record record;
  *record.mutable_sign_on() = sign_on.state;
  record.mutable_sign_on()->set_version(call.random().next_64());
  add_write(transaction, sign_on_key(call, sign_on.user), record.SerializeAsString(), &sign_on.stored);
}

Task<IdentityLookup> look_up_identity(Call& call, const std::string& identity) {
  CHASQUI_ASSERT(!identity.empty(), "an account without an identity matches no lookup");
  IdentityLookup lookup;
  lookup.identity = identity;
  const std::string stored = co_await get_row(call, identity_key(call, identity));
  if (stored.empty()) co_return lookup;
  const records::Identity known = decode<records::Record>(stored).identity();
  const UserId user(known.user());
  lookup.stored = stored;
  lookup.handle = known.handle();
  SignOn holder = co_await read_sign_on(call, user);
  lookup.holder = std::move(holder);
  if (lookup.holder.account.id) co_return lookup;

  // The handle is read first. If this account has taken it, the later read then shows the account or its deletion.
  const UserId owner = co_await owner_of_handle(call, known.handle());
  const ShardId home = shard_of(user, call.shards());
  std::vector<std::string> wanted;
  wanted.push_back(shard::cancelled_key(home, user));
  wanted.push_back(shard::deleted_key(home, user));
  wanted.push_back(account_key(call, user));
  wanted.push_back(sign_on_key(call, user));
  RowMap rows = co_await get_rows(call, wanted);  // one shard, and therefore one snapshot
  lookup.holder = sign_on_from(call, user, rows);
  lookup.awaits_account = !owner && rows[wanted[0]].empty() && rows[wanted[1]].empty() && !lookup.holder.account.id &&
                          !lookup.holder.state.is_cancelled();
  co_return lookup;
}

Task<bool> reserve_identity(Call& call, const IdentityLookup& lookup, UserId user, const std::string& handle) {
  const bool takes_over = lookup.holder.user != user && (lookup.holder.account.id || lookup.awaits_account);
  CHASQUI_ASSERT(!takes_over || !lookup.is_linked(), "an identity is never taken from an account");
  const bool is_remembered = co_await remember_subject_claim(call);
  if (!is_remembered) co_return false;
  if (takes_over) {
    SignOn earlier = lookup.holder;
    earlier.state.set_is_cancelled(lookup.awaits_account);
    Query fence(shard_of(earlier.user, call.shards()));
    add_sign_on_write(call, fence, earlier);
    const bool is_fenced = co_await try_commit(call, std::move(fence));
    if (!is_fenced) co_return false;
  }
  records::Record record;
  record.mutable_identity()->set_user(user.value());
  record.mutable_identity()->set_handle(handle);
  record.mutable_identity()->set_version(call.random().next_64());
  const bool is_reserved = co_await try_commit(
      call, write_record(identity_key(call, lookup.identity), record.SerializeAsString(), &lookup.stored));
  co_return is_reserved;
}

// The list of claims is optional here, so that known identities can log in while its shard is down.
Task<VerifiedIdentity> redeem_code(Call& call, const SsoLoginRequest& request) {
  const std::vector<std::string> wanted(1, subject_claims_key(call));
  RowMap rows = co_await get_rows(call, wanted, true);
  VerifiedIdentity verified;
  verified.earlier_claims = earlier_claims_in(call, rows[wanted[0]]);
  ExternalRequest work;
  *work.mutable_sso_login() = request;
  for (const std::string& claim : verified.earlier_claims) work.add_earlier_claims(claim);
  const ExternalResponse claims = co_await try_external(call, work);
  if (claims.code() == client::PERMISSION_DENIED || claims.code() == client::UNAUTHENTICATED)
    note_failed_login(call, {}, false, "single sign-on refused");
  if (claims.code() != 0) co_await call.fail(static_cast<client::Code>(claims.code()), claims.error());
  CHASQUI_ASSERT(static_cast<std::size_t>(claims.earlier_subjects_size()) == verified.earlier_claims.size(),
                 "the runtime returns a subject, which may be empty, for each earlier claim");
  verified.claims = claims;
  co_return verified;
}

Task<IdentityMatch> match_identity(Call& call, const VerifiedIdentity& verified) {
  IdentityLookup current = co_await look_up_identity(call, identity_of(call, verified.claims.subject()));
  IdentityMatch match;
  match.current = std::move(current);
  if (match.current.is_linked()) {
    match.owner = match.current.holder;
    co_return match;
  }
  for (std::size_t i = 0; i < verified.earlier_claims.size(); ++i) {
    const std::string& subject = verified.claims.earlier_subjects(static_cast<int>(i));
    if (subject.empty()) continue;
    const IdentityLookup earlier =
        co_await look_up_identity(call, identity_under(call, verified.earlier_claims[i], subject));
    if (!earlier.is_linked()) continue;
    match.owner = earlier.holder;
    co_return match;
  }
  // Only a complete search shows that the person has no account.
  const std::string stored = co_await get_row(call, subject_claims_key(call));
  if (earlier_claims_in(call, stored) != verified.earlier_claims)
    co_await call.fail(client::UNAVAILABLE, "your account could not be looked up right now: try again");
  co_return match;
}

Task<std::string> free_handle(Call& call, const ExternalResponse& claims) {
  std::string base = suggested_handle(claims.username(), claims.email());
  const std::size_t bytes_max = call.limits().handle_bytes_max;
  if (base.size() >= bytes_max) base.resize(bytes_max - 1);  // leaves room for one digit
  std::string handle = base;
  for (std::uint64_t number = 2; number < 10; handle = absl::StrCat(base, number++)) {
    if (!gateway::fold_handle(handle, call.limits()).ok()) continue;
    const UserId owner = co_await owner_of_handle(call, handle);
    if (!owner) co_return handle;
  }
  std::string digits = absl::StrCat(10 + call.random().below(99'999'990));
  digits.resize(std::min(digits.size(), bytes_max));
  handle = base.substr(0, bytes_max - digits.size()) + digits;
  handle.resize(std::max<std::size_t>(handle.size(), call.limits().handle_bytes_min), '0');
  co_return handle;
}

Task<> keep_own_last_login(Call& call, const StoredAccount& account) {
  const bool has_other_login = shard::has_password(account.row) && call.policy().password_login;
  if (account.id != call.caller.id || account.row.security().identity().empty() || has_other_login) co_return;
  co_await call.fail(client::FAILED_PRECONDITION,
                     "single sign-on is the only way to log in to this account, so you cannot unlink it: ask an "
                     "administrator to link another identity");
}

Task<> refuse_taken_identity(Call& call, const StoredAccount& owner) {
  CHASQUI_ASSERT(owner.id, "a taken identity has an account");
  co_await call.fail(client::ALREADY_EXISTS, "this identity belongs to " + owner.row.handle() +
                                                 ": an administrator must unlink or delete that account first");
}

Task<> log_sso_refusal(Call& call, client::Code code, const std::string& reason, const std::string& subject) {
  CHASQUI_ASSERT(code != client::OK, "a refusal has an error code");
  ExternalRequest work;
  work.mutable_log_sso_refusal()->set_code(static_cast<std::uint32_t>(code));
  work.mutable_log_sso_refusal()->set_reason(reason);
  work.mutable_log_sso_refusal()->set_subject(subject);
  co_await try_external(call, work);
}

}  // namespace chasqui::api
