#include "storage/node_store.h"

#include <sys/stat.h>

#include <unistd.h>
#include <algorithm>
#include <cerrno>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "storage/durable_file.h"
#include "storage/library_version.h"
#include "storage/log_read.h"
#include "storage/quarantine.h"
#include "storage/sizing.h"
#include "storage/suspect.h"
#include "storage/wal_tail.h"

namespace chasqui::storage {
namespace {

bool exists(const std::string& path) {
  struct stat info{};
  return ::lstat(path.c_str(), &info) == 0;
}

void mark_failed(const std::string& directory, const absl::Status& status) {
  absl::IsDataLoss(status) && !status.GetPayload(needs_operator) ? mark_damaged(directory, status)
                                                                 : mark_suspect(directory, status);
}

// FORMAT is the first thing made in a new store: rows without it are the rest of one that was taken apart.
absl::StatusOr<Format> open_format(const NodeStore::Options& options) {
  auto format = read_format(options.directory);
  if (absl::IsNotFound(format.status())) {
    for (const char* rest : {"db", "TAIL.0", "TAIL.1"}) {
      if (!exists(absl::StrCat(options.directory, "/", rest))) continue;
      return absl::DataLossError(
          absl::StrCat(options.directory, " has ", rest,
                       " but no FORMAT file: the store is incomplete. Restore it, or use another --data-dir"));
    }
    Format made;
    made.store = random_store_id();
    made.cluster = options.cluster ? *options.cluster : random_store_id();
    made.shards = options.shards;
    made.created_ms = options.now_ms;
    if (auto status = write_format(options.directory, made); !status.ok()) return status;
    return made;
  }
  if (!format.ok()) return format.status();
  if (auto status = check_shards(options.directory, *format, options.shards); !status.ok()) return status;
  if (options.cluster && *options.cluster != format->cluster) {
    return absl::FailedPreconditionError(
        absl::StrCat("the store in ", options.directory, " belongs to another cluster: use another --data-dir"));
  }
  return format;
}

// A WAL that was being written and is shorter than what was synced of it. One that is gone may have been flushed: the
// ends of the shards' logs tell.
absl::Status check_wal(const std::string& directory, const LogEnds& ends) {
  if (ends.wal_bytes == 0) return absl::OkStatus();
  std::string number = absl::StrCat(ends.wal_number);
  if (number.size() < 6) number.insert(0, 6 - number.size(), '0');
  const std::string path = absl::StrCat(directory, "/", number, ".log");
  struct stat info{};
  if (::stat(path.c_str(), &info) != 0 || static_cast<std::uint64_t>(info.st_size) >= ends.wal_bytes) {
    return absl::OkStatus();
  }
  return absl::DataLossError(absl::StrCat(path, " has ", info.st_size, " bytes, but ", ends.wal_bytes,
                                          " bytes were synced: the file was truncated. Do not restart the node on this "
                                          "store: restore it, or in a cluster use a new --data-dir"));
}

std::map<ShardId, LogEnd> ends_of(const std::map<ShardId, LogTail>& tails) {
  std::map<ShardId, LogEnd> ends;
  for (const auto& [shard, tail] : tails) ends[shard] = tail.end();
  return ends;
}

}  // namespace

absl::StatusOr<std::unique_ptr<NodeStore>> NodeStore::open(Options options) {
  CHASQUI_ASSERT(!options.cluster || options.cluster->size() == 16, "a cluster id has 16 bytes");
  CHASQUI_ASSERT(options.shards.value > 0, "a cluster has at least one shard");
  if (auto status = make_directory(options.directory); !status.ok()) return status;
  auto lock = DirectoryLock::take(options.directory);
  if (!lock.ok()) return lock.status();
  // A released program with an older RocksDB may have marked a healthy store. If it is not, opening marks it again.
  if (is_undecodable_manifest(suspect_reason(options.directory).value_or("")))
    ::unlink((options.directory + "/SUSPECT").c_str());
  if (auto status = check_not_suspect(options.directory); !status.ok()) return status;
  ::unlink((options.directory + "/DAMAGED").c_str());  // an operator has removed SUSPECT
  auto disk = DiskSpace::open(options.directory, options.disk);
  if (!disk.ok()) return disk.status();
  const Sizing sizing = sizing_for((*disk)->disk_bytes());
  (*disk)->set_room_needed(sizing.room_needed_bytes());
  if (auto status = (*disk)->start(); !status.ok()) return status;
  auto format = open_format(options);
  if (!format.ok()) return format.status();
  std::unique_ptr<NodeStore> node(new NodeStore(*std::move(lock), *format));
  node->disk_ = *std::move(disk);
  node->directory_ = options.directory;
  if (auto status = node->open_rows(options); !status.ok()) {
    if (absl::IsDataLoss(status) || absl::IsInternal(status)) mark_failed(options.directory, status);
    return status;
  }
  return node;
}

absl::Status NodeStore::open_rows(const Options& options) {
  auto promised = TailGuard::read(options.directory);
  const bool is_new = absl::IsNotFound(promised.status());
  if (!promised.ok() && !is_new) return promised.status();
  const std::string db_directory = absl::StrCat(options.directory, "/db");
  if (!is_new) {
    if (auto status = check_wal(db_directory, *promised); !status.ok()) return status;
    auto torn_bytes = cut_torn_end(db_directory, *promised);
    if (!torn_bytes.ok()) return torn_bytes.status();
    auto torn_manifest_bytes = cut_torn_manifest(db_directory);
    if (!torn_manifest_bytes.ok()) return torn_manifest_bytes.status();
    torn_bytes_ = *torn_bytes + *torn_manifest_bytes;
  }
  const Sizing sizing = sizing_for(disk_->disk_bytes());
  RocksDb::Options rocks_options;
  rocks_options.directory = db_directory;
  rocks_options.sizing = sizing;
  rocks_options.block_cache_bytes = options.block_cache_bytes;
  rocks_options.stores = options.stores;
  rocks_options.create = is_new;
  rocks_options.on_failure = [directory = options.directory](const absl::Status& status) {
    mark_failed(directory, status);
  };
  rocks_options.compacts = options.compacts;
  rocks_options.fatal = options.fatal;
  rocks_options.env = options.env;
  if (auto status = make_directory(db_directory); !status.ok()) return status;
  // RocksDB gives its files no mode of their own: the directory closes them off.
  if (::chmod(db_directory.c_str(), 0700) != 0)
    return io_error("cannot restrict the permissions of", db_directory, errno);
  auto rocks = RocksDb::open(rocks_options);
  if (!rocks.ok()) return rocks.status();
  rocks_ = *std::move(rocks);
  const auto format_text = read_file(directory_ + "/FORMAT", format_bytes_max);
  if (!format_text.ok()) return format_text.status();
  rocks_->ledger()->file(directory_ + "/FORMAT")->adopt(*format_text);
  store_ = std::make_unique<RocksStore>(*rocks_, format_.shards);

  const auto mark_installing = [this](bool is_installing) {
    return update_format([is_installing](Format& format) { format.is_installing = is_installing; });
  };
  auto staging = Staging::open(*rocks_, absl::StrCat(options.directory, "/staging"), mark_installing);
  if (!staging.ok()) return staging.status();
  staging_ = *std::move(staging);

  auto loaded = read_log(*rocks_, *store_);
  if (!loaded.ok()) return loaded.status();
  std::map<ShardId, LogEnd> found = ends_of(loaded->tails);
  if (is_new && !found.empty()) {
    return absl::DataLossError(absl::StrCat("TAIL.0 and TAIL.1 are missing in ", options.directory,
                                            ": cannot verify that the log is complete. Do not restart the node on this "
                                            "store: restore it, or in a cluster use a new --data-dir"));
  }
  if (!is_new) {
    if (auto status = check_tail(*promised, found); !status.ok()) return status;
  }
  TailGuard guard(options.directory, promised.ok() ? *promised : LogEnds{}, rocks_->ledger());
  generation_found_ = guard.last().generation;
  LogEnds now;
  now.shards = std::move(found);
  if (auto status = guard.write_both(std::move(now)); !status.ok()) return status;
  images_ = std::move(loaded->images);
  log_ = std::make_unique<Log>(*rocks_, *store_, disk_.get(), std::move(loaded->tails), std::move(guard));
  return absl::OkStatus();
}

absl::Status NodeStore::raise_format_version(std::uint64_t level) {
  return update_format([level](Format& format) { format.version = std::max(format.version, level); });
}

absl::Status NodeStore::update_format(const std::function<void(Format&)>& change) {
  const std::lock_guard lock(format_mutex_);
  Format format = stored_format_;
  change(format);
  if (const std::string text = to_text(format); text != to_text(stored_format_)) {
    if (auto status = rocks_->ledger()->write_file(directory_, "FORMAT", text); !status.ok()) return status;
  }
  stored_format_ = std::move(format);
  return absl::OkStatus();
}

NodeStore::~NodeStore() {
  // A drain closes the guard's gap; a crash leaves it, at most a second wide.
  if (log_ != nullptr) log_->close_gap().IgnoreError();
}

}  // namespace chasqui::storage
