// The text of chasquid.toml as people save, paste and copy it, made into what the parser of TOML takes.
//
// The same as the clean file: a byte order mark, UTF-16, line ends of Windows, spaces that are no ASCII, comments in
// any encoding. What cannot be meant so is refused with its line and what to do: bytes that are no text, typographic
// quotes.
#pragma once

#include <string>
#include <string_view>

#include "absl/status/statusor.h"

namespace chasqui {

// All of the file. InvalidArgument: it cannot be read, is a folder, or is far too large for a configuration.
[[nodiscard]] absl::StatusOr<std::string> read_config_file(const std::string& path);

// `name`: of the file, for messages. Keeps the lines as they are counted in an editor.
[[nodiscard]] absl::StatusOr<std::string> clean_config_text(std::string_view bytes, std::string_view name);

}  // namespace chasqui
