// Deduplicates the sends that no device has numbered (log.SendKey).
//
// The entry that stores the event also stores its result under the key, so a retry finds the result at any node and
// after any crash. A refusal is not stored.
#pragma once

#include "core/shard/effects.h"
#include "core/shard/view.h"
#include "proto/log.pb.h"

namespace chasqui::shard {

using AppendEvent = Effects (*)(const ShardView&, const ConversationId&, const log::Send&);

// Calls `append` unless the key has been used.
[[nodiscard]] Effects send_with_key(const ShardView& view, const ConversationId& conversation, const log::Send& command,
                                    AppendEvent append);

}  // namespace chasqui::shard
