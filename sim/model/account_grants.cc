// The model of the changes that issue, revoke and keep grants (docs/operating/access.md).
#include <algorithm>

#include "sim/model/accounts.h"

namespace chasqui::sim {
namespace {

// The first of the admin tokens that a bot has rotated into this one.
DeviceId series_of(const AccountsModel::Account& bot, DeviceId token) {
  const DeviceId first = bot.devices.at(token).rotated_from;
  return first ? first : token;
}

void transfer(state::Issuer& issuer, const state::Issuer& keeper) {
  *issuer.mutable_authorities() = keeper.authorities();
  issuer.set_is_kept(true);
  issuer.set_kept_by(keeper.handle());
}

}  // namespace

// "A bot can rotate its own admin token: the new token depends on the same administrator."
client::Code AccountsModel::add_token(UserId user, const state::Device& token, const state::Issuer* actor,
                                      LogTime now) {
  const bool is_own = actor != nullptr && UserId(actor->user()) == user;
  if (is_own && !stands(user, DeviceId(actor->device()))) return client::UNAUTHENTICATED;
  Account& bot = accounts_.at(user);
  Device& added = add(bot, token.name(), token.secret_hash(), now);
  added.scopes.assign(token.scopes().begin(), token.scopes().end());
  added.hook_conversation = token.hook_conversation();
  if (actor == nullptr) return client::OK;
  state::Issuer& issuer = added.issuer.emplace(*actor);
  if (!is_own || std::ranges::count(added.scopes, "admin") + std::ranges::count(added.scopes, "embed") +
                         std::ranges::count(added.scopes, "guests") + std::ranges::count(added.scopes, "scim") ==
                     0)
    return client::OK;
  const DeviceId predecessor(actor->device());
  added.rotated_from = series_of(bot, predecessor);
  const state::Issuer inherited = bot.devices.at(predecessor).issuer.value_or(state::Issuer());
  *issuer.mutable_authorities() = inherited.authorities();
  return client::OK;
}

// "If anyone else revokes a token, the later tokens of that series are revoked too."
client::Code AccountsModel::revoke_device(UserId user, DeviceId id, const state::Issuer* actor, std::uint32_t level) {
  if (!stands(user, id)) return client::NOT_FOUND;
  Account& account = accounts_.at(user);
  const bool ends_series = actor != nullptr && UserId(actor->user()) != user;
  const DeviceId series = series_of(account, id);
  for (auto& [other, device] : account.devices) {
    if (other == id || (ends_series && other > id && device.rotated_from == series)) revoke(user, device, level);
  }
  return client::OK;
}

client::Code AccountsModel::keep(UserId user, const log::AccountChange::Keep& kept, const state::Issuer* actor) {
  if (actor == nullptr) return client::NOT_FOUND;
  Account& account = accounts_.at(user);
  if (kept.token() == 0) {
    if (!account.security.has_reset_link() || account.security.reset_link().secret_hash() != kept.secret_hash())
      return client::NOT_FOUND;
    transfer(*account.security.mutable_reset_link()->mutable_issuer(), *actor);
    return client::OK;
  }
  const DeviceId id(kept.token());
  if (!stands(user, id) || !is_secret_of(user, id, kept.secret_hash())) return client::NOT_FOUND;
  std::optional<state::Issuer>& issuer = account.devices.at(id).issuer;
  transfer(issuer ? *issuer : issuer.emplace(), *actor);
  return client::OK;
}

// log.proto: "The other devices that may derive from the identity go."
client::Code AccountsModel::unlink_identity(UserId user, DeviceId own, std::uint32_t level) {
  Account& account = accounts_.at(user);
  if (account.security.identity().empty()) return client::OK;
  if (account.credential.size() <= 1) return client::FAILED_PRECONDITION;  // it has no password
  if (!stands(user, own)) return client::UNAUTHENTICATED;
  account.devices.at(own).login = state::Issuer::PASSWORD;
  for (auto& [id, device] : account.devices) {
    if (device.login != state::Issuer::PASSWORD) revoke(user, device, level);
  }
  account.security.clear_identity();
  account.security.clear_identity_issuer();
  return client::OK;
}

}  // namespace chasqui::sim
