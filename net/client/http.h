// One HTTP call with JSON bodies on a connection of its own. It blocks, so it must not run inside an event loop.
// direct_request.h describes its way to the server.
#pragma once

#include <cstdint>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "core/base/now.h"
#include "net/client/endpoint.h"
#include "net/curl/client.h"

namespace chasqui::net {

struct HttpCall {
  std::string method;
  std::string target;      // the path and query, percent-encoded
  std::string json = {};   // the body; may be empty
  std::string token = {};  // a bearer token; may be empty
};

struct HttpReply {
  std::uint32_t status = 0;  // of HTTP
  std::string body;          // at most 64 MiB
};

// Unavailable: no answer, for the reason said. DeadlineExceeded: not within `timeout`. What the server then did is
// unknown, so the call must be one that may be repeated.
[[nodiscard]] absl::StatusOr<HttpReply> http_call(const Endpoint& endpoint, const HttpCall& request, Duration timeout);

[[nodiscard]] inline absl::StatusOr<HttpReply> http_post(const Endpoint& endpoint, const std::string& path,
                                                         const std::string& json, Duration timeout) {
  return http_call(endpoint, {"POST", path, json}, timeout);
}

// Makes such calls over one connection, and reopens it when needed. A call may be sent twice if the connection breaks.
class KeptConnection {
 public:
  explicit KeptConnection(Endpoint endpoint) : endpoint_(std::move(endpoint)) {}

  [[nodiscard]] absl::StatusOr<HttpReply> call(const HttpCall& request, Duration timeout);

 private:
  Endpoint endpoint_;
  curl::Client client_;
};

}  // namespace chasqui::net
