// Yes-or-no questions and QR codes. Both use stderr, so that stdout contains only a command's result.
#pragma once

#include <string>

#include "absl/status/status.h"

namespace chasqui::cli {

// Whether stdin and stderr are terminals.
[[nodiscard]] bool is_interactive();

// Reads the answer from stdin. The default is no.
[[nodiscard]] bool ask_yes_or_no(const std::string& question);

// Fails unless the user answers yes. Without a terminal, the error asks for --yes.
[[nodiscard]] absl::Status require_confirmation(const std::string& question);

// Does nothing unless stderr is a terminal. Needs the program qrencode, and says so if it is missing.
void show_qr_code(const std::string& link);

}  // namespace chasqui::cli
