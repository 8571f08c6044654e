// Tells an admin in the chat who is asking to join one of their groups.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>

#include "cli/device/device.h"
#include "cli/terminal/screen.h"
#include "core/client/client.h"

namespace chasqui::cli {

class ChatJoins {
 public:
  // Both arguments must outlive this object.
  ChatJoins(Device& device, Screen& screen) : device_(device), screen_(screen) {}

  // Fetches the group's requests if the change announces a new one.
  void on_chat_changed(const client::ChatChanged& changed);
  // Shows the requests that the previous description of this group did not have.
  void show(const client::GroupDescription& group);

 private:
  void fetch(const ConversationId& group, int retries);

  Device& device_;
  Screen& screen_;
  std::map<ConversationId, std::uint64_t> announced_;  // the last ChatSettings.join_request
  std::map<ConversationId, std::set<std::uint64_t>> shown_;
  std::shared_ptr<int> alive_ = std::make_shared<int>();  // The event loop outlives this object.
};

}  // namespace chasqui::cli
