// When a certificate expires, and for how long it was issued.
#pragma once

#include <cstdint>

namespace chasqui {

struct Expiry {
  std::int64_t at_s = 0;  // Unix time; 0 if the date is unreadable
  std::int64_t lifetime_s = 0;
};

}  // namespace chasqui
