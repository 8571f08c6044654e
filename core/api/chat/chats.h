// The caller's private state of conversations, and the routes that mute, archive, pin, clear and star.
#pragma once

#include <string>
#include <vector>

#include "core/api/rows.h"
#include "core/base/index_marks.h"
#include "core/shard/chat_row.h"
#include "proto/api.pb.h"

namespace chasqui::api {

[[nodiscard]] std::string index_key(const Call& call, const ConversationId& conversation);
[[nodiscard]] std::string chat_key(const Call& call, const ConversationId& conversation);
[[nodiscard]] shard::ChatRow decode_chat(const std::string& row);

struct ChatToDescribe {
  ConversationId conversation;
  IndexMarks marks;
  ChatSettings* out = nullptr;
};
Task<> describe_chats(Call& call, const std::vector<ChatToDescribe>& chats);

}  // namespace chasqui::api
