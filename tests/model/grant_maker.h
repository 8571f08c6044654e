// Random commands that issue, use and end grants. They name two people, a bot, their latest devices and few secrets, so
// that most of them meet an earlier grant.
#pragma once

#include <vector>

#include "tests/model/change_maker.h"
#include "tests/model/right_shard.h"

namespace chasqui::model {

// Creates a person with a password, a person without one, and the bot.
[[nodiscard]] std::vector<log::Command> make_grant_holders();
[[nodiscard]] log::Command any_grant_command(const RightShard& shard, const Numbers& draw);
// The same for an embedded account of the bot, which one of these commands creates.
[[nodiscard]] log::Command any_embedded_command(const RightShard& shard, const Numbers& draw);
// Likewise, with the changes that feature level 17 adds for applications.
[[nodiscard]] log::Command any_application_command(const RightShard& shard, const Numbers& draw);

}  // namespace chasqui::model
