// Reads the user's chats and their settings through the HTTP API.
#pragma once

#include <boost/json.hpp>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/commands/api_client.h"

namespace chasqui::cli {

struct ListedChat {
  std::string id;
  boost::json::object details;   // an api.Conversation
  boost::json::object settings;  // an api.ChatSettings
};

// Includes archived and deleted chats. Pinned chats come first, and then the most recently changed.
[[nodiscard]] absl::StatusOr<std::vector<ListedChat>> fetch_chats(const ApiClient& api);

// Such as "muted until 2026-12-28 18:00 except for mentions". Empty if the chat is not muted.
[[nodiscard]] std::string mute_text(const boost::json::object& settings);

}  // namespace chasqui::cli
