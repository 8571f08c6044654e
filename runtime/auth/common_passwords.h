// Recognizes the passwords that an attacker tries first. runtime/data/common_passwords/README.md describes the list.
#pragma once

#include <string_view>

#include "net/secret.h"

namespace chasqui {

// Whether the password is a listed one, the (folded) handle, the start of the alphabet or keyboard, or at most four
// bytes, either once or repeated. ASCII case and spaces are ignored, and the last repetition may be incomplete.
[[nodiscard]] bool is_common_password(const Secret& password, std::string_view handle);

}  // namespace chasqui
