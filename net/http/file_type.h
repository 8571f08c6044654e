// What a file is, by its first bytes: only of kinds that a browser may show without running anything.
#pragma once

#include <string_view>

namespace chasqui {

constexpr std::size_t file_type_bytes = 64;  // that are looked at

// "image/jpeg", ...; "": none of these, or not to be trusted.
[[nodiscard]] std::string_view shown_type(std::string_view first_bytes);

}  // namespace chasqui
