// Selects and describes the events that a bot receives. Outgoing webhooks and polls share this.
//
// A bot receives what others have done while it was a member, from the event that added it to the one that removed it.
// A group may show it more history, but the bot must not take that for new commands.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/api/call.h"
#include "proto/api.pb.h"

namespace chasqui::api {

// The beginning of one conversation's backlog.
struct EventBatch {
  EventBatch(const ConversationId& id, std::uint64_t done, std::uint64_t head)
      : conversation(id), after(done), end(head) {}

  // Takes the next event of the conversation, and keeps it if it is for the bot.
  void add(UserId bot, const client::Event& event);

  ConversationId conversation;
  std::uint64_t after;
  std::uint64_t end;  // once the batch is read, `events` has all of the bot's events up to here
  std::vector<client::Event> events;
  bool is_read = false;
};

// Reads at most `events_max` events of each batch that is not yet read, as the caller. A batch stays unread if its
// shard does not respond. `timeout_ms` is as in Call::try_ask_all().
Task<> read_batches(Call& call, std::vector<EventBatch>& batches, std::uint32_t events_max, std::int64_t timeout_ms);

// Tells the senders that the caller has received the conversation up to `seq`. `epoch` is 0 for the present history.
[[nodiscard]] Query delivered_mark(const Call& call, const ConversationId& conversation, std::uint64_t seq,
                                   std::uint32_t epoch);

[[nodiscard]] std::string event_id(UserId bot, const ConversationId& conversation, const client::Event& event);
[[nodiscard]] WebhookEvent webhook_event(const std::string& id, Event event);

}  // namespace chasqui::api
