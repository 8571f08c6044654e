#include "sim/spec/backup/cluster.h"

#include "core/base/keys.h"
#include "core/base/levels.h"
#include "proto/log.pb.h"

namespace chasqui::sim::spec::archive {
namespace {

constexpr const char* bucket_error = "the bucket is down";

backup::Result read_log(const Log& log, std::uint64_t log_first, const backup::ReadLog& read) {
  backup::Result result;
  result.log_first = std::clamp(log_first, read.range.first, read.range.last + 1);
  for (std::uint64_t index = result.log_first;
       index <= read.range.last && result.entries.size() * entry_bytes < read.bytes_max; ++index) {
    const std::string& command = log.entries.at(index - 1).command;
    result.entries.push_back({RaftTerm(1), command.empty() ? EntryType::Barrier : EntryType::Command,
                              std::make_shared<std::string>(command)});
  }
  return result;
}

backup::FileState put_file(const ServerFaults& faults, std::uint64_t node, const backup::PutFiles::File& file,
                           MemoryDestination& target) {
  if (faults.is_bucket_down) return backup::FileState::Unreadable;
  const bool is_here = faults.lacks_files != node && faults.lacks_files != every_node;
  if (!is_here && !file.gives_up) return backup::FileState::NotHere;
  is_here ? target.put_file(file.ref) : target.put(MemoryDestination::file_path(file.ref, "lost"), {}).IgnoreError();
  return backup::FileState::Stored;
}

backup::Result put_snapshot(const Cluster& cluster, const backup::PutSnapshot& put, MemoryDestination& target) {
  if (cluster.faults.has_damaged_rows == put.node.value() && put.shard.value() == 0)
    return {absl::DataLossError("the replica is damaged")};
  const Log& log = cluster.logs.at(put.shard);
  backup::format::Chunk chunk;
  for (const backup::FileRef& file : log.files_of_snapshot(log.entries.size())) {
    state::Blob blob;
    blob.set_stored_index(file.stored_index);
    blob.set_size_bytes(file.size_bytes);
    chunk.add_keys(keys::blob(put.shard, file.hash, ConversationId::direct(UserId(1), UserId(2))));
    chunk.add_values(blob.SerializeAsString());
    const std::optional<backup::Fault> fault = target.read(backup::ReadFile{file}).fault;
    if (!fault) continue;
    // Like Writer::write_snapshot, it rewrites the whole file if any of its parts is named.
    const std::string stem = backup::file_stem(fault->path);
    const auto is_part = [&stem](const std::string& path) { return path.starts_with(stem); };
    if (!fault->is_missing && std::ranges::none_of(put.damaged_paths, is_part)) continue;
    if (put_file(cluster.faults, put.node.value(), {file, true}, target) == backup::FileState::Unreadable)
      return {.status = absl::UnavailableError(bucket_error), .file_error = bucket_error};
  }
  state::Shard numbers;
  numbers.set_applied_index(log.entries.size());
  numbers.set_log_time_ms(log.time_at(log.entries.size()));
  numbers.set_feature_level(cluster.level);
  return {target.put_snapshot(put, numbers, absl::StrCat(cluster.now.wall.ms), chunk, snapshot_bytes)};
}

}  // namespace

std::int64_t Log::time_at(std::uint64_t index) const {
  while (index > 0 && entries.at(index - 1).command.empty()) --index;
  return index == 0 ? 0 : entries[index - 1].time_ms;
}

std::vector<backup::FileRef> Log::files_in(std::uint64_t first, std::uint64_t last) const {
  std::vector<backup::FileRef> files;
  for (std::uint64_t index = first; index <= last; ++index) {
    if (const auto& file = entries.at(index - 1).file) files.push_back(*file);
  }
  return files;
}

std::vector<backup::FileRef> Log::files_of_snapshot(std::uint64_t index) const {
  constexpr std::uint64_t lifetime = 30;
  return files_in(std::max(index, lifetime) - lifetime + 1, index);
}

Cluster::Cluster(Dice& dice) {
  const auto intervals = [&dice](std::uint64_t least, std::uint64_t most) {
    return milliseconds(static_cast<std::int64_t>(dice.log_roll(least, most)) * interval_ms);
  };
  settings.cluster = "specified";
  settings.shards = {static_cast<std::uint32_t>(dice.roll(1, 4))};
  settings.seat.current = 1;
  settings.file_name = &MemoryDestination::file_name;
  settings.archive_interval = milliseconds(interval_ms);
  settings.snapshot_interval = intervals(20, 120);
  settings.verify_interval = intervals(8, 30);
  settings.keep_ms = intervals(5, 100).ns / 1'000'000;
  settings.bundle_bytes = dice.log_roll(entry_bytes, 100 * entry_bytes);
  settings.page_bytes = dice.log_roll(100, 10'000);
  settings.head_writes_max = dice.log_roll(16, 512);
  settings.retained_intervals_max = dice.roll(8, 20);
  settings.retained_bytes_max = dice.log_roll(20, 400) * entry_bytes;
  identity.set_id(std::string(identity::id_bytes, 'a'));
  level = dice.chance(400'000) ? levels::archive_bundles - 1 : levels::newest;
  cells = wire::Cells(settings.shards);
  for (std::uint64_t node = 1, count = dice.roll(1, 3); node <= count; ++node) processes.push_back({node});
  for (const ShardId shard : cells.shards()) elect(shard, dice.roll(1, processes.size()));
}

void Cluster::start(Process& process) {
  process.binding = backup::bind_destination(process.binding, "memory", false);
  settings.node = process.node;
  settings.expected_history = process.binding->history();
  settings.is_destination_changed = process.binding->is_changed();
  ++settings.nonce;
  process.archiver = std::make_shared<backup::Archiver>(settings);
}

void Cluster::add_cell() {
  state::Cell cell;
  cell.set_number(static_cast<std::uint32_t>(cells.all().size()));
  cell.set_shards(1);
  cell.set_founded_ms(now.wall.ms);
  cells.put(cell);
  elect(cells.shards().back(), 1);
}

void Cluster::elect(ShardId shard, std::uint64_t leader) {
  Log& log = logs[shard];
  if (std::exchange(log.leader, leader) != leader && leader != 0) log.entries.push_back({now.wall.ms + 1, "", {}});
}

void Cluster::pass_time(Dice& dice, std::int64_t duration_ms, std::uint64_t entries_max) {
  const auto count = static_cast<std::int64_t>(dice.roll(0, entries_max));
  for (std::int64_t i = 1; i <= count; ++i) {
    auto& [shard, log] = any_of(dice, logs);
    if (log.leader == 0) continue;
    Entry& entry = log.entries.emplace_back();
    entry.time_ms = now.wall.ms + i * duration_ms / (count + 1);
    log::Entry logged;
    logged.set_log_time_ms(entry.time_ms);
    if (dice.chance(120'000)) {
      const std::string hash = absl::StrCat(absl::Dec(entry.time_ms, absl::kZeroPad20), std::string(12, '#'));
      entry.file = {shard, log.entries.size(), hash, dice.chance(100'000) ? backup::file_part_bytes + 1 : 1};
      log::StoreBlob& blob = *logged.add_commands()->mutable_store_blob();
      blob.set_hash(hash);
      blob.set_size_bytes(entry.file->size_bytes);
    }
    entry.command = logged.SerializeAsString();
  }
  now = {now.mono + milliseconds(duration_ms), {now.wall.ms + duration_ms}};
}

backup::RoundRequest Cluster::request_of(const Process& process) const {
  backup::RoundRequest request{{}, {}, now.wall, faults.is_disk_low, {}, false, identity};
  for (const Process& member : processes) request.members.insert(member.node);
  for (const auto& [shard, log] : logs) {
    const RaftIndex last(log.entries.size());
    ReplicaPosition& replica = request.replicas.emplace_back();
    replica.node = NodeId(process.node);
    replica.shard = shard;
    replica.applied = replica.committed = last;
    replica.applied_bytes = last.value() * entry_bytes;
    replica.log_time = {log.time_at(last.value())};
    replica.epoch = HistoryEpoch(1);
    replica.level = level;
    replica.leads = log.leader == process.node;
    replica.hears_leader = log.leader != 0;
    if (replica.leads) replica.confirmation = Confirmation{last, now.wall};
  }
  return request;
}

backup::Result Cluster::perform(Process& process, backup::Operation& operation, MemoryDestination& target) {
  if (std::optional<backup::Result> done = target.perform(operation)) return *std::move(done);
  if (const auto* read = std::get_if<backup::ReadLog>(&operation))
    return read_log(logs.at(read->shard), process.log_first[read->shard], *read);
  if (const auto* snapshot = std::get_if<backup::PutSnapshot>(&operation))
    return put_snapshot(*this, *snapshot, target);
  backup::Result result;
  if (std::holds_alternative<backup::RememberHistory>(operation)) {
    process.binding->set_history("1-" + absl::BytesToHexString(settings.cluster));
  } else if (std::holds_alternative<backup::ConfirmReplicas>(operation)) {
    result.replicas = request_of(process).replicas;
    result.cells = cells.all();
  } else if (const auto* put = std::get_if<backup::PutFiles>(&operation)) {
    for (const backup::PutFiles::File& file : put->files)
      result.files.push_back(put_file(faults, process.node, file, target));
    if (faults.is_bucket_down) result.file_error = bucket_error;
  } else {
    target.prune(std::get<backup::PruneBackups>(operation).oldest);
  }
  return result;
}

void Cluster::run_archive_round(Process& process, const backup::RoundRequest& request) {
  process.archiver->request_round(now, request);
  while (std::optional<backup::Operation> operation = process.archiver->take_operation(backup::LaneId::Archive))
    process.archiver->finish(now, backup::LaneId::Archive, perform(process, *operation, destination));
}

}  // namespace chasqui::sim::spec::archive
