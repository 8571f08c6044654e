// `chasqui cluster verify`: has all replicas and disks checked, and waits for the result.
#pragma once

#include <boost/json/object.hpp>
#include "cli/args/options.h"

namespace chasqui::cli {

// `begun` is the response to the admin command `verify`. Prints progress to stderr and the result to stdout. Returns
// the exit code, which is 0 only if everything is verified.
[[nodiscard]] int await_verification(const Options& options, boost::json::object begun);

}  // namespace chasqui::cli
