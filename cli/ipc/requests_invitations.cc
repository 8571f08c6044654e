// What a command asks about a group that the user has not joined: previews, and declining an invitation.
#include <string>
#include <utility>

#include "cli/format/outcome.h"
#include "cli/ipc/channel.h"
#include "cli/ipc/requests.h"

namespace chasqui::cli {

// Repeats the request while the server is unreachable, until the command times out.
void Requests::ask_server(const client::ClientFrame& frame,
                          std::function<void(Requests&, const client::Response&)> then) {
  const auto done = [weak = weak_from_this(), frame, then = std::move(then)](const client::Response& response) {
    const auto self = weak.lock();
    if (!self) return;
    if (exit_code(response.status) != exit_unreachable) return then(*self, response);
    self->later([weak, frame, then] {
      if (const auto still = weak.lock()) still->ask_server(frame, then);
    });
  };
  device_.when_online([weak = weak_from_this(), frame, done] {
    if (const auto self = weak.lock()) self->device_.transport().request(frame, done);
  });
}

void Requests::preview_object(const client::GroupPreview& preview,
                              std::function<void(Requests&, boost::json::object)> then) {
  boost::json::object object;
  object["title"] = preview.title();
  if (preview.member_count() != 0) {
    object["members"] = preview.member_count();
    object["approval"] = preview.asks_approval();
    object["is_member"] = preview.is_member();
    object["has_requested"] = preview.has_requested();
  }
  if (preview.invited_by() == 0) return then(*this, std::move(object));
  device_.name_of(UserId(preview.invited_by()),
                  [weak = weak_from_this(), object, then = std::move(then)](const std::string& name) mutable {
                    object["invited_by"] = name;
                    if (const auto self = weak.lock()) then(*self, std::move(object));
                  });
}

void Requests::preview_group(std::uint64_t id, const ConversationId& group, const std::string& link) {
  client::ClientFrame frame;
  frame.mutable_preview_group()->set_conversation(group.str());
  if (const auto parsed = parse_link(link)) frame.mutable_preview_group()->set_secret(parsed->secret);
  ask_server(frame, [id, group](Requests& self, const client::Response& response) {
    if (!response.status.ok()) return self.reply_(error_reply(id, response.status));
    self.preview_object(response.frame.group_preview(), [id, group](Requests& still, boost::json::object preview) {
      preview["conversation"] = group.hex();
      still.reply_({{"id", id}, {"preview", std::move(preview)}});
    });
  });
}

void Requests::decline_invitation(std::uint64_t id, const ConversationId& group) {
  client::ClientFrame frame;
  frame.mutable_decline_invitation()->set_conversation(group.str());
  ask_server(frame, [id, group](Requests& self, const client::Response& response) {
    if (!response.status.ok()) return self.reply_(error_reply(id, response.status));
    self.reply_({{"id", id}, {"declined", boost::json::object{{"conversation", group.hex()}, {"declined", true}}}});
  });
}

// An invitation that the server does not describe is listed by its ID alone.
void Requests::say_invitations(std::uint64_t id, boost::json::array requests, std::size_t at) {
  std::optional<ConversationId> group;
  for (; at < requests.size(); ++at) {
    group = group_of(string_at(requests[at].as_object(), "conversation"));
    if (group) break;
  }
  if (!group) return reply_({{"id", id}, {"requests", boost::json::object{{"requests", std::move(requests)}}}});
  client::ClientFrame frame;
  frame.mutable_preview_group()->set_conversation(group->str());
  const auto done = [weak = weak_from_this(), id, requests = std::move(requests),
                     at](const client::Response& response) {
    const auto self = weak.lock();
    if (!self) return;
    if (!response.status.ok()) return self->say_invitations(id, requests, at + 1);
    self->preview_object(response.frame.group_preview(),
                         [id, all = requests, at](Requests& still, const boost::json::object& preview) mutable {
                           for (const auto& member : preview) all[at].as_object()[member.key()] = member.value();
                           still.say_invitations(id, std::move(all), at + 1);
                         });
  };
  device_.transport().request(frame, done);
}

}  // namespace chasqui::cli
