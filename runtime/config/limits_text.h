// The limits as rows: by name for the config, as a table for docs/reference/limits.md.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "core/base/bounds.h"

namespace chasqui {

struct LimitRow {
  std::string_view name;
  std::uint64_t Limits::* member;
  std::uint64_t normal;
  std::uint64_t bench;
  std::string_view unit;
  std::string_view reason;
};

[[nodiscard]] std::span<const LimitRow> limit_rows();
// Returns whether all nodes of a cluster must have the same value for this limit.
[[nodiscard]] bool is_shared_limit(const LimitRow& row);
// Refuses values that do not go together.
[[nodiscard]] absl::Status check_limits(const Limits& limits);
[[nodiscard]] std::string limits_markdown();

}  // namespace chasqui
