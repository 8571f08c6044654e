// `backup list`, `backup verify` and `backup prune`.
#include <sodium.h>
#include <algorithm>
#include <boost/json.hpp>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "net/clock.h"
#include "runtime/base/status_macros.h"
#include "runtime/restore/job.h"

namespace chasqui::restore {
namespace {

absl::Status verify_file(Job& job, const backup::Repository& history, const backup::FileRef& file) {
  Digest hash{};
  crypto_generichash_state state;
  crypto_generichash_init(&state, nullptr, 0, hash.size());
  const absl::Status status = backup::read_file_parts(history, file, [&](std::string_view bytes) {
    crypto_generichash_update(&state, reinterpret_cast<const unsigned char*>(bytes.data()), bytes.size());
    return job.progress()(bytes.size());
  });
  if (absl::IsNotFound(status)) {
    job.warn(
        absl::StrCat("the backup lacks the attachment ", absl::BytesToHexString(file.hash), ": ", status.message()));
    return absl::OkStatus();
  }
  CHASQUI_TRY(status);
  crypto_generichash_final(&state, hash.data(), hash.size());
  return view(hash) == file.hash
             ? absl::OkStatus()
             : history.damaged(backup::files_folder(file.shard) + history.file_name(file), "is altered");
}

absl::Status verify_shard(Job& job, const backup::Repository& history, const backup::Heads& heads, std::uint64_t id,
                          ShardId shard) {
  CHASQUI_TRY(backup::read_rows(history, id, shard, job.progress(), [&](const std::vector<Row>& rows) {
    for (const Row& row : rows) {
      if (const auto file = backup::FileRef::of(row)) CHASQUI_TRY(verify_file(job, history, *file));
    }
    return absl::OkStatus();
  }));
  CHASQUI_ASSIGN(manifest, backup::read_manifest(history, id, shard));
  backup::ArchiveVisitor visitor;
  visitor.entry = [&](RaftIndex index, const backup::format::Segment::Entry& entry) -> absl::StatusOr<bool> {
    for (const backup::FileRef& file : backup::files_of_entry(shard, index, entry))
      CHASQUI_TRY(verify_file(job, history, file));
    return true;
  };
  visitor.gap = [&](const backup::SegmentName& gap, const absl::Status& cause) -> absl::StatusOr<bool> {
    CHASQUI_TRY(cause);
    job.report_gap(shard, gap);
    return true;
  };
  return backup::read_archive(history, heads, shard, RaftIndex(manifest.numbers().applied_index()), visitor);
}

absl::StatusOr<boost::json::object> describe_history(Job& job, const backup::Repository& root,
                                                     const std::string& name) {
  CHASQUI_ASSIGN(history, root.open_history(name));
  CHASQUI_ASSIGN(backups, backup::list_backups(history));
  CHASQUI_ASSIGN(heads, backup::read_heads(history));
  const auto epoch = static_cast<std::int64_t>(backup::leading_number(name));
  job.print(
      absl::StrCat("history ", name, epoch > 1 ? ", restored or recovered at " + format_time(epoch * 1'000) : ""));
  boost::json::array listed;
  for (const backup::Backup& backup : backups) {
    const char* state = backup.is_verified ? "verified" : backup.is_complete ? "complete" : "incomplete";
    listed.push_back(boost::json::object{{"id", backup.id},
                                         {"time", format_time(backup.started_ms)},
                                         {"state", state},
                                         {"size_bytes", backup.size_bytes}});
    job.print(absl::StrCat("  backup ", backup.id, "  ", format_time(backup.started_ms), "  ", state,
                           backup.is_complete ? absl::StrCat("  ", backup.size_bytes, " bytes") : ""));
  }
  boost::json::object described{{"name", name}, {"backups", std::move(listed)}};
  if (backups.empty() || heads.size() < backups.back().shards.value) return described;
  std::int64_t until_ms = INT64_MAX;
  for (const auto& [shard, head] : heads) until_ms = std::min(until_ms, head.time_ms());
  described["archived_until"] = format_time(until_ms);
  job.print("  all shards are archived until " + format_time(until_ms));
  return described;
}

}  // namespace

absl::Status run_list(Job& job) {
  CHASQUI_ASSIGN(root, backup::Repository::open(job.args.location));
  CHASQUI_ASSIGN(names, root.histories());
  boost::json::array histories;
  for (const std::string& name : names) {
    if (!job.args.history.empty() && name != job.args.history) continue;
    CHASQUI_ASSIGN(history, describe_history(job, root, name));
    histories.push_back(std::move(history));
  }
  if (histories.empty()) job.print("there are no backups");
  job.result["histories"] = std::move(histories);
  return absl::OkStatus();
}

absl::Status run_verify(Job& job) {
  CHASQUI_ASSIGN(history, job.open_history());
  CHASQUI_ASSIGN(backups, backup::list_backups(history));
  CHASQUI_ASSIGN(heads, backup::read_heads(history));
  CHASQUI_ASSIGN(backup, job.choose_backup(backups));
  job.result["backup"] = backup.id;
  const absl::Status status = job.for_each_shard(
      "verifying", backup.shards, [&](ShardId shard) { return verify_shard(job, history, heads, backup.id, shard); });
  job.result["verified"] = status.ok();
  if (status.ok() || absl::IsDataLoss(status)) {
    const absl::Status recorded = backup::set_verified(history, backup, status.ok());
    if (!recorded.ok()) job.warn(absl::StrCat("the result cannot be recorded for pruning: ", recorded.message()));
  }
  if (status.ok()) job.print(absl::StrCat("backup ", backup.id, " of ", format_time(backup.started_ms), " is intact"));
  return status;
}

absl::Status run_prune(Job& job) {
  CHASQUI_ASSIGN(history, job.open_history());
  CHASQUI_ASSIGN(backups, backup::list_backups(history));
  const std::uint64_t oldest = oldest_needed({backups.begin(), backups.end()}, now().wall.ms,
                                             static_cast<std::int64_t>(job.args.keep_days) * 86'400'000);
  CHASQUI_ASSIGN(objects, backup::prune(history, backups, oldest, job.args.is_dry_run));
  boost::json::array removed;
  for (const backup::Backup& backup : backups) {
    if (backup.id >= oldest) break;
    removed.emplace_back(backup.id);
    job.print(absl::StrCat(job.args.is_dry_run ? "would remove" : "removed", " backup ", backup.id, " of ",
                           format_time(backup.started_ms)));
  }
  if (removed.empty())
    job.print("no backup can be removed: that takes a newer verified backup from before the retention period");
  job.result = {{"removed", std::move(removed)}, {"objects", objects}, {"dry_run", job.args.is_dry_run}};
  return absl::OkStatus();
}

}  // namespace chasqui::restore
