// The checks of `chasqui doctor` that need an administrator's login or the admin socket.
#pragma once

#include <boost/json.hpp>

#include "cli/admin/doctor_report.h"
#include "cli/args/options.h"

namespace chasqui::cli {

// `status` is the admin socket's response to `cluster`.
void check_cluster_status(const boost::json::object& status, DoctorReport& report);

// Checks the status of the node in the data directory, and writes the bundle if the options ask for one.
void check_local_node(const Options& options, DoctorReport& report);

}  // namespace chasqui::cli
