#include "cli/commands/attachment_input.h"

#include <fcntl.h>
#include <unistd.h>
#include <algorithm>
#include <array>
#include <cstdio>
#include <filesystem>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "cli/format/outcome.h"
#include "cli/format/printable.h"
#include "cli/format/text_lines.h"
#include "cli/terminal/prompts.h"

namespace chasqui::cli {
namespace {

bool is_stdin_path(const std::string& path) {
  return path == "-" || path == "/dev/stdin" || path == "/dev/fd/0";
}

absl::StatusOr<std::string> read_caption() {
  std::string input(typed_line_bytes_max + 1, '\0');
  input.resize(std::fread(input.data(), 1, input.size(), stdin));
  if (std::ferror(stdin) != 0) return errno_status("cannot read", "stdin");
  if (input.size() > typed_line_bytes_max) {
    return absl::InvalidArgumentError(
        absl::StrCat("the caption on stdin exceeds ", typed_line_bytes_max, " bytes: attach it with --file - instead"));
  }
  TextLines lines;
  lines.add(input);
  lines.end();
  std::string caption;
  while (const auto line = lines.next()) absl::StrAppend(&caption, line->text, "\n");
  absl::StripTrailingAsciiWhitespace(&caption);
  return caption;
}

// The shell expands `--file *.txt` to one attachment and a caption made of the other names.
void warn_about_file_names_in_caption(const Options& options) {
  const auto is_unattached_file = [&](const std::string& word) {
    std::error_code ignored;
    return std::filesystem::is_regular_file(word, ignored) && std::ranges::count(options.files, word) == 0;
  };
  const auto found = std::ranges::find_if(options.words, is_unattached_file);
  if (found == options.words.end()) return;
  std::fprintf(stderr, "chasqui: warning: %s is part of the caption and is not attached: put --file before each file\n",
               printable(*found, " ").c_str());
}

}  // namespace

absl::Status read_attachment_input(Options& options, Spool& spool) {
  if (std::ranges::count_if(options.files, is_stdin_path) + (options.text ? 0 : 1) > 1) {
    return usage_error("stdin can be read only once: pass - for either one attachment or the caption");
  }
  if (options.piped_name.find('/') != std::string::npos) return usage_error("--name must be a file name without '/'");
  warn_about_file_names_in_caption(options);
  if (!options.text) {
    absl::StatusOr<std::string> caption = read_caption();
    if (!caption.ok()) return caption.status();
    options.text = *std::move(caption);
  }
  bool has_pipe = false;
  for (std::string& path : options.files) {
    std::error_code ignored;
    // A path under /dev/fd means nothing to the process that uploads the file.
    if (!is_stdin_path(path) && !path.starts_with("/dev/fd/") && !std::filesystem::is_fifo(path, ignored)) continue;
    has_pipe = true;
    const absl::StatusOr<Home> home = Home::open(options.home);
    if (!home.ok()) return home.status();
    const Descriptor input(is_stdin_path(path) ? ::fcntl(STDIN_FILENO, F_DUPFD_CLOEXEC, 0)
                                               : ::open(path.c_str(), O_RDONLY | O_CLOEXEC));
    if (!input.is_open()) return errno_status("cannot read", path);
    absl::StatusOr<std::string> copy =
        spool.add(*home, input.get(), options.piped_name.empty() ? "stdin" : options.piped_name);
    if (!copy.ok()) return copy.status();
    path = *std::move(copy);
  }
  if (!has_pipe && !options.piped_name.empty()) return usage_error("--name applies only to a pipe: pass --file -");
  return absl::OkStatus();
}

absl::Status confirm_location_risk(const Options& options, const OutgoingFile& file) {
  const std::string warning = file.location_warning();
  if (warning.empty()) return absl::OkStatus();
  std::fprintf(stderr, "chasqui: warning: %s\n", printable(warning, " ").c_str());
  if (options.json || !is_interactive() || ::isatty(STDOUT_FILENO) != 1) return absl::OkStatus();
  if (ask_yes_or_no("Send it anyway?")) return absl::OkStatus();
  return absl::FailedPreconditionError("nothing was sent");
}

}  // namespace chasqui::cli
