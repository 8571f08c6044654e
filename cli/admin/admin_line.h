// One question to a running server of this machine, by its admin socket (runtime/admin/admin.h).
#pragma once

#include <boost/json.hpp>
#include <string>

#include "absl/status/statusor.h"

namespace chasqui::cli {

// What it answers, a JSON object. Unavailable: no server runs on that data directory. FailedPrecondition: the answer is
// an "error", in its words.
[[nodiscard]] absl::StatusOr<boost::json::object> ask_admin(const std::string& data_directory, const std::string& line);

// Repeats the question for up to a minute while the server cannot act yet, for example after an upgrade or without a
// leader. The command must be safe to repeat.
[[nodiscard]] absl::StatusOr<boost::json::object> ask_until_done(const std::string& data_directory,
                                                                 const std::string& line);

}  // namespace chasqui::cli
