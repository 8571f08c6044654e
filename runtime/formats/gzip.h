// Decompresses untrusted gzip data up to a limit. Only one layer is removed, so the limit also bounds the work.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"

namespace chasqui::outbound {

struct GzipPrefix {
  std::string bytes;    // What precedes the limit or the damage.
  absl::Status status;  // INVALID_ARGUMENT unless `bytes` is everything.
};

[[nodiscard]] bool is_gzip(std::string_view body);
[[nodiscard]] GzipPrefix gunzip_prefix(std::string_view body, std::size_t bytes_max);
// Returns INVALID_ARGUMENT for damaged data, and as soon as the result exceeds `bytes_max`.
[[nodiscard]] absl::StatusOr<std::string> gunzip(std::string_view body, std::size_t bytes_max);

}  // namespace chasqui::outbound
