// Reads the audit log: the administrative entries and the access log, merged by time.
//
// The time and the category select key ranges. The other filters have no index, so a request examines a bounded number
// of entries and returns a cursor, even if it has found no match yet.
#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/api/accounts/grants.h"
#include "core/api/handlers.h"
#include "core/api/rows.h"
#include "core/api/users.h"
#include "core/base/check.h"
#include "core/client/mentions.h"
#include "core/gateway/name_text.h"

namespace chasqui::api {
namespace {

// Every action that any version records. docs/operating/moderation.md explains them.
constexpr std::string_view audit_actions[] = {"account.delete",
                                              "account.register",
                                              "backup.restore",
                                              "bot.confinement",
                                              "bot.create",
                                              "bot.skip_events",
                                              "cluster.recover",
                                              "device.renew",
                                              "device.revoke",
                                              "device_link.create",
                                              "grant.keep",
                                              "group.add",
                                              "group.add_failed",
                                              "group.claim",
                                              "group.default",
                                              "group.delete",
                                              "group.owner",
                                              "group.remove",
                                              "group.remove_failed",
                                              "group.revoke",
                                              "hook.create",
                                              "invitation.create",
                                              "invitation.revoke",
                                              "login.embedded",
                                              "login.failed",
                                              "login.failed.overflow",
                                              "login.link",
                                              "login.password",
                                              "login.sso",
                                              "logout",
                                              "message.delete",
                                              "password.change",
                                              "password_reset.issue",
                                              "password_reset.redeem",
                                              "password_reset.revoke",
                                              "push.revoke",
                                              "report.file_access",
                                              "report.resolve",
                                              "retention.set",
                                              "scim.approve",
                                              "scim.assign",
                                              "scim.create",
                                              "scim.deactivate",
                                              "scim.delete",
                                              "scim.group_assign",
                                              "scim.group_create",
                                              "scim.group_delete",
                                              "scim.group_unassign",
                                              "scim.group_update",
                                              "scim.hold",
                                              "scim.reactivate",
                                              "scim.release",
                                              "scim.unassign",
                                              "scim.update",
                                              "token.create",
                                              "totp.disable",
                                              "totp.enable",
                                              "totp.recovery_code",
                                              "totp.remove",
                                              "user.create",
                                              "user.delete",
                                              "user.identity",
                                              "user.name",
                                              "user.restore",
                                              "user.role",
                                              "user.suspend",
                                              "webhook.delete",
                                              "webhook.retry",
                                              "webhook.set"};

bool selects_action(const std::string& filter, std::string_view action) {
  return action == filter || action.starts_with(filter + '.');
}

// The target of these actions is the group. Their detail begins with the members, as in "ana, beto" or "ana (reason)".
bool concerns_member(const records::Audit& entry, const std::string& handle) {
  const std::string& action = entry.action();
  if (!action.starts_with("group.add") && !action.starts_with("group.remove") && action != "group.owner") return false;
  for (const absl::string_view part : absl::StrSplit(entry.detail(), ", ")) {
    const std::size_t end = part.find_first_of(" :");
    if (part.substr(0, end) == handle) return true;
    if (end != absl::string_view::npos) break;
  }
  return false;
}

// An empty member matches every entry.
struct AuditFilter {
  [[nodiscard]] bool is_empty() const { return actor.empty() && target.empty() && action.empty(); }
  [[nodiscard]] bool matches(const records::Audit& entry) const {
    return (actor.empty() || entry.actor() == actor) &&
           (target.empty() || entry.target() == target || concerns_member(entry, target)) &&
           (action.empty() || selects_action(action, entry.action()));
  }

  std::string actor;
  std::string target;
  std::string action;
};

// The account need not exist, because a restore keeps the entries of the accounts that it loses.
Task<std::string> audit_name(Call& call, const char* field, const std::string& typed) {
  std::string name = client::fold_handle(gateway::without_blanks_around(typed));
  if (name.starts_with("id:")) {
    const StoredAccount account = co_await resolve_user(call, name);
    co_return account.row.handle();
  }
  if (const auto grant = GrantId::parse(name); grant && grant->kind == Grant::INVITATION)
    co_return absl::BytesToHexString(grant->invitation);
  // Besides a handle, a target can be a hexadecimal ID, or a conversation ID and a seq.
  const auto is_allowed = [](unsigned char c) { return absl::ascii_isalnum(c) || c == '_' || c == '.' || c == '/'; };
  const bool is_valid = !name.empty() && std::ranges::all_of(name, is_allowed);
  if (!is_valid && name != anonymous_actor && name != server_handle)
    co_await call.invalid(absl::StrCat(field, " must be a handle or an ID, not a display name or an email address"));
  co_return name;
}

Task<AuditFilter> audit_filter(Call& call, const ListAuditRequest& request) {
  AuditFilter filter;
  if (request.has_actor()) {
    std::string actor = co_await audit_name(call, "actor", request.actor());
    filter.actor = std::move(actor);
  }
  if (request.has_target()) {
    std::string target = co_await audit_name(call, "target", request.target());
    filter.target = std::move(target);
  }
  filter.action = absl::AsciiStrToLower(std::string(gateway::without_blanks_around(request.action())));
  filter.action.erase(filter.action.find_last_not_of(".*") + 1);  // "login.*" means "login"
  const auto is_selected = [&](std::string_view action) { return selects_action(filter.action, action); };
  if (request.has_action() && std::ranges::none_of(audit_actions, is_selected))
    co_await call.invalid(
        "action must be a known action, such as login.failed, or the part before a dot, such as login");
  co_return filter;
}

// Returns no rows if the request asks for the other category.
Task<Listing> list_category(Call& call, const ListAuditRequest& request, AuditCategory category,
                            const std::string& start, std::uint32_t limit) {
  if (request.has_category() && request.category() != category) co_return Listing();
  const std::string prefix = shard::record_key(ShardId(), category == ACCESS ? Table::AccessLog : Table::Audit, "");
  NameRange ids;
  if (request.has_until_ms()) ids.begin = shard::ids_older_than(request.until_ms());
  if (request.has_since_ms()) ids.end = shard::ids_older_than(request.since_ms());
  Listing listing = co_await list_range(call, prefix, start, ids, limit);
  co_return listing;
}

void describe_audit_entry(const std::string& id, const records::Audit& stored, AuditCategory category,
                          AuditEntry& entry) {
  entry.set_id(id);
  entry.set_time_ms(stored.time_ms());
  entry.set_action(stored.action());
  entry.set_target(stored.target());
  entry.set_detail(stored.detail());
  entry.set_category(category);
  if (!stored.actor().empty()) entry.set_actor(stored.actor());
  if (!stored.network().empty()) entry.set_network(stored.network());
  if (stored.attempts() != 0) entry.set_attempts(stored.attempts());
}

// Returns the entries of `listing` by their IDs. An actor whose account has been deleted is shown as "id:NUMBER".
Task<std::map<std::string, records::Audit>> with_actor_names(Call& call, const Listing& listing) {
  std::map<std::string, records::Audit> entries;
  std::vector<UserId> actors;
  for (const auto& [id, value] : listing.rows) {
    const records::Audit& entry = entries[id] = decode<records::Record>(value).audit();
    if (entry.actor_id() != 0) actors.emplace_back(entry.actor_id());
  }
  if (actors.empty()) co_return entries;
  const std::vector<StoredAccount> accounts = co_await find_accounts(call, actors);
  for (auto& [id, entry] : entries) {
    if (entry.actor_id() == 0) continue;
    const auto actor = std::ranges::find(accounts, UserId(entry.actor_id()), &StoredAccount::id);
    entry.set_actor(actor != accounts.end() ? actor->row.handle() : absl::StrCat("id:", entry.actor_id()));
  }
  co_return entries;
}

// Adds the matches among the next `batch` entries from `start` on. Returns where to continue, unless the log has ended.
Task<std::optional<std::string>> add_audit_batch(Call& call, const ListAuditRequest& request, const AuditFilter& filter,
                                                 const std::string& start, std::uint32_t batch, AuditPage& page) {
  const Listing administration = co_await list_category(call, request, ADMINISTRATION, start, batch);
  Listing access = co_await list_category(call, request, ACCESS, start, batch);
  const Listing both = merge_listings(administration, std::move(access), batch);
  const std::map<std::string, records::Audit> entries = co_await with_actor_names(call, both);
  for (const auto& [id, stored] : entries) {
    if (!filter.matches(stored)) continue;
    if (std::cmp_equal(page.items_size(), request.limit())) co_return both.section + id;
    describe_audit_entry(id, stored, administration.rows.contains(id) ? ADMINISTRATION : ACCESS, *page.add_items());
  }
  co_return both.next;
}

}  // namespace

Task<> list_audit(Call& call, const ListAuditRequest& request, AuditPage& response) {
  constexpr int filtered_batches_max = 5;
  constexpr std::uint32_t filtered_batch_entries = 200;
  const bool is_reversed = request.has_since_ms() && request.has_until_ms() && request.since_ms() > request.until_ms();
  if (is_reversed) co_await call.invalid("the period ends before it begins: swap since and until");
  const AuditFilter filter = co_await audit_filter(call, request);
  std::string start = co_await decode_cursor(call, request.cursor());
  const std::uint32_t batch = filter.is_empty() ? request.limit() : filtered_batch_entries;
  for (int left = filter.is_empty() ? 1 : filtered_batches_max; left > 0; --left) {
    const std::optional<std::string> next = co_await add_audit_batch(call, request, filter, start, batch, response);
    if (!next) co_return;
    CHASQUI_ASSERT(*next >= start, "a listing never goes back");
    start = *next;
    if (std::cmp_equal(response.items_size(), request.limit())) break;
  }
  response.set_next_cursor(encode_cursor(start));
}

}  // namespace chasqui::api
