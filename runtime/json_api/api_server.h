// Turns HTTP API requests into inputs of one node, and its answers into HTTP responses.
//
// Every request for a route reaches the node, so that the node can count it, even if this class rejects it. The node
// parses the body (request_body.h) once it has authorized the sender.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>

#include "core/api/routes.h"
#include "core/io.h"
#include "net/http/api_request.h"
#include "net/http/problem.h"
#include "runtime/config/config.h"

namespace chasqui {

class ApiServer {
 public:
  using Respond = std::function<void(const HttpResponse&)>;
  using AdmitBody = std::function<void(UserId)>;

  explicit ApiServer(const Config& config) : config_(config) {}

  // Returns the input for the node, or nullopt if it has already responded. `respond` is called once, unless the
  // request has an unread body and its sender is authorized: then `admit_body` is called instead.
  [[nodiscard]] std::optional<ApiCall> begin(CallId call, ApiRequest request, Respond respond,
                                             AdmitBody admit_body = {});
  void finish(const ApiAnswer& answer);
  // Returns null unless the call is waiting for the node.
  [[nodiscard]] const api::Route* route_of(CallId call) const;

 private:
  // Kept until the node answers, even if the client disconnects.
  struct Pending {
    const api::Route* route = nullptr;
    Respond respond;
    std::optional<HttpResponse> rejection;  // the response, if the node has no objection of its own
    std::function<void()> admit_body;
    std::string scim_target = {};  // Its query selects the attributes of the response.
  };

  // `allowed` lists the methods of the path, if it has any.
  [[nodiscard]] HttpResponse response_without_route(const ApiRequest& request, std::string allowed);
  // Checks what does not depend on the sender or on the content of the body.
  [[nodiscard]] std::optional<HttpResponse> reject(const api::Route& route, const ApiRequest& request) const;

  const Config& config_;
  std::map<CallId, Pending> pending_;
  std::string openapi_document_;  // empty until it is first requested
};

}  // namespace chasqui
