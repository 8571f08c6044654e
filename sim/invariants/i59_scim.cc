#include "sim/invariants/i59_scim.h"

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "core/shard/group_work.h"

namespace chasqui::sim {

void ScimAccounts::requested(const ApiExchange& exchange) {
  if (exchange.is<api::ScimCreateRequest>() || exchange.is<api::ScimUpdateRequest>() ||
      exchange.operation == Operation::delete_scim_user)
    open_[exchange.number] = changes_;
}

void ScimAccounts::committed(const LoggedCommand& command, const EntryCommitted&) {
  const UserId user(change_in(command).user());
  const AccountsModel::Account* account = accounts_.find(user);
  if (account == nullptr || (!account->security.has_scim() && !states_.contains(user))) return;
  states_[user].push_back({++changes_, account->security});
  const state::Scim& own = account->security.scim();
  for (const auto& [other, states] : states_) {
    const AccountsModel::Account* rival = accounts_.find(other);
    if (other == user || rival == nullptr || rival->security.scim().bot() != own.bot()) continue;
    const state::Scim& theirs = rival->security.scim();
    require((own.user_name().empty() || !absl::EqualsIgnoreCase(own.user_name(), theirs.user_name())) &&
                (own.external_id().empty() || own.external_id() != theirs.external_id()),
            account->handle, "has the userName or the externalId of another account");
  }
}

template <class Predicate>
bool ScimAccounts::was_ever(const ApiExchange& exchange, UserId user, std::uint64_t began,
                            const Predicate& holds) const {
  const auto states = states_.find(user);
  if (states == states_.end()) return false;
  for (auto one = states->second.rbegin(); one != states->second.rend(); ++one) {
    if (UserId(one->security.scim().bot()) == exchange.caller() && holds(one->security)) return true;
    if (one->since <= began) break;
  }
  return false;
}

// Nothing else in the workload changes these conversations.
std::string ScimAccounts::outstanding() const {
  const std::string prefix = shard::scim_group_key("");
  const auto& rows = model_.records();
  for (auto row = rows.lower_bound(prefix); row != rows.end() && row->first.starts_with(prefix); ++row) {
    records::Record record;
    record.ParseFromString(row->second);
    const ConversationId id = ConversationId::parse(row->first.substr(prefix.size())).value_or(ConversationId());
    const GroupModel* group = model_.group(id);
    const auto& listed = record.scim_group().members();
    const std::string subject = absl::StrCat("the conversation ", id.hex(), " of a SCIM group ");
    if (group == nullptr) return subject + "does not exist";
    for (const std::uint64_t user : listed) {
      if (!group->is_member(UserId(user))) return absl::StrCat(subject, "lacks user ", user);
    }
    if (std::cmp_not_equal(group->size(), listed.size() + 1))
      return absl::StrCat(subject, "has ", group->size() - 1, " people, but the client lists ", listed.size());
  }
  return {};
}

void ScimAccounts::responded(const ApiExchange& exchange) {
  const auto began = open_.extract(exchange.number);
  if (!began || !exchange.ok()) return;
  const auto& shown = exchange.result<api::ScimUser>();
  const bool deletes = exchange.operation == Operation::delete_scim_user;
  std::uint64_t id = shown.id();
  if (deletes && !absl::SimpleAtoi(exchange.asked<api::ScimIdRequest>().id(), &id)) id = 0;
  const auto is_shown = [&](const state::Security& security) {
    if (deletes) return security.scim().is_deleted();
    return security.is_suspended() == shown.is_suspended() &&
           security.scim().is_inactive() != shown.attributes().active();
  };
  require(was_ever(exchange, UserId(id), began.mapped(), is_shown), exchange,
          "reports an account of another client, or a state that the account did not have");
  const api::ScimAttributes& sent = exchange.asked<api::ScimUpdateRequest>().attributes();
  if (!deletes && (!sent.has_active() || sent.active())) return;
  const auto is_locked_out = [](const state::Security& security) { return security.is_suspended(); };
  require(was_ever(exchange, UserId(id), began.mapped(), is_locked_out), exchange, "did not suspend the account");
}

}  // namespace chasqui::sim
