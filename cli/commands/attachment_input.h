// Reads what `send --file` gets from pipes and from the user.
#pragma once

#include "absl/status/status.h"
#include "cli/args/options.h"
#include "cli/home/spool.h"
#include "cli/media/outgoing_file.h"

namespace chasqui::cli {

// Replaces the pipes in `options.files` with spooled copies, and reads a caption of "-" from stdin.
[[nodiscard]] absl::Status read_attachment_input(Options& options, Spool& spool);

// Warns if the file may reveal a location. At a terminal, the user must also confirm.
[[nodiscard]] absl::Status confirm_location_risk(const Options& options, const OutgoingFile& file);

}  // namespace chasqui::cli
