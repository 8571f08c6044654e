#include "sim/world/hardware.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/keys.h"
#include "proto/state.pb.h"
#include "sim/world/parts.h"

namespace chasqui::sim {

void Hardware::slow_disk(VirtualNode& node, const Item& item) const {
  node.slow_until = std::max(node.slow_until, now() + item.length);
  node.slow_factor = std::max<std::uint64_t>(1, item.size);
  see(NodeHindered{node.index, item.length});
}

void Hardware::stick_disk(VirtualNode& node, const Item& item) const {
  node.stuck_until = std::max(node.stuck_until, now() + item.length);
  see(NodeHindered{node.index, item.length});
}

void Hardware::fill_disk(VirtualNode& node, const Item& item) {
  const Time until = now() + item.length;
  Time& ends = item.object == 2 ? node.behind_until : node.full_until;
  ends = std::max(ends, until);
  if (item.object != 2) see(DiskFilled{node.index, item.length});
  if (item.object == 2) see(StoreStalled{node.index, item.length});
  // Acks and marks are still taken, and use up what was kept back for them.
  if (item.object == 1) node.no_room_until = std::max(node.no_room_until, until);
  tell_pressure(node);
  push(until, EventKind::ItemEnds, 0, number_of(item));
}

void Hardware::fail_a_sync(VirtualNode& node, const Item& item) {
  node.sync_fails = true;
  node.sync_fails_down = item.length;
}

void Hardware::slow_cpu(VirtualNode& node, const Item& item) const {
  node.cpu_slow_until = std::max(node.cpu_slow_until, now() + item.length);
  node.cpu_factor = std::clamp<std::uint64_t>(item.size, 1, 1'000);
  see(NodeHindered{node.index, item.length});
}

void Hardware::degrade(const VirtualNode& node, const Item& item) const {
  const auto kind = static_cast<Slowness::Kind>(item.object % static_cast<std::uint32_t>(Slowness::Kind::Count));
  const Slowness slowness{kind, static_cast<Time>(std::clamp<std::uint64_t>(item.size, 1, 10'000)) * millisecond,
                          now() + item.length};
  for (const auto& each : world_.nodes.of_process(plan_.process_of(node.index))) {
    each->slowness = slowness;
    see(NodeHindered{each->index, item.length + 2 * slowness.delay});
  }
  see(NodeSlowed{node.index, slowness});
}

void Hardware::freeze_clock(VirtualNode& node, const Item& item) const {
  if (node.wall_frozen_until <= now()) node.wall_frozen_ms = node.now(now()).wall.ms;
  node.wall_frozen_until = std::max(node.wall_frozen_until, now() + item.length);
}

void Hardware::jump_clock(const VirtualNode& node, const Item& item) const {
  const auto jump = static_cast<std::int64_t>(item.size);
  if (!plan_.is_cluster() || !plan_.is_founder(2)) see(LoneClockJumped{node.index});
  for (const auto& each : world_.nodes) {
    if (plan_.process_of(each->index) != plan_.process_of(node.index)) continue;
    each->wall_offset_ms += item.object == 1 ? -jump : jump;
    if (jump > 3'600'000) see(RetentionLimited{true});
    if (item.object != 1) each->jumped_ahead_at = now();
  }
}

void Hardware::set_clocks() const {
  for (const auto& node : world_.nodes) node->set_clock_right(now());
}

void Hardware::damage(VirtualNode& node, const Item& item) {
  if (!node.up()) return;
  world_.processes.crash(node, item.length, false);
  if (node.log.tails().empty()) return;  // there is nothing yet that could go bad
  node.damaged = true;
}

void Hardware::wipe(VirtualNode& node, const Item& item) {
  if (!plan_.is_cluster() || !node.up()) return;
  world_.processes.crash(node, item.length, false);
  world_.stores.empty(node);
  push(now() + item.length + second, EventKind::ItemEnds, 0, number_of(item));
}

// No checksum tells. It is the row with the rolling hash that differs, so that nothing wrong is shown to anybody until
// the replicas compare (R4), and for good: no crash brings back what was there before.
void Hardware::rot(VirtualNode& node, const Item& item) {
  if (!plan_.is_cluster() || !node.up()) return;
  const ShardId shard(item.object % plan_.shards);
  world_.processes.crash(node, item.length, false);
  const auto row = node.store.get(keys::numbers(shard));
  state::Shard numbers;
  if (!row || !numbers.ParseFromString(*row)) return;
  node.store.flush(node.store.version());
  numbers.set_rolling_hash(~numbers.rolling_hash());
  WriteBatch batch;
  batch.put(keys::numbers(shard), numbers.SerializeAsString());
  node.store.write(batch);
  node.store.flush(node.store.version());
  see(StateRotted{node.index, shard});
}

void Hardware::begin_to_lie(VirtualNode& node, const Item& item) {
  if (!node.up() || node.image) return;
  node.image = VirtualNode::Image{node.log, node.guard, node.store.version()};
  push(now() + static_cast<Time>(item.size) * millisecond, EventKind::ItemEnds, 0, number_of(item));
}

// Power goes, and what the disk had only said to be synced is gone with it: of the log alone, or of all.
void Hardware::lose_syncs(VirtualNode& node, const Item& item) {
  if (!node.image) return;
  if (!node.up()) return node.image.reset();  // a process that dies takes nothing from the disk's cache
  const SimGuard::Tails had = node.log.tails();
  node.guard.pass(now());
  world_.processes.crash(node, item.length, true);
  VirtualNode::Image image = *std::exchange(node.image, std::nullopt);
  (void)image.log.crash(0);
  const SimGuard::Tails has = image.log.tails();
  for (const auto& [shard, tail] : had) {
    const auto it = has.find(shard);
    if (it != has.end() && it->second >= tail) continue;
    node.lost = absl::StrCat("shard ", shard, " had acknowledged up to ", tail.second, ", the log ends at ",
                             it == has.end() ? 0 : it->second.second);
  }
  node.log = std::move(image.log);
  if (item.object != 1) return;
  node.guard = std::move(image.guard);
  if (node.store.version() > image.version) node.store.rewind(image.version);
}

void Hardware::heal(VirtualNode& node) {
  for (Time* until : {&node.full_until, &node.behind_until, &node.no_room_until, &node.cpu_slow_until,
                      &node.slowness.until, &node.wall_frozen_until}) {
    *until = std::min(*until, now());
  }
  node.sync_fails = false;
  node.image.reset();  // a disk that lied and never lost its power has kept all in the end
  tell_pressure(node);
}

// As runtime/reactor/pressure.h would find the disk and the store.
void Hardware::tell_pressure(VirtualNode& node) {
  Pressure pressure;
  if (node.full_until > now()) pressure.disk = Pressure::Disk::NoWrites;
  pressure.store_behind = node.behind_until > now();
  if (!node.up() || (pressure.disk == node.told.disk && pressure.store_behind == node.told.store_behind)) return;
  node.told = pressure;
  world_.nodes.feed(node, pressure);
}

// What storage::Log::write does when it cannot: the process stops at once and repeats nothing.
bool Hardware::sync_stops(VirtualNode& node) {
  if (node.sync_finds_no_room) {
    // Looked at before anything was written. It exits with 75, and is started again until there is room.
    if (tracing()) trace(absl::StrCat("node ", node.index, " stops: no room for its log"));
    const std::uint64_t bits = noise(Concern::Disks, node.index, node.incarnation);
    const Time retry = static_cast<Time>(below(bits, 5'000)) * millisecond;
    world_.nodes.crashes(node, std::max<Time>(node.no_room_until - now(), 0) + retry, 0);
    world_.processes.crash(node, std::max<Time>(node.no_room_until - now(), 0) + retry, false);
    return true;
  }
  if (!std::exchange(node.sync_fails, false)) return false;
  // It exits with 74, and an operator looks at the disk. What the sync should have kept is there or not.
  if (tracing()) trace(absl::StrCat("node ", node.index, " stops: its sync failed"));
  world_.processes.crash(node, node.sync_fails_down, false);
  return true;
}

// Its peers refuse it until an operator has said that its store was lost. Where nobody can, it is as if it did not run.
// The canary lets it come back as who it was.
std::string Hardware::wiped(VirtualNode& node) const {
  if (!std::exchange(node.wiped, false)) return {};
  const bool comes_back = world_.stores.can_be_replaced() || options_.canary == "wiped_same_id";
  if (!comes_back) return "its store is new, and the others refuse it";
  if (!std::exchange(node.keeps_blobs, false)) {
    for (const std::string& hash : node.blobs) see(BlobMoved{node.index, hash, false});
    node.blobs.clear();
    node.moved_blobs.clear();
    node.rotten_blobs.clear();
  }
  node.saved_clock = {};
  node.has_lost_blobs = true;
  node.store_level = node.links_level = levels::first;
  node.former_log = std::move(node.log);
  node.log = SimLog();
  node.store.wipe();
  node.applied_up_to.clear();
  return {};
}

bool Hardware::may_start(VirtualNode& node) {
  if (node.refused || node.is_outside) return false;
  const std::string emptied = wiped(node);
  if (node.damaged && options_.lie == Lie::TailTruncated) {
    for (const auto& [shard, tail] : node.log.tails()) (void)node.log.forget_last_entry(ShardId(shard));
    node.damaged = false;
    node.lost = "the last entry of each log was dropped as if it were torn";
  }
  // Elsewhere the judges are to see what becomes of a world that lies: nobody looks at the disk.
  const bool looks = node.damaged || plan_.plan_class == PlanClass::Beyond;
  const std::string why = !emptied.empty() ? emptied : looks ? node.data_loss() : std::string();
  if (why.empty()) {
    see(NodeStarted{node.index, std::exchange(node.lost, {})});
    return true;
  }
  if (tracing())
    trace(absl::StrCat("node ", node.index, " does not start: ", emptied.empty() ? "DATA_LOSS, " : "", why));
  node.refused = true;
  NodeRefused refused{node.index, why, {}};
  for (const auto& device : world_.devices) {
    if (plan_.is_cluster()) break;  // they go to another node
    if (device->node == node.index) refused.devices.push_back(device->index);
  }
  see(std::move(refused));
  return false;
}

}  // namespace chasqui::sim
