// Another device without the password: an old one shows an address, SERVER/#device=USER.DEVICE.SECRET.HANDLE, which a
// browser opens or `chasqui login` takes. Others may have seen it, so the new device takes another secret at once, and
// the old one ends the link when it shows it no more (AddDevice in proto/client.proto).
#pragma once

#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "cli/args/options.h"
#include "cli/home/credentials.h"

namespace chasqui::cli {

// Prints a link, and stays until it is used. Cancelled: it was interrupted, or nobody came within two minutes.
[[nodiscard]] absl::Status show_device_link(const Options& options);

// It is meant as one, and is no handle.
[[nodiscard]] bool is_device_link(std::string_view typed);
// Writes the login of the link options.who into the home, which must be locked. InvalidArgument: it is not whole.
[[nodiscard]] absl::StatusOr<Login> keep_device_link(const Options& options, const Home& home);
// After that, with the home unlocked: names the device and takes another secret. Unauthenticated: the link counts no
// more. After an error nobody is logged in here.
[[nodiscard]] absl::StatusOr<Login> use_device_link(const Options& options);

}  // namespace chasqui::cli
