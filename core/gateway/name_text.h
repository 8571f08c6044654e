// Names that people read and go by: of a group, of a person.
#pragma once

#include <cstdint>
#include <string_view>

namespace chasqui::gateway {

// Code points of UTF-8.
[[nodiscard]] std::uint64_t points_in(std::string_view text);

// It has ASCII's control characters, or marks that turn the direction of text: these could make one name look like
// another (design_reference.md, Security).
[[nodiscard]] bool has_control(std::string_view name);

// Whether the UTF-8 text has a C1 control character, or Unicode's line or paragraph separator.
[[nodiscard]] bool breaks_line(std::string_view name);

// Without blanks of any width and marks that nobody sees around it: a name of such alone is none.
[[nodiscard]] std::string_view without_blanks_around(std::string_view name);

}  // namespace chasqui::gateway
