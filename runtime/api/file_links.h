// Links to files, for what can send no header, such as a page's <video>.
//
//   /v1/files/CONVERSATION/SEQ/HASH?by=USER.DEVICE&until=SECONDS&sign=HEX
//
// Signed with the secret of the device that asked for it: so a link needs no key of the cluster's, and ends with that
// device, with its user's place in the conversation, or after ten minutes.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "core/io.h"

namespace chasqui {

constexpr std::int64_t link_lasts_s = 600;

// `path`: of the file. `device`: shown by its secret, not by a link.
[[nodiscard]] std::string make_link(std::string_view path, const DeviceProof& device, std::int64_t now_s);

// Whoever asks with such a `target`, if the node finds that it is signed rightly. Unauthenticated: it is no link.
// PermissionDenied: it has ended.
[[nodiscard]] absl::StatusOr<DeviceProof> proof_of_link(std::string_view target, std::int64_t now_s);

// The Content-Disposition for a link that ends with "&name=" and a percent-encoded file name. The name is not signed,
// because whoever can request a link could have any name signed.
[[nodiscard]] std::optional<std::string> disposition_of_link(std::string_view target);

}  // namespace chasqui
