#include "sim/invariants/i48_records.h"

#include <algorithm>

#include "core/base/digest.h"
#include "core/base/keys.h"
#include "core/shard/records.h"
#include "core/shard/search_words.h"
#include "sim/disk/sim_store.h"

namespace chasqui::sim {
namespace {

// Empty if the route is not audited.
std::string audited_as(std::optional<api::Operation> operation) {
  using enum api::Operation;
  static constexpr std::pair<api::Operation, const char*> actions[] = {{create_user, "user.create"},
                                                                       {delete_user, "user.delete"},
                                                                       {suspend_user, "user.suspend"},
                                                                       {restore_user, "user.restore"},
                                                                       {set_admin, "user.role"},
                                                                       {issue_reset, "password_reset.issue"},
                                                                       {reset_password, "password_reset.redeem"},
                                                                       {revoke_device, "device.revoke"},
                                                                       {create_invitation, "invitation.create"},
                                                                       {revoke_invitation, "invitation.revoke"},
                                                                       {keep_grant, "grant.keep"},
                                                                       {set_confinement, "bot.confinement"},
                                                                       {set_default_group, "group.default"},
                                                                       {unset_default_group, "group.default"},
                                                                       {create_bot, "bot.create"},
                                                                       {create_token, "token.create"},
                                                                       {create_hook, "hook.create"},
                                                                       {set_webhook, "webhook.set"},
                                                                       {delete_webhook, "webhook.delete"},
                                                                       {resolve_report, "report.resolve"},
                                                                       {set_retention, "retention.set"}};
  for (const auto& [route, action] : actions) {
    if (route == operation) return action;
  }
  return {};
}

std::string audit_summary(const std::string& action, const std::string& target, const std::string& actor) {
  return absl::StrCat(action, " of '", target, "' by '", actor, "'");
}

template <class Rows>
std::map<std::string, std::string> rows_under(const Rows& rows, const std::string& prefix) {
  return {rows.lower_bound(prefix), rows.lower_bound(keys::prefix_end(prefix))};
}

}  // namespace

void AdminRecords::requested(const ApiExchange& exchange) {
  if (exchange.operation == Operation::list_audit) open_pages_[exchange.number] = entries_;
  const std::string action = audited_as(exchange.operation);
  if (action.empty()) return;
  const std::string actor =
      exchange.operation == Operation::reset_password ? exchange.target : accounts_.handle(exchange.caller());
  open_actions_[exchange.number] = audit_summary(action, exchange.target, actor);
  ++counts_[open_actions_[exchange.number]].possible;
  const auto& decision = exchange.asked<api::ResolveReportRequest>();
  if (decision.delete_message())
    ++counts_[audit_summary("message.delete", "report " + exchange.target, actor)].possible;
  if (decision.suspend_user()) ++counts_[audit_summary("user.suspend", "report " + exchange.target, actor)].possible;
}

void AdminRecords::committed(const LoggedCommand& command, const EntryCommitted& entry) {
  if (const auto* send = std::get_if<LoggedSend>(&command); send != nullptr && send->key) {
    const std::string key = shard::record_key(entry.entry.shard.shard, shard::Table::Audit, send->key->id());
    if (model_.records().contains(key)) entries_.insert(send->key->id());
  }
  if (const auto* send = std::get_if<LoggedSend>(&command);
      send != nullptr && send->change && send->change->has_delete_group()) {
    const std::string id =
        shard::time_ordered_prefix(entry.entry.time.ms, 0) + shard::big_endian_64(xxh3_64(send->conversation.bytes()));
    if (model_.records().contains(shard::record_key(entry.entry.shard.shard, shard::Table::Audit, id)))
      entries_.insert(id);
  }
  if (const auto* account = std::get_if<LoggedAccount>(&command)) {
    note_access_entry(account->access_entry);
    if (account->what == LoggedAccount::What::AddDevice) check_logins(account->user);
  }
  const auto* logged = std::get_if<LoggedTransaction>(&command);
  if (logged == nullptr) return;
  note_access_entry(logged->access_entry);
  for (const log::RecordWrite& write : logged->transaction.writes()) {
    if (keys::parse(write.key()).value().table == static_cast<char>(shard::Table::AccessLog)) {
      note_access_entry(write);
      continue;
    }
    records::Record record;
    if (!model_.records().contains(write.key()) || !record.ParseFromString(write.value()) || !record.has_audit())
      continue;
    if (!entries_.insert(keys::parse(write.key()).value().name).second) continue;
    const records::Audit& audit = record.audit();
    if (audit.actor() == server_handle) continue;       // a job has written it
    if (audit.action().starts_with("scim.")) continue;  // the request names neither the action nor the handle
    const bool is_known_by_detail = audit.action() == "invitation.create" || audit.detail().starts_with("report ");
    const std::string summary =
        audit_summary(audit.action(), is_known_by_detail ? audit.detail() : audit.target(), audit.actor());
    Counts& counts = counts_[summary];
    require(++counts.entries <= counts.possible, summary, "has more audit entries than requests");
  }
}

void AdminRecords::note_access_entry(const log::RecordWrite& write) {
  const bool is_stored = model_.records().contains(write.key());
  if (!is_stored && !model_.possible_records().contains(write.key())) return;
  const std::string id = keys::parse(write.key()).value().name;
  access_keys_[id] = write.key();
  if (is_stored) entries_.insert(id);
}

void AdminRecords::check_logins(UserId user) {
  const std::string handle = accounts_.handle(user);  // empty if the same log entry has deleted the account
  const Model::Logins& logins = model_.logins();
  for (auto login = logins.lower_bound({user, DeviceId()}); login != logins.end() && login->first.first == user;
       ++login) {
    records::Record record;
    const bool is_login = record.ParseFromString(login->second) &&
                          (record.audit().action() == "login.password" || record.audit().action() == "login.sso" ||
                           record.audit().action() == "login.embedded");
    require(is_login && (handle.empty() || record.audit().target() == handle),
            absl::StrCat("device ", login->first.second.value(), " of user ", user.value()),
            "has logged in without an access entry");
  }
}

void AdminRecords::responded(const ApiExchange& exchange) {
  if (const auto page = open_pages_.extract(exchange.number); page && exchange.ok())
    check_page(exchange, page.mapped());
  const auto action = open_actions_.extract(exchange.number);
  if (!action) return;
  Counts& counts = counts_[action.mapped()];
  if (exchange.ok())
    require(++counts.acknowledged <= counts.entries, exchange, "was acknowledged without an audit entry");
  if (exchange.code == client::UNAUTHENTICATED || exchange.code == client::PERMISSION_DENIED) {
    require(counts.entries <= --counts.possible, exchange, "was denied but has an audit entry");
  }
}

void AdminRecords::check_page(const ApiExchange& exchange, const std::set<std::string>& earlier) {
  const auto& page = exchange.result<api::AuditPage>();
  std::set<std::string> listed;
  std::string last;
  for (const api::AuditEntry& entry : page.items()) {
    require((entries_.contains(entry.id()) || access_keys_.contains(entry.id())) && entry.id() > last, exchange,
            "lists an entry that is unknown, repeated or out of order");
    last = entry.id();
    listed.insert(last);
  }
  const auto end = page.has_next_cursor() ? earlier.upper_bound(last) : earlier.end();
  const auto is_listed_or_expired = [&](const std::string& id) {
    return listed.contains(id) || (access_keys_.contains(id) && !model_.records().contains(access_keys_.at(id)));
  };
  require(std::all_of(earlier.begin(), end, is_listed_or_expired), exchange, "omits an entry");
}

void AdminRecords::found_shard(const ShardRowsFound& rows) {
  using shard::Table;
  const std::string replica = absl::StrCat("shard ", rows.shard.value(), " at node ", rows.node);
  check_access_log(rows, replica);
  if (model_.records().empty()) return;
  for (const Table table :
       {Table::Audit, Table::Embedded, Table::Invitations, Table::Issued, Table::Identities, Table::Requests,
        Table::Reports, Table::ResolvedReports, Table::Settings, Table::GroupRules}) {
    const std::string prefix = shard::record_key(rows.shard, table, "");
    require(rows_under(rows.store->all(), prefix) == rows_under(model_.records(), prefix),
            absl::StrCat("table ", prefix.substr(3), " of ", replica), "differs from the log");
  }
  check_indexes(rows, replica);
}

void AdminRecords::check_access_log(const ShardRowsFound& rows, const std::string& replica) {
  const std::string prefix = shard::record_key(rows.shard, shard::Table::AccessLog, "");
  std::map<std::string, std::string> stored = rows_under(rows.store->all(), prefix);
  std::erase_if(stored, [&](const auto& row) { return model_.possible_records().contains(row.first); });
  require(stored == rows_under(model_.records(), prefix), "the access log of " + replica, "differs from the log");
}

void AdminRecords::check_indexes(const ShardRowsFound& rows, const std::string& replica) {
  using shard::Table;
  const auto key = [&](Table table, const std::string& name) { return shard::record_key(rows.shard, table, name); };
  std::map<std::string, std::string> names;
  std::map<std::string, std::string> flags;
  records::Record record;
  for (const auto& [user, account] : accounts_.all()) {
    if (!rows.store->get(keys::account(rows.shard, user))) continue;
    record.set_user(user.value());
    const std::string value = record.SerializeAsString();
    std::set<std::string> words = shard::search_words(account.handle);
    if (account.settings.profile == client::EVERYONE) words.merge(shard::search_words(account.profile.name));
    if (account.security.application() != 0) words.clear();
    for (const std::string& word : words)
      names[key(Table::Names, word + '\0' + shard::big_endian_64(user.value()))] = value;
    if (account.security.is_admin()) flags[key(Table::Flags, 'a' + account.handle)] = value;
    if (account.security.is_bot()) flags[key(Table::Flags, 'b' + account.handle)] = value;
    if (account.security.is_suspended()) flags[key(Table::Flags, 's' + account.handle)] = value;
    if (const state::Scim& scim = account.security.scim(); scim.bot() != 0 && !scim.is_deleted())
      flags[key(Table::Flags, 'p' + shard::big_endian_64(scim.bot()) + account.handle)] = value;
  }
  require(rows_under(rows.store->all(), key(Table::Flags, "")) == flags, replica, "has the wrong index of roles");
  const auto stored = rows_under(rows.store->all(), key(Table::Names, ""));
  const bool is_complete = record.ParseFromString(rows.store->get(key(Table::Settings, "names")).value_or("")) &&
                           record.name_index().is_complete();
  require(is_complete ? stored == names : std::ranges::includes(names, stored), replica,
          "has the wrong index of names");
}

}  // namespace chasqui::sim
