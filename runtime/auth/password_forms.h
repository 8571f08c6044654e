// The forms in which one password arrives: "é" as one character or as "e" and an accent, a blank of another width, a
// space copied along. People type and paste the same, keyboards and systems differ (RFC 8265, OpaqueString).
#pragma once

#include "core/base/bounds.h"
#include "net/secret.h"

namespace chasqui {

// How a new password is hashed: composed (NFC), each blank a plain space, none around it.
[[nodiscard]] Secret canonical_password(const Secret& password);

// What else `password` may have been when it was hashed: canonical; or, if it is that already, with its accents apart,
// as a credential holds it that was made of it as it came. Empty: nothing else.
[[nodiscard]] Secret other_form(const Secret& password);

// Why the password is too long or, if it `is_new`, too short; empty if it is neither.
[[nodiscard]] std::string password_length_fault(std::string_view password, bool is_new, const Limits& limits);

}  // namespace chasqui
