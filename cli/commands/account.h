// What is said of an account over HTTP. To create one, and to log a device in, is repeatable without harm, since the
// device's secret is drawn and kept before the call leaves.
#pragma once

#include <boost/json.hpp>
#include <functional>
#include <string>

#include "absl/status/statusor.h"
#include "cli/home/credentials.h"
#include "cli/home/home.h"
#include "cli/terminal/password.h"
#include "core/base/now.h"
#include "net/client/server_list.h"

namespace chasqui::cli {

enum class AccountCall { Register, Login, SingleSignOn };

// As the owner of an account finds this device among the others.
[[nodiscard]] std::string device_name();

// The home must be locked. `ends_device`: which is logged out by this login; 0: none. On success the login is written.
// `request` has the members that identify the user; those that describe the device are added.
// Errors: the server's refusal, with its code; Unavailable or DeadlineExceeded: repeat the same command.
[[nodiscard]] absl::StatusOr<Login> call_account(const Home& home, const net::ServerList& servers, AccountCall call,
                                                 boost::json::object request, std::uint32_t ends_device,
                                                 Duration timeout);

// `keeps`: all other devices are logged out; 0: none is.
[[nodiscard]] absl::Status change_password(net::ServerList servers, const std::string& handle, const Password& password,
                                           const Password& changed, const std::string& totp, DeviceId keeps,
                                           Duration timeout);
// For good. `is_trial`: only whether the password is right.
[[nodiscard]] absl::Status delete_account(net::ServerList servers, const std::string& handle, const Password& password,
                                          const std::string& totp, bool is_trial, Duration timeout);

// Prompts for a TOTP code or a recovery code. Returns an empty string if there is no terminal or no input.
[[nodiscard]] std::string ask_totp_code();

// Runs `attempt`, which must send `code` unless it is empty. If the server requires a code, prompts for one, stores it
// in `code`, and runs `attempt` again.
[[nodiscard]] absl::Status with_totp(std::string& code, const std::function<absl::Status()>& attempt);

// Whether a login failed because the account has the maximum number of devices.
[[nodiscard]] bool is_device_limit(const absl::Status& status);

}  // namespace chasqui::cli
