// The preview of a group, for its own route and for the invitations in the list of conversations.
#pragma once

#include <string>

#include "core/api/call.h"
#include "core/api/chat/events.h"
#include "core/api/rows.h"
#include "proto/api.pb.h"
#include "proto/client.pb.h"

namespace chasqui::api {

// `secret` is empty for the caller's invitation.
[[nodiscard]] inline Query group_preview_query(const Call& call, const ConversationId& group,
                                               const std::string& secret) {
  client::ClientFrame frame;
  frame.mutable_preview_group()->set_conversation(group.str());
  frame.mutable_preview_group()->set_secret(secret);
  return frame_query(call, shard_of(call.caller.id, call.shards()), frame);
}

inline void describe_group_preview(const client::GroupPreview& preview, GroupPreview& out) {
  out.set_title(preview.title());
  if (preview.invited_by() != 0) out.mutable_invited_by()->set_id(preview.invited_by());
  if (preview.member_count() == 0) return;
  out.set_member_count(preview.member_count());
  out.set_asks_approval(preview.asks_approval());
  out.set_is_member(preview.is_member());
  out.set_has_requested(preview.has_requested());
}

}  // namespace chasqui::api
