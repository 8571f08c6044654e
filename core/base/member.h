// One node of the cluster, and what it dies together with.
#pragma once

#include <compare>
#include <cstdint>

#include "core/base/ids.h"

namespace chasqui {

struct Member {
  NodeId node;
  std::uint64_t domain = 0;  // failure domain: nodes of one process share it
  std::uint32_t zone = 0;    // what may be lost at once; the same for all of a domain
  friend auto operator<=>(const Member&, const Member&) = default;
};

}  // namespace chasqui
