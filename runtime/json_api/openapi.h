// The OpenAPI 3.1 document. It is derived from core/api/routes.h and proto/api.proto; openapi_base.json adds the routes
// that do not have JSON requests.
#pragma once

#include <string>

namespace chasqui::api {

[[nodiscard]] const std::string& openapi_document();

}  // namespace chasqui::api
