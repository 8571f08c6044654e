// Reads the XML bodies of S3 responses. pugixml neither expands custom entities nor loads external ones.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "runtime/media/s3/object_store.h"

namespace chasqui {

struct S3Error {
  std::string code;
  std::string message;
};

// Both members are empty if the body is not an S3 error, such as a proxy's error page.
[[nodiscard]] S3Error parse_s3_error(std::string_view xml);

// Whether the body confirms a CopyObject request.
[[nodiscard]] bool is_s3_copy_result(std::string_view xml);

// Returns nullopt unless the body is a complete ListObjectsV2 response.
[[nodiscard]] std::optional<ObjectPage> parse_s3_listing(std::string_view xml);

// Whether the body is a lifecycle configuration that expires all noncurrent versions of the object `name`.
[[nodiscard]] bool expires_noncurrent_versions(std::string_view xml, std::string_view name);

}  // namespace chasqui
