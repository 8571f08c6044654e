#include "runtime/process/offline_check.h"

#include <cstdio>
#include <filesystem>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "core/shard/state_verifier.h"
#include "net/peer/joining.h"
#include "runtime/cluster/peer_memory.h"
#include "runtime/operations/store_layout.h"
#include "storage/blob_files.h"
#include "storage/library_version.h"
#include "storage/maintenance.h"
#include "storage/node_store.h"
#include "storage/suspect.h"

namespace chasqui {
namespace {

bool unthrottled(std::uint64_t /*bytes*/) {
  return true;
}

// Opening a store changes it, so the check opens a clone. Table files never change and are hard-linked.
absl::Status clone_store(const std::string& from, const std::string& to) {
  namespace fs = std::filesystem;
  try {
    fs::remove_all(to);
    fs::create_directories(to + "/db");
    fs::permissions(to, fs::perms::owner_all);
    for (const char* name : {"/FORMAT", "/TAIL.0", "/TAIL.1"}) {
      if (fs::exists(from + name)) fs::copy_file(from + name, to + name);
    }
    const bool is_installing = fs::exists(from + "/staging/" + storage::staging_intent_file);
    for (const std::string folder : {"/db", "/staging"}) {
      if (folder == "/staging" && !is_installing) continue;
      fs::create_directories(to + folder);
      std::error_code missing;  // opening the clone reports that
      for (const fs::directory_entry& file : fs::directory_iterator(from + folder, missing)) {
        if (file.is_directory() || file.path().extension() == ".link") continue;
        const auto mode =
            file.path().extension() == ".sst" ? fs::copy_options::create_hard_links : fs::copy_options::none;
        fs::copy(file, fs::path(to + folder) / file.path().filename(), mode);
      }
    }
  } catch (const fs::filesystem_error& error) {
    return absl::UnavailableError(absl::StrCat("cannot create ", to, ": ", error.code().message(),
                                               ". The check needs write access and disk space for a copy of the WAL."));
  }
  return absl::OkStatus();
}

class OfflineCheck {
 public:
  explicit OfflineCheck(const storage::BlobFiles& files) : files_(files) {}

  // Returns an error only if the check cannot run. Damage is printed and counted.
  absl::Status check_store(const std::string& directory) {
    auto lock = storage::DirectoryLock::take(directory);
    if (!lock.ok())
      return absl::Status(
          lock.status().code(),
          absl::StrCat(lock.status().message(), ". To check a running server, run chasqui cluster verify."));
    locks_.push_back(*std::move(lock));
    if (const auto reason = storage::suspect_reason(directory); reason && !storage::is_undecodable_manifest(*reason))
      problem(absl::StrCat(directory, "/SUSPECT records an earlier failure: ", *reason));
    const std::string clone = directory + clone_name;
    absl::Status status = clone_store(directory, clone);
    if (status.ok()) status = check_clone(clone);
    remove_clone(clone);
    if (storage::exit_code(status) != storage::exit_suspect && !absl::IsNotFound(status))
      return absl::Status(status.code(), absl::StrReplaceAll(status.message(), {{clone + "/db", directory + "/db"}}));
    problem(std::string(status.message()));
    return absl::OkStatus();
  }

  void check_no_store_is_missing(const std::string& data_dir) {
    const absl::StatusOr<storage::Format> format = storage::read_format(store_directory_in(data_dir, 0));
    if (!format.ok()) return;  // check_store() reports that
    if (const absl::Status status = check_stores_exist(data_dir, format->core_nodes); !status.ok())
      problem(std::string(status.message()));
  }

  // A cluster node does not start without these files. Returns an error only if the check cannot run.
  absl::Status check_identity_files(const std::string& data_dir) {
    const absl::StatusOr<peer::Welcome> member = read_member(data_dir);
    for (const absl::Status& status : {PeerMemory::open(data_dir).status(), member.status()}) {
      if (status.ok() || absl::IsNotFound(status)) continue;
      if (storage::exit_code(status) != storage::exit_suspect) return status;
      problem(std::string(status.message()));
    }
    if (!member.ok() || member->is_plain()) return absl::OkStatus();
    if (const auto tls = own_peer_tls(data_dir, *member); !tls.ok()) problem(std::string(tls.status().message()));
    return absl::OkStatus();
  }

  void check_attachments() {
    files_.for_each([this](const std::string& hash) {
      ++attachments_;
      if (const absl::Status status = files_.verify(hash, unthrottled); !status.ok())
        problem(std::string(status.message()));
    });
  }

  [[nodiscard]] int finish() const {
    const std::string verdict = problems_ == 0 ? "no damage found"
                                               : absl::StrCat(problems_, problems_ == 1 ? " problem" : " problems",
                                                              " found. See docs/operating/durability.md");
    std::puts(
        absl::StrCat("checked ", replicas_, " replicas, ", rows_, " rows and ", attachments_, " attachments: ", verdict)
            .c_str());
    if (in_bucket_ > 0) {
      std::fflush(stdout);
      std::fputs(absl::StrCat("not checked: ", in_bucket_, in_bucket_ == 1 ? " attachment" : " attachments",
                              " in the object store. Start the server, and run chasqui cluster verify.\n")
                     .c_str(),
                 stderr);
    }
    return problems_ == 0 ? 0 : storage::exit_suspect;
  }

 private:
  static constexpr char clone_name[] = "/staging/check";  // a server empties staging/ if the check was interrupted

  static void remove_clone(const std::string& clone) {
    std::error_code ignored;
    std::filesystem::remove_all(clone, ignored);
  }

  void problem(const std::string& description) {
    ++problems_;
    std::printf("damaged: %s\n", absl::StrReplaceAll(description, {{clone_name, ""}}).c_str());
    std::fflush(stdout);
  }

  absl::Status check_clone(const std::string& clone) {
    const absl::StatusOr<storage::Format> format = storage::read_format(clone);
    if (!format.ok()) return format.status();
    storage::NodeStore::Options options;
    options.directory = clone;
    options.shards = format->shards;
    options.disk.ballast_bytes_max = 0;
    options.compacts = false;
    options.fatal = [this, clone](const absl::Status& failure) {
      problem(std::string(failure.message()));
      remove_clone(clone);
      std::_Exit(storage::exit_code(failure));
    };
    const auto store = storage::NodeStore::open(options);
    if (!store.ok()) return store.status();
    for (const ShardId shard : (*store)->store().shards()) check_shard((*store)->store(), shard);
    return storage::verify_store_files((*store)->rocks(), unthrottled);
  }

  void check_shard(const storage::RocksStore& store, ShardId shard) {
    const std::string name = absl::StrCat("shard ", shard.value(), ": ");
    const auto snapshot = store.snapshot();
    shard::StateVerifier verifier;
    RangeRead range{keys::shard_begin(shard), keys::shard_end(shard), 10'000};
    for (bool more = true; more;) {
      const absl::StatusOr<RangeResult> page = store.read_in_bulk(*snapshot, range);
      if (!page.ok()) return problem(absl::StrCat(name, page.status().message()));
      for (const Row& row : page->rows) {
        verifier.add(row.key, row.value);
        const auto key = keys::parse(row.key);
        if (!key || key->kind != keys::Kind::Blob) continue;
        state::Blob blob;
        const bool is_direct = blob.ParseFromString(row.value) && !blob.direct_id().empty();
        if (!is_direct && files_.has(key->hash)) continue;
        if (is_direct || blob.is_moved() || files_.moved(key->hash).ok()) {
          ++in_bucket_;
        } else {
          problem(absl::StrCat(name, "the attachment ", absl::BytesToHexString(key->hash),
                               " is missing; in a cluster, the node fetches it when it starts"));
        }
      }
      more = page->more;
      if (more) range.begin = page->rows.back().key + '\0';
    }
    const peer::ReplicaScan scan = verifier.finish();
    if (!scan.has_numbers() && scan.found().rows() == 0) return;  // no replica here
    ++replicas_;
    rows_ += scan.found().rows();
    if (!shard::matches_checksums(scan)) problem(name + "its rows do not match its checksums");
    if (scan.gaps() > 0)
      problem(
          absl::StrCat(name, scan.gaps(), " rows are missing or inconsistent; for example, ", verifier.first_gap()));
  }

  const storage::BlobFiles& files_;
  std::vector<storage::DirectoryLock> locks_;
  std::uint64_t replicas_ = 0;
  std::uint64_t rows_ = 0;
  std::uint64_t attachments_ = 0;
  std::uint64_t in_bucket_ = 0;
  std::uint64_t problems_ = 0;
};

absl::StatusOr<int> check_data_directory(const std::string& data_dir) {
  const auto has_store = [&data_dir](std::size_t place) {
    std::error_code ignored;
    return std::filesystem::is_directory(store_directory_in(data_dir, place), ignored);
  };
  if (absl::Status status = check_not_incomplete(data_dir); !status.ok()) return status;
  if (!has_store(0))
    return absl::NotFoundError(
        absl::StrCat(data_dir, " contains no readable store: pass the server's --data-dir, and run this as its owner"));
  const storage::BlobFiles files(data_dir + "/files", nullptr);
  OfflineCheck check(files);
  for (std::size_t place = 0; has_store(place); ++place) {
    if (absl::Status status = check.check_store(store_directory_in(data_dir, place)); !status.ok()) return status;
  }
  check.check_no_store_is_missing(data_dir);
  if (absl::Status status = check.check_identity_files(data_dir); !status.ok()) return status;
  check.check_attachments();
  return check.finish();
}

}  // namespace

int run_offline_check(const std::string& data_dir) {
  const absl::StatusOr<int> code = check_data_directory(data_dir);
  if (!code.ok()) std::fprintf(stderr, "chasquid: %s\n", std::string(code.status().message()).c_str());
  return code.value_or(1);
}

}  // namespace chasqui
