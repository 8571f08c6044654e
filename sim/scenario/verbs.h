// The faults and operator actions that a step can name.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "sim/plan/plan.h"

namespace chasqui::sim::scenario {

struct Verb {
  enum class Operand : std::uint8_t {
    None,
    Servers,     // each on its own
    Group,       // servers, as one side of a partition
    Links,       // SERVERS from SERVERS
    OneWay,      // SERVERS to SERVERS
    People,      // N people
    Shard,       // N
    ShardOn,     // N on SERVER
    ShardMove,   // N from SERVER to SERVER
    Cell,        // N
    CellRegion,  // optionally a region
    Attack,      // its name
    Period,      // a duration
  };
  enum class Length : std::uint8_t {
    None,
    Lasting,  // until the end, unless the step gives a duration
    Brief,    // brief_length, unless the step gives a duration
  };
  std::string_view name;
  Operand operand{};
  Length length{};
  ItemKind kind{};
  std::string_view help;
  std::uint32_t object = 0;  // of its items
  std::uint64_t size = 0;    // of its items, unless the step has an amount
  Time amount_max = 0;       // 0: it takes no `by`
};

inline constexpr Time brief_length = 2 * second;
inline constexpr Time stop_takes = 4 * second;  // Processes::stop() always takes this long.

// The `size` of a verb that cuts links.
inline constexpr std::uint64_t cuts_outgoing = 1;
inline constexpr std::uint64_t cuts_incoming = 2;

[[nodiscard]] std::span<const Verb> verbs();
[[nodiscard]] const Verb* find_verb(std::string_view name);  // nullptr: there is none
[[nodiscard]] std::span<const ItemKind> attacks();

[[nodiscard]] inline bool stops_first(const Verb& verb) {
  return verb.kind == ItemKind::Stop || verb.kind == ItemKind::Upgrade;
}
// The item that a factor such as `by 100x` selects, or the verb's own if it takes none.
[[nodiscard]] ItemKind kind_with_factor(const Verb& verb);

// Such as "slow-disk SERVERS by DELAY [for DURATION]".
[[nodiscard]] std::string usage(const Verb& verb);

}  // namespace chasqui::sim::scenario
