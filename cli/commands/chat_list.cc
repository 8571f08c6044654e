// `chasqui chats` lists and filters the chats.
#include "cli/commands/chat_list.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cli/commands/commands.h"
#include "cli/format/json_members.h"
#include "cli/format/outcome.h"
#include "cli/format/printable.h"
#include "cli/format/table.h"

namespace chasqui::cli {
namespace {

namespace json = boost::json;

bool matches_filters(const ListedChat& chat, const ChatOptions& filters) {
  const bool is_unread = number_at(chat.details, "unread") > 0 || flag_at(chat.settings, "is_marked_unread");
  return !flag_at(chat.settings, "is_deleted") && (is_unread || !filters.only_unread) &&
         (flag_at(chat.details, "is_group") || !filters.only_groups);
}

// Empty for a group or a deleted account.
std::string peer_handle(const ListedChat& chat) {
  const json::object* peer = object_at(chat.details, "peer");
  return peer == nullptr ? "" : string_at(*peer, "handle");
}

// Empty for a group or an active account.
std::string peer_status(const ListedChat& chat) {
  const json::object* peer = object_at(chat.details, "peer");
  if (peer == nullptr) return "";
  return flag_at(*peer, "is_deleted") ? "deleted" : flag_at(*peer, "is_suspended") ? "suspended" : "";
}

// The members that `chasqui conversations` also prints have the same names.
json::object chat_json(const ListedChat& chat) {
  json::object object{{"conversation", chat.id},
                      {"is_group", flag_at(chat.details, "is_group")},
                      {"unread", number_at(chat.details, "unread")}};
  if (const std::string handle = peer_handle(chat); !handle.empty()) object["with"] = handle;
  if (const std::string status = peer_status(chat); !status.empty()) object["account_status"] = status;
  if (chat.details.contains("title")) object["title"] = string_at(chat.details, "title");
  if (flag_at(chat.details, "is_request")) object["request"] = true;
  if (flag_at(chat.details, "is_blocked")) object["blocked"] = true;
  for (const char* key : {"invitation", "join_request_count", "nickname"}) {
    if (const json::value* value = chat.details.if_contains(key)) object[key] = *value;
  }
  object["settings"] = chat.settings;
  return object;
}

Table::Row chat_row(const ListedChat& chat) {
  const bool is_group = flag_at(chat.details, "is_group");
  const std::string name = is_group ? string_at(chat.details, "title") : peer_handle(chat);
  std::vector<std::string> states;
  if (const std::string status = peer_status(chat); !status.empty()) states.push_back("account " + status);
  if (flag_at(chat.settings, "is_pinned")) states.emplace_back("pinned");
  if (flag_at(chat.settings, "is_marked_unread")) states.emplace_back("marked as unread");
  if (flag_at(chat.settings, "is_muted")) states.push_back(mute_text(chat.settings));
  if (flag_at(chat.details, "is_request")) states.emplace_back(is_group ? "invitation" : "request");
  if (flag_at(chat.details, "is_blocked")) states.emplace_back("blocked");
  if (const std::uint64_t count = number_at(chat.details, "join_request_count"); count > 0)
    states.push_back(absl::StrCat(count, count == 1 ? " join request" : " join requests"));
  return {with_nickname(name.empty() ? chat.id : name, string_at(chat.details, "nickname")),
          is_group ? "group" : "direct", absl::StrCat(number_at(chat.details, "unread")), absl::StrJoin(states, ", ")};
}

absl::Status print_chats(const Options& options) {
  const absl::StatusOr<ApiClient> api = ApiClient::logged_in(options);
  if (!api.ok()) return api.status();
  absl::StatusOr<std::vector<ListedChat>> chats = fetch_chats(*api);
  if (!chats.ok()) return chats.status();
  std::erase_if(*chats, [&](const ListedChat& chat) { return !matches_filters(chat, options.chats); });
  const std::size_t omitted = std::erase_if(*chats, [&](const ListedChat& chat) {
    return flag_at(chat.settings, "is_archived") != options.chats.lists_archived;
  });

  if (options.json) {
    for (const ListedChat& chat : *chats) print_json_line(chat_json(chat));
    return absl::OkStatus();
  }
  Table table({"CHAT", "TYPE", "UNREAD", "STATUS"});
  for (const ListedChat& chat : *chats) table.add(chat_row(chat));
  table.flush();
  if (omitted > 0 && !options.chats.lists_archived) {
    print_notice(
        absl::StrCat("To list ", omitted, " archived ", omitted == 1 ? "chat" : "chats", ", pass --archived."));
  } else if (chats->empty()) {
    print_notice("No chats found.");
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<std::vector<ListedChat>> fetch_chats(const ApiClient& api) {
  Options paging;
  paging.lists_all = true;
  std::vector<ListedChat> chats;
  const auto listed = api.list(paging, "/v1/conversations", {}, [&chats](const json::object& item) {
    const json::object* settings = object_at(item, "settings");
    chats.push_back({string_at(item, "id"), item, settings == nullptr ? json::object() : *settings});
  });
  if (!listed.ok()) return listed.status();
  std::ranges::stable_partition(chats, [](const ListedChat& chat) { return flag_at(chat.settings, "is_pinned"); });
  return chats;
}

std::string mute_text(const json::object& settings) {
  if (!flag_at(settings, "is_muted")) return "";
  const auto until_ms = static_cast<std::int64_t>(number_at(settings, "muted_until_ms"));
  return absl::StrCat("muted", until_ms == 0 ? "" : " until " + date_time(until_ms),
                      flag_at(settings, "allows_mentions") ? " except for mentions" : "");
}

int run_chats(const Options& options) {
  return finish_command(print_chats(options));
}

}  // namespace chasqui::cli
