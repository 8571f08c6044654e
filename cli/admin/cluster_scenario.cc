#include "cli/admin/cluster_scenario.h"

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <vector>

#include "absl/strings/str_cat.h"
#include "cli/format/json_members.h"

namespace chasqui::cli {
namespace {

// A JSON string is also a TOML string.
std::string toml_quoted(const std::string& value) {
  return boost::json::serialize(boost::json::string(value));
}

}  // namespace

std::string scenario_of(const boost::json::object& status) {
  std::vector<boost::json::object> nodes = objects_at(status, "processes");
  std::erase_if(nodes, [](const boost::json::object& node) { return string_at(node, "standing") == "removed"; });
  std::ranges::sort(nodes, {}, [](const boost::json::object& node) { return number_at(node, "process"); });
  const bool has_regions = std::ranges::any_of(nodes, [](const auto& node) { return node.contains("region"); });
  std::string out = "# Play it with: chasqui-sim run FILE\nservers = [\n";
  for (const boost::json::object& node : nodes) {
    absl::StrAppend(&out, "  {name = \"node-", number_at(node, "process"), "\"");
    if (node.contains("zone")) absl::StrAppend(&out, ", zone = ", toml_quoted(string_at(node, "zone")));
    if (has_regions)
      absl::StrAppend(&out,
                      ", region = ", toml_quoted(node.contains("region") ? string_at(node, "region") : "default"));
    out += "},\n";
  }
  const std::vector<boost::json::object> cells = objects_at(status, "cells");
  absl::StrAppend(&out, "]\nshards = ", number_at(cells.empty() ? status : cells.front(), "shards"), "\n");
  if (cells.size() > 1)
    absl::StrAppend(&out, "# The cluster has ", cells.size(),
                    " cells. The simulator begins with one in each region.\n");
  if (const std::string config = string_at(status, "config_file"); !config.empty())
    absl::StrAppend(
        &out, "# To use this node's limits and threads, remove the next #.\n# config = ", toml_quoted(config), "\n");
  return absl::StrCat(out,
                      "# Without steps, the simulator plays each single fault. To ask your own question, add:\n# steps "
                      "= [\"20s crash node-",
                      nodes.empty() ? 1 : number_at(nodes.front(), "process"), " for 30s\"]\n");
}

}  // namespace chasqui::cli
