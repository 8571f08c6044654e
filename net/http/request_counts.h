// Counts a server's HTTP requests for the metrics.
//
// The table is bounded because a client chooses no part of a key: methods and routes are strings of the program.
#pragma once

#include <cstdint>
#include <map>
#include <string_view>
#include <tuple>

#include "core/base/now.h"

namespace chasqui {

// A request that has no response yet. The strings have static storage.
struct CountedRequest {
  std::string_view method = "other";
  std::string_view route = "other";  // a pattern such as "/v1/admin/users/{user}", or "web" for the web client's files
  MonoTime begun_at{};
};

struct RequestTotals {
  std::uint64_t count = 0;
  Duration time{};  // until the responses began
};

// By route, method and status.
using RequestCounts = std::map<std::tuple<std::string_view, std::string_view, unsigned>, RequestTotals>;

// Stands for a connection that closed before the response, as in the logs of nginx.
inline constexpr unsigned abandoned_status = 499;

}  // namespace chasqui
