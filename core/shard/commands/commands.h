// The commands: each a pure function from what may be seen to what is to be done, in the file of its name.
//
// Total: every command, from anyone, in any state, gets an answer. Refusals come first, then one straight path.
#pragma once

#include "core/shard/effects.h"
#include "core/shard/view.h"
#include "proto/log.pb.h"

namespace chasqui::shard {

inline constexpr int marks_max = 1'024;  // in one command, so that an entry of them stays short

[[nodiscard]] Effects create_account(const ShardView& view, const log::CreateAccount& command);
[[nodiscard]] Effects add_device(const ShardView& view, const log::AddDevice& command);
[[nodiscard]] Effects remove_device(const ShardView& view, const log::RemoveDevice& command);
[[nodiscard]] Effects renew_device(const ShardView& view, const log::RenewDevice& command);
[[nodiscard]] Effects touch_device(const ShardView& view, const log::TouchDevice& command);
[[nodiscard]] Effects name_device(const ShardView& view, const log::NameDevice& command);
[[nodiscard]] Effects set_credential(const ShardView& view, const log::SetCredential& command);
[[nodiscard]] Effects delete_account(const ShardView& view, const log::DeleteAccount& command);
[[nodiscard]] Effects send(const ShardView& view, const log::Send& command);
[[nodiscard]] Effects mark(const ShardView& view, const log::Mark& command);
[[nodiscard]] Effects notify(const ShardView& view, const log::Notify& command);
[[nodiscard]] Effects move_cursor(const ShardView& view, const log::MoveCursor& command);
[[nodiscard]] Effects check_hash(const ShardView& view, const log::CheckHash& command);
[[nodiscard]] Effects park(const ShardView& view, const log::Park& command);
[[nodiscard]] Effects unpark(const ShardView& view, const log::Unpark& command);
[[nodiscard]] Effects expire(const ShardView& view, const log::Expire& command);
[[nodiscard]] Effects hide(const ShardView& view, const log::Hide& command);
[[nodiscard]] Effects set_privacy(const ShardView& view, const log::SetPrivacy& command);
[[nodiscard]] Effects set_profile(const ShardView& view, const log::SetProfile& command);
[[nodiscard]] Effects set_gate(const ShardView& view, const log::SetGate& command);
[[nodiscard]] Effects store_blob(const ShardView& view, const log::StoreBlob& command);
[[nodiscard]] Effects forget_blobs(const ShardView& view, const log::ForgetBlobs& command);
[[nodiscard]] Effects change_map(const ShardView& view, const log::ChangeMap& command);
[[nodiscard]] Effects replace_stores(const ShardView& view, const log::ReplaceStores& command);
[[nodiscard]] Effects raise_level(const ShardView& view, const log::RaiseLevel& command);
[[nodiscard]] Effects scrub(const ShardView& view, const log::Scrub& command);
[[nodiscard]] Effects erase_group(const ShardView& view, const log::EraseGroup& command);

// Schedules the erasure of a deleted group's messages. The caller writes `group`.
void schedule_erasure(const ShardView& view, const ConversationId& conversation, state::Group& group, Effects& effects);

// Of the commands about the cluster map. Elsewhere: shard 0 has handed it on, or its own shard has not got it yet.
[[nodiscard]] bool may_keep_map(const ShardView& view);
[[nodiscard]] bool is_map_elsewhere(const ShardView& view);
[[nodiscard]] Effects map_is_elsewhere();

}  // namespace chasqui::shard
