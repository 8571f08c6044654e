// The part of Archives that performs an archiver's operations on the simulated disks and the destination.
#include <algorithm>

#include "absl/strings/str_cat.h"
#include "core/base/keys.h"
#include "sim/world/parts.h"

namespace chasqui::sim {
namespace {

constexpr std::uint32_t command_reader = UINT32_MAX;  // the other readers are processes
constexpr const char* bucket_error = "the bucket has failed";

}  // namespace

// No reader could tell a loss from the same false response in two consecutive passes, so the pass after a blink is
// spared.
bool Archives::blinks(std::uint32_t reader, const backup::Operation& operation) {
  int& passes = passes_until_blink_[reader];
  if (std::holds_alternative<backup::CheckHistory>(operation)) {
    passes = std::max(passes - 1, 0);
    return false;
  }
  const bool is_verifier = reader == command_reader || std::holds_alternative<backup::ReadObjects>(operation);
  if (!is_verifier || passes > 0 || !is_active(DestinationFault::Blinks) ||
      below(noise(Concern::Archives, 9, ++draws_), 16) != 0)
    return false;
  passes = 2;
  return true;
}

backup::Result Archives::perform_for_command(backup::Operation& operation) {
  if (is_active(DestinationFault::Fails) || is_active(DestinationFault::Hangs))
    return {absl::UnavailableError("the destination has failed")};
  if (is_active(DestinationFault::Unmounted) || blinks(command_reader, operation))
    return testing::MemoryDestination().perform(operation).value();
  world_.verifications.check_write(operation);
  return destination_.perform(operation).value();
}

void Archives::perform(std::uint32_t process, const std::shared_ptr<backup::Operation>& operation,
                       const Finish& finish) {
  if (const auto* read = std::get_if<backup::ReadLog>(operation.get())) return finish(read_log(*read));
  if (std::holds_alternative<backup::RememberHistory>(*operation)) {
    processes_.at(process).binding.set_history(backup::history_name(HistoryEpoch(1), "simulated"));
    return finish({});
  }
  if (std::holds_alternative<backup::ConfirmReplicas>(*operation)) {
    for (const auto& node : world_.nodes.of_process(process)) world_.nodes.feed(*node, ConfirmLeadership{});
    return later(process, draw_ms(1, 30), [=, this] { confirm_replicas(process, 5, finish); });
  }

  const auto retry = [=, this] { perform(process, operation, finish); };
  if (is_active(DestinationFault::Hangs)) return later(process, 500 * millisecond, retry);
  if (const auto* put = std::get_if<backup::PutSnapshot>(operation.get())) {
    // The runtime has the rows written immediately. Here that would be a write outside a step, so it waits for them.
    const VirtualNode& node = *world_.nodes[put->node.value() - 1];
    const std::vector<ReplicaPosition> replicas = node.node->replica_positions(node.now(now()));
    const auto replica = std::ranges::find(replicas, put->shard, &ReplicaPosition::shard);
    if (replica == replicas.end()) return finish({absl::DataLossError("the replica has left")});
    return wait_for_rows(process, *put, replica->applied, finish);
  }
  perform_with_faults(process, operation, finish);
}

void Archives::wait_for_rows(std::uint32_t process, const backup::PutSnapshot& put, RaftIndex index,
                             const Finish& finish) {
  const auto applied = world_.nodes[put.node.value() - 1]->applied();
  const auto stored = std::ranges::find(applied, put.shard, &StoreFlushed::Shard::shard);
  if (stored != applied.end() && stored->applied < index)
    return later(process, 100 * millisecond, [=, this] { wait_for_rows(process, put, index, finish); });
  perform_with_faults(process, std::make_shared<backup::Operation>(put), finish);
}

void Archives::perform_with_faults(std::uint32_t process, const std::shared_ptr<backup::Operation>& operation,
                                   const Finish& finish) {
  const absl::Status unavailable = absl::UnavailableError("the destination has failed");
  if (is_active(DestinationFault::Fails)) return finish({unavailable});
  const std::uint64_t flaw = is_active(DestinationFault::Flaky) ? below(noise(Concern::Archives, 4, ++draws_), 24) : 3;
  if (flaw == 0) return finish({unavailable});
  const bool is_write = std::holds_alternative<backup::PutBundle>(*operation) ||
                        (std::holds_alternative<backup::PutObject>(*operation) &&
                         std::get<backup::PutObject>(*operation).path.starts_with("archive/"));
  if (flaw == 1 && is_write) {  // it times out, and takes effect later
    later(process, draw_ms(100, 3'000), [this, operation] { (void)destination_.perform(*operation); });
    return finish({unavailable});
  }
  if (blinks(process, *operation)) return finish(testing::MemoryDestination().perform(*operation).value());
  if (!is_active(DestinationFault::Unmounted)) world_.verifications.check_write(*operation);
  backup::Result result =
      perform_on(is_active(DestinationFault::Unmounted) ? mount_point_ : destination_, process, *operation);
  // A node that has never used its destination cannot tell a bare mount point from a new one. The operator then starts
  // the archive in the real one, and what went to the mount point is lost.
  if (mount_point_.marker) {
    record_loss();
    for (const auto& [path, object] : mount_point_.objects) harm(path);
    destination_.marker = destination_.marker.value_or(backup::Layout::Segments);
  }
  if (flaw == 2) result = {unavailable};  // the response is lost
  later(process, draw_ms(1, 8), [finish, result = std::move(result)] { finish(result); });
}

void Archives::confirm_replicas(std::uint32_t process, int attempts_left, const Finish& finish) {
  // The runtime reads the positions on the node's thread, behind the input.
  const bool is_queued = std::ranges::any_of(world_.nodes.of_process(process), [](const auto& node) {
    return std::ranges::any_of(node->inbox,
                               [](const Input& input) { return std::holds_alternative<ConfirmLeadership>(input); });
  });
  std::vector<ReplicaPosition> replicas = positions(process);
  const auto is_unconfirmed = [](const ReplicaPosition& replica) { return replica.leads && !replica.confirmation; };
  if (is_queued || (attempts_left > 0 && std::ranges::any_of(replicas, is_unconfirmed)))
    return later(process, 100 * millisecond, [=, this] { confirm_replicas(process, attempts_left - 1, finish); });
  state::ClusterMap map;
  if (!map.ParseFromString(world_.stores.map_of(process))) map.Clear();
  const wire::Cells cells = wire::Cells(map, {plan_.shards}).founded();
  finish({.status = absl::OkStatus(), .replicas = std::move(replicas), .cells = cells.all()});
}

backup::Result Archives::read_log(const backup::ReadLog& read) const {
  backup::Result result{.status = absl::OkStatus(), .log_first = read.range.last + 1};
  const ReplicaImage* log = world_.nodes[read.node.value() - 1]->log.durable(read.shard);
  if (log == nullptr) return result;
  const std::uint64_t first = std::max(read.range.first, log->first_index.value());
  std::uint64_t bytes = 0;
  for (std::uint64_t index = first; index <= read.range.last && bytes < read.bytes_max; ++index) {
    if (index - log->first_index.value() >= log->entries.size()) break;
    const LogEntry& entry = result.entries.emplace_back(log->entries[index - log->first_index.value()]);
    bytes += 16 + (entry.payload ? entry.payload->size() : 0);
    result.log_first = first;
  }
  return result;
}

backup::Result Archives::perform_on(testing::MemoryDestination& target, std::uint32_t process,
                                    backup::Operation& operation) {
  if (const std::string write = tracing() ? testing::describe_write(operation) : ""; !write.empty())
    trace(absl::StrCat("the archiver of process ", process, " ", write));
  if (std::optional<backup::Result> result = target.perform(operation)) return *std::move(result);
  if (!target.marker) return {absl::UnavailableError("the history is gone")};
  backup::Result result;
  if (const auto* files = std::get_if<backup::PutFiles>(&operation)) {
    for (const backup::PutFiles::File& file : files->files) {
      const bool is_slow = below(noise(Concern::Archives, 5, ++draws_), 8) == 0 && !healed();
      result.files.push_back(is_slow ? backup::FileState::Pending : put_file(target, process, file));
      if (result.files.back() == backup::FileState::Unreadable) result.file_error = bucket_error;
    }
  } else if (const auto* snapshot = std::get_if<backup::PutSnapshot>(&operation)) {
    result = put_snapshot(target, *snapshot);
  } else {
    target.prune(std::get<backup::PruneBackups>(operation).oldest);
  }
  return result;
}

backup::FileState Archives::put_file(testing::MemoryDestination& target, std::uint32_t process,
                                     const backup::PutFiles::File& file) {
  if (is_active(DestinationFault::BucketFails)) return backup::FileState::Unreadable;
  const bool is_here = !file.ref.direct_id.empty() || world_.moves.has_object(file.ref.shard, file.ref.hash) ||
                       std::ranges::any_of(world_.nodes.of_process(process), [&](const auto& node) {
                         return node->blobs.contains(file.ref.hash) && !node->rotten_blobs.contains(file.ref.hash);
                       });
  if (!is_here && !file.gives_up) return backup::FileState::NotHere;
  if (is_here) target.put_file(file.ref);
  if (!is_here) target.put(testing::MemoryDestination::file_path(file.ref, "lost"), {}).IgnoreError();
  return backup::FileState::Stored;
}

backup::Result Archives::put_snapshot(testing::MemoryDestination& target, const backup::PutSnapshot& put) {
  const VirtualNode& node = *world_.nodes[put.node.value() - 1];
  const std::vector<Row> rows = verified_rows(node.store, put.shard);
  state::Shard numbers;
  if (rows.empty() || !numbers.ParseFromString(node.store.get(keys::numbers(put.shard)).value_or("")))
    return {absl::DataLossError("the replica is incomplete or damaged")};
  backup::format::Chunk chunk;
  for (const Row& row : rows) {
    chunk.add_keys(row.key);
    chunk.add_values(row.value);
    const auto file = backup::FileRef::of(row);
    if (!file || !target.read(backup::ReadFile{*file}).fault) continue;
    if (put_file(target, plan_.process_of(node.index), {*file, true}) == backup::FileState::Unreadable)
      return {.status = absl::UnavailableError(bucket_error), .file_error = bucket_error};
  }
  return {target.put_snapshot(put, numbers, absl::StrCat(++draws_), chunk)};
}

}  // namespace chasqui::sim
