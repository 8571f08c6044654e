#include "cli/admin/doctor_cluster.h"

#include <unistd.h>

#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cli/admin/cluster_status.h"
#include "cli/format/json_members.h"
#include "cli/home/file.h"
#include "net/admin_client.h"
#include "net/build_version.h"

namespace chasqui::cli {
namespace {

// Puts each member and element on its own line, so that the operator can read the bundle before sharing it.
std::string indented_json(const boost::json::value& value, const std::string& margin = "\n") {
  const std::string inner = margin + "  ";
  std::vector<std::string> lines;
  if (value.is_object()) {
    for (const auto& member : value.get_object())
      lines.push_back(
          absl::StrCat(inner, boost::json::serialize(member.key()), ": ", indented_json(member.value(), inner)));
  } else if (value.is_array() && !value.get_array().empty() && !value.get_array().front().is_number()) {
    for (const boost::json::value& element : value.get_array()) lines.push_back(inner + indented_json(element, inner));
  }
  if (lines.empty()) return boost::json::serialize(value);
  return absl::StrCat(value.is_object() ? "{" : "[", absl::StrJoin(lines, ","), margin, value.is_object() ? "}" : "]");
}

// Root often writes the bundle to a shared directory, so this follows no link and replaces no device.
absl::Status save_bundle(const std::string& path, const std::string& bytes) {
  std::error_code ignored;
  const std::filesystem::file_status existing = std::filesystem::symlink_status(path, ignored);
  if (std::filesystem::exists(existing) && !std::filesystem::is_regular_file(existing))
    return absl::FailedPreconditionError(path + " is not a regular file");
  std::string temporary = path + ".XXXXXX";
  const Descriptor file(::mkstemp(temporary.data()));
  if (!file.is_open()) return errno_status("cannot create", path);
  absl::Status status = write_all(file.get(), bytes, path);
  if (status.ok() && (::fsync(file.get()) != 0 || std::rename(temporary.c_str(), path.c_str()) != 0))
    status = errno_status("cannot write", path);
  if (!status.ok()) ::unlink(temporary.c_str());
  return status;
}

Diagnosis collect_bundle(const Options& options, const DoctorReport& report) {
  const auto failure = [](absl::string_view reason, const char* fix) {
    return Diagnosis{absl::StrCat("No bundle was written: ", reason, "."), fix};
  };
  const absl::StatusOr<boost::json::object> response =
      query_admin_socket(options.data_directory, "api GET /v1/admin/node/bundle", options.timeout_s);
  if (absl::IsUnavailable(response.status()))
    return failure(response.status().message(), "Check that the node is running, and run this command again.");
  const boost::json::object* body = response.ok() ? object_at(*response, "body") : nullptr;
  if (body == nullptr || number_at(*response, "status") != 200)
    return failure("the node does not offer one", "Upgrade chasquid to version 0.3.0 or later, and restart it.");

  boost::json::object bundle = *body;
  bundle["client"] = {{"version", build_version()}, {"commit", build_commit()}};
  bundle["checks"] = report.results();
  const absl::Status saved = save_bundle(options.out, indented_json(bundle) + "\n");
  if (!saved.ok()) return failure(saved.message(), "Pass --bundle a file in a writable directory with free space.");
  return {absl::StrCat("Wrote this node's status, versions, settings and metrics to ", options.out, ".")};
}

}  // namespace

void check_cluster_status(const boost::json::object& status, DoctorReport& report) {
  std::string own = "The node";
  std::vector<std::uint64_t> missing;
  for (const boost::json::object& process : objects_at(status, "processes")) {
    const std::string state = string_at(process, "state");
    if (state == "here") own = absl::StrCat("Node ", number_at(process, "process"));
    if (state != "here" && state != "linked") missing.push_back(number_at(process, "process"));
  }
  const std::string shards = absl::StrCat(" of the cluster's ", number_at(status, "shards"), " shards.");
  if (const std::uint64_t leaderless = number_at(status, "without_leader"); leaderless > 0) {
    report.record("cluster", {absl::StrCat(own, " knows no leader for ", leaderless, shards),
                              "Run chasqui cluster status on a node, and start the nodes that are down."});
  } else {
    report.record("cluster", {absl::StrCat(own, " knows a leader for each", shards)});
  }
  if (!missing.empty()) {
    report.record("nodes", Diagnosis::warning(absl::StrCat(own, " has no connection to node ",
                                                           absl::StrJoin(missing, ", node "), ".")));
  }
  if (number_at(status, "incomplete") > 0)
    report.record("replicas", Diagnosis::warning(own + " holds shards that lack a full set of working replicas."));
  const std::vector<std::string> warnings = status_warning_texts(status);
  for (const std::string& warning : warnings) report.record("warnings", Diagnosis::warning(warning));
  if (warnings.empty()) report.record("warnings", {own + " has no status warnings."});
  if (objects_at(status, "processes").size() > 1) {
    report.record("other_nodes",
                  Diagnosis::skipped("the other nodes' stores and clocks. Run this command for each node."));
  }
}

void check_local_node(const Options& options, DoctorReport& report) {
  const absl::StatusOr<boost::json::object> status =
      query_admin_socket(options.data_directory, "cluster", options.timeout_s);
  if (!status.ok()) {
    report.record("cluster",
                  {absl::StrCat("Cannot read the status from ", admin_socket_path(options.data_directory), ": ",
                                status.status().message(), ".", options.out.empty() ? "" : " No bundle was written."),
                   "Run this command on a running node, as the server's user or as root, and pass its data "
                   "directory with --data-dir."});
    return;
  }
  check_cluster_status(*status, report);
  if (!options.out.empty()) report.record("bundle", collect_bundle(options, report));
}

}  // namespace chasqui::cli
