// Chooses the username of a person whom a directory knows by an email address.
#pragma once

#include <string>

namespace chasqui::cli {

// The part of `address` before the "@" or, if that cannot be a username, the person's name. Empty if neither can.
// It depends on nothing else, so a later export of the directory gives the same username.
[[nodiscard]] std::string derived_username(const std::string& address, const std::string& name);

}  // namespace chasqui::cli
