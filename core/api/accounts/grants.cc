#include "core/api/accounts/grants.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/api/handlers.h"
#include "core/api/issuers.h"
#include "core/api/push/push.h"
#include "core/shard/access.h"

namespace chasqui::api {
namespace {

StoredGrant& add_grant(Grants& grants, GrantId id, const state::Issuer* issuer, const std::string& account) {
  StoredGrant& grant = grants.emplace_back();
  grant.id = std::move(id);
  grant.description.set_id(grant.id.text());
  grant.description.set_kind(grant.id.kind);
  grant.description.set_ends_with_issuer(false);
  if (!account.empty()) grant.description.set_account(account);
  if (issuer == nullptr) return grant;
  grant.issuer = *issuer;
  describe_issuer(*issuer, *grant.description.mutable_issuer());
  return grant;
}

template <class Row>
const state::Issuer* issuer_in(const Row& row) {
  return row.has_issuer() ? &row.issuer() : nullptr;
}

Grant::Kind kind_of(const state::Device& device) {
  if (!device.hook_conversation().empty()) return Grant::INCOMING_WEBHOOK;
  if (!device.scopes().empty()) return Grant::TOKEN;
  return shard::is_link(device) ? Grant::DEVICE_LINK : Grant::DEVICE;
}

void add_push_grant(const Call& call, const StoredAccount& account, std::uint32_t id, const state::Device& device,
                    Grants& grants) {
  const std::int64_t expires_ms = shard::push_expiry_ms(device, call.policy().max_login_age_s);
  if (!device.has_push() || (expires_ms != 0 && expires_ms <= call.now().wall.ms)) return;
  state::Issuer subscriber;
  subscriber.set_credential(state::Issuer::DEVICE);
  subscriber.set_handle(account.row.handle());
  subscriber.set_device(id);
  subscriber.set_time_ms(device.push().renewed_ms());
  Grant& push =
      add_grant(grants, {Grant::PUSH_SUBSCRIPTION, account.id, id}, &subscriber, account.row.handle()).description;
  push.set_name(origin_of(device.push().endpoint()));
  const std::int64_t lapses_ms = device.push().renewed_ms() + subscription_lifetime_ms;
  push.set_expires_ms(expires_ms != 0 ? std::min(expires_ms, lapses_ms) : lapses_ms);
}

void add_device_grant(const Call& call, const StoredAccount& account, std::uint32_t id, const state::Device& device,
                      Grants& grants) {
  const std::int64_t expires_ms = shard::login_expiry_ms(device, call.policy().max_login_age_s);
  if (expires_ms != 0 && expires_ms <= call.now().wall.ms) return;
  if (shard::is_dead_link(device, account.row, call.now().wall.ms)) return;
  StoredGrant& grant = add_grant(grants, {kind_of(device), account.id, id}, issuer_in(device), account.row.handle());
  grant.secret_hash = device.secret_hash();
  Grant& out = grant.description;
  out.set_name(device.name());
  if (out.kind() == Grant::TOKEN) *out.mutable_scopes() = device.scopes();
  if (device.has_issuer()) describe_device_issuer(account, device, *out.mutable_issuer());
  if (expires_ms != 0) out.set_expires_ms(expires_ms);
  if (shard::is_link(device)) out.set_uses_left(1);
  out.set_ends_with_issuer(shard::ends_with_issuer(device) && !device.issuer().authorities().empty());
}

}  // namespace

std::string GrantId::text() const {
  std::string id = absl::AsciiStrToLower(Grant::Kind_Name(kind));
  if (kind == Grant::INVITATION) return absl::StrCat(id, ".", absl::BytesToHexString(invitation));
  absl::StrAppend(&id, ".", user.value());
  return device == 0 ? id : absl::StrCat(id, ".", device);
}

std::optional<GrantId> GrantId::parse(const std::string& text) {
  const std::vector<std::string> parts = absl::StrSplit(absl::StripAsciiWhitespace(text), absl::MaxSplits('.', 2));
  GrantId id;
  if (parts.size() < 2 || !Grant::Kind_Parse(absl::AsciiStrToUpper(parts[0]), &id.kind)) return std::nullopt;
  if (id.kind == Grant::INVITATION) {
    if (parts.size() != 2 || parts[1].size() != 32 || !std::ranges::all_of(parts[1], absl::ascii_isxdigit))
      return std::nullopt;
    id.invitation = absl::HexStringToBytes(parts[1]);
    return id;
  }
  std::uint64_t number = 0;
  if (!absl::SimpleAtoi(parts[1], &number) || !is_valid(UserId(number))) return std::nullopt;
  id.user = UserId(number);
  if (parts.size() == 3 && !absl::SimpleAtoi(parts[2], &id.device)) return std::nullopt;
  return id;
}

Task<Grants> grants_of_account(Call& call, const StoredAccount& account) {
  const DeviceMap devices = co_await get_devices(call, account);
  const state::Security& security = account.row.security();
  const std::string& handle = account.row.handle();
  Grants grants;
  if (shard::has_password(account.row) && call.policy().password_login) {
    state::Issuer owner;
    owner.set_credential(state::Issuer::PASSWORD);
    owner.set_handle(handle);
    add_grant(grants, {Grant::PASSWORD, account.id}, &owner, handle);
  }
  if (!security.identity().empty()) {
    const state::Issuer* issuer = security.has_identity_issuer() ? &security.identity_issuer() : nullptr;
    add_grant(grants, {Grant::IDENTITY, account.id}, issuer, handle).description.set_name(call.policy().sso_name);
  }
  if (const state::ResetLink& link = security.reset_link(); link.expires_ms() > call.now().wall.ms) {
    StoredGrant& grant = add_grant(grants, {Grant::RESET_LINK, account.id}, issuer_in(link), handle);
    grant.secret_hash = link.secret_hash();
    grant.description.set_expires_ms(link.expires_ms());
    grant.description.set_uses_left(1);
    grant.description.set_ends_with_issuer(!link.issuer().authorities().empty());
  }
  if (security.has_webhook()) {
    add_grant(grants, {Grant::OUTGOING_WEBHOOK, account.id}, issuer_in(security.webhook()), handle)
        .description.set_name(origin_of(security.webhook().url()));
  }
  for (const auto& [id, device] : devices) {
    add_device_grant(call, account, id, device, grants);
    add_push_grant(call, account, id, device, grants);
  }
  co_return grants;
}

Grants grants_of_invitation(const Call& call, const std::string& id, const records::Invitation& stored) {
  Grants grants;
  const auto uses = static_cast<std::uint32_t>(stored.used_by_size());
  if (stored.valid_until_ms() <= call.now().wall.ms || uses >= stored.max_uses()) return grants;
  Grant& out = add_grant(grants, {.kind = Grant::INVITATION, .invitation = id}, issuer_in(stored), "").description;
  out.set_name(stored.note());
  out.set_expires_ms(stored.valid_until_ms());
  out.set_uses_left(stored.max_uses() - uses);
  out.set_ends_with_issuer(!stored.issuer().authorities().empty());
  return grants;
}

Task<> describe_grants(Call& call, const Grants& grants, GrantPage& out) {
  Authorities authorities;
  for (const StoredGrant& grant : grants) {
    if (grant.description.ends_with_issuer()) authorities.add(grant.issuer);
  }
  co_await authorities.read(call);
  for (const StoredGrant& grant : grants) {
    Grant& item = *out.add_items();
    item = grant.description;
    item.set_has_ended(item.ends_with_issuer() && authorities.have_ended(grant.issuer));
  }
}

}  // namespace chasqui::api
