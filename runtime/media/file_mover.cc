#include "runtime/media/file_mover.h"

#include <openssl/evp.h>

#include <algorithm>
#include <chrono>
#include <ctime>
#include <set>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/base/bounds.h"
#include "core/base/levels.h"
#include "core/base/text.h"
#include "net/clock.h"
#include "runtime/base/logging.h"
#include "runtime/base/running_digest.h"
#include "runtime/media/s3/object_listing.h"

namespace chasqui {
namespace {

constexpr std::uint64_t moved_at_once = 1 << 20;
constexpr std::uint64_t object_bytes_max =
    std::uint64_t{5'000'000'000};  // what S3 takes in one piece, and a little less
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
      sweep_(objects_, rows, Duration{static_cast<std::int64_t>(options_.keep_objects_h) * hour_ns}) {
  if (files.direct)
    direct_sweep_.emplace(*files.direct, rows, Duration{static_cast<std::int64_t>(options_.keep_objects_h) * hour_ns});
}

void FileMover::start() {
  thread_ = std::thread([this] {
    while (!is_stopping_) {
      const std::int64_t before = clock_ns(CLOCK_THREAD_CPUTIME_ID);
      look();
      constexpr std::int64_t share = 20;  // of one core, at most a twentieth
      Duration interval = looked_each(awaits_permit_ ? 0 : options_.keep_local_h);
      if (has_recorded_) interval = std::min(interval, looked_again_each);
      const std::chrono::nanoseconds pause(std::max(interval.ns, share * (clock_ns(CLOCK_THREAD_CPUTIME_ID) - before)));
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
  return objects_.name_of(row.shard, row.hash, row.stored);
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
  is_away_ = has_failed_ = awaits_permit_ = has_recorded_ = false;
  if (const absl::Status status = objects_.store().list(objects_.begin(), "").status(); !status.ok())
    return tell(status);
  const absl::Status permit = objects_.store().write_permit();
  awaits_permit_ = absl::IsAborted(permit) || absl::IsUnavailable(permit);
  if (absl::IsAborted(permit)) return;
  if (!permit.ok()) return tell(permit);
  files_.blobs->for_each([this](const std::string& hash) {
    if (goes_on()) move(hash);
  });
  remove_markers();
  send_records(1);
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
  const bool waits_for_record = are_recordable(rows) && !media::has_all_moved(rows);
  absl::Status status;
  for (const FileRow& row : rows) {
    // The n-th replica waits n hours longer: mostly the first one has brought it by then.
    const auto place = static_cast<std::int64_t>(place_of(row.node, row.shard));
    status = settle(name_of(row), row.is_moved || due_ns + place * hour_ns <= now_ns, hash, source);
    if (!status.ok()) break;
    if (waits_for_record && !row.is_moved) record(row);
  }
  if (status.ok() && waits_for_record) return;
  if (status.ok()) status = files_.blobs->move_out(hash, names, held_since);
  if (absl::IsAborted(status) || absl::IsNotFound(status)) return;  // it is wanted here, or another one's turn
  if (!status.ok()) return tell(status);
  ++objects_.counts().moved;
  ++files_moved_;
  bytes_moved_ += rows.front().size_bytes;
}

bool FileMover::are_recordable(const std::vector<FileRow>& rows) const {
  return std::ranges::all_of(
      rows, [this](const FileRow& row) { return rows_.level(row.node, row.shard) >= levels::moved_blobs; });
}

void FileMover::record(const FileRow& row) {
  BlobsMoved& batch = records_[{row.node, row.shard}];
  batch.shard = row.shard;
  batch.blobs.push_back({row.conversation, row.hash, row.stored});
  has_recorded_ = true;
  if (batch.blobs.size() == bounds::expiries_per_command_max) send_records(batch.blobs.size());
}

void FileMover::send_records(std::size_t blobs_min) {
  std::erase_if(records_, [&](const auto& batch) {
    if (batch.second.blobs.size() < blobs_min || is_stopping_) return false;
    options_.record(batch.first.first, batch.second);
    std::this_thread::sleep_for(std::chrono::milliseconds(10));  // This leaves the log to live traffic.
    return true;
  });
}

// A marker is written only after its objects were verified, so those of earlier versions need no further request.
void FileMover::remove_markers() {
  const std::int64_t old_ns = clock_ns(CLOCK_REALTIME) - options_.marker_kept.ns;
  files_.blobs->for_each_moved(0, [&](const std::string& hash) {
    const std::vector<FileRow> rows = is_stopping_ ? std::vector<FileRow>() : rows_.of(hash);
    if (media::has_all_moved(rows)) return files_.blobs->forget_moved(hash, old_ns);
    if (!are_recordable(rows)) return;
    for (const FileRow& row : rows) {
      if (!row.is_moved && has_own_object(row)) record(row);
    }
  });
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
        std::ranges::all_of(rows_.of(hash), [this](const FileRow& row) { return row.is_moved || has_own_object(row); });
    if (!has_all) objects_.bring_back(hash, [] {});
  });
}

bool FileMover::has_own_object(const FileRow& row) const {
  const absl::StatusOr<storage::MovedBlob> moved = files_.blobs->moved(row.hash);
  return moved.ok() && std::ranges::count(moved->objects, name_of(row)) > 0;
}

bool FileMover::bring_back(const std::string& hash) const {
  std::optional<MovedFile> source;
  for (const FileRow& row : rows_.of(hash)) {
    if (row.is_moved) source = {row.shard, hash, row.size_bytes, row.stored};
  }
  if (!source && !files_.blobs->has_moved(hash)) return false;
  objects_.bring_back(hash, [] {}, source);
  return true;
}

absl::Status FileMover::learn(const std::string& hash) {
  const std::vector<FileRow> rows = rows_.of(hash);
  storage::MovedBlob moved;
  moved.objects = names_of(rows);
  if (moved.objects.empty()) return absl::NotFoundError("the file was never moved to the object store");
  const std::uint64_t size_bytes = rows.front().size_bytes;
  for (const std::string& name : moved.objects) {
    absl::StatusOr<storage::BlobSums> sums = objects_.read_sums(name, size_bytes);
    if (!sums.ok())
      return absl::IsDataLoss(sums.status()) ? absl::NotFoundError("the object is damaged") : sums.status();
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
  std::vector<std::string> share;
  for (const std::uint8_t byte : shares_.take(chasqui::now().wall, looked_each(options_.keep_objects_h)))
    share.push_back(absl::StrCat(absl::Hex(byte, absl::kZeroPad2)));
  for (std::size_t node = 0; node < rows_.nodes(); ++node) {
    for (const ShardId shard : rows_.shards(node)) {
      const std::size_t replicas = replicas_of(shard).size();
      const std::size_t place = place_of(node, shard);
      if (!goes_on() || place >= replicas) continue;
      if (media::is_divided(shard, rows_.snapshot(node))) {
        collect(node, shard, share);
      } else if (turn_ % replicas == place) {
        collect(node, shard, {""});
      }
    }
  }
}

void FileMover::list(const std::string& folder, const std::string& start,
                     const std::function<bool(const std::string&)>& visit) {
  if (!goes_on()) return;
  const absl::Status status = list_objects(objects_.store(), folder + start, [&](const std::string& name, auto) {
    return !is_stopping_ && visit(start + name);
  });
  if (absl::IsUnimplemented(status))  // The candidates found so far can still be deleted.
    return tell(absl::DataLossError(absl::StrCat("some deleted files remain stored, because ", status.message())));
  if (!status.ok()) tell(status);
}

void FileMover::collect(std::size_t node, ShardId shard, std::vector<std::string> starts) {
  const SweepListing listing{std::bind_front(&FileMover::list, this), std::move(starts)};
  std::vector<std::string> due = sweep_.pass(node, shard, listing);
  if (!goes_on()) return;
  if (direct_sweep_) std::ranges::copy(direct_sweep_->pass(node, shard, listing), std::back_inserter(due));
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
