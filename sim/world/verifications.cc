#include "sim/world/verifications.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "sim/world/parts.h"

namespace chasqui::sim {
namespace {

std::string describe_backup_part(std::uint64_t shard, const std::string& archive_path) {
  return absl::StrCat("shard ", shard, " in ", archive_path.empty() ? "the snapshot" : archive_path);
}

}  // namespace

std::uint64_t Verifications::draw(std::uint64_t count) {
  return below(noise(Concern::Archives, 8, ++draws_), count);
}

void Verifications::start() {
  if (!std::exchange(has_started_, true)) end_command();
}

void Verifications::end_command() {
  command_.reset();
  if (healed() && unsettled().empty()) {
    has_started_ = false;
    return;
  }
  world_.archives.schedule(static_cast<Time>(200 + draw(4'000)) * millisecond, [this] { run_command(); });
}

void Verifications::run_command() {
  testing::MemoryDestination& destination = world_.archives.destination();
  const backup::Inventory catalog = destination.survey({});
  const backup::Backup* newest = catalog.newest_complete();
  if (newest == nullptr) return end_command();
  command_ = std::make_unique<Command>(
      backup::Verifier::Options{{catalog.layout, &testing::MemoryDestination::file_name, 1 + draw(8)}, newest->id});
  command_->started_at = now();
  command_->faulty = faulty_parts(newest->id);
  for (const auto& [path, object] : destination.objects) {
    if (!object.is_damaged) command_->intact.insert(path);
  }
  command_->lane.start({}, command_->verifier.run());
  step();
}

void Verifications::step() {
  if (!healed() && draw(300) == 0) return end_command();  // it is killed
  backup::Operation operation = command_->lane.take_operation().value();
  command_->lane.resume({}, world_.archives.perform_for_command(operation));
  if (command_->lane.is_running())
    return world_.archives.schedule(static_cast<Time>(1 + draw(10)) * millisecond, [this] { step(); });
  const absl::Status outcome = command_->lane.take_outcome();
  const backup::Findings& found = command_->verifier.findings();
  if (tracing()) {
    trace(absl::StrCat("the verification of backup ", command_->backup_id, " ends: ", outcome.ToString(),
                       found.fatal.empty() ? "" : ", faulty: " + found.fatal.front().path));
  }
  if (outcome.ok() && found.recorded.ok() && world_.archives.last_loss() < command_->started_at) {
    check_verdict();
    const backup::Inventory catalog = world_.archives.destination().survey({});
    if (found.fatal.empty() && !catalog.backups.empty() && catalog.backups.back().id == command_->backup_id)
      intact_at_ = command_->started_at;
  }
  end_command();
}

std::set<std::string> Verifications::faulty_parts(std::uint64_t id) const {
  testing::MemoryDestination& destination = world_.archives.destination();
  const backup::Inventory inventory =
      destination.survey({.is_exhaustive = true, .oldest_backup = id, .ignores_recorded_damage = true});
  const auto has_faulty = [&](const std::vector<backup::FileRef>& files, std::uint64_t above) {
    return std::ranges::any_of(files, [&](const backup::FileRef& file) {
      return file.stored_index > above && destination.read(backup::ReadFile{file}).fault;
    });
  };
  std::set<std::string> parts;
  for (const ShardId shard : inventory.shard_ids()) {
    const backup::ShardInventory& archive = inventory.shards[shard.value()];
    if (archive.snapshots.empty() || archive.snapshots.front().backup != id) continue;
    const backup::Reading rows = destination.read(backup::ReadSnapshot{id, shard, true});
    if (!archive.snapshots.front().is_empty && (rows.fault || has_faulty(rows.files, 0)))
      parts.insert(describe_backup_part(shard.value(), ""));
    const std::uint64_t floor = archive.snapshots.front().watermark.index;
    for (const backup::Extent& extent : archive.extents) {
      if (extent.is_readable() && extent.last > floor &&
          (destination.fault_at(extent.path) || has_faulty(extent.files, floor)))
        parts.insert(describe_backup_part(shard.value(), extent.path));
    }
  }
  return parts;
}

// The nodes repair and prune meanwhile, so only what holds both at the start and at the end of the command counts.
void Verifications::check_verdict() const {
  testing::MemoryDestination& destination = world_.archives.destination();
  RecoveryChecked checked{.subject = absl::StrCat("the verification of backup ", command_->backup_id)};
  const auto expect_faulty = [&](const std::string& path) {
    if (command_->intact.contains(path) && destination.get(path).ok())
      checked.problem = "it condemns the intact object " + path;
  };
  for (const backup::Fault& fault : command_->verifier.findings().fatal) expect_faulty(fault.path);
  const backup::Inventory catalog = destination.survey({});
  std::set<std::string> recorded;
  for (const backup::format::Damage::Item& item : catalog.damage.items()) {
    if (item.backup() != 0 && item.backup() != command_->backup_id) continue;
    expect_faulty(item.path());
    recorded.insert(describe_backup_part(item.shard(), item.archive_path()));
  }
  for (const std::string& part : faulty_parts(command_->backup_id)) {
    if (command_->faulty.contains(part) && !recorded.contains(part))
      checked.problem = "it misses the damage of " + part;
  }
  see(std::move(checked));
}

void Verifications::check_write(const backup::Operation& operation) const {
  const auto* put = std::get_if<backup::PutObject>(&operation);
  backup::format::Damage record;
  if (put == nullptr || put->path != backup::damage_path || !record.ParseFromString(put->content)) return;
  RecoveryChecked checked{.subject = "the record of damage"};
  for (const backup::format::Damage::Item& item : record.items()) {
    if (!harmed_.contains(item.path()) && world_.archives.destination().get(item.path()).ok())
      checked.problem = "it names " + item.path() + ", which has always been intact";
  }
  see(std::move(checked));
}

std::string Verifications::unsettled() const {
  const Time loss = world_.archives.last_loss();
  return loss >= 0 && intact_at_ <= loss ? "no backup has been found intact since the destination's last loss" : "";
}

}  // namespace chasqui::sim
