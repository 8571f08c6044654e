// The OpenAPI 3.1 document. It is derived from core/api/routes.h, proto/api.proto and core/api/field_limits.cc;
// openapi_base.json adds the routes that do not have JSON requests.
#pragma once

#include <string>

#include "core/base/bounds.h"

namespace chasqui::api {

// Builds the document, which takes too long to do for each request.
[[nodiscard]] std::string openapi_document(const Limits& limits);

}  // namespace chasqui::api
