// Lets a direct conversation notice that a member is a *leaver*, whose account is suspended or deleted
// (docs/decisions/0043-flag-leavers-in-their-conversations.md).
//
// The flag in the header is only a hint. While it is set, the conversation's leader asks the member's shard before each
// message, and acts on that answer. A flag that is wrongly set therefore costs one query, but a missing flag lets
// messages pass unnoticed. The records of the table Leavers say which flags have yet to be set
// (core/api/groups/leavers.cc).
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "core/base/ids.h"
#include "core/shard/effects.h"
#include "core/shard/view.h"
#include "proto/log.pb.h"

namespace chasqui::shard {

[[nodiscard]] Refused recipient_deleted();

// The work of flagging `user` in one conversation, or in all that the user's index lists if `conversation` is empty.
[[nodiscard]] std::string leaver_work_key(ShardId shard, UserId user, std::string_view conversation = {});
// The work of checking both members of every direct conversation of the shard.
[[nodiscard]] std::string leaver_survey_key(ShardId shard);

// Whether an account has just been suspended or deleted. Null means that it does not exist.
[[nodiscard]] bool becomes_leaver(const state::Account* before, const state::Account* after);
void add_leaver_work(const ShardView& view, std::string key, Effects& effects);

// The flag of the member whom `sender` writes to. 0 for a group and for a conversation without a header.
[[nodiscard]] std::uint64_t recipient_flag(const state::Header* header, const ConversationId& conversation,
                                           UserId sender);
// Sets or clears the flag according to the answer of the member's shard.
void learn_status(const ShardView& view, const log::KnownGate& answer, state::DirectMember& member);

}  // namespace chasqui::shard
