#include "cli/chat/chat_joins.h"

#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "cli/format/outcome.h"

namespace chasqui::cli {

void ChatJoins::on_chat_changed(const client::ChatChanged& changed) {
  const std::uint64_t request = changed.settings.join_request();
  if (request != 0 && std::exchange(announced_[changed.conversation], request) != request)
    fetch(changed.conversation, 3);
}

void ChatJoins::fetch(const ConversationId& group, int retries) {
  client::ClientFrame frame;
  frame.mutable_describe_group()->set_conversation(group.str());
  const auto done = [this, alive = std::weak_ptr<int>(alive_), group, retries](const client::Response& response) {
    if (alive.expired() || absl::IsPermissionDenied(response.status)) return;
    if (response.status.ok()) return show(response.frame.group());
    if (retries > 0 && exit_code(response.status) == exit_unreachable) return fetch(group, retries - 1);
    screen_.show_status(absl::StrCat("a user has asked to join a group: run `chasqui group show ", group.hex(), "`"));
  };
  device_.transport().request(frame, done);
}

void ChatJoins::show(const client::GroupDescription& group) {
  const ConversationId id = ConversationId::parse(group.conversation()).value_or(ConversationId());
  const std::set<std::uint64_t> before = std::exchange(shown_[id], {group.requests().begin(), group.requests().end()});
  for (const std::uint64_t user : group.requests()) {
    if (before.contains(user)) continue;
    device_.name_of(
        UserId(user), [this, alive = std::weak_ptr<int>(alive_), id, title = group.title()](const std::string& name) {
          if (alive.expired()) return;
          screen_.show_status(absl::StrCat("@", name, " asks to join \"", title, "\": run `chasqui group admit ",
                                           id.hex(), " ", name, "`, or `deny` instead of `admit`"));
        });
  }
}

}  // namespace chasqui::cli
