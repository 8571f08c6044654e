// Lets a test submit requests to Integrations as the core does.
#pragma once

#include <future>
#include <memory>

#include "core/base/check.h"
#include "runtime/json_api/integrations.h"

namespace chasqui {

inline std::future<api::ExternalResponse> start_external(Integrations& integrations,
                                                         const api::ExternalRequest& request) {
  const auto promise = std::make_shared<std::promise<api::ExternalResponse>>();
  auto future = promise->get_future();
  integrations.run(request.SerializePartialAsString(), "", nullptr, [promise](const std::string& bytes) {
    api::ExternalResponse response;
    const bool is_valid = response.ParseFromString(bytes);
    CHASQUI_ASSERT(is_valid, "a response has its required fields");
    promise->set_value(std::move(response));
  });
  return future;
}

inline absl::Status external_status(const api::ExternalResponse& response) {
  return {static_cast<absl::StatusCode>(response.code()), response.error()};
}

}  // namespace chasqui
