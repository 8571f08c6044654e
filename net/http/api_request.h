// A request for a path under /v1/ that is not in routes.h. The server's owner routes it.
#pragma once

#include <optional>
#include <string>

#include "core/base/ids.h"

namespace chasqui {

struct ApiRequest {
  std::string method;
  std::string target;  // path and query
  std::string body;
  std::string authorization = {};
  std::optional<std::string> idempotency_key = {};
  std::string origin = {};  // of the server, according to the Host header
  Address address{};
  bool is_operator = false;  // it came through the admin socket
};

}  // namespace chasqui
