// The commands: each a pure function from what may be seen to what is to be done, in the file of its name.
//
// Total: every command, from anyone, in any state, gets an answer. Refusals come first, then one straight path.
#pragma once

#include "core/shard/effects.h"
#include "core/shard/view.h"
#include "proto/log.pb.h"

namespace chasqui::shard {

inline constexpr int marks_max = 1'024;  // in one command, so that an entry of them stays short

// One row per command: its message in log.proto, and the name of both its field and its function.
#define CHASQUI_COMMANDS(X)          \
  X(CreateAccount, create_account)   \
  X(AddDevice, add_device)           \
  X(RemoveDevice, remove_device)     \
  X(RenewDevice, renew_device)       \
  X(TouchDevice, touch_device)       \
  X(NameDevice, name_device)         \
  X(SetCredential, set_credential)   \
  X(DeleteAccount, delete_account)   \
  X(Send, send)                      \
  X(Mark, mark)                      \
  X(Notify, notify)                  \
  X(MoveCursor, move_cursor)         \
  X(CheckHash, check_hash)           \
  X(Park, park)                      \
  X(Unpark, unpark)                  \
  X(Expire, expire)                  \
  X(Hide, hide)                      \
  X(SetPrivacy, set_privacy)         \
  X(SetProfile, set_profile)         \
  X(SetGate, set_gate)               \
  X(StoreBlob, store_blob)           \
  X(ForgetBlobs, forget_blobs)       \
  X(ChangeMap, change_map)           \
  X(ReplaceStores, replace_stores)   \
  X(RaiseLevel, raise_level)         \
  X(Scrub, scrub)                    \
  X(EraseGroup, erase_group)         \
  X(Transaction, transaction)        \
  X(FinishWork, finish_work)         \
  X(ApplyRetention, apply_retention) \
  X(ChangeChat, change_chat)         \
  X(SetPush, set_push)               \
  X(FinishPush, finish_push)

#define CHASQUI_COMMAND(Message, name) [[nodiscard]] Effects name(const ShardView& view, const log::Message& command);
CHASQUI_COMMANDS(CHASQUI_COMMAND)
#undef CHASQUI_COMMAND

// Creates an account that has neither a password nor a device.
[[nodiscard]] Effects create_managed_account(const ShardView& view, UserId user,
                                             const log::AccountChange::Create& create);
// Deletes an existing account, even a suspended one.
[[nodiscard]] Effects erase_account(const ShardView& view, UserId user, bool leaves_groups);

// Schedules the erasure of a deleted group's messages. The caller writes `group`.
void schedule_erasure(const ShardView& view, const ConversationId& conversation, state::Group& group, Effects& effects);

// Of the commands about the cluster map. Elsewhere: shard 0 has handed it on, or its own shard has not got it yet.
[[nodiscard]] bool may_keep_map(const ShardView& view);
[[nodiscard]] bool is_map_elsewhere(const ShardView& view);
[[nodiscard]] Effects map_is_elsewhere();

}  // namespace chasqui::shard
