// The client side of a server's admin socket (runtime/admin/admin.h), which `chasqui` and `chasquid` share.
//
// The calls block. By default they have no timeout, because some commands take long; `timeout_s` limits the wait for
// each line. If the connection fails or times out, they return Unavailable with only a description of the error. The
// caller adds the advice that fits its command.
#pragma once

#include <boost/json/object.hpp>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

namespace chasqui {

[[nodiscard]] std::string admin_socket_path(const std::string& data_directory);

// Sends `command`, and passes each line of the response, without its line break, to `on_line` until that returns false.
[[nodiscard]] absl::Status send_admin_command(const std::string& data_directory, const std::string& command,
                                              const std::function<bool(std::string_view)>& on_line,
                                              std::uint32_t timeout_s = 0);

// Sends a command whose response is one JSON object. Returns Unimplemented if the server does not know the command, and
// FailedPrecondition with the server's message if the object has the member "error".
[[nodiscard]] absl::StatusOr<boost::json::object> query_admin_socket(const std::string& data_directory,
                                                                     const std::string& command,
                                                                     std::uint32_t timeout_s = 0);

}  // namespace chasqui
