#include "core/identity/bucket_claim.h"

#include <algorithm>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/base/check.h"

namespace chasqui::identity {
namespace {

struct LeaseName {
  std::uint64_t term = 0;
  std::uint64_t seat = 0;
  std::int64_t time_ms = 0;
  std::uint32_t length_ms = 0;

  [[nodiscard]] std::string text() const { return absl::StrCat(term, "-", seat, "-", time_ms, "-", length_ms); }
};

constexpr std::int64_t renewals_per_name = 500;

// The time and the length are those of the last renewal.
std::vector<LeaseName> parse_leases(const BucketClaim::Found& found) {
  std::vector<LeaseName> leases;
  for (const std::string& name : found.leases) {
    const std::vector<std::string> parts = absl::StrSplit(name, '-');
    LeaseName lease;
    if (parts.size() == 4 && absl::SimpleAtoi(parts[0], &lease.term) && absl::SimpleAtoi(parts[1], &lease.seat) &&
        absl::SimpleAtoi(parts[2], &lease.time_ms) && absl::SimpleAtoi(parts[3], &lease.length_ms)) {
      const auto content = found.renewals.find(name);
      const std::string renewal = content == found.renewals.end() ? "" : content->second;
      const std::vector<std::string> last = absl::StrSplit(renewal, '-');
      LeaseName renewed = lease;
      const bool is_renewed = last.size() == 2 && absl::SimpleAtoi(last[0], &renewed.time_ms) &&
                              absl::SimpleAtoi(last[1], &renewed.length_ms);
      leases.push_back(is_renewed ? renewed : lease);
    }
  }
  std::ranges::stable_sort(leases, {}, &LeaseName::time_ms);
  return leases;
}

}  // namespace

BucketClaim::Decision BucketClaim::refuse(const std::string& cause, bool can_take_over) const {
  return {absl::FailedPreconditionError(absl::StrCat(
      "this node writes and deletes nothing in ", settings_.url, ", because ", cause,
      ". Set another media.object_store or media.object_store_prefix",
      can_take_over ? absl::StrCat(", or stop the other one permanently and delete the object ", bucket_claim_name)
                    : ""))};
}

BucketClaim::Decision BucketClaim::decide(Now now, const Identity& own, const Found& found, std::uint64_t random) {
  const Storage storage{found.claim, found.is_empty, record_.owned() == settings_.url};
  if (const absl::Status status = check_storage(own, storage); !status.ok())
    return refuse(std::string(status.message()), storage.was_owned || own.predates_claims());
  const std::uint64_t token = found.claim ? found.claim->token() : 0;
  if (record_.lost_claim() != 0 && record_.lost_claim() != token) {  // The operator has deleted that claim.
    record_.clear_lost_claim();
    watch_ = {};
  }

  const std::vector<LeaseName> leases = parse_leases(found);
  const auto own_lease = std::ranges::find(leases, settings_.seat.current, &LeaseName::seat);
  if (!term_ && own_lease != leases.end()) term_ = own_lease->term;
  std::optional<Lease> foreign;
  std::uint64_t next_term = 0;
  for (const LeaseName& lease : leases) {
    next_term = std::max(next_term, lease.term + 1);
    if (settings_.seat.is_foreign(lease.seat, lease.time_ms, written_ms_) &&
        (!term_ || std::pair(lease.term, lease.seat) <= std::pair(*term_, settings_.seat.current)))
      foreign = Lease{lease.time_ms, milliseconds(lease.length_ms)};
  }
  const Presence presence = record_.lost_claim() != 0 ? Presence::Duplicate : watch_.observe(now, foreign);
  if (presence == Presence::Duplicate) {
    record_.set_lost_claim(token);
    return refuse("another server with a copy of this data directory uses it", true);
  }
  if (presence == Presence::Unknown) {
    return {absl::UnavailableError(absl::StrCat("this node waits up to a minute before it writes to ", settings_.url,
                                                ", in case it still runs on another machine or data directory"))};
  }

  if (!term_) term_ = next_term;
  written_ms_ = std::max(written_ms_, now.wall.ms);
  for (const LeaseName& lease : leases) {  // The clock may have been set back since an earlier run wrote these.
    if (lease.seat == settings_.seat.current) written_ms_ = std::max(written_ms_, lease.time_ms);
  }
  const std::int64_t length_ms = lease_length(settings_.period).ns / 1'000'000;
  const std::int64_t reused_ms = renewals_per_name * settings_.period.ns / 1'000'000;
  if (name_.empty() || renewals_ == renewals_per_name || now.wall.ms < named_ms_ ||
      now.wall.ms > named_ms_ + reused_ms) {
    name_ = LeaseName{*term_, settings_.seat.current, now.wall.ms, static_cast<std::uint32_t>(reused_ms + length_ms)}
                .text();
    named_ms_ = now.wall.ms;
    renewals_ = 0;
  }
  ++renewals_;
  Decision decision{absl::OkStatus(), next_claim(own, storage, random), name_, found.leases,
                    absl::StrCat(now.wall.ms, "-", length_ms)};
  std::erase(decision.removed_leases, decision.lease);
  if (decision.claim || own_lease == leases.end()) {
    decision.permit = absl::AbortedError("the object store does not show this node's claim yet");
  } else {
    record_.set_owned(settings_.url);
  }
  CHASQUI_ASSERT(record_.lost_claim() == 0, "a known copy writes nothing");
  return decision;
}

}  // namespace chasqui::identity
