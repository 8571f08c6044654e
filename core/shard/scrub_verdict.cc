#include "core/shard/scrub_verdict.h"

#include <algorithm>
#include <vector>

#include "core/base/check.h"
#include "core/base/digest.h"
#include "core/base/levels.h"
#include "core/shard/state_verifier.h"
#include "core/wire/row_checksums.h"

namespace chasqui::shard {
namespace {

bool same_state(const peer::ReplicaScan& a, const peer::ReplicaScan& b) {
  return !a.is_unreadable() && !b.is_unreadable() && wire::same_checksums(a.found(), b.found()) &&
         a.numbers().SerializeAsString() == b.numbers().SerializeAsString();
}

std::int64_t count_same(const VoterScans& scans, const peer::ReplicaScan& scan) {
  return std::ranges::count_if(scans,
                               [&](const auto& other) { return other.second && same_state(*other.second, scan); });
}

bool may_be_intact(const VoterScans& scans, const peer::ReplicaScan& scan) {
  if (!matches_checksums(scan)) return scans.size() >= 3 && count_same(scans, scan) == std::ssize(scans);
  if (scan.numbers().checksums_generation() > 0) return true;
  return std::ranges::none_of(scans, [&](const auto& voter) {
    const std::optional<peer::ReplicaScan>& other = voter.second;
    if (!other || other->is_unreadable()) return false;
    return other->found().rows() == scan.found().rows()
               ? other->gaps() < scan.gaps()
               : other->found().rows() > scan.found().rows() && other->gaps() <= scan.gaps();
  });
}

std::uint64_t fingerprint_of(const peer::ReplicaScan& scan) {
  return scan.is_unreadable() ? 0 : xxh3_64(scan.found().SerializeAsString());
}

}  // namespace

bool is_damaged_by(const log::ScrubResult& result, NodeId node, const peer::ReplicaScan& scan) {
  if (std::ranges::count(result.damaged(), node.value()) == 0) return false;
  return result.damaged_scans().empty() || !matches_checksums(scan) ||
         std::ranges::count(result.damaged_scans(), fingerprint_of(scan)) > 0;
}

log::ScrubResult scrub_verdict(const VoterScans& scans) {
  std::vector<const peer::ReplicaScan*> candidates;
  for (const auto& [node, scan] : scans) {
    if (scan && may_be_intact(scans, *scan)) candidates.push_back(&*scan);
  }
  const peer::ReplicaScan* agreed = nullptr;
  for (const peer::ReplicaScan* scan : candidates) {
    const std::int64_t same = count_same(scans, *scan);
    if (same == std::ssize(candidates) || 2 * same > std::ssize(scans)) agreed = scan;
  }

  log::ScrubResult result;
  for (const auto& [node, scan] : scans) {
    if (!scan || (agreed == nullptr && may_be_intact(scans, *scan))) {
      result.add_unverified(node.value());
    } else if (agreed != nullptr && same_state(*scan, *agreed)) {
      result.add_verified(node.value());
    } else {
      result.add_damaged(node.value());
      result.add_damaged_scans(fingerprint_of(*scan));
    }
  }
  CHASQUI_ASSERT(result.verified_size() + result.damaged_size() + result.unverified_size() == std::ssize(scans),
                 "each voter has one verdict");
  if (agreed == nullptr) return result;

  const state::Shard& numbers = agreed->numbers();
  const bool matches = matches_checksums(*agreed);
  result.set_gaps(std::max<std::uint64_t>(agreed->gaps(), matches ? 0 : 1));
  const bool needs_checksums =
      numbers.feature_level() >= levels::checksums && (numbers.checksums_generation() == 0 || !matches);
  if (needs_checksums && is_majority_of(result, result.verified_size())) {
    *result.mutable_correction() = agreed->found();
    wire::add_checksums(numbers.checksums(), -1, *result.mutable_correction());
    result.set_generation(numbers.checksums_generation());
  }
  return result;
}

}  // namespace chasqui::shard
