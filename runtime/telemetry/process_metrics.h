// Reads the values of Prometheus's standard process_* metrics from the kernel.
#pragma once

#include <boost/json.hpp>

namespace chasqui {

// A value that cannot be read is absent. Counting the open files takes too long for a reactor's thread.
[[nodiscard]] boost::json::object read_process_stats(bool counts_open_files = true);

}  // namespace chasqui
