#include "runtime/commands/finished_restore.h"

#include <boost/json.hpp>

#include "absl/strings/str_cat.h"
#include "core/base/digest.h"
#include "runtime/operations/store_layout.h"
#include "storage/durable_file.h"

namespace chasqui::restore {
namespace {

constexpr std::uint64_t record_bytes_max = 64 << 20;

// The file's first line identifies the command. The result follows as JSON.
std::string first_line_of(const Arguments& args) {
  std::string command = absl::StrCat(args.location.url, "\n", args.parallel, "\n", args.history, "\n", args.at, "\n",
                                     args.backup, " ", args.skips_deletions, " ", args.nodes, " ", args.address, " ",
                                     args.zone, " ", args.region, args.is_rehearsal ? " rehearsal" : "");
  for (const std::uint64_t survivor : args.survivors) absl::StrAppend(&command, " survivor ", survivor);
  if (const auto config = args.load_config(args.configs.empty() ? "" : args.configs.front()); config.ok()) {
    absl::StrAppend(&command, " ", config->cluster_id, " ", config->node_id, " ", config->nodes_per_process);
    for (const PeerEntry& peer : config->peers) absl::StrAppend(&command, " ", peer.node);
  }
  return absl::StrCat(absl::Hex(xxh3_64(command)), "\n");
}

}  // namespace

absl::Status record_finished_restore(const Job& job) {
  return storage::write_file(job.args.data_dirs.front(), restored_file,
                             first_line_of(job.args) + boost::json::serialize(job.result));
}

bool report_finished_restore(Job& job) {
  if (job.args.parallel.empty() || job.args.is_dry_run || job.args.data_dirs.size() != 1) return false;
  const std::string& directory = job.args.data_dirs.front();
  const auto record = storage::read_file(absl::StrCat(directory, "/", restored_file), record_bytes_max);
  if (!record.ok() || !check_not_incomplete(directory).ok()) return false;
  const std::string first_line = first_line_of(job.args);
  if (!record->starts_with(first_line)) return false;
  boost::system::error_code error;
  const boost::json::value result = boost::json::parse(record->substr(first_line.size()), error);
  // The killed command may not have made the removal of INCOMPLETE durable.
  if (error || !result.is_object() || !storage::sync_directory(directory).ok()) return false;
  job.result = result.get_object();
  job.result["resumed"] = true;
  if (!job.args.survivors.empty()) {
    job.print("this recovery has already finished here: start chasquid on " + directory);
    return true;
  }
  job.print(absl::StrCat("this restore has already finished: start chasquid on ", directory,
                         ". To restore again, empty all data directories, and delete the folder restore-* through "
                         "which the nodes exchanged data"));
  return true;
}

}  // namespace chasqui::restore
