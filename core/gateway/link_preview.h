// Validates the link preview of a message.
#pragma once

#include <cstddef>

#include "absl/status/status.h"
#include "proto/client.pb.h"

namespace chasqui::gateway {

inline constexpr std::size_t link_url_bytes_max = 2'048;
inline constexpr std::size_t link_title_bytes_max = 256;
inline constexpr std::size_t link_description_bytes_max = 512;
inline constexpr std::size_t link_image_bytes_max = 16'384;

[[nodiscard]] absl::Status check_link_preview(const client::Payload& payload);

}  // namespace chasqui::gateway
