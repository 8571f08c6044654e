// Turns HTTP API requests into inputs of one node, and its answers into HTTP responses.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>

#include "core/api/routes.h"
#include "core/io.h"
#include "net/http/api_request.h"
#include "net/http/problem.h"
#include "net/secret.h"
#include "runtime/config/config.h"

namespace chasqui {

class ApiServer {
 public:
  using Respond = std::function<void(const HttpResponse&)>;

  explicit ApiServer(const Config& config) : config_(config) {}

  // Returns the input for the node, or nullopt if it has already responded. `respond` is called once.
  [[nodiscard]] std::optional<ApiCall> begin(CallId call, ApiRequest request, Respond respond);
  void finish(const ApiAnswer& answer);
  // Returns an empty secret if the call is not an API request.
  [[nodiscard]] Secret take_password(CallId call);

 private:
  // Kept until the node answers, even if the client disconnects: the node may still ask for the password.
  struct Pending {
    const api::Route* route = nullptr;
    Respond respond;
    Secret password;
  };

  // Returns a response if the request does not need the node.
  [[nodiscard]] std::optional<HttpResponse> prepare(const ApiRequest& request, ApiCall& input, Pending& pending) const;

  const Config& config_;
  std::map<CallId, Pending> pending_;
};

}  // namespace chasqui
