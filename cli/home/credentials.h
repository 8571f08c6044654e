// Who this device is, as the home keeps it: written durably and readable by its owner alone.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "cli/home/home.h"
#include "core/client/client.h"

namespace chasqui::cli {

struct Login {
  std::string server;  // URL at which it was made
  client::Credentials credentials;
  std::string ca_file;             // absolute path of the authority that it was made with; empty: the system's
  bool is_unknown_device = false;  // the server did not know the token, so a new login may replace it
};

// NotFound (as a usage error): nobody is logged in here. DataLoss: the file is damaged.
[[nodiscard]] absl::StatusOr<Login> read_login(const Home& home);
// Unlike Home::open(), this does not create the directory.
[[nodiscard]] bool has_stored_login(const std::string& home_directory);
[[nodiscard]] absl::Status write_login(const Home& home, const Login& login);
// The authority that this login trusts, "" for the system's: the file where it was, so that a renewed one counts; if it
// was moved away, the copy that the home has of it.
[[nodiscard]] std::string authority_of(const Home& home, const Login& login);
[[nodiscard]] absl::Status keep_authority(const Home& home, const std::string& ca_file, Login& login);
// Credentials, journal and caches: what belongs to the device that was.
[[nodiscard]] absl::Status forget_login(const Home& home);
// Erases messages, names and attachments, but keeps the login so that later commands can report the revocation.
[[nodiscard]] absl::Status erase_account_data(const Home& home);

// A secret that is about to be told to a server. Repeated for the same server, handle and kind ("accounts", "login"),
// it is the same secret, so that the server knows the retry by its hash.
[[nodiscard]] absl::StatusOr<std::string> pending_secret(const Home& home, const std::string& server,
                                                         const std::string& handle, const std::string& kind);
[[nodiscard]] absl::Status forget_pending(const Home& home);

// The token that authenticates this device over HTTP.
[[nodiscard]] std::string bearer_token(const client::Credentials& credentials);

[[nodiscard]] std::string to_hex(std::string_view bytes);
[[nodiscard]] std::string from_hex(const std::string& hex);  // empty: these are no lower-case hexadecimal digits

}  // namespace chasqui::cli
