#include "sim/world/archives.h"

#include <algorithm>

#include "core/base/digest.h"
#include "sim/world/parts.h"

namespace chasqui::sim {

Archives::Archives(Course& course, Parts& world) : Part(course, world) {
  const bool do_disks_lie = plan_.plan_class == PlanClass::Beyond || options_.lie != Lie::None;
  if (plan_.clusters() == 1 && !do_disks_lie) interval_ = static_cast<Time>(plan_.knobs.archive_ms) * millisecond;
}

bool Archives::takes_part(const VirtualNode& node) const {
  return is_on() && plan_.process_of(node.index) + 1 != plan_.knobs.unarchived;
}

void Archives::later(std::uint32_t process, Time delay, std::function<void()> step) {
  const std::uint64_t token = course_.next_token();
  steps_[token] = [this, process, life = processes_.at(process).life, step = std::move(step)] {
    if (processes_.at(process).life != life) return;
    if (world_.processes.is_frozen(process)) return later(process, 50 * millisecond, step);
    step();
  };
  push(now() + delay, EventKind::ArchiveStep, process, token);
}

void Archives::schedule(Time delay, std::function<void()> step) {
  const std::uint64_t token = course_.next_token();
  steps_[token] = std::move(step);
  push(now() + delay, EventKind::ArchiveStep, 0, token);
}

void Archives::step_due(std::uint64_t token) {
  steps_.extract(token).mapped()();
}

Time Archives::draw_ms(std::uint64_t least, std::uint64_t most) {
  return static_cast<Time>(log_uniform(noise(Concern::Archives, 1, ++draws_), least, most)) * millisecond;
}

Now Archives::clock_of(std::uint32_t process) const {
  const VirtualNode& node = *world_.nodes.of_process(process).front();
  world_.recovery_points.observe_clock(node);
  return node.now(now());
}

// Small sizes and short periods make pages, folders, snapshots, pruning and the limits of retention happen in a minute.
backup::Settings Archives::settings_of(std::uint32_t process) const {
  Dice dice(plan_.seed, Concern::Archives, 2);
  backup::Settings settings;
  settings.node = process + 1;
  settings.cluster = "simulated";
  settings.checks_at_start = true;
  settings.shards = {plan_.shards};
  settings.nonce = processes_.at(process).life;
  settings.seat.current = xxh3_64(world_.stores.store_of(world_.nodes.of_process(process).front()->index));
  settings.archive_interval = {interval_};
  settings.snapshot_interval = seconds(static_cast<std::int64_t>(dice.log_roll(10, 200)));
  settings.verify_interval = seconds(5);
  settings.keep_ms = dice.chance(300'000) ? 10'000 : 86'400'000;
  settings.expected_history = processes_.at(process).binding.history();
  settings.bundle_bytes = dice.log_roll(2'000, 1'000'000);
  settings.page_bytes = dice.log_roll(100, 10'000);
  const bool has_outages = std::ranges::count(plan_.items, ItemKind::Destination, &Item::kind) > 0;
  if (has_outages && dice.chance(500'000)) settings.retained_intervals_max = 8;
  settings.head_writes_max = dice.log_roll(4, 200);
  settings.file_name = &testing::MemoryDestination::file_name;
  return settings;
}

void Archives::started(const VirtualNode& node) {
  const std::uint32_t number = plan_.process_of(node.index);
  if (!takes_part(node) || !world_.processes.is_up(number)) return;
  Process& process = processes_[number];
  ++process.life;
  process.archiver = std::make_unique<backup::Archiver>(settings_of(number));
  process.floors = process.archiver->log_floors();
  later(number, second, [this, number] { request_round(number, true); });
  later(number, 0, [this, number] { check_data(number); });
}

void Archives::check_data(std::uint32_t number) {
  backup::Archiver& archiver = *processes_.at(number).archiver;
  if (archiver.progress().data == DataState::Trusted) return;
  later(number, 200 * millisecond, [this, number] { check_data(number); });
  backup::RoundRequest request;
  request.replicas = positions(number);
  request.identity = world_.identities.for_storage(number);
  request.has_all_leaders =
      std::ranges::all_of(world_.nodes.of_process(number), [](const auto& node) { return node->node->ready(); });
  archiver.check_data(clock_of(number), std::move(request));
  follow_archiver(number);
}

void Archives::crashed(const VirtualNode& node) {
  const auto found = processes_.find(plan_.process_of(node.index));
  if (found != processes_.end()) found->second = {nullptr, found->second.life + 1, found->second.binding, {}, {}, {}};
}

void Archives::wanted(const VirtualNode& node, ShardId shard) {
  const std::uint32_t number = plan_.process_of(node.index);
  const auto found = processes_.find(number);
  if (found == processes_.end() || !found->second.archiver) return;
  if (found->second.wanted.empty()) later(number, second, [this, number] { request_round(number, false); });
  found->second.wanted.insert(shard);
}

void Archives::retain(const VirtualNode& node, LogAppend& append) const {
  if (!takes_part(node) || append.shard.value() == plan_.shards) return;
  const auto found = processes_.find(plan_.process_of(node.index));
  const bool has_floors =
      found != processes_.end() && found->second.archiver && found->second.floors.contains(append.shard);
  append.drop_below = std::min(append.drop_below, has_floors ? found->second.floors.at(append.shard) : RaftIndex());
}

std::vector<ReplicaPosition> Archives::positions(std::uint32_t process) const {
  std::vector<ReplicaPosition> replicas;
  for (const auto& node : world_.nodes.of_process(process))
    std::ranges::move(node->node->replica_positions(node->now(now())), std::back_inserter(replicas));
  return replicas;
}

void Archives::request_round(std::uint32_t number, bool repeats) {
  Process& process = processes_.at(number);
  if (repeats) later(number, interval_, [this, number] { request_round(number, true); });
  if (!repeats && process.wanted.empty()) return;
  const VirtualNode& first = *world_.nodes.of_process(number).front();
  backup::RoundRequest request;
  request.replicas = positions(number);
  for (std::uint32_t member = 0; member <= plan_.process_of(plan_.nodes - 1); ++member) {
    if (plan_.is_founder(member)) request.members.insert(member + 1);
  }
  request.confirmed_time = first.node->watch(clock_of(number)).permit.time;
  request.is_disk_low = first.told.disk != Pressure::Disk::Ok;
  request.urgent = std::exchange(process.wanted, {});
  // The founders may all be gone before one has reached the destination, and no operator starts the archive here.
  request.is_newcomer = !plan_.is_founder(number) && destination_.marker.has_value();
  request.identity = world_.identities.for_storage(number);
  if (chance_ppm(noise(Concern::Archives, 90, static_cast<std::uint64_t>(now())), 100'000))
    world_.identities.intrude(settings_of(number), request, clock_of(number));
  process.archiver->request_round(clock_of(number), std::move(request));
  follow_archiver(number);
}

void Archives::follow_archiver(std::uint32_t number) {
  Process& process = processes_.at(number);
  process.archiver->check_invariants();
  // No disk of these plans goes back in time together with a majority, so every hold would be a false alarm.
  if (process.archiver->report().hold) {
    see(DecisionCompared{world_.nodes.of_process(number).front()->index, false,
                         "is held, although it has the right data"});
  }
  process.floors = process.archiver->log_floors();
  for (const backup::LaneId lane : {backup::LaneId::Archive, backup::LaneId::Snapshots}) {
    std::optional<backup::Operation> taken = process.archiver->take_operation(lane);
    if (!taken) continue;
    const Finish finish = [this, number, lane](backup::Result result) {
      Process& own = processes_.at(number);
      if (!result.replicas.empty() && own.archiver->report().has_surveyed &&
          own.archiver->progress().data == DataState::Trusted)
        own.confirmed = result.replicas;
      own.archiver->finish(clock_of(number), lane, std::move(result));
      if (lane == backup::LaneId::Archive && !own.archiver->is_archiving()) {
        const std::vector<ReplicaPosition> confirmed = std::exchange(own.confirmed, {});
        if (is_active(DestinationFault::BucketFails) && own.archiver->report().archive_error.ok())
          world_.recovery_points.check_text(confirmed);
      }
      follow_archiver(number);
    };
    later(number, draw_ms(1, 8),
          [this, number, finish, operation = std::make_shared<backup::Operation>(*std::move(taken))] {
            perform(number, operation, finish);
          });
  }
  if (process.progress == process.archiver->progress()) return;
  process.progress = process.archiver->progress();
  for (const auto& node : world_.nodes.of_process(number)) world_.nodes.feed(*node, *process.progress);
}

void Archives::begin_fault(const Item& item) {
  if (!is_on()) return;
  has_had_fault_ = true;
  const auto fault = static_cast<DestinationFault>(item.object);
  world_.verifications.start();
  if (fault == DestinationFault::LosesObjects || fault == DestinationFault::DamagesObjects ||
      fault == DestinationFault::DamagesBriefly) {
    harm_objects(item);
  } else if (fault == DestinationFault::OlderCopy) {
    if (!destination_.list(backup::catalog_folder).empty()) older_copy_ = destination_;
    push(now() + item.length, EventKind::ItemEnds, 0, number_of(item));
  } else {
    if (fault == DestinationFault::LimitsVersions) destination_.head_versions_max = item.size + 4;
    faulty_until_[fault] = std::max(faulty_until_[fault], now() + item.length);
    push(now() + item.length, EventKind::ItemEnds, 0, number_of(item));
  }
}

void Archives::record_loss() {
  last_loss_ = now();
  world_.verifications.start();
}

void Archives::harm(const std::string& path) {
  record_loss();
  // Without the record of its loss, a file's first part counts as missing.
  world_.verifications.harmed(path.ends_with(".lost") ? path.substr(0, path.rfind('.')) + ".0" : path);
}

void Archives::harm_objects(const Item& item) {
  const auto fault = static_cast<DestinationFault>(item.object);
  std::vector<std::string> paths = destination_.list("");
  // The sampled restores rely on a survey, which does not look for attachments. They pause while anything is damaged.
  if (fault == DestinationFault::LosesObjects)
    std::erase_if(paths, [](const std::string& path) { return path.starts_with(backup::all_files_folder); });
  for (std::uint64_t left = paths.empty() ? 0 : item.size; left > 0; --left) {
    const auto object = destination_.objects.find(paths[below(noise(Concern::Archives, 3, ++draws_), paths.size())]);
    if (object == destination_.objects.end()) continue;
    if (tracing()) trace("the destination loses or damages " + object->first);
    harm(object->first);
    object->second.is_damaged = true;
    if (fault == DestinationFault::DamagesBriefly) briefly_damaged_.push_back(object->first);
    if (fault == DestinationFault::LosesObjects) destination_.objects.erase(object);
  }
  if (fault == DestinationFault::DamagesBriefly) push(now() + item.length, EventKind::ItemEnds, 0, number_of(item));
}

void Archives::end_fault(const Item& item) {
  if (!is_active(DestinationFault::Unmounted)) mount_point_ = {};
  if (static_cast<DestinationFault>(item.object) == DestinationFault::DamagesBriefly) {
    for (const std::string& path : std::exchange(briefly_damaged_, {})) {
      if (destination_.objects.contains(path)) destination_.objects.at(path).is_damaged = false;
    }
  }
  if (static_cast<DestinationFault>(item.object) != DestinationFault::OlderCopy || !older_copy_) return;
  for (const auto& [path, object] : destination_.objects) {
    if (!older_copy_->objects.contains(path)) harm(path);
  }
  older_copy_->head_versions_max = destination_.head_versions_max;
  destination_ = *std::exchange(older_copy_, std::nullopt);
  record_loss();
}

void Archives::heal() {
  faulty_until_.clear();
  destination_.head_versions_max = UINT64_MAX;
}

std::map<std::uint32_t, const backup::Report*> Archives::reports() const {
  std::map<std::uint32_t, const backup::Report*> reports;
  for (const auto& [number, process] : processes_) {
    if (process.archiver) reports[number] = &process.archiver->report();
  }
  return reports;
}

}  // namespace chasqui::sim
