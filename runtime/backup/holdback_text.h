// The recovery point and its holdbacks in words and in JSON, the same for the commands, the status and the log.
#pragma once

#include <array>
#include <boost/json/object.hpp>
#include <cstdint>
#include <string>
#include <vector>

#include "core/backup/recovery_point.h"

namespace chasqui::backup {

// Stable names, in the order of Holdback::Reason.
constexpr std::array<const char*, 8> reason_names{
    "no_snapshot",  "gap",         "missing_object", "damaged_object",
    "not_archived", "absent_node", "destination",    "unreadable_attachment"};

[[nodiscard]] std::string format_time(std::int64_t ms);

// One sentence for each reason, with the fix. It details the first case and names the other shards.
[[nodiscard]] std::vector<std::string> describe(const std::vector<Holdback>& holdbacks);

// Sets `recovery_point`, `problems` (the sentences) and `holdbacks` (at most 100, structured).
void add_json(const RecoveryPoint& point, boost::json::object& object);

}  // namespace chasqui::backup
