#include "cli/admin/cluster_verify.h"

#include <chrono>
#include <cstdio>
#include <set>
#include <thread>
#include <utility>

#include "absl/strings/str_cat.h"
#include "cli/admin/admin_line.h"
#include "cli/format/outcome.h"
#include "cli/ipc/channel.h"

namespace chasqui::cli {
namespace {

std::string describe_problem(const boost::json::object& problem) {
  const std::string kind = string_at(problem, "kind");
  const auto shard = [&] { return absl::StrCat("shard ", number_at(problem, "shard")); };
  const auto node = [&] {
    const std::uint64_t store = number_at(problem, "store");  // a node has one for each thread
    return absl::StrCat("node ", number_at(problem, "process"), store > 1 ? absl::StrCat(", store-", store) : "");
  };
  if (const std::string detail = string_at(problem, "detail"); !detail.empty()) {
    if (kind != "bad_files") return absl::StrCat(node(), ": ", detail);
    return absl::StrCat(node(), ": damaged or missing attachments: ", number_at(problem, "count"), ". ", detail);
  }
  if (kind == "damaged_replica") return absl::StrCat(shard(), ": the replica on ", node(), " is damaged");
  if (kind == "unverified_replica") return absl::StrCat(shard(), ": the replica on ", node(), " could not be verified");
  if (kind == "shared_gap")
    return absl::StrCat(shard(), ": rows missing on all verified replicas: ", number_at(problem, "count"));
  if (kind == "unavailable_shard") return shard() + ": no leader responded";
  if (kind == "damaged_store") return node() + ": a file of the store is damaged; the node's log names it";
  if (kind == "bad_files")
    return absl::StrCat(node(), ": damaged or missing attachments: ", number_at(problem, "count"));
  if (kind == "unchecked_disk") return node() + ": the disk could not be checked";
  return boost::json::serialize(problem);
}

}  // namespace

int await_verification(const Options& options, boost::json::object begun) {
  std::set<std::string> printed;
  std::string progress;
  absl::StatusOr<boost::json::object> status = std::move(begun);
  for (; status.ok(); status = ask_admin(options.data_directory, "verify-status")) {
    for (const boost::json::value& problem : status->at("problems").as_array()) {
      const std::string line = describe_problem(problem.as_object());
      if (!options.json && printed.insert(line).second) std::puts(line.c_str());
    }
    std::fflush(stdout);
    if (flag_at(*status, "done")) break;
    const std::string line =
        absl::StrCat("verifying: ", number_at(*status, "shards_done"), " of ", number_at(*status, "shards"),
                     " shards, ", number_at(*status, "disks_done"), " of ", number_at(*status, "disks"), " stores");
    if (!options.json && std::exchange(progress, line) != line) std::fprintf(stderr, "%s\n", line.c_str());
    std::this_thread::sleep_for(std::chrono::milliseconds(250));
  }

  if (status.ok() && !options.json && status->contains("objects")) {
    const std::string line =
        absl::StrCat("attachments in the object store: ", number_at(*status, "objects"), " looked up, ",
                     number_at(*status, "objects_read"),
                     " read and intact; repairs from the backup: ", number_at(*status, "object_repairs"));
    std::fprintf(stderr, "%s\n", line.c_str());
  }
  absl::Status outcome = status.status();
  if (status.ok() && number_at(*status, "problem_count") > 0) {
    outcome = absl::FailedPreconditionError(absl::StrCat("problems found: ", number_at(*status, "problem_count"),
                                                         ". docs/operating/durability.md explains each one"));
  }
  if (status.ok() && options.json) {
    std::puts(boost::json::serialize(*status).c_str());
  } else if (outcome.ok()) {
    std::puts(number_at(*status, "object_repairs") == 0 ? "verified all shards and stores: no damage found"
                                                        : "verified all shards and stores: all damage was repaired");
  }
  if (outcome.ok()) return exit_done;
  report(outcome);
  return exit_code(outcome);
}

}  // namespace chasqui::cli
