// Looks up UTC offsets for the core, in the system's time zone database (TZDIR, or /usr/share/zoneinfo).
#pragma once

#include "absl/status/statusor.h"
#include "proto/api.pb.h"

namespace chasqui {

// Thread-safe. A zone's file is read once per process. Returns INVALID_ARGUMENT for anything but a known IANA name.
[[nodiscard]] absl::StatusOr<api::ExternalResponse> find_zone_offsets(const api::ExternalRequest::ZoneOffsets& request);

}  // namespace chasqui
