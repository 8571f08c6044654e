// The replicated state of push notifications (docs/internals/push.md).
//
// A device's queue lists the conversations that may need a notification. The entry that advances the user's index also
// extends the queue, so a crash cannot separate the two. The shard's leader decides later what to send.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "core/base/ids.h"
#include "proto/records.pb.h"
#include "proto/state.pb.h"

namespace chasqui::shard {

class ShardView;
struct Effects;

inline constexpr int push_queue_items_max = 64;

[[nodiscard]] std::string push_queue_key(ShardId shard, UserId user, DeviceId device);

[[nodiscard]] inline bool is_same_endpoint(const state::PushSubscription& a, const state::PushSubscription& b) {
  return a.endpoint() == b.endpoint() && a.p256dh() == b.p256dh() && a.auth() == b.auth();
}

// The time until the next attempt is due; 0 if it is due now. A failure that a wrong clock has dated in the future
// delays nothing.
[[nodiscard]] std::int64_t retry_wait_ms(const records::PushQueue& queue, std::int64_t now_ms);

// What one command adds to the queues of a user's subscribed devices.
class PushUpdate {
 public:
  PushUpdate(const ShardView& view, UserId user, const state::Account& account)
      : view_(view), user_(user), account_(account) {}

  // Adds the conversation if this change of its index entry may need a notification.
  void add(const ConversationId& conversation, const state::Index& before, const state::Index& after,
           bool is_join_requested);
  void store(Effects& effects) const;

 private:
  const ShardView& view_;
  UserId user_;
  const state::Account& account_;
  std::vector<std::pair<records::PushQueue::Item, bool>> items_;  // each with whether its chat is muted
};

// Writes a queue, or removes it if it is empty.
void store_push_queue(const std::string& key, records::PushQueue queue, Effects& effects);
// Lets the device's queue be sent without waiting for a retry.
void resume_pushes(records::PushQueue& queue);

// Removes the device's queue and its entry in `account`, which the caller writes.
void drop_push_queue(const ShardView& view, UserId user, state::Account& account, DeviceId device, Effects& effects);
// Also removes the subscription from the device, which must exist.
[[nodiscard]] Effects unsubscribe(const ShardView& view, UserId user, DeviceId device);

}  // namespace chasqui::shard
