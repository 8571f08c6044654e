#include "runtime/media/direct_objects.h"

#include <sodium.h>

#include <algorithm>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/base/direct_object.h"
#include "net/clock.h"
#include "net/transfer_time.h"
#include "runtime/base/status_macros.h"
#include "storage/partial_blob.h"

namespace chasqui {
namespace {

constexpr std::size_t verifier_threads = 8;
constexpr std::size_t verifications_queued_max = 1'000;
constexpr std::size_t waiting_requests_max = 8;
constexpr std::size_t remembered_max = 4'096;
constexpr Duration remembered_for = seconds(600);
constexpr std::int64_t recorded_within_ms = 3'600'000;
constexpr std::uint64_t verified_at_once = 4 << 20;

}  // namespace

DirectObjects::DirectObjects(ObjectFiles& objects, std::string begin, std::optional<ClientAccess> access)
    : objects_(objects),
      begin_(std::move(begin)),
      access_(std::move(access)),
      verifiers_(verifier_threads, verifications_queued_max) {}

std::string DirectObjects::folder_of(ShardId shard) const {
  return absl::StrCat(begin_, "direct/", shard.value(), "/");
}

std::string DirectObjects::name_of(const DirectFile& file) const {
  return absl::StrCat(folder_of(file.shard), absl::BytesToHexString(file.hash), "/", absl::BytesToHexString(file.id));
}

std::string DirectObjects::staging_name(ShardId shard, const std::string& upload) const {
  return absl::StrCat(folder_of(shard), "staging/", upload);
}

std::string DirectObjects::upload_url(ShardId shard, const std::string& upload, std::uint64_t size_bytes,
                                      const std::string& md5) {
  ++objects_.counts().upload_urls;
  return objects_.store().signed_url({staging_name(shard, upload), size_bytes, url_lasts_s, md5}, access_.value());
}

std::string DirectObjects::download_url(const DirectFile& file) {
  ++objects_.counts().download_urls;
  return objects_.store().signed_url({name_of(file), std::nullopt, url_lasts_s}, access_.value());
}

absl::StatusOr<std::shared_ptr<const storage::BlobReader>> DirectObjects::reader(const DirectFile& file) {
  const std::string name = name_of(file);
  CHASQUI_ASSIGN(text,
                 objects_.store().get_all(name + ".sums", storage::BlobSums::text_bytes(file.size_bytes) + 4'096));
  CHASQUI_ASSIGN(sums, storage::BlobSums::parse(text));
  if (sums.size_bytes != file.size_bytes) return absl::DataLossError(absl::StrCat("the object ", name, " is damaged"));
  return objects_.reader(file.hash, {std::move(sums), {name}});
}

absl::StatusOr<storage::BlobSums> DirectObjects::verify(const DirectFile& file) {
  absl::Status differs = absl::DataLossError("the uploaded bytes do not match their size and hash");
  const std::string name = name_of(file);
  CHASQUI_ASSIGN(seen, objects_.store().look(name));
  if (seen.size_bytes != file.size_bytes) return differs;
  storage::BlobDigest digest;
  while (digest.size_bytes < file.size_bytes) {
    const std::uint64_t bytes = std::min(verified_at_once, file.size_bytes - digest.size_bytes);
    CHASQUI_ASSIGN(piece, objects_.store().get(name, digest.size_bytes, bytes));
    digest.add(piece);
  }
  if (digest.hash() != file.hash) return differs;
  return digest.sums();
}

Duration DirectObjects::adoption_time(std::uint64_t size_bytes) {
  constexpr Duration queue_and_retries = seconds(600);
  return {queue_and_retries.ns + 2 * time_for_bytes(size_bytes).ns};  // It is copied, and then read.
}

// The copy is verified instead of the source, which its uploader can still overwrite.
absl::StatusOr<std::string> DirectObjects::copy_and_verify(const Adoption& adoption) {
  std::uint64_t random = 0;
  randombytes_buf(&random, sizeof random);
  DirectFile file = adoption.target;
  const std::int64_t deadline_ms = now().wall.ms + adoption_time(file.size_bytes).ns / 1'000'000 + recorded_within_ms;
  file.id = make_direct_id(add_time_correction(deadline_ms, adoption.time_corrected_ms), random);
  const std::string name = name_of(file);
  ObjectStore& store = objects_.store();
  CHASQUI_TRY(store.copy(adoption.source, name, file.size_bytes));
  const absl::StatusOr<storage::BlobSums> sums = verify(file);
  absl::Status status = sums.ok() ? store.put(name + ".sums", object_of(sums->text())) : sums.status();
  if (absl::IsNotFound(status))  // This is no evidence against the source.
    status = absl::UnavailableError("the object store confirmed a copy, but does not have it");
  // The collector removes what these leave behind.
  if (!status.ok()) store.remove(name).IgnoreError();
  if (adoption.is_staged && !absl::IsUnavailable(status)) store.remove(adoption.source).IgnoreError();
  if (!status.ok()) return status;
  ++objects_.counts().verified;
  return file.id;
}

void DirectObjects::forget_old() {
  while (!succeeded_.empty() &&
         (succeeded_.size() > remembered_max || succeeded_.front().first + remembered_for < mono_now())) {
    attempts_.erase(succeeded_.front().second);
    succeeded_.pop_front();
  }
}

bool DirectObjects::knows(const std::string& request) {
  const std::lock_guard lock(mutex_);
  forget_old();
  return attempts_.contains(request);
}

void DirectObjects::adopt(Adoption adoption, Adopted done) {
  const absl::Status busy = absl::UnavailableError("too many files are being verified");
  const std::string request = adoption.request;
  std::unique_lock lock(mutex_);
  forget_old();
  const auto [attempt, is_new] = attempts_.try_emplace(request);
  if (const std::string id = attempt->second.id; !id.empty()) {
    lock.unlock();
    return done(id);
  }
  // A client that repeats its request has abandoned the earlier ones, so the oldest gives way.
  std::vector<Adopted>& waiting = attempt->second.waiting;
  Adopted displaced;
  if (waiting.size() == waiting_requests_max) {
    displaced = std::move(waiting.front());
    waiting.erase(waiting.begin());
  }
  waiting.push_back(std::move(done));
  lock.unlock();
  if (displaced) displaced(busy);
  const auto run = [this, adoption = std::move(adoption)] { finish(adoption.request, copy_and_verify(adoption)); };
  if (is_new && !verifiers_.submit(run)) finish(request, busy);
}

void DirectObjects::finish(const std::string& request, const absl::StatusOr<std::string>& id) {
  std::vector<Adopted> waiting;
  {
    const std::lock_guard lock(mutex_);
    Attempt& attempt = attempts_.at(request);
    waiting.swap(attempt.waiting);
    if (id.ok()) {
      attempt.id = *id;
      succeeded_.emplace_back(mono_now(), request);
    } else {
      attempts_.erase(request);
    }
  }
  for (const Adopted& done : waiting) done(id);
}

}  // namespace chasqui
