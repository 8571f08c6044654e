// Writes the responses of the SCIM routes in the formats of RFC 7643 and RFC 7644.
#pragma once

#include "core/api/routes.h"
#include "google/protobuf/message.h"
#include "net/http/problem.h"
#include "runtime/services/identity/scim.h"

namespace chasqui::api {

[[nodiscard]] HttpResponse scim_response(const Route& route, std::string_view target,
                                         const google::protobuf::Message& message);
// Rewrites the body of a response from problem.h, and keeps its status and its headers.
[[nodiscard]] HttpResponse as_scim_error(HttpResponse response);

}  // namespace chasqui::api
