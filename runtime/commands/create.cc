// `backup create`. With --to, this process reads a checkpoint of the local stores, so the server needs no access to the
// destination. Without it, the nodes upload their own shards and this process waits for them.
#include <fcntl.h>
#include <sys/file.h>
#include <boost/json.hpp>
#include <filesystem>
#include <thread>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "net/admin_client.h"
#include "net/clock.h"
#include "runtime/backup/binding.h"
#include "runtime/backup/members.h"
#include "runtime/backup/object_operations.h"
#include "runtime/backup/writer.h"
#include "runtime/base/background_priority.h"
#include "runtime/base/status_macros.h"
#include "runtime/cluster/identity_file.h"
#include "runtime/commands/job.h"
#include "runtime/media/s3/open_object_store.h"
#include "storage/format.h"

namespace chasqui::restore {
namespace {

namespace json = boost::json;

absl::StatusOr<json::object> ask_server(const std::string& data_dir, const std::string& command) {
  absl::StatusOr<json::object> response = query_admin_socket(data_dir, command);
  if (absl::IsUnavailable(response.status())) {
    return absl::UnavailableError(absl::StrCat("no server is reachable in ", data_dir, " (",
                                               response.status().message(),
                                               "): start it, and run this command as its user or as root"));
  }
  if (absl::IsUnimplemented(response.status()))
    return absl::FailedPreconditionError("the running server does not support backups: restart it with this version");
  return response;
}

std::string field(const json::object& info, const char* name) {
  return std::string(info.at(name).as_string());
}

// A server without the proxy settings always follows the proxy variables.
std::string proxy_field(const json::object& info, const char* name) {
  return info.contains(name) ? field(info, name) : "environment";
}

absl::StatusOr<FileStore> open_server_files(const std::string& data_dir, const json::object& info) {
  Config config;
  config.object_store = field(info, "object_store");
  config.object_store_keys = field(info, "object_store_keys");
  config.object_store_ca = field(info, "object_store_ca");
  config.object_store_proxy = proxy_field(info, "object_store_proxy");
  config.object_store_region = field(info, "object_store_region");
  CHASQUI_ASSIGN(objects, open_object_store(config));
  FileStore files;
  files.blobs = std::make_unique<storage::BlobFiles>(data_dir + "/files", nullptr);
  if (!objects) return files;
  const std::string begin = info.contains("object_names") ? field(info, "object_names") : "";
  files.objects = std::make_unique<ObjectFiles>(std::move(objects), *files.blobs, "", begin);
  if (!begin.empty()) files.direct = std::make_unique<DirectObjects>(*files.objects, begin, std::nullopt);
  return files;
}

struct Checkpoint {
  std::unique_ptr<storage::RocksDb> rocks;
  std::unique_ptr<storage::RocksStore> store;
};

absl::StatusOr<std::vector<Checkpoint>> open_checkpoints(const std::string& data_dir, ShardCount shards) {
  const storage::Fd lock(::open(data_dir.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  (void)::flock(lock.get(), LOCK_EX);  // all commands use the same checkpoint directory
  CHASQUI_ASSIGN(info, ask_server(data_dir, "checkpoint"));
  std::vector<Checkpoint> checkpoints;
  for (const json::value& name : info.at("checkpoints").as_array()) {
    storage::RocksDb::Options options;
    options.directory = data_dir + name.as_string().c_str();
    options.sizing = storage::sizing_for(0);
    options.block_cache_bytes = 32 << 20;
    options.is_checkpoint = true;
    auto rocks = storage::RocksDb::open(options);
    std::filesystem::remove_all(options.directory);  // its files are open, so even kill -9 leaves nothing behind
    CHASQUI_TRY(rocks.status());
    auto store = std::make_unique<storage::RocksStore>(**rocks, shards);
    checkpoints.push_back({*std::move(rocks), std::move(store)});
  }
  return checkpoints;
}

absl::Status upload_local_shards(Job& job, const std::string& data_dir, const json::object& info,
                                 const backup::Repository& history, backup::Backup& backup) {
  if (job.args.bytes_per_s > 0) use_background_priority();
  // A follower learns of the latest commit with the next heartbeat.
  if (info.at("peers") != 0) std::this_thread::sleep_for(std::chrono::seconds(1));
  CHASQUI_ASSIGN(files, open_server_files(data_dir, info));
  CHASQUI_ASSIGN(checkpoints, open_checkpoints(data_dir, backup.cells.first_count()));
  CHASQUI_ASSIGN(missing, backup::missing_shards(history, backup));
  backup::Writer writer(history, files, job.progress(), false);
  CHASQUI_TRY(job.for_each_shard("backing up", backup.cells.shards(), [&](ShardId shard) {
    for (const Checkpoint& checkpoint : checkpoints) {
      if (missing.contains(shard) && checkpoint.store->numbers(shard).ok())
        return writer.write_snapshot(backup.id, *checkpoint.store, shard);
    }
    return absl::OkStatus();
  }));
  if (writer.lost_files() > 0) {
    job.warn(absl::StrCat(
        writer.lost_files(),
        " attachments are missing or damaged on this node and are not in the backup: run chasqui cluster verify"));
  }
  if (backup::format::StreamHead creator;
      info.contains("member") &&
      creator.mutable_member()->ParseFromString(absl::HexStringToBytes(field(info, "member")))) {
    creator.set_time_ms(now().wall.ms);
    CHASQUI_TRY(history.put(backup::creator_path, creator.SerializeAsString()));
  }
  return backup::try_to_complete(history, backup);
}

absl::Status wait_for_nodes(Job& job, const std::string& data_dir, const backup::Repository& history,
                            backup::Backup& backup) {
  std::size_t reported = SIZE_MAX;
  for (std::uint64_t waited_s = 0; !backup.is_complete; std::this_thread::sleep_for(std::chrono::seconds(1))) {
    CHASQUI_ASSIGN(info, ask_server(data_dir, "backup-info"));
    if (const json::value* state = ++waited_s % 60 == 20 ? info.if_contains("backup") : nullptr) {
      for (const json::value& problem : state->at("problems").as_array()) job.warn(problem.as_string().c_str());
    }
    CHASQUI_ASSIGN(missing, backup::missing_shards(history, backup));
    if (std::exchange(reported, missing.size()) != missing.size() && !missing.empty()) {
      job.print(absl::StrCat("waiting for the nodes to upload ", missing.size(),
                             " shards; they continue if this command is interrupted"));
    }
    const absl::StatusOr<backup::Backup> newest = backup::newest_backup(history);
    if (absl::IsDataLoss(newest.status())) continue;  // the nodes replace a backup whose marker is damaged
    CHASQUI_TRY(newest.status());
    // If the destination has lost this backup, an older one must not pass for it.
    if (newest->is_complete && (newest->id >= backup.id || newest->started_ms >= backup.started_ms)) backup = *newest;
  }
  return absl::OkStatus();
}

// Creating the history in a bare mount point would make the server adopt it.
absl::Status check_history_is_there(const backup::Repository& root, const backup::Location& location,
                                    const json::object& info) {
  const json::value* is_expected = info.if_contains("expects_history");
  if (is_expected == nullptr || *is_expected != true ||
      backup::canonical_destination(location) != field(info, "destination"))
    return absl::OkStatus();
  CHASQUI_ASSIGN(histories, root.histories());
  if (std::ranges::binary_search(histories, field(info, "history"))) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat(location.url,
                   " does not contain this cluster's backups. If it is a mount point, mount it. To start a new "
                   "archive in it, run `chasqui backup create --new-archive`"));
}

wire::Cells cells_of_server(const json::object& info) {
  wire::Cells cells(ShardCount{info.at("shards").to_number<std::uint32_t>()});
  state::ClusterMap listed;
  if (info.contains("cells") && listed.ParseFromString(absl::HexStringToBytes(field(info, "cells"))))
    cells.merge(listed.cells());
  return cells;
}

// Returns a shard of which the destination has a later state than the server.
std::optional<std::size_t> shard_ahead(const backup::Inventory& inventory, const json::object& info) {
  const json::value* applied = info.if_contains("applied");  // older servers do not report it
  for (std::size_t shard = 0; applied != nullptr && shard < inventory.shards.size(); ++shard) {
    const json::value* index = applied->as_object().if_contains(absl::StrCat(shard));
    if (index != nullptr && index->to_number<std::uint64_t>() < inventory.shards[shard].end()) return shard;
  }
  return std::nullopt;
}

// The backup of an older copy would replace the real one as the newest, and a later prune would remove the real one.
absl::Status check_server_continues(const backup::Repository& history, const std::string& data_dir) {
  constexpr int attempts = 100;  // a follower needs a moment to catch up
  CHASQUI_ASSIGN(inventory, backup::run_survey(history, {}));
  for (int attempt = 1;; ++attempt, std::this_thread::sleep_for(std::chrono::milliseconds(100))) {
    CHASQUI_ASSIGN(info, ask_server(data_dir, "backup-info"));
    const std::optional<std::size_t> shard = shard_ahead(inventory, info);
    if (!shard) return absl::OkStatus();
    if (attempt < attempts) continue;
    return absl::FailedPreconditionError(absl::StrCat(
        "the destination has a later state of shard ", *shard,
        " than this node. The nodes were emptied or returned to an older copy, or another cluster has the same "
        "cluster.id. Restore that backup, or use another destination"));
  }
}

// Refuses another cluster's history, and claims one that has no owner.
absl::Status claim_history(const backup::Repository& history, const std::string& data_dir) {
  const absl::StatusOr<identity::Record> record = read_identity(data_dir);
  if (absl::IsNotFound(record.status())) return check_server_continues(history, data_dir);  // It runs an older version.
  CHASQUI_TRY(record.status());
  CHASQUI_ASSIGN(storage, backup::read_owner(history));
  if (!storage.claim && !storage.is_empty) {  // If all backups are newer than this node, only the claim may be lost.
    CHASQUI_ASSIGN(inventory, backup::run_survey(history, {}));
    CHASQUI_ASSIGN(format, storage::read_format(data_dir + "/store"));
    storage.was_owned = inventory.backups.empty() || inventory.backups.front().started_ms >= format.created_ms;
  }
  if (const absl::Status status = backup::check_history_owner(record->identity(), storage); !status.ok())
    return absl::FailedPreconditionError(absl::StrCat("cannot use the destination: ", status.message()));
  CHASQUI_TRY(check_server_continues(history, data_dir));
  const auto claim = identity::next_claim(record->identity(), storage, xxh3_64(storage::random_store_id()));
  return claim ? history.put(backup::claim_path, claim->SerializeAsString()) : absl::OkStatus();
}

}  // namespace

absl::Status run_create(Job& job) {
  constexpr std::int64_t resumable_ms = 12 * 3'600'000;  // so that a daily job never reuses yesterday's shards
  const std::string data_dir = job.args.data_dirs.empty() ? "/var/lib/chasqui" : job.args.data_dirs.front();
  CHASQUI_ASSIGN(info, ask_server(data_dir, "backup-info"));
  const bool is_local = !job.args.location.url.empty();
  const backup::Location location =
      is_local ? job.args.location
               : backup::Location{field(info, "destination"), field(info, "key_file"),  field(info, "s3_keys"),
                                  field(info, "s3_ca"),       field(info, "s3_region"), proxy_field(info, "s3_proxy")};
  if (location.url.empty()) return absl::InvalidArgumentError("the server has no backup.destination: pass --to");
  CHASQUI_ASSIGN(root, job.open_root(location));
  if (!job.args.starts_new_archive) CHASQUI_TRY(check_history_is_there(root, location, info));
  if (is_local && !location.is_s3()) CHASQUI_TRY(storage::make_directory(location.url));
  CHASQUI_ASSIGN(history, root.open_or_create_history(field(info, "history")));
  CHASQUI_TRY(claim_history(history, data_dir));
  CHASQUI_ASSIGN(backup, backup::newest_backup(history));
  wire::Cells cells = cells_of_server(info);
  if (backup.id != 0) cells.merge(backup.cells.all());  // this node may not have heard of the newest
  const bool resumes = backup.id != 0 && !backup.is_complete && backup.cells.all().size() == cells.all().size() &&
                       std::abs(now().wall.ms - backup.started_ms) < resumable_ms;
  if (resumes) {
    job.print(absl::StrCat("resuming backup ", backup.id, " of ", format_time(backup.started_ms)));
  } else {
    CHASQUI_ASSIGN(started, backup::start_backup(history, backup.id + 1, cells, now().wall));
    backup = started;
  }
  job.result = {{"history", info.at("history")}, {"backup", backup.id}, {"resumed", resumes}};
  if (const std::string warning = backup::place_warning(location, data_dir); !warning.empty()) job.warn(warning);
  CHASQUI_TRY(is_local ? upload_local_shards(job, data_dir, info, history, backup)
                       : wait_for_nodes(job, data_dir, history, backup));
  job.result["complete"] = backup.is_complete;
  if (!backup.is_complete) {
    return absl::FailedPreconditionError(absl::StrCat(
        "backup ", backup.id,
        " is incomplete, because this node does not hold every shard: run the same command on the other nodes"));
  }
  job.result["size_bytes"] = backup.size_bytes;
  job.print(absl::StrCat("backup ", backup.id, " is complete: ", backup.cells.shard_count(), " shards, ",
                         backup.size_bytes, " bytes before compression"));
  return absl::OkStatus();
}

}  // namespace chasqui::restore
