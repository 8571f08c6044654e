// What the routes of the retention period share with the job that enforces it.
#pragma once

#include <cstdint>
#include <string>

#include "core/api/call.h"
#include "core/base/keys.h"

namespace chasqui::api {

// A sweep uses the period for this long before it reads shard 0 again. A request that lengthens the period therefore
// waits as long.
inline constexpr std::int64_t retention_cached_ms = 2'000;

[[nodiscard]] std::string retention_key();
Task<records::Record> retention_setting(Call& call);

[[nodiscard]] std::string conversations_prefix(ShardId shard);
[[nodiscard]] std::string after_conversation(const keys::Parsed& key);

}  // namespace chasqui::api
