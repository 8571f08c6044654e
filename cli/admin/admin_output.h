// Prints the responses of `chasqui admin` for people. A new link, token or secret is the only text on stdout, so that a
// script can capture it; its explanation goes to stderr.
#pragma once

#include <boost/json.hpp>
#include <string>

#include "cli/args/admin_actions.h"
#include "cli/format/table.h"

namespace chasqui::cli {

// An empty table with the columns of `view`, if it has any.
[[nodiscard]] Table admin_table_for(AdminView view);

// Prints a response, or one item of a paged view. The caller must flush `table` afterwards.
void print_admin_view(AdminView view, const boost::json::object& object, Table& table);

// Describes the totals of a retention preview, which must include `period_s`.
[[nodiscard]] std::string retention_preview_text(const boost::json::object& totals);

}  // namespace chasqui::cli
