#include "runtime/media/owned_store.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/digest.h"
#include "net/clock.h"
#include "net/peer/checked_message.h"
#include "runtime/base/status_macros.h"
#include "runtime/media/s3/object_listing.h"
#include "storage/format.h"

namespace chasqui {

OwnedStore::OwnedStore(std::unique_ptr<ObjectStore> store, OwnIdentity& own, Options options)
    : store_(std::move(store)),
      own_(own),
      options_(std::move(options)),
      leases_folder_(absl::StrCat(options_.folder, identity::owner_folder, options_.process.value(), "/")),
      claim_({absl::StrCat(options_.bucket_url, "/", options_.folder), own.seat(), options_.period}, own.bucket()),
      thread_([this] { run(); }) {}

OwnedStore::~OwnedStore() {
  OwnedStore::stop();
  thread_.join();
}

void OwnedStore::stop() {
  store_->stop();
  const std::lock_guard lock(mutex_);
  is_stopping_ = true;
  wake_.notify_all();
}

absl::StatusOr<identity::BucketClaim::Found> OwnedStore::find() {
  identity::BucketClaim::Found found;
  const auto bytes = store_->get_all(options_.folder + identity::bucket_claim_name, 1 << 16);
  if (!absl::IsNotFound(bytes.status()) && !absl::IsDataLoss(bytes.status())) CHASQUI_TRY(bytes.status());
  if (identity::Claim claim; bytes.ok() && parse_with_checksum(*bytes, claim))
    found.claim = identity::parse_claim(claim.SerializeAsString());
  if (!found.claim) {
    found.is_empty = true;
    CHASQUI_TRY(list_objects(*store_, options_.folder, [&](const std::string& first, auto) {
      found.is_empty = first.starts_with(identity::owner_folder);  // The names of attachments sort before owner/.
      return false;
    }));
  }
  constexpr std::size_t leases_max = 1'000;
  CHASQUI_TRY(
      list_objects(*store_, leases_folder_, [&](const std::string& name, std::optional<std::uint64_t> size_bytes) {
        found.leases.push_back(name);
        if (size_bytes != 1U) found.renewals[name];  // A lease of an earlier version has one byte.
        return found.leases.size() < leases_max;
      }));
  for (auto& [name, renewal] : found.renewals) {
    const absl::StatusOr<std::string> content = store_->get_all(leases_folder_ + name, 64);
    if (!absl::IsNotFound(content.status()) && !absl::IsDataLoss(content.status())) CHASQUI_TRY(content.status());
    renewal = content.value_or("");
  }
  return found;
}

absl::StatusOr<identity::BucketClaim::Decision> OwnedStore::check(const identity::Identity& own) {
  CHASQUI_ASSIGN(found, find());
  identity::BucketClaim::Decision decision = claim_.decide(now(), own, found, xxh3_64(storage::random_store_id()));
  // Moving files to the store is how a full disk gets room again, so the next check just repeats a failed write.
  own_.set_bucket(claim_.record()).IgnoreError();
  if (decision.claim)
    CHASQUI_TRY(store_->put(options_.folder + identity::bucket_claim_name, object_of(with_checksum(*decision.claim))));
  if (!decision.lease.empty()) {
    const absl::Status renewed = store_->put(leases_folder_ + decision.lease, object_of(decision.renewal));
    if (!renewed.ok() && !absl::IsUnavailable(renewed)) claim_.lease_write_failed();
    CHASQUI_TRY(renewed);
  }
  for (const std::string& name : decision.removed_leases) {
    if (!store_->remove(leases_folder_ + name).ok()) break;  // The next check finds it again.
  }
  return decision;
}

void OwnedStore::run() {
  constexpr Duration first_retry = milliseconds(50);
  Duration retry = first_retry;
  for (;;) {
    const MonoTime began = mono_now();
    const std::optional<identity::Identity> own = own_.for_storage();
    const absl::StatusOr<identity::BucketClaim::Decision> decision =
        own ? check(*own) : absl::AbortedError("this node has not been admitted to its cluster yet");
    const absl::Status verdict = decision.ok() ? decision->permit : decision.status();
    const bool is_refused = decision.ok() && absl::IsFailedPrecondition(verdict);

    std::unique_lock lock(mutex_);
    if (!permit_.ok() || (decision.ok() && !absl::IsAborted(verdict))) permit_ = verdict;
    // Waiting for an earlier lease to expire is a pending check, and not a failure of the store.
    awaits_lease_ = decision.ok() && absl::IsUnavailable(verdict);
    if (verdict.ok()) renewed_ = began;
    wake_.notify_all();
    const Duration pause = verdict.ok() || is_refused ? options_.period : std::min(retry, options_.period);
    retry = verdict.ok() || !own ? first_retry : std::min(Duration{2 * retry.ns}, seconds(3));
    if (wake_.wait_for(lock, std::chrono::nanoseconds(pause.ns), [this] { return is_stopping_; })) return;
  }
}

absl::Status OwnedStore::write_permit() const {
  std::unique_lock lock(mutex_);
  wake_.wait_until(lock, awaited_until_, [this] { return is_stopping_ || !absl::IsAborted(permit_); });
  return awaits_lease_ ? absl::AbortedError(permit_.message()) : permit_;
}

absl::Status OwnedStore::check_write() const {
  const absl::Status permit = write_permit();
  return absl::IsAborted(permit) ? absl::UnavailableError(permit.message()) : permit;
}

absl::Status OwnedStore::put(const std::string& name, const ObjectBytes& bytes) {
  CHASQUI_TRY(check_write());
  return store_->put(name, bytes);
}

absl::Status OwnedStore::copy(const std::string& from, const std::string& to, std::uint64_t size_bytes) {
  CHASQUI_TRY(check_write());
  return store_->copy(from, to, size_bytes);
}

absl::Status OwnedStore::remove(const std::string& name) {
  CHASQUI_TRY(check_write());
  if (const std::lock_guard lock(mutex_); mono_now() - renewed_ > identity::lease_length(options_.period))
    return absl::UnavailableError("this node could not renew its lease in the object store, so it deletes nothing");
  return store_->remove(name);
}

}  // namespace chasqui
