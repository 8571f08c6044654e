// Users mute, archive, pin and delete chats, mark them as unread and star messages. They do so through the client core,
// whether or not it is connected, and over HTTP. Changes to one chat often race between a user's devices.
#pragma once

#include <set>

#include "sim/api/http_clients.h"

namespace chasqui::sim {

class ChatWorkload : public Part {
 public:
  ChatWorkload(Course& course, Parts& world, HttpClients& clients) : Part(course, world), clients_(clients) {}

  void start(const Item& item);
  // These two pass what devices display to the checkers.
  void report(const Device& device, const client::ChatChanged& changed) const;
  void list() const;

 private:
  void act(Device& device, const ConversationId& conversation);
  client::ChangeChat any_change(const Device& device, const ConversationId& conversation);
  void change_locally(Device& device, const ConversationId& conversation, const client::ChangeChat& change);
  void change_over_http(const Device& device, const ConversationId& conversation, const client::ChangeChat& change);
  void clear(Device& device, const ConversationId& conversation, Seq last) const;
  void observe(ChatObservation::Step step, const Device& device, const ConversationId& conversation,
               const client::ChangeChat& change = {}, client::Code code = client::OK) const;

  HttpClients& clients_;
  Dice dice_{plan_.seed, Concern::PushActions, 0};
  std::set<ConversationId> changed_;  // by any user
};

}  // namespace chasqui::sim
