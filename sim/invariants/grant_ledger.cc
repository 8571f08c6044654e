#include "sim/invariants/grant_ledger.h"

#include <algorithm>
#include <utility>

#include "absl/strings/escaping.h"
#include "core/base/keys.h"
#include "core/base/levels.h"
#include "core/shard/records.h"

namespace chasqui::sim {
namespace {

// Connects a request with the grant that it issues or keeps. Empty if it does neither.
std::string subject_of_grant_request(const ApiExchange& exchange) {
  using enum api::Operation;
  if (exchange.operation == create_token) return "token " + exchange.target;
  if (exchange.operation == create_user || exchange.operation == issue_reset) return "reset " + exchange.target;
  if (exchange.operation == create_invitation) return "invitation " + exchange.target;
  return exchange.operation == keep_grant ? "keep " + exchange.target : "";
}

}  // namespace

void GrantLedger::requested(const ApiExchange& exchange) {
  const std::string subject = subject_of_grant_request(exchange);
  if (!subject.empty()) add_present_chains(requests_[exchange.number] = {subject, exchange});
}

// After any other response, the request's command may still commit.
void GrantLedger::responded(const ApiExchange& exchange) {
  if (exchange.ok() || exchange.code == client::UNAUTHENTICATED || exchange.code == client::PERMISSION_DENIED)
    requests_.erase(exchange.number);
}

void GrantLedger::add_present_chains(Request& request) {
  const ApiExchange& exchange = request.exchange;
  if (exchange.is_operator) request.chains.insert(Chain());
  if (!exchange.token) return;
  const DeviceProof& token = *exchange.token;
  const AccountsModel::Account* caller = model_.accounts().find(token.user);
  if (caller != nullptr && caller->administers())
    request.chains.insert(Chain{follow({token.user, DeviceId(), caller->terms_ended})});
  if (kind_of(token.secret_hash) != Kind::AdminToken) return;
  const Grant& grant = grants_.at(token.secret_hash);
  const bool rotates = request.subject == "token " + grant.holder;
  for (Chain chain : grant.dependencies.back().chains) {
    if (!rotates) chain.insert({token.user, token.device});
    request.chains.insert(std::move(chain));
  }
}

GrantLedger::Authority GrantLedger::follow(const Authority& authority) {
  ends_.try_emplace(authority);
  return authority;
}

bool GrantLedger::is_present(const Authority& authority) const {
  if (authority.device) return model_.accounts().stands(authority.user, authority.device);
  const AccountsModel::Account* account = model_.accounts().find(authority.user);
  return account != nullptr && account->terms_ended == authority.earlier_terms;
}

void GrantLedger::committed(const LoggedCommand& command, const LoggedEntry& entry) {
  const Commit commit{entry.shard.shard, entry.index};
  if (const auto* account = std::get_if<LoggedAccount>(&command)) return follow_account(account->user, commit);
  const auto* logged = std::get_if<LoggedTransaction>(&command);
  if (logged == nullptr) return;
  if (logged->transaction.has_account()) follow_account(UserId(logged->transaction.account().user()), commit);
  const std::string invitations = shard::record_key(commit.shard, shard::Table::Invitations, "");
  for (const log::RecordWrite& write : logged->transaction.writes()) {
    if (write.key().starts_with(invitations)) follow_invitation(write.key(), commit);
  }
}

void GrantLedger::follow_account(UserId user, Commit commit) {
  now_[commit.shard] = commit.index;
  std::set<std::string> present;
  if (const AccountsModel::Account* account = model_.accounts().find(user)) {
    const std::string& handle = account->handle;
    for (const DeviceId id : account->logged_in()) {
      const AccountsModel::Device& device = account->devices.at(id);
      const state::Issuer& issuer = device.issuer ? *device.issuer : state::Issuer::default_instance();
      const bool is_admin_token = std::ranges::count(device.scopes, "admin") > 0;
      if (!is_admin_token && device.link_expires_ms == 0) continue;
      present.insert(device.secret_hash);
      if (is_admin_token) {
        follow({user, id});
        follow_grant(device.secret_hash, {Kind::AdminToken, handle}, "token " + handle, issuer, commit);
      } else {
        const Dependency parent{commit, {Chain{follow({user, DeviceId(issuer.device())})}}};
        grants_.try_emplace(device.secret_hash, Grant{Kind::DeviceLink, handle, {parent}});
      }
    }
    if (account->security.has_reset_link()) {
      const state::ResetLink& link = account->security.reset_link();
      present.insert(link.secret_hash());
      follow_grant(link.secret_hash(), {Kind::ResetLink, handle}, "reset " + handle, link.issuer(), commit);
    }
    if (!present.empty()) holders_[user] = handle;
  }
  if (holders_.contains(user)) end_grants_of(holders_.at(user), present, commit);
  for (auto end = ends_.lower_bound({user, DeviceId()}); end != ends_.end() && end->first.user == user; ++end) {
    if (!end->second && !is_present(end->first)) end->second = commit;
  }
  for (auto& [number, request] : requests_) {
    if (request.exchange.caller() == user) add_present_chains(request);
  }
}

void GrantLedger::follow_invitation(const std::string& key, Commit commit) {
  now_[commit.shard] = commit.index;
  const std::string id = absl::BytesToHexString(keys::parse(key).value().name);
  records::Record record;
  if (!model_.records().contains(key) || !record.ParseFromString(model_.records().at(key)))
    return end_grants_of(id, {}, commit);
  const records::Invitation& stored = record.invitation();
  follow_grant(stored.secret_hash(), {Kind::Invitation, id}, "invitation " + stored.note(), stored.issuer(), commit);
}

void GrantLedger::follow_grant(const std::string& secret_hash, const Grant& found, const std::string& subject,
                               const state::Issuer& issuer, Commit commit) {
  const auto [place, is_new] = grants_.try_emplace(secret_hash, found);
  Grant& grant = place->second;
  const std::string stored = issuer.SerializeAsString();
  if (std::exchange(grant.stored_issuer, stored) == stored && !is_new) return;
  Dependency dependency{commit, {}};
  // access.md: a grant from before the upgrade to this level has an unknown issuer, and outlives it.
  if (model_.level({0, commit.shard}) < levels::grants) dependency.chains.insert(Chain());
  for (auto& [number, request] : requests_) {
    if (request.subject != (is_new ? subject : "keep " + grant.holder)) continue;
    add_present_chains(request);
    dependency.chains.insert(request.chains.begin(), request.chains.end());
  }
  grant.dependencies.push_back(std::move(dependency));
}

void GrantLedger::end_grants_of(const std::string& holder, const std::set<std::string>& present, Commit commit) {
  for (auto& [secret_hash, grant] : grants_) {
    if (!grant.end && grant.holder == holder && !present.contains(secret_hash)) grant.end = commit;
  }
}

std::optional<GrantLedger::Kind> GrantLedger::kind_of(const std::string& secret_hash) const {
  const auto grant = grants_.find(secret_hash);
  return grant != grants_.end() ? std::optional(grant->second.kind) : std::nullopt;
}

bool GrantLedger::contains(const Cut& cut, const std::optional<Commit>& commit) {
  return commit && cut.contains(commit->shard) && commit->index <= cut.at(commit->shard);
}

bool GrantLedger::is_broken(const Chain& chain, const Cut& cut) const {
  return std::ranges::any_of(chain, [&](const Authority& authority) { return contains(cut, ends_.at(authority)); });
}

GrantLedger::Chains GrantLedger::chains_since(const Grant& grant, const Cut& cut) {
  Chains chains;
  for (const Dependency& dependency : grant.dependencies) {
    if (contains(cut, dependency.since)) chains.clear();
    chains.insert(dependency.chains.begin(), dependency.chains.end());
  }
  return chains;
}

bool GrantLedger::has_ended(const std::string& secret_hash, const Cut& cut) const {
  const auto grant = grants_.find(secret_hash);
  if (grant == grants_.end() || contains(cut, grant->second.end)) return true;
  Chains chains = chains_since(grant->second, cut);
  for (const auto& [number, request] : requests_) {  // a recovery also applies entries that were never committed
    if (request.subject == "keep " + grant->second.holder) chains.insert(request.chains.begin(), request.chains.end());
  }
  return std::ranges::all_of(chains, [&](const Chain& chain) { return is_broken(chain, cut); });
}

bool GrantLedger::may_have_ended(const std::string& secret_hash, const Cut& since) const {
  const auto grant = grants_.find(secret_hash);
  return grant == grants_.end() || grant->second.end ||
         std::ranges::any_of(chains_since(grant->second, since),
                             [&](const Chain& chain) { return is_broken(chain, now_); });
}

}  // namespace chasqui::sim
