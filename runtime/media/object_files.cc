#include "runtime/media/object_files.h"

#include <unistd.h>

#include <algorithm>
#include <cstring>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/base/text.h"
#include "net/clock.h"
#include "runtime/base/logging.h"
#include "runtime/base/status_macros.h"
#include "runtime/media/s3/object_listing.h"

namespace chasqui {
namespace {

constexpr std::size_t object_readers_max = 4;
constexpr std::size_t reads_waiting_max = 1'000;
constexpr std::size_t returns_waiting_max = 1'000;
constexpr std::size_t suspects_max = 100;  // The next audit finds the others.
constexpr std::uint64_t fetched_bytes = 1 << 20;
static_assert(fetched_bytes % storage::sum_block_bytes == 0, "a piece can be compared with its sums");
constexpr std::size_t fetched_kept = 32;
constexpr Duration told_each = seconds(10);  // so that who asks again and again does not fill the log

}  // namespace

ObjectFiles::ObjectFiles(std::unique_ptr<ObjectStore> store, const storage::BlobFiles& blobs, std::string folder,
                         std::string begin)
    : store_(std::move(store)),
      blobs_(blobs),
      folder_(std::move(folder)),
      begin_(std::move(begin)),
      readers_(object_readers_max, reads_waiting_max),
      returners_(1, returns_waiting_max) {}

void ObjectFiles::stop() {
  is_stopping_ = true;
  store_->stop();
  readers_.stop();
  returners_.stop();
}

std::shared_ptr<const storage::BlobReader> ObjectFiles::reader(const std::string& hash) {
  absl::StatusOr<storage::MovedBlob> moved = blobs_.moved(hash);
  return moved.ok() ? reader(hash, *std::move(moved)) : nullptr;
}

std::shared_ptr<const storage::BlobReader> ObjectFiles::reader(const std::string& hash, storage::MovedBlob moved) {
  const auto blob = std::make_shared<const storage::MovedBlob>(std::move(moved));
  const auto read = [this, hash, blob](std::uint64_t offset, std::size_t bytes, char* into) {
    const absl::StatusOr<Piece> found = piece(hash, *blob, offset / fetched_bytes);
    if (found.ok()) std::memcpy(into, (*found)->data() + offset % fetched_bytes, bytes);
    return found.status();
  };
  return std::make_shared<const storage::BlobReader>(read, absl::BytesToHexString(hash), blob->sums);
}

std::string ObjectFiles::folder_of(ShardId shard) const {
  return absl::StrCat(begin_, shard.value(), "/");
}

std::string ObjectFiles::name_of(ShardId shard, const std::string& hash, RaftIndex stored) const {
  return absl::StrCat(folder_of(shard), absl::BytesToHexString(hash), "/", stored.value());
}

absl::StatusOr<storage::BlobSums> ObjectFiles::read_sums(const std::string& name, std::uint64_t size_bytes) {
  CHASQUI_ASSIGN(text, store_->get(name, size_bytes, storage::BlobSums::text_bytes(size_bytes)));
  absl::StatusOr<storage::BlobSums> sums = storage::BlobSums::parse(text);
  if (sums.ok() && sums->size_bytes == size_bytes) return sums;
  return absl::DataLossError(absl::StrCat("the object ", name, " is damaged"));
}

absl::StatusOr<std::shared_ptr<const storage::BlobReader>> ObjectFiles::open(const MovedFile& file) {
  std::string name = name_of(file.shard, file.hash, file.stored);
  if (!file.stored) {
    const std::string folder = name.substr(0, name.rfind('/') + 1);
    name.clear();
    CHASQUI_TRY(list_objects(*store_, folder, [&](const std::string& found, auto) {
      name = folder + found;
      return false;
    }));
    if (name.empty()) return absl::NotFoundError("the object store has no copy of the file");
  }
  CHASQUI_ASSIGN(sums, read_sums(name, file.size_bytes));
  return reader(file.hash, {std::move(sums), {name}});
}

void ObjectFiles::suspect(const std::string& hash, const absl::Status& read) {
  if (!absl::IsNotFound(read) && !absl::IsDataLoss(read)) return;
  const std::lock_guard lock(mutex_);
  if (suspects_.size() < suspects_max) suspects_.insert(hash);
}

std::set<std::string> ObjectFiles::take_suspects() {
  const std::lock_guard lock(mutex_);
  return std::exchange(suspects_, {});
}

// Whoever comes first fetches it, the others wait for that.
absl::StatusOr<ObjectFiles::Piece> ObjectFiles::piece(const std::string& hash, const storage::MovedBlob& blob,
                                                      std::uint64_t number) {
  const Key key(hash, number);
  std::promise<absl::StatusOr<Piece>> promise;
  {
    std::unique_lock lock(mutex_);
    if (const auto known = pieces_.find(key); known != pieces_.end()) {
      recent_.splice(recent_.begin(), recent_, known->second.place);
      const auto piece = known->second.piece;
      lock.unlock();
      return piece.get();
    }
    recent_.push_front(key);
    pieces_.emplace(key, Kept{promise.get_future().share(), recent_.begin()});
    if (recent_.size() > fetched_kept) {
      pieces_.erase(recent_.back());
      recent_.pop_back();
    }
  }
  absl::StatusOr<Piece> fetched = fetch(hash, blob, number);
  if (absl::IsNotFound(fetched.status()) && refresh_ && refresh_(hash)) {
    if (const auto current = blobs_.moved(hash); current.ok())
      fetched = fetch(hash, {blob.sums, current->objects}, number);
  }
  if (!fetched.ok()) {
    suspect(hash, fetched.status());
    const std::lock_guard lock(mutex_);
    if (const auto known = pieces_.find(key); known != pieces_.end()) {
      recent_.erase(known->second.place);
      pieces_.erase(known);
    }
  }
  promise.set_value(fetched);
  return fetched;
}

absl::StatusOr<ObjectFiles::Piece> ObjectFiles::fetch(const std::string& hash, const storage::MovedBlob& blob,
                                                      std::uint64_t number) {
  const std::uint64_t offset = number * fetched_bytes;
  const std::uint64_t bytes = std::min(fetched_bytes, blob.sums.size_bytes - offset);
  absl::Status why = absl::NotFoundError("the object store has no copy of the file");
  for (const std::string& object : blob.objects) {
    absl::StatusOr<std::string> got = store_->get(object, offset, bytes);
    if (got.ok() && blob.sums.fit(offset, *got)) {
      ++counts_.fetched;
      return std::make_shared<const std::string>(*std::move(got));
    }
    why = got.ok() ? absl::DataLossError(absl::StrCat("the object ", object, " is damaged at offset ", offset))
                   : got.status();
    ++counts_.failures;
    if (absl::IsUnavailable(why) || absl::IsCancelled(why)) return why;  // and so it is with the others
  }
  if (const std::lock_guard lock(mutex_); told_at_ + told_each < mono_now()) {
    told_at_ = mono_now();
    logging::log(logging::Level::Error, "cannot read an intact copy of a file from the object store",
                 {{"file", absl::BytesToHexString(hash)}, {"reason", std_view(why.message())}});
  }
  return why;
}

void ObjectFiles::bring_back(const std::string& hash, std::function<void()> then, std::optional<MovedFile> source) {
  {
    const std::lock_guard lock(mutex_);
    if (!returning_.insert(hash).second) return;
  }
  const bool is_taken = returners_.submit([this, hash, then = std::move(then), source = std::move(source)] {
    const bool is_here = return_now(hash, source);
    {
      const std::lock_guard lock(mutex_);
      returning_.erase(hash);
    }
    if (is_here) then();
  });
  if (is_taken) return;
  const std::lock_guard lock(mutex_);
  returning_.erase(hash);
}

// Goes on where an earlier one was interrupted.
bool ObjectFiles::return_now(const std::string& hash, const std::optional<MovedFile>& source) {
  std::shared_ptr<const storage::BlobReader> from = reader(hash);
  if (!from && source && !blobs_.has(hash)) from = open(*source).value_or(nullptr);
  if (!from) return blobs_.has(hash);
  const auto part = storage::PartialBlob::open(absl::StrCat(folder_, "/", absl::BytesToHexString(hash), ".returned"));
  absl::Status status = part.status();
  while (status.ok() && !is_stopping_ && (*part)->size_bytes() < from->size_bytes()) {
    const absl::StatusOr<std::string> bytes = from->read((*part)->size_bytes(), fetched_bytes);
    status = bytes.ok() ? blobs_.room_for(bytes->size()) : bytes.status();
    if (status.ok()) status = (*part)->append(*bytes);
  }
  if (is_stopping_) return false;
  if (status.ok() && (*part)->hash() != hash) {
    ::unlink((*part)->path().c_str());
    status = absl::DataLossError("the downloaded data does not match the file's hash");
  }
  if (status.ok()) status = blobs_.keep(**part);
  if (status.ok()) ++counts_.returned;
  if (!status.ok()) {
    logging::log(logging::Level::Warn, "a file cannot be restored from the object store yet",
                 {{"file", absl::BytesToHexString(hash)}, {"reason", std_view(status.message())}});
  }
  return status.ok();
}

}  // namespace chasqui
