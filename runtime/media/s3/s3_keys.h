// Parses the credentials file that media.object_store_keys names.
#pragma once

#include <cstddef>
#include <string_view>

#include "absl/status/statusor.h"
#include "runtime/media/s3/s3_signature.h"

namespace chasqui {

inline constexpr std::size_t s3_key_file_bytes_max = 16'384;  // Session tokens can exceed 4 KiB.

// Expects the access key ID, the secret access key and an optional session token, one per line. Ignores surrounding
// white space, empty lines and a byte order mark. Errors name the file `name` and never quote its contents.
[[nodiscard]] absl::StatusOr<S3Keys> parse_s3_keys(std::string_view bytes, std::string_view name);

}  // namespace chasqui
