// Parses SCIM requests (RFC 7644) into the messages of proto/api.proto. docs/operating/scim.md lists what is supported.
#pragma once

#include <string_view>

#include "absl/status/status.h"
#include "core/api/routes.h"
#include "google/protobuf/message.h"

namespace chasqui::api {

inline constexpr std::string_view scim_path = "/v1/scim/";
inline constexpr char scim_media_type[] = "application/scim+json";

// An error's message may begin with one of these and ": ". The response then has it as its scimType.
inline constexpr std::string_view scim_error_types[] = {"invalidFilter", "invalidPath", "invalidSyntax", "mutability",
                                                        "noTarget"};

// Reads the query and the body, but not the path. Returns InvalidArgument if they are malformed or unsupported.
[[nodiscard]] absl::Status read_scim_request(const Route& route, std::string_view target, std::string_view body,
                                             google::protobuf::Message& message);

}  // namespace chasqui::api
