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

// What a restore does with a command that it finds behind a gap in the archive, where the log cannot be replayed. It
// applies such commands only to the latest state, from which it carries over whatever has taken access away.
enum class BehindGap : std::uint8_t {
  Skip,       // the restore carries over nothing that it changes, or the new cluster repeats it by itself
  Apply,      // it can revoke, hide, erase or silence something, or such commands depend on it
  ApplyPart,  // only some of its forms can, which a restriction_in() in core/restore/restore.cc selects
};

// One row per command: its message in log.proto, the name of both its field and its function, its CommandSource, and
// its BehindGap.
#define CHASQUI_COMMANDS(X)                      \
  X(CreateAccount, create_account, Node, Skip)   \
  X(ReserveHandle, reserve_handle, Api, Skip)    \
  X(AddDevice, add_device, ApiOrNode, ApplyPart) \
  X(RemoveDevice, remove_device, Leader, Apply)  \
  X(RenewDevice, renew_device, Leader, Apply)    \
  X(TouchDevice, touch_device, Api, Skip)        \
  X(NameDevice, name_device, Leader, Skip)       \
  X(SetCredential, set_credential, Node, Apply)  \
  X(DeleteAccount, delete_account, Node, Apply)  \
  X(Send, send, Leader, ApplyPart)               \
  X(Mark, mark, Api, Skip)                       \
  X(Notify, notify, Leader, Skip)                \
  X(MoveCursor, move_cursor, Leader, Skip)       \
  X(CheckHash, check_hash, Leader, Skip)         \
  X(Park, park, Leader, Skip)                    \
  X(Unpark, unpark, Leader, Skip)                \
  X(Expire, expire, Leader, Skip)                \
  X(Hide, hide, Leader, Apply)                   \
  X(SetPrivacy, set_privacy, Leader, Apply)      \
  X(SetProfile, set_profile, Leader, Apply)      \
  X(SetGate, set_gate, Leader, Apply)            \
  X(Decline, decline, Leader, Skip)              \
  X(StoreBlob, store_blob, Leader, Skip)         \
  X(ForgetBlobs, forget_blobs, Leader, Skip)     \
  X(MoveBlobs, move_blobs, Node, Skip)           \
  X(ChangeMap, change_map, Leader, Skip)         \
  X(ReplaceStores, replace_stores, Node, Skip)   \
  X(RaiseLevel, raise_level, Leader, Apply)      \
  X(Scrub, scrub, Leader, Skip)                  \
  X(EraseGroup, erase_group, Leader, Skip)       \
  X(Transaction, transaction, Api, Apply)        \
  X(FinishWork, finish_work, Api, Skip)          \
  X(FlagLeaver, flag_leaver, Api, Skip)          \
  X(FlagPassive, flag_passive, Api, Skip)        \
  X(ApplyRetention, apply_retention, Api, Skip)  \
  X(ChangeChat, change_chat, Leader, Apply)      \
  X(SetQuiet, set_quiet, Api, Apply)             \
  X(SetSetting, set_setting, Leader, Apply)      \
  X(SetPush, set_push, Api, Apply)               \
  X(FinishPush, finish_push, Api, Skip)

#define CHASQUI_COMMAND(Message, name, source, behind_gap) \
  [[nodiscard]] Effects name(const ShardView& view, const log::Message& command);
CHASQUI_COMMANDS(CHASQUI_COMMAND)
#undef CHASQUI_COMMAND

// Returns Leader for an empty or unknown command.
[[nodiscard]] inline CommandSource source_of(const log::Command& command) {
#define CHASQUI_COMMAND(Message, name, source, behind_gap) \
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
