#include "sim/world/retention.h"

#include "core/base/direct_object.h"
#include "core/base/keys.h"
#include "sim/world/parts.h"

namespace chasqui::sim {

Retention::Objects Retention::referenced(const VirtualNode& node, ShardId shard) {
  Objects objects;
  for (const Row& row :
       node.store.read({keys::blob_begin(shard), keys::blob_end(shard), UINT64_MAX, UINT64_MAX}).rows) {
    state::Blob blob;
    if (blob.ParseFromString(row.value) && blob.direct_id().empty())
      objects.emplace(keys::parse(row.key)->hash, RaftIndex(blob.stored_index()));
  }
  return objects;
}

void Retention::sweep(const VirtualNode& node) {
  if (!node.up()) return;
  const media::ReadRows read = [&](const RangeRead& range) {
    RangeResult rows = node.store.read(range);
    const bool is_readable = range.rows_max == 1 || world_.repairs.falsify(node, rows, node.store.all());
    return is_readable ? std::optional(std::move(rows)) : std::nullopt;
  };
  State& state = nodes_[node.index];
  media::FileSweep::Files files;
  for (const std::string& hash : node.blobs) files[hash] = wall_at_start_ms * 1'000'000;
  files = state.files.pass(node.node->watch(node.now(now())).permit, std::move(files),
                           world_.operators.cells().shards(), {&read, 1});

  for (const StoreFlushed::Shard& replica : node.applied()) {
    const Objects needed = referenced(node, replica.shard);
    for (const auto& [hash, stored] : needed)
      see(DecisionCompared{node.index, !files.contains(hash), "deletes a file that is referenced"});
    for (const auto& other : world_.nodes) bucket_[replica.shard].merge(referenced(*other, replica.shard));
    for (const auto& object : state.objects.pass(node.now(now()).mono, replica.shard, bucket_[replica.shard], read)) {
      see(DecisionCompared{node.index, !needed.contains(object) && object.second <= replica.applied,
                           "deletes an object that is or will be referenced"});
    }
    sweep_direct(node, replica.shard, read);
  }
}

// An object is safe to delete if no row names it, and if the shard would now refuse to record it.
void Retention::sweep_direct(const VirtualNode& node, ShardId shard, const media::ReadRows& read) {
  state::Shard numbers;
  if (!numbers.ParseFromString(node.store.get(keys::numbers(shard)).value_or(""))) return;
  const std::int64_t time_ms = numbers.log_time_ms() + numbers.time_corrected_ms();
  for (const auto& object : nodes_[node.index].direct.pass(node.now(now()).mono, shard, direct_of(node, shard), read)) {
    const auto names_it = [&](const auto& blob) { return blob.second.direct_id == object.second; };
    const bool is_unused = std::ranges::none_of(model().blobs(), names_it);
    see(DecisionCompared{node.index, is_unused && time_ms > direct_deadline_ms(object.second),
                         "deletes a direct object that is or can still be referenced"});
  }
}

void Retention::trim_logs(VirtualNode& node) {
  if (!node.up() || nodes_[node.index].trimming) return;
  see(OperatorStep{node.index, "trim_logs"});
  nodes_[node.index].trimming = node.applied();
  world_.nodes.feed(node, TrimLogs{});
}

void Retention::logs_trimmed(const VirtualNode& node, const LogsTrimmed& trimmed) {
  const auto applied = std::exchange(nodes_[node.index].trimming, std::nullopt);
  if (!applied || !trimmed.is_complete || options_.lie != Lie::None) return;
  if (world_.archives.takes_part(node)) return;  // the log keeps its last intervals for the archive
  for (const ReplicaImage& log : node.log.image()) {
    const auto before = std::ranges::find(*applied, log.shard, &StoreFlushed::Shard::shard);
    const bool may_be_another_replica = course_.shape().moved.contains(static_cast<std::uint32_t>(log.shard.value()));
    if (before == applied->end() || before->applied <= RaftIndex(1) || may_be_another_replica) continue;
    // What is retained for another replica is reported, and removed later.
    const bool is_retained =
        trimmed.has_retained && !log.retained.segments.empty() && log.first_index > log.retained.base;
    see(DecisionCompared{node.index, log.first_index > before->applied || is_retained,
                         "keeps applied entries in a trimmed log"});
  }
}

}  // namespace chasqui::sim
