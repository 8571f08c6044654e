// `cluster advise`: names the recovery command for a node that is not running (docs/operating/recovery.md). It reads
// the data directory and the backup, and changes nothing.
#include <algorithm>
#include <boost/json.hpp>

#include "absl/strings/str_cat.h"
#include "core/backup/data_check.h"
#include "core/base/shell_word.h"
#include "core/identity/agreement.h"
#include "net/admin_client.h"
#include "net/clock.h"
#include "net/peer/joining.h"
#include "runtime/backup/binding.h"
#include "runtime/backup/hold_file.h"
#include "runtime/backup/object_operations.h"
#include "runtime/base/status_macros.h"
#include "runtime/cluster/identity_file.h"
#include "runtime/commands/job.h"
#include "runtime/commands/takeover.h"
#include "runtime/operations/store_layout.h"
#include "storage/suspect.h"

namespace chasqui::restore {
namespace {

absl::Status advise(Job& job, const char* code, const std::string& message, const std::string& command) {
  job.result["next_step"] = {{"code", code}, {"message", message}, {"command", command}};
  job.print(absl::StrCat("next step: ", message, command.empty() ? "" : ":\n  ", command));
  return absl::OkStatus();
}

std::string option_text(const char* name, const std::string& value) {
  return value.empty() ? "" : absl::StrCat(" ", name, " ", shell_word(value));
}

// Returns why no server can use the data, or "" if nothing shows that.
absl::StatusOr<std::string> find_loss(const std::string& data_dir) {
  const auto format = find_stored_format(data_dir);
  if (absl::IsDataLoss(format.status())) return std::string(format.status().message());
  CHASQUI_TRY(format.status());
  if (!*format) return data_dir + " has no data: check that its disk is mounted";
  for (std::size_t place = 0; place < nodes_per_process_max; ++place) {
    const std::string store = store_directory_in(data_dir, place);
    if (const auto reason = storage::suspect_reason(store)) return absl::StrCat(store, " has failed: ", *reason);
  }
  return "";
}

// The options with which a restore finds the same backup.
std::string source_options(const Arguments& args, const Config& config) {
  const backup::Location& given = args.location;
  const backup::Location known =
      given.url == config.backup_destination ? backup::location_of(config) : backup::Location();
  const auto option = [&](const char* name, std::string backup::Location::* member) {
    return given.*member == known.*member ? "" : option_text(name, given.*member);
  };
  return absl::StrCat(option("--from", &backup::Location::url), option("--key-file", &backup::Location::key_file),
                      option("--s3-keys", &backup::Location::s3_keys), option("--s3-ca", &backup::Location::s3_ca),
                      option("--s3-region", &backup::Location::s3_region),
                      option("--s3-proxy", &backup::Location::s3_proxy), option_text("--history", args.history));
}

// A recovery point that still advances shows that some node has survived.
void report_last_write(Job& job, const backup::Inventory& inventory) {
  const auto newest =
      std::ranges::max_element(inventory.writers, {}, [](const auto& one) { return one.second.time_ms; });
  if (newest == inventory.writers.end()) return;
  const std::int64_t age_ms = std::max<std::int64_t>(now().wall.ms - newest->second.time_ms, 0);
  if (age_ms / 4 >= newest->second.interval_ms) return;
  job.warn(absl::StrCat("node ", newest->first, " wrote to the backup ", age_ms / 1'000,
                        " s ago, so it may still be running"));
}

}  // namespace

absl::Status run_advise(Job& job) {
  const std::string data_dir = job.args.data_dirs.empty() ? "/var/lib/chasqui" : job.args.data_dirs.front();
  const std::string file = job.args.configs.empty() ? "" : job.args.configs.front();
  const std::string status = "chasqui cluster status" + option_text("--data-dir", data_dir);
  CHASQUI_ASSIGN(config, job.args.load_config(file));
  if (query_admin_socket(data_dir, "stats").ok()) return advise(job, "status", "This node is running. Run", status);
  if (const absl::Status complete = check_not_incomplete(data_dir); !complete.ok())
    return advise(job, "resume", std::string(complete.message()), "");
  if (!Takeover::read_attempt(data_dir).empty())
    return advise(job, "resume", "a recovery from this node was interrupted: run the same command again", "");
  CHASQUI_ASSIGN(loss, find_loss(data_dir));
  const absl::StatusOr<peer::Welcome> member = read_member(data_dir);
  if (const auto record = read_identity(data_dir);
      loss.empty() && record.ok() && config.peers.size() > 1 && !member.ok()) {
    if (const absl::Status own = identity::check_process(record->identity(), ProcessId(config.node_id)); !own.ok())
      return advise(job, "configure", std::string(own.message()), "");
    if (identity::is_unfounded(record->identity()))
      loss = data_dir +
             " has started empty, and has never been part of a complete cluster: check that the right disk is mounted";
  }
  if (const auto format = storage::read_format(store_directory_in(data_dir, 0)); loss.empty() && format.ok()) {
    const auto hold =
        backup::HoldFile(data_dir, backup::canonical_destination(job.args.location), format->store).hold();
    if (hold && backup::cause_of_hold(hold->token()) == backup::HoldCause::Replaced) {
      return advise(job, "invite",
                    "A recovery or a restore has replaced this node's cluster, so do not restore. Start the new "
                    "cluster, empty this data directory, and let the node join. For that, run this on the new cluster",
                    "chasqui cluster invite");
    }
    if (hold) loss = "this node has the wrong data: " + hold->evidence();
  }
  if (loss.empty() && !member.ok()) loss = backup::empty_start_warning(data_dir);
  if (loss.empty())
    return advise(job, "start",
                  "This node has its data. Start chasquid here and on every other node that has data, then run",
                  status);
  job.result["problem"] = loss;
  job.print(loss);

  const std::string survivors =
      "If any other node still has its data, and not an old copy, do not restore: start that node, and run `chasqui "
      "cluster status` there. ";
  if (job.args.location.url.empty()) {
    return advise(job, "advise", survivors + "Otherwise you need a backup. Name it with",
                  absl::StrCat("chasqui cluster advise --from DESTINATION", option_text("--config", file),
                               option_text("--data-dir", data_dir)));
  }
  const absl::StatusOr<backup::Repository> history = job.open_history();
  if (absl::IsInvalidArgument(history.status()) && job.args.history.empty()) {
    return advise(job, "advise", absl::StrCat(survivors, "Otherwise, ", history.status().message(), ". Then run"),
                  absl::StrCat("chasqui cluster advise --history NAME", option_text("--config", file),
                               source_options(job.args, config), option_text("--data-dir", data_dir)));
  }
  if (!history.ok()) job.print(survivors);
  CHASQUI_TRY(history.status());
  CHASQUI_ASSIGN(inventory, backup::run_survey(*history, {}));
  report_last_write(job, inventory);
  const std::size_t nodes = config.peers.size() > 1 ? config.peers.size() : inventory.members.size();
  std::string command = absl::StrCat("chasqui backup restore", option_text("--config", file),
                                     source_options(job.args, config), option_text("--data-dir", data_dir));
  if (nodes >= 3) absl::StrAppend(&command, " --nodes ", nodes);
  if (nodes >= 3 && config.peers.size() < 2)
    command += option_text("--address", member.ok() ? member->address() : "HOST:PORT");
  const bool was_standalone = nodes == 1 && !member.ok();
  return advise(
      job, "restore",
      absl::StrCat(was_standalone ? "" : survivors, "If all data is lost, move away what is left of it, and run",
                   nodes >= 3 ? " this on every node" : ""),
      command);
}

}  // namespace chasqui::restore
