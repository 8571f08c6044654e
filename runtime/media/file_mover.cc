#include "runtime/media/file_mover.h"

#include <openssl/evp.h>

#include <algorithm>
#include <chrono>
#include <ctime>
#include <set>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/base/bounds.h"
#include "core/base/text.h"
#include "net/clock.h"
#include "runtime/base/logging.h"
#include "runtime/base/running_digest.h"

namespace chasqui {
namespace {

constexpr std::uint64_t moved_at_once = 1 << 20;
constexpr std::uint64_t object_bytes_max =
    std::uint64_t{5'000'000'000};                   // what S3 takes in one piece, and a little less
constexpr std::size_t listing_pages_max = 100'000;  // Per shard and pass.
constexpr std::int64_t hour_ns = std::int64_t{3'600} * 1'000'000'000;

constexpr Duration looked_again_each = seconds(60);  // or as often as files are looked at, if that is more often
constexpr Duration stored_within = seconds(600);     // after it was held for that, or never

// A twenty-fourth of the time that things may take anyway, and an hour at most.
constexpr Duration looked_each(std::uint64_t hours) {
  return seconds(std::clamp<std::int64_t>(static_cast<std::int64_t>(hours) * 150, 1, 3'600));
}

std::int64_t clock_ns(clockid_t clock) {
  timespec time{};
  ::clock_gettime(clock, &time);
  return std::int64_t{time.tv_sec} * 1'000'000'000 + time.tv_nsec;
}

}  // namespace

// A file as an object has it.
struct FileMover::Source {
  std::shared_ptr<const storage::BlobReader> file;
  std::string sums;  // behind the file's bytes
  ObjectBytes bytes;
};

FileMover::FileMover(const FileStore& files, const FileRows& rows, Options options)
    : files_(files),
      objects_(*files.objects),
      rows_(rows),
      options_(std::move(options)),
      collector_(Duration{static_cast<std::int64_t>(options_.keep_objects_h) * hour_ns}) {
  if (files.direct)
    direct_sweep_.emplace(*files.direct, rows, Duration{static_cast<std::int64_t>(options_.keep_objects_h) * hour_ns});
}

void FileMover::start() {
  thread_ = std::thread([this] {
    while (!is_stopping_) {
      const std::int64_t before = clock_ns(CLOCK_THREAD_CPUTIME_ID);
      look();
      constexpr std::int64_t share = 20;  // of one core, at most a twentieth
      const std::chrono::nanoseconds pause(std::max(looked_each(awaits_permit_ ? 0 : options_.keep_local_h).ns,
                                                    share * (clock_ns(CLOCK_THREAD_CPUTIME_ID) - before)));
      std::unique_lock lock(mutex_);
      wake_.wait_for(lock, pause, [this] { return is_stopping_.load(); });
    }
  });
}

void FileMover::stop() {
  {
    const std::lock_guard lock(mutex_);
    is_stopping_ = true;
  }
  wake_.notify_all();
  if (thread_.joinable()) thread_.join();
}

// ------------------------------------------------------------------------------------------------------------- names

std::string FileMover::name_of(const FileRow& row) const {
  return absl::StrCat(options_.begin, row.shard.value(), "/", absl::BytesToHexString(row.hash), "/",
                      row.stored.value());
}

std::vector<std::string> FileMover::names_of(const std::vector<FileRow>& rows) const {
  std::set<std::string> names;
  for (const FileRow& row : rows) {
    if (row.stored == RaftIndex() || row.size_bytes > object_bytes_max) return {};
    names.insert(name_of(row));
  }
  return {names.begin(), names.end()};
}

std::vector<NodeId> FileMover::replicas_of(ShardId shard) const {
  return options_.placement != nullptr ? options_.placement->get()->nodes_of(shard) : options_.nodes;
}

std::size_t FileMover::place_of(std::size_t node, ShardId shard) const {
  const std::vector<NodeId> replicas = replicas_of(shard);
  return static_cast<std::size_t>(std::ranges::find(replicas, options_.nodes[node]) - replicas.begin());
}

// ------------------------------------------------------------------------------------------------------------- there

void FileMover::look() {
  is_away_ = has_failed_ = awaits_permit_ = false;
  if (const absl::Status status = objects_.store().list(options_.begin, "").status(); !status.ok()) return tell(status);
  const absl::Status permit = objects_.store().write_permit();
  awaits_permit_ = absl::IsAborted(permit) || absl::IsUnavailable(permit);
  if (absl::IsAborted(permit)) return;
  if (!permit.ok()) return tell(permit);
  files_.blobs->for_each([this](const std::string& hash) {
    if (goes_on()) move(hash);
  });
  look_again();
  collect();
  if (files_moved_ > 0) {
    logging::log(logging::Level::Info, "files have moved to the object store",
                 {{"files", files_moved_}, {"bytes", bytes_moved_}});
  }
  files_moved_ = bytes_moved_ = 0;
  if (has_failed_ || told_.empty()) return;
  logging::log(logging::Level::Info, "the object store works again");
  told_.clear();
}

void FileMover::move(const std::string& hash) {
  const std::int64_t held_since = files_.blobs->held_since(hash);  // before its rows are read: see move_out()
  const std::int64_t now_ns = clock_ns(CLOCK_REALTIME);
  const std::int64_t due_ns = held_since + static_cast<std::int64_t>(options_.keep_local_h) * hour_ns;
  if (held_since == 0 || due_ns > now_ns) return;
  const std::vector<FileRow> rows = rows_.of(hash);
  const std::vector<std::string> names = names_of(rows);
  if (names.empty()) return;
  std::unique_ptr<Source> source;
  absl::Status status;
  for (const FileRow& row : rows) {
    // The n-th replica waits n hours longer: mostly the first one has brought it by then.
    const auto place = static_cast<std::int64_t>(place_of(row.node, row.shard));
    status = settle(name_of(row), due_ns + place * hour_ns <= now_ns, hash, source);
    if (!status.ok()) break;
  }
  if (status.ok()) status = files_.blobs->move_out(hash, names, held_since);
  if (absl::IsAborted(status) || absl::IsNotFound(status)) return;  // it is wanted here, or another one's turn
  if (!status.ok()) return tell(status);
  ++objects_.counts().moved;
  ++files_moved_;
  bytes_moved_ += rows.front().size_bytes;
}

// Once it is OK the object is there, and has what we have. NotFound: it is not, and may not be put.
absl::Status FileMover::settle(const std::string& name, bool may_put, const std::string& hash,
                               std::unique_ptr<Source>& source) {
  absl::StatusOr<ObjectSeen> seen = objects_.store().look(name);
  if (!seen.ok() && !(absl::IsNotFound(seen.status()) && may_put)) return seen.status();
  if (!source) {
    auto opened = open(hash);
    if (!opened.ok()) return opened.status();
    source = *std::move(opened);
  }
  absl::Status right = seen.ok() ? compare(name, *seen, *source) : seen.status();
  if (right.ok() || !may_put || absl::IsUnavailable(right)) return right;
  if (absl::Status put = objects_.store().put(name, source->bytes); !put.ok()) return put;
  seen = objects_.store().look(name);
  return seen.ok() ? compare(name, *seen, *source) : seen.status();
}

// Read once, for what the request is signed with.
absl::StatusOr<std::unique_ptr<FileMover::Source>> FileMover::open(const std::string& hash) const {
  auto source = std::make_unique<Source>();
  auto file = files_.blobs->read(hash);
  absl::Status status = file.status();
  RunningDigest sha256(EVP_sha256());
  RunningDigest md5(EVP_md5());
  for (std::uint64_t at = 0; status.ok() && at < (*file)->size_bytes() && !is_stopping_; at += moved_at_once) {
    const absl::StatusOr<std::string> piece = (*file)->read(at, moved_at_once);
    status = piece.status();
    if (!piece.ok()) break;
    sha256.add(*piece);
    md5.add(*piece);
  }
  if (absl::IsDataLoss(status)) files_.discard_damaged(hash);
  if (!status.ok() || is_stopping_) return absl::AbortedError(status.message());
  source->file = *std::move(file);
  source->sums = source->file->sums().text();
  sha256.add(source->sums);
  md5.add(source->sums);
  source->bytes.md5 = md5.end();
  source->bytes.sha256 = sha256.end();
  source->bytes.size_bytes = source->file->size_bytes() + source->sums.size();
  source->bytes.read = [file = source->file, sums = source->sums](std::uint64_t offset,
                                                                  std::uint64_t bytes) -> absl::StatusOr<std::string> {
    absl::StatusOr<std::string> piece = file->read(offset, bytes);
    if (!piece.ok() || piece->size() == bytes) return piece;
    const std::uint64_t behind = std::max(offset, file->size_bytes()) - file->size_bytes();
    return absl::StrCat(*piece, sums.substr(std::min<std::uint64_t>(behind, sums.size()), bytes - piece->size()));
  };
  return source;
}

// By the MD5 that most stores tell of an object; of the others it is read back.
absl::Status FileMover::compare(const std::string& name, const ObjectSeen& seen, const Source& source) const {
  const absl::Status differs =
      absl::DataLossError(absl::StrCat("the object ", name, " differs from the uploaded data"));
  if (seen.size_bytes != source.bytes.size_bytes) return differs;
  if (seen.tag == absl::BytesToHexString(source.bytes.md5)) return absl::OkStatus();
  const std::uint64_t size = source.file->size_bytes();
  for (std::uint64_t at = 0; at < size; at += moved_at_once) {
    const absl::StatusOr<std::string> piece = objects_.store().get(name, at, std::min(moved_at_once, size - at));
    if (!piece.ok()) return piece.status();
    if (!source.file->sums().fit(at, *piece)) return differs;
  }
  const absl::StatusOr<std::string> sums = objects_.store().get(name, size, source.sums.size());
  if (!sums.ok()) return sums.status();
  return *sums == source.sums ? absl::OkStatus() : differs;
}

// A conversation that got a file while its bytes went has no object of its own yet: they come back for it.
void FileMover::look_again() {
  const MonoTime now = mono_now();
  const Duration each = std::min(looked_again_each, looked_each(options_.keep_local_h));
  if (looked_again_at_ != MonoTime() && now - looked_again_at_ < each) return;
  looked_again_at_ = now;
  const Duration window = {2 * looked_each(options_.keep_local_h).ns + stored_within.ns};
  files_.blobs->for_each_moved(clock_ns(CLOCK_REALTIME) - window.ns, [this](const std::string& hash) {
    if (is_stopping_) return;
    const bool has_all =
        std::ranges::all_of(rows_.of(hash), [this](const FileRow& row) { return has_own_object(row); });
    if (!has_all) objects_.bring_back(hash, [] {});
  });
}

bool FileMover::has_own_object(const FileRow& row) const {
  const absl::StatusOr<storage::MovedBlob> moved = files_.blobs->moved(row.hash);
  return moved.ok() && std::ranges::count(moved->objects, name_of(row)) > 0;
}

absl::Status FileMover::learn(const std::string& hash) {
  const std::vector<FileRow> rows = rows_.of(hash);
  storage::MovedBlob moved;
  moved.objects = names_of(rows);
  if (moved.objects.empty()) return absl::NotFoundError("the file was never moved to the object store");
  const std::uint64_t size_bytes = rows.front().size_bytes;
  for (const std::string& name : moved.objects) {
    const auto text = objects_.store().get(name, size_bytes, storage::BlobSums::text_bytes(size_bytes));
    if (!text.ok()) return text.status();
    absl::StatusOr<storage::BlobSums> sums = storage::BlobSums::parse(*text);
    if (!sums.ok() || sums->size_bytes != size_bytes) return absl::NotFoundError("the object is damaged");
    moved.sums = *std::move(sums);
  }
  return files_.blobs->note_moved(hash, moved);
}

// ------------------------------------------------------------------------------------------------------ what can go

void FileMover::collect() {
  const MonoTime now = mono_now();
  if (collected_at_ != MonoTime() && now - collected_at_ < looked_each(options_.keep_objects_h)) return;
  collected_at_ = now;
  ++turn_;
  for (std::size_t node = 0; node < rows_.nodes(); ++node) {
    for (const ShardId shard : rows_.shards(node)) {
      const std::size_t replicas = replicas_of(shard).size();
      const std::size_t place = place_of(node, shard);
      if (goes_on() && place < replicas && turn_ % replicas == place) collect(node, shard);
    }
  }
}

void FileMover::list(const std::string& prefix, const std::function<bool(const std::string&)>& visit) {
  std::string token;
  for (std::size_t pages = 1; goes_on(); ++pages) {
    const absl::StatusOr<ObjectPage> page = objects_.store().list(prefix, token);
    if (!page.ok()) return tell(page.status());
    for (const std::string& name : page->names) {
      if (!visit(name.substr(std::min(prefix.size(), name.size())))) return;
    }
    if (!page->is_truncated) return;
    if (page->is_dead_end(token) || pages == listing_pages_max) {
      // The candidates found so far can still be deleted.
      return tell(absl::DataLossError(absl::StrCat(
          "the object listing cannot continue after page ", pages,
          ", so some deleted files remain stored; check that the store supports ListObjectsV2 continuation tokens")));
    }
    token = page->next_token;
  }
}

void FileMover::collect(std::size_t node, ShardId shard) {
  std::set<media::ObjectCollector::Object> candidates;
  list(absl::StrCat(options_.begin, shard.value(), "/"), [&](const std::string& name) {
    const std::vector<std::string> parts = absl::StrSplit(name, '/');
    std::uint64_t stored = 0;
    const bool is_ours = parts.size() == 2 && parts[0].size() == 2 * bounds::digest_bytes &&
                         absl::SimpleAtoi(parts[1], &stored) && stored != 0;
    if (!is_ours) return true;
    const std::string hash = absl::HexStringToBytes(parts[0]);
    if (!rows_.has_row(node, shard, hash, RaftIndex(stored))) candidates.emplace(hash, RaftIndex(stored));
    return candidates.size() < media::candidates_max;
  });
  if (!goes_on()) return;
  std::vector<std::string> due;
  if (direct_sweep_) due = direct_sweep_->pass(node, shard, std::bind_front(&FileMover::list, this));
  for (const auto& [hash, stored] : collector_.pass(mono_now(), shard, std::move(candidates), rows_.snapshot(node)))
    due.push_back(name_of({node, shard, hash, 0, stored}));
  for (const std::string& name : due) {
    if (const absl::Status removed = objects_.store().remove(name); !removed.ok()) return tell(removed);
    ++objects_.counts().removed;
  }
}

// Once for each cause, not for each file.
void FileMover::tell(const absl::Status& failure) {
  if (absl::IsCancelled(failure)) return;
  ++objects_.counts().failures;
  has_failed_ = true;
  is_away_ = !absl::IsDataLoss(failure);
  const std::string why(failure.message());
  if (std::exchange(told_, why) == why) return;
  logging::log(absl::IsUnavailable(failure) ? logging::Level::Warn : logging::Level::Error,
               "cannot move files to the object store: they stay on the local disk", {{"reason", why}});
}

}  // namespace chasqui
