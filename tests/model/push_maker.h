// Random commands for push queues and chat settings. Most are for one user and three chats, so that they interact.
#pragma once

#include "tests/model/change_maker.h"
#include "tests/model/right_shard.h"

namespace chasqui::model {

// A SetPush, FinishPush or ChangeChat, or another command that affects their rows.
[[nodiscard]] log::Command any_push_command(const RightShard& shard, const Numbers& draw);

}  // namespace chasqui::model
