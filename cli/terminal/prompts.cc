#include "cli/terminal/prompts.h"

#include <unistd.h>
#include <array>
#include <cstdio>

#include "cli/format/outcome.h"
#include "cli/format/printable.h"
#include "cli/media/confined.h"

namespace chasqui::cli {

bool is_interactive() {
  return ::isatty(STDIN_FILENO) == 1 && ::isatty(STDERR_FILENO) == 1;
}

bool ask_yes_or_no(const std::string& question) {
  std::fprintf(stderr, "%s [y/N] ", printable(question, " ").c_str());
  std::array<char, 256> answer{};
  return std::fgets(answer.data(), answer.size(), stdin) != nullptr && (answer[0] == 'y' || answer[0] == 'Y');
}

absl::Status require_confirmation(const std::string& question) {
  if (!is_interactive()) return usage_error(question + " Pass --yes to confirm without a terminal.");
  return ask_yes_or_no(question) ? absl::OkStatus() : absl::FailedPreconditionError("nothing was changed");
}

void show_qr_code(const std::string& link) {
  if (::isatty(STDERR_FILENO) != 1) return;
  const auto code = run_confined({"qrencode", "--type=ANSIUTF8", "--margin=2"}, file_of(link).get(), {});
  std::fputs(code.ok() ? code->c_str() : "Install qrencode to also show this link as a QR code.\n", stderr);
}

}  // namespace chasqui::cli
