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
  std::uint32_t region = 0;  // the same for all of a domain; cell 0 and the cluster map are in region 0
  friend auto operator<=>(const Member&, const Member&) = default;
};

}  // namespace chasqui
