#include "storage/rocks_db.h"

#include <rocksdb/listener.h>
#include <rocksdb/utilities/options_util.h>
#include <rocksdb/version.h>

#include <cstdio>
#include <cstdlib>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "storage/durable_file.h"
#include "storage/ledger_env.h"
#include "storage/library_version.h"
#include "storage/process_resources.h"
#include "storage/rocks_log.h"
#include "storage/rocks_options.h"

namespace chasqui::storage {
namespace {

// Returns the version of the RocksDB that last opened the database, or nullopt if it is unknown.
std::optional<LibraryVersion> writer_version(const std::string& directory) {
  std::string name;
  if (!rocksdb::GetLatestOptionsFileName(directory, rocksdb::Env::Default(), &name).ok()) return std::nullopt;
  return parse_library_version(read_file(absl::StrCat(directory, "/", name), 1 << 20).value_or(""));
}

// Turns a failure to open the database into FailedPrecondition if the library, and not the store, is at fault.
absl::Status blame_library_if_older(const std::string& directory, const absl::Status& failure) {
  constexpr LibraryVersion linked{ROCKSDB_MAJOR, ROCKSDB_MINOR, ROCKSDB_PATCH};
  if (!is_undecodable_manifest(std::string(failure.message()))) return failure;
  const std::optional<LibraryVersion> writer = writer_version(directory);
  if (!writer || *writer <= linked) return failure;
  return absl::FailedPreconditionError(
      absl::StrCat("the store in ", directory, " needs a newer RocksDB: RocksDB ", to_text(*writer),
                   " wrote its manifest, which this build's RocksDB ", to_text(linked),
                   " cannot decode. No data was changed. Run a build with RocksDB ", to_text(*writer),
                   " or later; `chasquid --version` shows the version"));
}

}  // namespace

// Lives as long as RocksDB does; its callbacks come from RocksDB's threads, some before DB::Open has returned.
class RocksDb::Listener : public rocksdb::EventListener {
 public:
  explicit Listener(RocksDb& owner) : owner_(owner) {}

  void OnFlushCompleted(rocksdb::DB*, const rocksdb::FlushJobInfo& info) override {
    if (info.cf_name != "state") return;
    const std::lock_guard lock(mutex_);
    if (on_state_flushed_) on_state_flushed_();
  }

  void OnBackgroundError(rocksdb::BackgroundErrorReason reason, rocksdb::Status* error) override {
    const absl::Status status = from_rocksdb(
        absl::StrCat("a RocksDB background operation failed (reason ", static_cast<int>(reason), ")"), *error);
    if (absl::IsResourceExhausted(status) && reason == rocksdb::BackgroundErrorReason::kCompaction) {
      met_full_disk_.store(true);  // what it wanted to replace is still there, and it goes on when there is room
      return;
    }
    owner_.fail(status);
  }

  void set_on_state_flushed(std::function<void()> callback) {
    const std::lock_guard lock(mutex_);
    on_state_flushed_ = std::move(callback);
  }
  [[nodiscard]] bool met_full_disk() const { return met_full_disk_.load(); }

 private:
  RocksDb& owner_;
  std::mutex mutex_;
  std::function<void()> on_state_flushed_;
  std::atomic<bool> met_full_disk_{false};
};

RocksDb::RocksDb(const Options& options) : options_(options), listener_(std::make_shared<Listener>(*this)) {}

absl::StatusOr<std::unique_ptr<RocksDb>> RocksDb::open(const Options& options) {
  std::unique_ptr<RocksDb> rocks(new RocksDb(options));
  RocksOptions settings = rocks_options(options.sizing, options.block_cache_bytes, options.create, options.stores);
  if (options.compacts) reserve_background_threads(options.stores);
  settings.db.listeners.push_back(rocks->listener_);
  settings.db.info_log = std::make_shared<RocksLog>(options.directory);
  const rocksdb::Env& base_env = options.env != nullptr ? *options.env : *settings.db.env;
  rocks->env_ = make_ledger_env(base_env, options.directory, rocks->ledger_);
  settings.db.env = rocks->env_.get();
  settings.log.disable_auto_compactions = settings.state.disable_auto_compactions = !options.compacts;
  settings.state.sst_partitioner_factory = rocks->splitter_;
  const std::vector<rocksdb::ColumnFamilyDescriptor> families = {
      {rocksdb::kDefaultColumnFamilyName, rocksdb::ColumnFamilyOptions()},
      {"log", settings.log},
      {"state", settings.state}};
  std::vector<rocksdb::ColumnFamilyHandle*> handles;
  rocksdb::DB* db = nullptr;
  if (options.is_checkpoint) settings.db.max_open_files = -1;
  const rocksdb::Status opened =
      options.is_checkpoint ? rocksdb::DB::OpenForReadOnly(settings.db, options.directory, families, &handles, &db)
                            : rocksdb::DB::Open(settings.db, options.directory, families, &handles, &db);
  if (!opened.ok()) {
    // Its words for a database that is not there, whole or in part.
    if (opened.IsInvalidArgument() || opened.IsPathNotFound()) {
      return absl::DataLossError(absl::StrCat(
          "the database of the store in ", options.directory, " is missing or incomplete: ", opened.ToString(),
          ". Do not restart the node on this store: restore it, or use a new --data-dir"));
    }
    // Nothing was acknowledged yet, and the disk may be sound (no descriptors left, another tool has it open).
    if (opened.IsIOError() && !is_no_room(opened)) {
      return absl::UnavailableError(
          absl::StrCat("cannot open the store in ", options.directory, ": ", opened.ToString()));
    }
    return blame_library_if_older(options.directory,
                                  from_rocksdb(absl::StrCat("cannot open the store in ", options.directory), opened));
  }
  CHASQUI_ASSERT(handles.size() == families.size(), "one handle for each column family");
  rocks->db_.reset(db);
  rocks->default_ = handles[0];
  rocks->log_ = handles[1];
  rocks->state_ = handles[2];
  if (auto status = rocks->tolerate_level_0_backlog(); !status.ok()) return status;
  return rocks;
}

int RocksDb::level_0_files(rocksdb::ColumnFamilyHandle* family) const {
  std::string files;
  return db_->GetProperty(family, rocksdb::DB::Properties::kNumFilesAtLevelPrefix + "0", &files) ? std::stoi(files) : 0;
}

// Versions up to 0.3.0 ingested a whole shard into level 0. RocksDB would stop all writes, including the log's, until
// one compaction has rewritten it. New messages are refused here meanwhile, but the replicas keep following.
absl::Status RocksDb::tolerate_level_0_backlog() const {
  const int files = level_0_files(state_);
  if (options_.is_checkpoint || files < sizing().level_0_behind_files) return absl::OkStatus();
  const rocksdb::Status status =
      db_->SetOptions(state_, {{"level0_slowdown_writes_trigger", absl::StrCat(files + sizing().level_0_slow_files)},
                               {"level0_stop_writes_trigger", absl::StrCat(files + sizing().level_0_stop_files)},
                               {"soft_pending_compaction_bytes_limit", "0"},
                               {"hard_pending_compaction_bytes_limit", "0"}});
  return from_rocksdb("cannot configure the store", status);
}

RocksDb::~RocksDb() {
  if (db_ == nullptr) return;
  listener_->set_on_state_flushed(nullptr);
  for (auto* handle : {default_, log_, state_}) db_->DestroyColumnFamilyHandle(handle).PermitUncheckedError();
  db_->Close().PermitUncheckedError();
}

void RocksDb::set_on_state_flushed(std::function<void()> callback) {
  listener_->set_on_state_flushed(std::move(callback));
}

bool RocksDb::met_full_disk() const {
  return listener_->met_full_disk();
}

void RocksDb::fail(const absl::Status& status) const {
  CHASQUI_ASSERT(!status.ok(), "only a failure is one");
  // A second thread that fails waits here for the end.
  static std::mutex once;
  once.lock();
  if (!absl::IsResourceExhausted(status) && options_.on_failure) options_.on_failure(status);
  if (options_.fatal) options_.fatal(status);
  std::fprintf(stderr, "chasqui: %s\n", std::string(status.message()).c_str());
  std::_Exit(exit_code(status));
}

}  // namespace chasqui::storage
