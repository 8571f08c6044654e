// The commands: each a pure function from what may be seen to what is to be done, in the file of its name.
//
// Total: every command, from anyone, in any state, gets an answer. Refusals come first, then one straight path.
#pragma once

#include <cstdint>

#include "core/shard/effects.h"
#include "core/shard/view.h"
#include "proto/log.pb.h"

namespace chasqui::shard {

inline constexpr int marks_max = 1'024;  // in one command, so that an entry of them stays short

// Who may hand a finished command to a shard's leader. The leader itself may build and propose any command.
enum class CommandSource : std::uint8_t {
  Leader,  // nobody else
  Api,     // a handler of the HTTP API, in peer.ApiQuery.command
  Node,    // any node, in peer.Ask.command
  ApiOrNode,
};

// One row per command: its message in log.proto, the name of both its field and its function, and its CommandSource.
#define CHASQUI_COMMANDS(X)               \
  X(CreateAccount, create_account, Node)  \
  X(ReserveHandle, reserve_handle, Api)   \
  X(AddDevice, add_device, ApiOrNode)     \
  X(RemoveDevice, remove_device, Leader)  \
  X(RenewDevice, renew_device, Leader)    \
  X(TouchDevice, touch_device, Api)       \
  X(NameDevice, name_device, Leader)      \
  X(SetCredential, set_credential, Node)  \
  X(DeleteAccount, delete_account, Node)  \
  X(Send, send, Leader)                   \
  X(Mark, mark, Api)                      \
  X(Notify, notify, Leader)               \
  X(MoveCursor, move_cursor, Leader)      \
  X(CheckHash, check_hash, Leader)        \
  X(Park, park, Leader)                   \
  X(Unpark, unpark, Leader)               \
  X(Expire, expire, Leader)               \
  X(Hide, hide, Leader)                   \
  X(SetPrivacy, set_privacy, Leader)      \
  X(SetProfile, set_profile, Leader)      \
  X(SetGate, set_gate, Leader)            \
  X(Decline, decline, Leader)             \
  X(StoreBlob, store_blob, Leader)        \
  X(ForgetBlobs, forget_blobs, Leader)    \
  X(ChangeMap, change_map, Leader)        \
  X(ReplaceStores, replace_stores, Node)  \
  X(RaiseLevel, raise_level, Leader)      \
  X(Scrub, scrub, Leader)                 \
  X(EraseGroup, erase_group, Leader)      \
  X(Transaction, transaction, Api)        \
  X(FinishWork, finish_work, Api)         \
  X(FlagLeaver, flag_leaver, Api)         \
  X(ApplyRetention, apply_retention, Api) \
  X(ChangeChat, change_chat, Leader)      \
  X(SetQuiet, set_quiet, Api)             \
  X(SetPush, set_push, Api)               \
  X(FinishPush, finish_push, Api)

#define CHASQUI_COMMAND(Message, name, source) \
  [[nodiscard]] Effects name(const ShardView& view, const log::Message& command);
CHASQUI_COMMANDS(CHASQUI_COMMAND)
#undef CHASQUI_COMMAND

// Returns Leader for an empty or unknown command.
[[nodiscard]] inline CommandSource source_of(const log::Command& command) {
#define CHASQUI_COMMAND(Message, name, source) \
  if (command.body_case() == log::Command::k##Message) return CommandSource::source;
  CHASQUI_COMMANDS(CHASQUI_COMMAND)
#undef CHASQUI_COMMAND
  return CommandSource::Leader;
}

[[nodiscard]] inline bool accepts_from(CommandSource sender, const log::Command& command) {
  const CommandSource allowed = source_of(command);
  return allowed == sender || allowed == CommandSource::ApiOrNode;
}

// Creates an account that has neither a password nor a device.
[[nodiscard]] Effects create_managed_account(const ShardView& view, UserId user,
                                             const log::AccountChange::Create& create);
// Adds the rows with which a shard outside cell 0 begins.
void found_shard(const ShardView& view, Effects& effects);
// Deletes an existing account, even a suspended one.
[[nodiscard]] Effects erase_account(const ShardView& view, UserId user, bool leaves_groups);

// Schedules the erasure of a deleted group's messages. The caller writes `group`.
void schedule_erasure(const ShardView& view, const ConversationId& conversation, state::Group& group, Effects& effects);

// Of the commands about the cluster map. Elsewhere: shard 0 has handed it on, or its own shard has not got it yet.
[[nodiscard]] bool may_keep_map(const ShardView& view);
[[nodiscard]] bool is_map_elsewhere(const ShardView& view);
[[nodiscard]] Effects map_is_elsewhere();

}  // namespace chasqui::shard
