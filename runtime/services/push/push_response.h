// Decides what a push service's response means, and words the error that the device's user and the operator see.
//
// An error quotes only the codes that the services document. It never quotes a response body, because any user can
// direct a push to the private origins of outbound.allow.
#pragma once

#include <string>

#include "proto/api.pb.h"
#include "runtime/outbound/http_sender.h"

namespace chasqui {

// `contact` is the VAPID subject of the request.
[[nodiscard]] api::ExternalResponse push_response(const absl::StatusOr<outbound::Response>& sent,
                                                  const std::string& contact);

}  // namespace chasqui
