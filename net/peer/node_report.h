// Encodes and decodes the node reports on peer links (proto/node_report.proto).
#pragma once

#include <cstddef>
#include <optional>
#include <string>

#include "proto/node_report.pb.h"
#include "proto/peer.pb.h"

namespace chasqui {

inline constexpr std::size_t node_report_bytes_max = 64 * 1024;

// Returns bytes that are a valid PeerFrame, both alone and appended to another serialized PeerFrame.
[[nodiscard]] std::string report_frame(const peer::NodeReport& report);

// Returns nullopt if `frame` has no report, or one that is malformed or larger than node_report_bytes_max.
[[nodiscard]] std::optional<peer::NodeReport> report_in(const peer::PeerFrame& frame);

}  // namespace chasqui
