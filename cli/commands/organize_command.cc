// Mutes, archives, pins, marks, clears or deletes a chat, or stars a message. The change goes through the HTTP API, so
// it is stored when the command succeeds, and is never left in the journal when the command fails.
#include <algorithm>
#include <cstdio>

#include "absl/strings/str_cat.h"
#include "cli/commands/ask_once.h"
#include "cli/commands/chat_list.h"
#include "cli/commands/commands.h"
#include "cli/format/json_members.h"
#include "cli/terminal/prompts.h"

namespace chasqui::cli {
namespace {

namespace json = boost::json;

struct ChatRequest {
  std::string method;
  std::string path;  // below the conversation's path
  json::object members;
  std::string result;  // the line to print afterwards
};

ChatRequest setting_request(const char* setting, bool value, const char* state) {
  return {"PATCH", "/settings", {{setting, value}}, absl::StrCat("The chat is ", state, ".")};
}

ChatRequest chat_request(const Options& options) {
  const std::string star = absl::StrCat("/messages/", options.seq, "/star");
  switch (options.chats.action) {
    case ChatAction::Mute: {
      ChatRequest request = setting_request("is_muted", true, "muted");
      request.members["allows_mentions"] = options.chats.allows_mentions;
      if (options.chats.mute_for_s != 0) request.members["mute_for_s"] = options.chats.mute_for_s;
      return request;
    }
    case ChatAction::Unmute: return setting_request("is_muted", false, "not muted");
    case ChatAction::Archive: return setting_request("is_archived", true, "archived");
    case ChatAction::Unarchive: return setting_request("is_archived", false, "not archived");
    case ChatAction::Pin: return setting_request("is_pinned", true, "pinned");
    case ChatAction::Unpin: return setting_request("is_pinned", false, "not pinned");
    case ChatAction::MarkUnread: return setting_request("is_marked_unread", true, "marked as unread");
    case ChatAction::MarkRead: return setting_request("is_marked_unread", false, "marked as read");
    case ChatAction::Clear: return {"POST", "/clear", {}, "The chat was cleared."};
    case ChatAction::Delete: return {"DELETE", "", {}, "The chat was deleted. It returns with its next message."};
    case ChatAction::Star: return {"PUT", star, {}, absl::StrCat("Message ", options.seq, " is starred.")};
    case ChatAction::Unstar: return {"DELETE", star, {}, absl::StrCat("Message ", options.seq, " is not starred.")};
  }
  return {};
}

absl::StatusOr<ListedChat> find_listed_chat(const ApiClient& api, const Options& options, const std::string& id) {
  const absl::StatusOr<std::vector<ListedChat>> chats = fetch_chats(api);
  if (!chats.ok()) return chats.status();
  if (const auto chat = std::ranges::find(*chats, id, &ListedChat::id); chat != chats->end()) return *chat;
  return absl::NotFoundError("you have no chat with " + options.who + ": run `chasqui chats` to list your chats");
}

// The question has a group's full title, because the user may have typed only its beginning.
absl::Status confirm_clearing(const ApiClient& api, const Options& options, const std::string& id) {
  const absl::StatusOr<ListedChat> chat = find_listed_chat(api, options, id);
  if (!chat.ok() || options.chats.is_confirmed) return chat.status();
  const std::string title = string_at(chat->details, "title");
  return require_confirmation(absl::StrCat("Permanently delete all messages of ",
                                           title.empty() ? "your chat with " + options.who : '"' + title + '"',
                                           ", including starred ones, from all your devices?"));
}

absl::Status mark_messages_read(const ApiClient& api, const Options& options, const std::string& id) {
  const absl::StatusOr<ListedChat> chat = find_listed_chat(api, options, id);
  if (!chat.ok()) return chat.status();
  if (number_at(chat->details, "unread") == 0) return absl::OkStatus();
  return api.call("POST", "/v1/conversations/" + id + "/read", {{"seq", number_at(chat->details, "last_seq")}})
      .status();
}

absl::Status organize_chat(const Options& options) {
  const absl::StatusOr<std::string> id = resolve_conversation(options);
  if (!id.ok()) return id.status();
  const absl::StatusOr<ApiClient> api = ApiClient::logged_in(options);
  if (!api.ok()) return api.status();

  const ChatAction action = options.chats.action;
  absl::Status prepared;
  if (action == ChatAction::Clear || action == ChatAction::Delete) prepared = confirm_clearing(*api, options, *id);
  if (action == ChatAction::MarkRead) prepared = mark_messages_read(*api, options, *id);
  if (!prepared.ok()) return prepared;

  const std::string path = "/v1/conversations/" + *id;
  const ChatRequest request = chat_request(options);
  absl::StatusOr<json::object> settings = api->call(request.method, path + request.path, request.members);
  if (options.json && settings.ok() && settings->empty()) settings = api->call("GET", path + "/settings");
  if (!settings.ok()) return settings.status();

  if (options.json) {
    print_json_line({{"conversation", *id}, {"settings", *settings}});
  } else if (action == ChatAction::Mute && flag_at(*settings, "is_muted")) {
    std::printf("The chat is %s.\n", mute_text(*settings).c_str());
  } else {
    std::puts(request.result.c_str());
  }
  return absl::OkStatus();
}

}  // namespace

int run_organize_chat(const Options& options) {
  return finish_command(organize_chat(options));
}

}  // namespace chasqui::cli
