#include "cli/admin/cluster_cells.h"

#include <chrono>
#include <cstdio>
#include <string>
#include <thread>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "cli/admin/admin_line.h"
#include "cli/format/json_members.h"
#include "cli/format/outcome.h"
#include "cli/format/printable.h"
#include "core/base/number_list.h"

namespace chasqui::cli {
namespace {

namespace json = boost::json;

std::string count_of(std::uint64_t count, const char* thing) {
  return absl::StrCat(count, " ", thing, count == 1 ? "" : "s");
}

std::string placement_of_cell(const json::object& cell) {
  constexpr std::size_t named_max = 6;
  std::vector<std::uint64_t> nodes;
  for (const json::value& node : cell.at("nodes").as_array()) nodes.push_back(node.to_number<std::uint64_t>());
  return absl::StrCat(count_of(number_at(cell, "shards"), "shard"), " in the region ",
                      printable(string_at(cell, "region")), ", on ", number_list("node", nodes, named_max));
}

absl::StatusOr<json::object> read_cell_status(const Options& options) {
  absl::StatusOr<json::object> status = ask_admin(options.data_directory, "cluster");
  if (!status.ok()) return status.status();
  if (status->contains("cells")) return status;
  return absl::FailedPreconditionError("the running server does not support cells: restart it with this version");
}

// Waits until the new cell's replicas exist, so that success means that it gets accounts.
absl::StatusOr<json::object> await_founding(const Options& options, json::object change) {
  constexpr int looks_max = 300;
  const std::uint64_t number = number_at(change.at("cell").as_object(), "cell");
  for (int looks = 0; change.at("cell").at("state") == "founding"; ++looks) {
    if (looks == looks_max) {
      return absl::UnavailableError(absl::StrCat(
          "cell ", number, " was added, but it gets no accounts until all of its nodes have created their replicas. ",
          "Do not add it again: check `chasqui cluster status`"));
    }
    std::this_thread::sleep_for(std::chrono::milliseconds(200));
    const absl::StatusOr<json::object> status = read_cell_status(options);
    if (!status.ok()) return status.status();
    for (const json::object& cell : objects_at(*status, "cells")) {
      if (number_at(cell, "cell") == number) change["cell"] = cell;
    }
  }
  return change;
}

absl::StatusOr<json::object> change_cell(const Options& options, const json::object& status) {
  const char* suffix = options.is_trial ? " dry-run" : "";
  if (options.who == "cell add") {
    const std::uint64_t next = number_at(status.at("cells").as_array().back().as_object(), "cell") + 1;
    const std::string line =
        absl::StrCat("cell-add ", next, " ", options.cell_shards, " region=", options.region, suffix);
    const absl::StatusOr<json::object> change = ask_until_done(options.data_directory, line);
    if (!change.ok()) return change.status();
    return options.is_trial ? change : await_founding(options, *change);
  }
  std::uint32_t number = 0;
  if (!absl::SimpleAtoi(options.operands.front(), &number))
    return usage_error(absl::StrCat("expected the number of a cell: run chasqui cluster ", options.who, " CELL"));
  const char* word = options.who == "cell close" ? "cell-close " : "cell-open ";
  return ask_until_done(options.data_directory, absl::StrCat(word, number, suffix));
}

std::string cell_change_sentence(const Options& options, const json::object& cell) {
  const std::string name = absl::StrCat("cell ", number_at(cell, "cell"));
  const bool would = options.is_trial;
  if (options.who == "cell add") {
    return absl::StrCat(name, would ? " would have " : " is open for new accounts, with ", placement_of_cell(cell),
                        would ? "; no data would move, and a cell cannot be removed" : "");
  }
  if (options.who == "cell open") return name + (would ? " would get new accounts" : " is open for new accounts");
  return name + (would ? " would get no new accounts, and would keep serving its present ones"
                       : " gets no new accounts, and keeps serving its present ones");
}

}  // namespace

void print_cells(const json::object& status) {
  for (const json::object& cell : objects_at(status, "cells")) {
    std::puts(absl::StrCat("cell ", number_at(cell, "cell"), "  ", printable(string_at(cell, "state")), "  ",
                           placement_of_cell(cell), "; ", count_of(number_at(cell, "sessions"), "session"), ", ",
                           count_of(number_at(cell, "messages_per_minute"), "message"), " a minute, load ",
                           number_at(cell, "load_percent"), " %")
                  .c_str());
  }
}

absl::Status run_cell_action(const Options& options) {
  const bool names_cell = options.who == "cell close" || options.who == "cell open";
  if (options.operands.size() != (names_cell ? 1 : 0) || options.is_undone || !options.zone.empty() ||
      !options.address.empty() || (!options.region.empty() && options.who != "cell add")) {
    return usage_error(absl::StrCat("unexpected argument: see chasqui cluster ", options.who, " --help"));
  }
  const absl::StatusOr<json::object> status = read_cell_status(options);
  if (!status.ok()) return status.status();
  if (options.who != "cell list") {
    const absl::StatusOr<json::object> change = change_cell(options, *status);
    if (!change.ok()) return change.status();
    std::puts((options.json ? json::serialize(*change) : cell_change_sentence(options, change->at("cell").as_object()))
                  .c_str());
    return absl::OkStatus();
  }
  options.json ? (void)std::puts(json::serialize(json::object{{"cells", status->at("cells")}}).c_str())
               : print_cells(*status);
  std::fflush(stdout);
  for (const json::object& warning : objects_at(*status, "warnings")) {
    if (string_at(warning, "code") == "cell_filling")
      std::fprintf(stderr, "warning: %s\n", printable(string_at(warning, "message")).c_str());
  }
  return absl::OkStatus();
}

}  // namespace chasqui::cli
