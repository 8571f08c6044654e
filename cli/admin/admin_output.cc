#include "cli/admin/admin_output.h"

#include <cstdio>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cli/admin/cluster_status.h"
#include "cli/admin/return_choice.h"
#include "cli/format/content_json.h"
#include "cli/format/grant_text.h"
#include "cli/format/json_members.h"
#include "cli/format/outcome.h"
#include "cli/format/printable.h"

namespace chasqui::cli {
namespace {

namespace json = boost::json;

json::object object_or_empty(const json::object& object, const char* name) {
  const json::object* member = object_at(object, name);
  return member == nullptr ? json::object() : *member;
}

std::string time_cell(const json::object& object, const char* name) {
  const auto time_ms = static_cast<std::int64_t>(number_at(object, name));
  return time_ms == 0 ? "never" : date_time(time_ms);
}

std::string actor_cell(const json::object& object, const char* name) {
  const std::string handle = string_at(object, name);
  return handle.empty() ? "(admin socket)" : handle;
}

std::string user_cell(const json::object& object, const char* name) {
  const json::object user = object_or_empty(object, name);
  return user.contains("handle") ? string_at(user, "handle") : "id:" + string_at(user, "id");
}

std::string role_cell(const json::object& account) {
  if (account.contains("application")) return "embedded";
  return flag_at(account, "is_bot") ? "bot" : flag_at(account, "is_admin") ? "admin" : "user";
}

std::string status_cell(const json::object& account) {
  if (flag_at(account, "is_deleted")) return "deleted";
  return flag_at(account, "is_suspended") ? "suspended" : "active";
}

std::string login_cell(const json::object& account) {
  std::vector<std::string> methods;
  if (flag_at(account, "has_password")) methods.emplace_back("password");
  if (flag_at(account, "has_totp")) methods.emplace_back("totp");
  if (flag_at(account, "has_sso")) methods.emplace_back("sso");
  if (account.contains("application")) methods.emplace_back("application");
  if (flag_at(account, "has_admin_token")) methods.emplace_back("admin-token");
  return methods.empty() ? "-" : absl::StrJoin(methods, ",");
}

std::string quantity(std::uint64_t count, const char* noun) {
  return absl::StrCat(count, " ", noun, count == 1 ? "" : "s");
}

// The unit is spelled out, because "6m" could be mistaken for months.
std::string period_text(std::uint64_t period_s) {
  if (period_s % 86'400 == 0) return quantity(period_s / 86'400, "day");
  if (period_s % 3'600 == 0) return quantity(period_s / 3'600, "hour");
  return period_s % 60 == 0 ? quantity(period_s / 60, "minute") : quantity(period_s, "second");
}

void add_field(Table& table, const char* label, const std::string& value) {
  if (!value.empty()) table.add({label, value});
}

std::string device_status_cell(const json::object& device) {
  if (device.contains("link_expires_ms")) return "unused link until " + time_cell(device, "link_expires_ms");
  return flag_at(device, "has_ended") ? "ended" : "valid";
}

Table::Row invitation_row(const json::object& invitation) {
  const std::vector<std::string> users = strings_at(invitation, "used_by");
  return {string_at(invitation, "id"),
          absl::StrCat(number_at(invitation, "uses"), "/", number_at(invitation, "max_uses")),
          time_cell(invitation, "expires_ms"),
          actor_cell(invitation, "created_by"),
          string_at(invitation, "note"),
          issuer_text(invitation) + (flag_at(invitation, "has_ended") ? ": ended" : ""),
          absl::StrJoin(users, ","),
          absl::StrJoin(strings_at(invitation, "groups"), ",")};
}

std::string group_status_cell(const json::object& group) {
  std::vector<std::string> problems;
  if (flag_at(group, "needs_owner")) problems.emplace_back("needs-owner");
  if (flag_at(group, "is_full")) problems.emplace_back("full");
  return problems.empty() ? "ok" : absl::StrJoin(problems, ",");
}

std::string group_automatic_cell(const json::object& group) {
  std::vector<std::string> rules;
  if (flag_at(group, "is_default")) rules.emplace_back("default");
  if (group.contains("claim_value")) rules.push_back("claim=" + string_at(group, "claim_value"));
  if (group.contains("scim_client")) rules.push_back("scim=" + user_cell(group, "scim_client"));
  return rules.empty() ? "-" : absl::StrJoin(rules, ",");
}

void print_managed_group(const json::object& group, Table& table) {
  add_field(table, "Title:", string_at(group, "title"));
  add_field(table, "Description:", string_at(group, "description"));
  add_field(table, "ID:", string_at(group, "id"));
  add_field(table, "Owner:", user_cell(group, "owner"));
  add_field(table, "Status:", group_status_cell(group));
  add_field(table, "Automatic:", group_automatic_cell(group));
  add_field(table, "History:", flag_at(group, "shows_history") ? "visible to new members" : "hidden from new members");
  add_field(table, "Created:", time_cell(group, "created_ms"));
  table.flush();
  std::puts("");
  Table members(Table::Row{"MEMBER", "ROLE", "ACCOUNT", "STATUS"});
  for (const json::object& member : objects_at(group, "members")) {
    const json::object user = object_or_empty(member, "user");
    members.add({user_cell(member, "user"), string_at(member, "role"), flag_at(user, "is_bot") ? "bot" : "user",
                 status_cell(user)});
  }
  members.flush();
}

Table::Row backlog_row(const json::object& backlog) {
  const std::string error = string_at(backlog, "last_error");
  return {string_at(backlog, "conversation"),
          backlog.contains("peer") ? user_cell(backlog, "peer") : "(group)",
          absl::StrCat(number_at(backlog, "next_seq")),
          absl::StrCat(number_at(backlog, "last_seq")),
          absl::StrCat(number_at(backlog, "failures")),
          error.empty() ? "" : time_cell(backlog, "last_error_ms") + " " + error};
}

void print_account_devices(const json::object& account) {
  const bool is_bot = flag_at(account, "is_bot");
  const std::vector<json::object> devices = objects_at(account, "devices");
  if (!devices.empty()) std::puts("");
  Table table(is_bot ? Table::Row{"TOKEN", "CREATED", "ACCESS", "NAME", "ISSUER", "STATUS"}
                     : Table::Row{"DEVICE", "CREATED", "LAST SEEN", "NETWORK", "NAME", "ISSUER", "STATUS"});
  for (const json::object& device : devices) {
    Table::Row row{absl::StrCat(number_at(device, "id")), time_cell(device, "created_ms")};
    if (!is_bot) {
      const bool is_new = number_at(device, "last_seen_ms") < number_at(device, "created_ms");  // it is rounded down
      row.insert(row.end(), {time_cell(device, is_new ? "created_ms" : "last_seen_ms"), string_at(device, "network")});
    } else if (device.contains("hook_conversation")) {
      row.push_back("incoming webhook to " + string_at(device, "hook_conversation"));
    } else {
      row.push_back(absl::StrJoin(strings_at(device, "scopes"), ","));
    }
    row.insert(row.end(), {string_at(device, "name"), issuer_text(device), device_status_cell(device)});
    table.add(std::move(row));
  }
  table.flush();
}

void warn_of_open_application(const json::object& object) {
  if (!object.contains("is_confined") || flag_at(object, "is_confined")) return;
  print_notice(
      "Warning: this application is open, so its guests can look up and contact every user and bot. To prevent that, "
      "run: chasqui admin bot confine BOT");
}

void print_account(const json::object& account, Table& table) {
  add_field(table, "Username:", string_at(account, "handle"));
  add_field(table, "Name:", string_at(account, "name"));
  add_field(table, "ID:", string_at(account, "id"));
  add_field(table, "Role:", role_cell(account));
  if (account.contains("application")) add_field(table, "Application:", user_cell(account, "application"));
  if (account.contains("is_confined"))
    add_field(table, "Guests:", flag_at(account, "is_confined") ? "confined" : "open");
  add_field(table, "Status:", status_cell(account));
  if (!flag_at(account, "is_bot")) add_field(table, "Login:", login_cell(account));
  if (flag_at(account, "has_admin_token")) add_field(table, "Admin token:", "yes");
  if (flag_at(account, "has_sso")) add_field(table, "SSO linked by:", issuer_text(account, "sso_linked_by"));
  if (const json::object* scim = object_at(account, "scim")) {
    add_field(table, "SCIM client:", user_cell(*scim, "bot") + (flag_at(*scim, "is_active") ? "" : " (deactivated)"));
    add_field(table, "SCIM userName:", string_at(*scim, "user_name"));
    add_field(table, "SCIM externalId:", string_at(*scim, "external_id"));
    const json::object waiting = object_or_empty(*scim, "waiting");
    add_field(table, "Waiting name:", string_at(waiting, "name"));
    add_field(table, "Waiting userName:", string_at(waiting, "user_name"));
    add_field(table, "Waiting externalId:", string_at(waiting, "external_id"));
    add_field(table, "Waiting request:", string_at(waiting, "id"));
    for (const json::object& earlier : objects_at(*scim, "earlier_waiting"))
      add_field(table, "Earlier request:", string_at(earlier, "id") + " " + describe_return(earlier));
  }
  add_field(table, "Created:", time_cell(account, "created_ms"));
  if (account.contains("password_reset_ms")) {
    add_field(table, "Password reset:",
              time_cell(account, "password_reset_ms") + " by " + actor_cell(account, "password_reset_by"));
  }
  if (const json::object* webhook = object_at(account, "webhook")) {
    add_field(table, "Webhook:", string_at(*webhook, "url"));
    add_field(table, "Webhook set by:", issuer_text(*webhook));
    if (flag_at(*webhook, "is_disabled"))
      add_field(table, "Disabled:", "the endpoint responded with 410: run set-webhook to resume");
    add_field(table, "Last delivery:", time_cell(*webhook, "last_success_ms"));
    const std::string error = string_at(*webhook, "last_error");
    if (!error.empty()) add_field(table, "Last error:", time_cell(*webhook, "last_error_ms") + " " + error);
  }
  table.flush();
  print_account_devices(account);
  warn_of_open_application(account);
}

// Each field is one line, so that reported text cannot imitate another field or report.
void print_report(const json::object& item, Table& table) {
  add_field(table, "Report:", string_at(item, "id"));
  add_field(table, "Filed:", time_cell(item, "created_ms") + " by " + user_cell(item, "reporter"));
  add_field(table, "About:", user_cell(item, "user"));
  add_field(table, "Reason:", string_at(item, "reason"));
  const json::object message = object_or_empty(item, "message");
  add_field(table, "Message:", string_at(message, "text"));
  add_field(table, "Original:", string_at(item, "original_text"));
  add_field(table, "Location:", string_at(message, "location"));
  for (const std::string& option : strings_at(message, "options")) add_field(table, "Option:", option);
  for (const json::object& file : objects_at(message, "attachments")) {
    add_field(table, "File:",
              absl::StrCat(string_at(file, "name"), " (", size_words(number_at(file, "size_bytes")), ") ",
                           string_at(file, "url")));
  }
  if (item.contains("resolution")) {
    add_field(table, "Resolved:", string_at(item, "resolution") + " by " + actor_cell(item, "resolved_by"));
  }
  table.add({});
  table.flush();
}

void print_secret(const std::string& explanation, const std::string& secret) {
  print_notice(explanation);
  std::puts(printable(secret, " ").c_str());
}

void print_expiring_link(const std::string& purpose, const json::object& link) {
  print_secret(absl::StrCat(purpose, " until ", time_cell(link, "expires_ms"), ":"), string_at(link, "url"));
}

void print_created_user(const json::object& response) {
  const std::string handle = string_at(object_or_empty(response, "account"), "handle");
  if (const json::object* link = object_at(response, "link")) {
    return print_expiring_link(absl::StrCat(handle, " has been created, and can choose a password with this link"),
                               *link);
  }
  print_notice(absl::StrCat(handle, " has been created. Password login is off, so run: chasqui admin user link-sso ",
                            handle, " SUBJECT"));
}

void print_retention(std::uint64_t period_s, bool erases_on_clients) {
  if (period_s == 0) {
    std::puts("Retention is off: messages and files are kept.");
  } else {
    std::printf("Messages and files are erased from the server%s after %s.\n",
                erases_on_clients ? " and from clients" : "", period_text(period_s).c_str());
  }
}

}  // namespace

Table admin_table_for(AdminView view) {
  if (view == AdminView::Users) return Table({"USERNAME", "ROLE", "STATUS", "LOGIN", "CREATED", "NAME"});
  if (view == AdminView::Invitations)
    return Table({"ID", "USED", "EXPIRES", "CREATED BY", "NOTE", "ISSUER", "USED BY", "GROUPS"});
  if (view == AdminView::Groups) return Table({"ID", "MEMBERS", "OWNER", "STATUS", "AUTOMATIC", "TITLE"});
  if (view == AdminView::Backlog) return Table({"CONVERSATION", "WITH", "NEXT", "LAST", "FAILURES", "LAST ERROR"});
  if (view == AdminView::Grants) return Table(grant_header());
  if (view == AdminView::AuditEntries) return Table({"TIME", "ACTOR", "NETWORK", "ACTION", "TARGET", "DETAIL"});
  return Table();
}

std::string retention_preview_text(const json::object& totals) {
  const std::uint64_t period_s = number_at(totals, "period_s");
  if (period_s == 0) return "With retention off, nothing is erased.";
  return absl::StrCat(quantity(number_at(totals, "messages"), "message"), " and ",
                      quantity(number_at(totals, "files"), "file"), " (", size_words(number_at(totals, "file_bytes")),
                      ") are older than ", period_text(period_s), ".");
}

void print_admin_view(AdminView view, const json::object& object, Table& table) {
  switch (view) {
    case AdminView::Users:
      return table.add({string_at(object, "handle"), role_cell(object), status_cell(object), login_cell(object),
                        time_cell(object, "created_ms"), string_at(object, "name")});
    case AdminView::Groups:
      return table.add({string_at(object, "id"), absl::StrCat(number_at(object, "member_count")),
                        user_cell(object, "owner"), group_status_cell(object), group_automatic_cell(object),
                        string_at(object, "title")});
    case AdminView::Group: return print_managed_group(object, table);
    case AdminView::Invitations: return table.add(invitation_row(object));
    case AdminView::Backlog: return table.add(backlog_row(object));
    case AdminView::Grants: return table.add(grant_row(object));
    case AdminView::AuditEntries:
      return table.add({time_cell(object, "time_ms"), actor_cell(object, "actor"), string_at(object, "network"),
                        string_at(object, "action"), string_at(object, "target"), string_at(object, "detail")});
    case AdminView::Reports: return print_report(object, table);
    case AdminView::Account: return print_account(object, table);
    case AdminView::Import: return;  // user_import.h prints each row
    case AdminView::CreatedUser: return print_created_user(object);
    case AdminView::ResetLink:
      return print_expiring_link("Anyone who has this link can set the account's password once", object);
    case AdminView::Invitation:
      return print_expiring_link("This link can create " + quantity(number_at(object, "max_uses"), "account"),
                                 object_or_empty(object, "link"));
    case AdminView::Token:
      warn_of_open_application(object);
      return print_secret(absl::StrCat(object.contains("url") ? "Webhook " : "Token ", number_at(object, "id"),
                                       " has been created. Keep it secret; it is shown only once:"),
                          string_at(object, object.contains("url") ? "url" : "token"));
    case AdminView::Webhook:
      return print_secret("The webhook is set. Its signing secret is shown only once:", string_at(object, "secret"));
    case AdminView::Retention:
      return print_retention(number_at(object, "period_s"), flag_at(object, "erase_on_clients"));
    case AdminView::RetentionPreview: std::puts(retention_preview_text(object).c_str()); return;
    case AdminView::Health: return print_cluster_status(object_or_empty(object, "cluster"));
    case AdminView::Result: return;  // the text depends on the request, so the caller prints it
  }
}

}  // namespace chasqui::cli
