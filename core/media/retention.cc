#include "core/media/retention.h"

#include "core/base/direct_object.h"
#include "core/base/keys.h"
#include "core/base/points.h"
#include "core/wire/row_checksums.h"

namespace chasqui::media {

namespace {

// Returns those of `unused` that `since` has listed for `kept`, and leaves only `unused` in it.
template <class Object>
std::vector<Object> overdue(MonoTime now, Duration kept, const std::set<Object>& unused,
                            std::map<Object, MonoTime>& since) {
  std::erase_if(since, [&](const auto& entry) { return !unused.contains(entry.first); });
  std::vector<Object> due;
  for (const Object& object : unused) {
    if (now - since.try_emplace(object, now).first->second >= kept) due.push_back(object);
  }
  return due;
}

}  // namespace

std::optional<Reference> Reference::of(const Row& row) {
  const std::optional<keys::Parsed> key = keys::parse(row.key);
  state::Blob blob;
  if (!key || !blob.ParseFromString(row.value)) return std::nullopt;
  return Reference{key->hash,         RaftIndex(blob.stored_index()),
                   blob.size_bytes(), blob.direct_id(),
                   blob.is_moved(),   key->conversation};
}

std::optional<state::Shard> scan_references(ShardId shard, const ReadRows& read,
                                            const std::function<void(const Reference&)>& visit) {
  const std::optional<RangeResult> head = read(RangeRead::row(keys::numbers(shard)));
  state::Shard numbers;
  if (!head || (!head->rows.empty() && !numbers.ParseFromString(head->rows[0].value))) return std::nullopt;

  state::Checksums found;
  RangeRead range{keys::blob_begin(shard), keys::blob_end(shard), 1'000};
  while (true) {
    const std::optional<RangeResult> page = read(range);
    if (!page) return std::nullopt;
    for (const Row& row : page->rows) {
      const std::optional<Reference> reference = Reference::of(row);
      if (!reference) return std::nullopt;
      wire::count_row(row.key, xxh3_64(row.value), 1, found);
      visit(*reference);
    }
    if (!page->more || page->rows.empty()) break;
    range.begin = page->rows.back().key + '\0';
  }
  // Until the shard has checksums, only the store's own error reporting protects the scan.
  if (numbers.checksums_generation() > 0 && found.blob_hash() != numbers.checksums().blob_hash()) return std::nullopt;
  return numbers;
}

FileSweep::Files FileSweep::pass(const ErasurePermit& permit, Files candidates, const std::vector<ShardId>& shards,
                                 std::span<const ReadRows> stores) {
  const Files previous = std::exchange(unreferenced_, {});
  if (!permit.are_replicas_current) return {};
  std::erase_if(candidates, [&](const auto& file) {
    const std::int64_t age_ms = permit.time.ms - file.second / 1'000'000;
    // A file dated far after a confirmed clock was written while the clock was wrong.
    return (permit.is_clock_confirmed ? std::abs(age_ms) : age_ms) < age_min_.ns / 1'000'000;
  });
  const auto keep = [&candidates](const Reference& reference) {
    if (reference.direct_id.empty()) candidates.erase(reference.hash);
  };
  for (const ReadRows& read : stores) {
    for (const ShardId shard : shards) {
      if (!candidates.empty() && !scan_references(shard, read, keep)) return {};
    }
  }
  unreferenced_ = candidates;
  std::erase_if(candidates, [&](const auto& file) {
    const auto before = previous.find(file.first);
    return before == previous.end() || before->second != file.second;
  });
  return candidates;
}

std::vector<ObjectCollector::Object> ObjectCollector::pass(MonoTime now, ShardId shard, std::set<Object> candidates,
                                                           const ReadRows& read) {
  const auto keep = [&candidates](const Reference& reference) {
    const RaftIndex last = reference.stored ? reference.stored : RaftIndex(UINT64_MAX);
    candidates.erase(candidates.lower_bound({reference.hash, reference.stored}),
                     candidates.upper_bound({reference.hash, last}));
  };
  const auto numbers = candidates.empty() ? std::nullopt : scan_references(shard, read, keep);
  std::erase_if(candidates,
                [&](const Object& object) { return !numbers || RaftIndex(numbers->applied_index()) < object.second; });
  return overdue(now, kept_, candidates, unreferenced_since_[shard]);
}

std::vector<DirectCollector::Object> DirectCollector::pass(MonoTime now, ShardId shard, std::set<Object> candidates,
                                                           const ReadRows& read) {
  const auto keep = [&candidates](const Reference& row) { candidates.erase({row.hash, row.direct_id}); };
  const auto numbers = candidates.empty() ? std::nullopt : scan_references(shard, read, keep);
  std::erase_if(candidates, [&](const Object& object) {
    return !numbers || (!is_past_direct_deadline(object.second, numbers->log_time_ms(), numbers->time_corrected_ms()) &&
                        !CHASQUI_CANARY("direct_object_collected_early"));
  });
  return overdue(now, kept_, candidates, unreferenced_since_[shard]);
}

}  // namespace chasqui::media
