#include "sim/world/nodes.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "sim/trace/io_bytes.h"
#include "sim/trace/peer_text.h"
#include "sim/world/parts.h"

namespace chasqui::sim {
namespace {

constexpr std::uint64_t late_ticks_max = 10'000;

}  // namespace

Nodes::Nodes(Course& course, Parts& world) : Part(course, world) {
  const auto gone = std::make_shared<std::set<Tap::OfUser>>();
  for (std::uint32_t i = 0; i < plan_.nodes; ++i) {
    auto node = std::make_unique<VirtualNode>();
    node->index = i;
    if (const std::uint64_t most = plan_.knobs.drift_ppm; most > 0) {
      const std::uint64_t drift = below(noise(Concern::Disks, plan_.process_of(i), 0), 2 * most + 1);
      node->drift_ppm = static_cast<std::int64_t>(drift) - static_cast<std::int64_t>(most);
    }
    all_.push_back(std::move(node));
    if (plan_.is_cluster()) {
      taps_.emplace_back(i, false, gone);
    } else {
      taps_.emplace_back(i);
    }
  }
}

std::span<const std::unique_ptr<VirtualNode>> Nodes::of_process(std::uint32_t process) const {
  const std::size_t each = plan_.is_cluster() ? plan_.knobs.per_process : 1;
  return std::span(all_).subspan(process * each, std::min(each, all_.size() - process * each));
}

void Nodes::rises(VirtualNode& node) {
  if (plan_.is_scenario() && !healed() && now() < node.down_until)
    return push(node.down_until, EventKind::NodeRises, node.index, node.incarnation);
  if (!world_.hardware.may_start(node)) return;
  ++node.incarnation;
  node.is_stopping = false;
  node.is_powered_off = false;
  if (node.incarnation > 1) see(OperatorStep{node.index, "started"});
  Dice dice(plan_.seed, Concern::NodeSeed, (std::uint64_t{node.index} << 32) | node.incarnation);
  Seed seed{};
  for (std::size_t word = 0; word < 4; ++word) {
    const std::uint64_t bits = dice.bits();
    for (std::size_t i = 0; i < 8; ++i) seed[8 * word + i] = static_cast<std::uint8_t>(bits >> (8 * i));
  }
  // CLOCK_BOOTTIME begins anew with the machine, and anywhere.
  node.mono_offset = static_cast<Time>(dice.roll(0, 1'000'000)) * millisecond - now();
  if (node.mono_offset + now() < 0) node.mono_offset = -now();
  node.risen_at = now();
  node.free_at = now();
  NodeConfig config;
  config.node = NodeId(node.index + 1);
  config.shards = {plan_.shards};
  config.limits = plan_.limits;
  config.level = node.level;
  if (plan_.knobs.disk_kb != 0) config.disk_bytes = plan_.knobs.disk_kb * 1'024;
  join_cluster(node, config);
  config.clock = node.saved_clock;
  world_.repairs.configure(node, config);
  config.accounts = world_.http_api.configure(node);
  config.is_archived = world_.archives.takes_part(node);
  if (config.is_archived) config.data = DataState::Checking;
  world_.stale_disks.started(node);
  world_.identities.started(node);
  world_.retention.started(node);
  if (options_.on_node) options_.on_node(node.index, config, seed);
  node.store.evict(plan_.knobs.uncached_ppm, noise(Concern::ColdRows, node.index, node.store.version()));
  node.node = std::make_unique<Node>(config, node.store, node.log.image(), seed);
  if (tracing()) trace(absl::StrCat("node ", node.index, " starts, life ", node.incarnation));
  world_.archives.started(node);
  feed(node, Tick{});
  save_clock(node);
  world_.hardware.tell_pressure(node);
  push(now() + static_cast<Time>(plan_.knobs.flush_ms) * millisecond, EventKind::FlushDue, node.index,
       node.incarnation);
  world_.peers.process_rises(plan_.process_of(node.index));
  world_.blobs.compare(node);
}

void Nodes::join_cluster(const VirtualNode& node, NodeConfig& config) const {
  if (!plan_.is_cluster()) return;
  config.members = members_of(plan_);
  for (std::uint32_t region = 0; region < plan_.region_count() && !plan_.regions.empty(); ++region)
    config.region_names.push_back(region_name(region));
  config.cluster = "simulated.world!";
  config.maps = world_.stores.map_cache();
  config.cluster_map = world_.stores.map_of(plan_.process_of(node.index));
  CHASQUI_ASSERT(config.cluster.size() == 16 && node.index < plan_.nodes, "a cluster is named by 16 bytes");
}

// What the disks keep is drawn: any prefix of the appends that were not acknowledged, any version of the store that the
// log can bring forward again.
void Nodes::crashes(VirtualNode& node, Time down, std::optional<std::size_t> survivors_known) {
  node.down_until = node.up() ? now() + down : std::max(node.down_until, now() + down);
  if (!node.up()) return;
  ++killed_;
  if (tracing()) trace(absl::StrCat("node ", node.index, " is killed"));
  see(OperatorStep{node.index, "killed"});
  Dice dice(plan_.seed, Concern::CrashDisk, (std::uint64_t{node.index} << 32) | node.incarnation);
  const auto survivors_drawn =
      static_cast<std::size_t>(options_.lie == Lie::EarlyAck ? 0 : dice.roll(0, node.log.pending()));
  const std::size_t survivors = survivors_known.value_or(survivors_drawn);
  if (tracing() && survivors < node.log.pending())
    trace(absl::StrCat("fault: the crash of node ", node.index, " drops ", node.log.pending() - survivors,
                       " unsynced appends"));
  const AppendId survived = node.log.crash(survivors);
  const auto fits_log = [&] {
    const auto applied = node.applied();
    return std::all_of(applied.begin(), applied.end(), [&](const StoreFlushed::Shard& shard) {
      return shard.applied <= node.log.last_index(shard.shard) || node.is_as_ingested(shard);
    });
  };
  const std::uint64_t version = dice.roll(node.store.flushed(), node.store.version());
  node.store.rewind(options_.lie == Lie::LoseAckedLog ? node.store.flushed() : version);
  while (!fits_log() && node.store.version() > node.store.flushed()) node.store.rewind(node.store.version() - 1);
  if (!fits_log() && options_.lie != Lie::EarlyAck) {
    see(ContractBroken{node.index, "its store holds what its log never acknowledged: applied before durable"});
  }
  if (options_.lie == Lie::LoseAckedLog) {
    // Never below what the store holds: that would be seen at once.
    for (const StoreFlushed::Shard& shard : node.applied()) {
      const RaftIndex synced = node.log.last_index(shard.shard);
      for (std::uint64_t entry = dice.roll(0, 5); entry > 0; --entry) {
        if (node.log.last_index(shard.shard) > shard.applied) (void)node.log.forget_last_entry(shard.shard);
      }
      if (tracing() && node.log.last_index(shard.shard) < synced) {
        trace(absl::StrCat("fault: the crash of node ", node.index, " drops the synced entries ",
                           node.log.last_index(shard.shard).value() + 1, " to ", synced.value(), " of shard ",
                           shard.shard.value()));
      }
    }
  }
  std::vector<Fact> facts;
  taps_[node.index].node_crashed(survived, facts);
  see(NodeCrashed{node.index, survived});
  see_all(facts);
  world_.auditors.node_crashed(node);
  world_.logins.node_crashed(node);
  world_.account_calls.node_crashed(node);
  world_.transfers.node_crashed(node);
  world_.http_api.node_crashed(node);
  const std::map<std::uint64_t, std::uint32_t> callers = node.caller_of;
  node.kill();
  world_.archives.crashed(node);
  world_.cluster_tap.node_crashed(node);
  world_.stores.process_crashed(plan_.process_of(node.index));
  world_.connections.node_dies(node);
  for (const auto& [call, device] : callers) {
    world_.devices.at(device).call = 0;
    world_.logins.set_call(world_.devices.at(device), now() + 2 * second);
  }
  push(now() + down, EventKind::NodeRises, node.index, node.incarnation);
}

// What was to wait until then goes on now.
void Nodes::heal() {
  for (const auto& node : all_) {
    node->frozen_until = std::min(node->frozen_until, now());
    if (node->stuck_until > now()) push(now(), EventKind::LogSynced, node->index, node->incarnation);
    node->stuck_until = std::min(node->stuck_until, now());
    node->slow_until = std::min(node->slow_until, now());
    world_.hardware.heal(*node);
    if (!node->up()) push(now() + 500 * millisecond, EventKind::NodeRises, node->index, node->incarnation);
    if (node->run_pending) push(now(), EventKind::NodeRuns, node->index, 0);
  }
}

void Nodes::feed(VirtualNode& node, Input input) {
  if (!node.up()) return;
  node.free_at = std::max(node.free_at, node.slowness.runs_at(now()));
  if (node.inbox.empty() && node.free_at <= now() && node.frozen_until <= now()) return step(node, std::move(input));
  node.inbox.push_back(std::move(input));
  node.inbox_causes.push_back(course_.event());
  if (node.run_pending) return;
  node.run_pending = true;
  push(std::max(node.free_at, node.frozen_until), EventKind::NodeRuns, node.index, 0);
}

void Nodes::runs(VirtualNode& node) {
  if (!node.run_pending || !node.up()) return;
  const Time free = std::max({node.free_at, node.frozen_until, node.slowness.runs_at(now())});
  if (free > now()) return push(free, EventKind::NodeRuns, node.index, 0);
  node.run_pending = false;
  put_back(node);
  if (node.inbox.empty()) return;
  Input input = std::move(node.inbox.front());
  node.inbox.pop_front();
  if (options_.on_cause) options_.on_cause(node.inbox_causes.front());
  node.inbox_causes.pop_front();
  if (!node.inbox.empty()) batch_with_next(input, node.inbox.front());
  step(node, std::move(input));
  if (node.inbox.empty() || node.run_pending) return;
  node.run_pending = true;
  push(node.free_at, EventKind::NodeRuns, node.index, 0);
}

// What waits is still in the kernel: of a session that the node has stopped reading it stays there.
void Nodes::put_back(VirtualNode& node) {
  while (!node.inbox.empty()) {
    auto* frame = std::get_if<SessionFrame>(&node.inbox.front());
    Connection* connection = frame == nullptr ? nullptr : world_.connections.of_session(node, frame->session);
    if (connection == nullptr || !connection->node_open || connection->node_reads) return;
    connection->put_back.push_back(std::move(frame->bytes));
    ++connection->held;
    node.inbox.pop_front();
    node.inbox_causes.pop_front();
  }
}

void Nodes::step(VirtualNode& node, Input input) {
  ++steps_;
  std::vector<Fact> facts;
  if (const auto stopped_at = std::exchange(node.mono_stopped_at, std::nullopt)) {
    const Time hidden = (node.now(now()).mono - stopped_at->mono).ns;
    node.mono_offset -= hidden;
    const bool wall_shows_it = node.now(now()).wall.ms - stopped_at->wall.ms >= hidden / millisecond - 2;
    if (!wall_shows_it) facts.push_back(ClockResumed{node.index});
  }
  if (const auto* frame = std::get_if<SessionFrame>(&input)) {
    taps_[node.index].frame_in(*frame, facts);
    if (const Auditor* auditor = world_.auditors.of_session(node, frame->session))
      world_.auditors.taken(node, *auditor, facts);
  }
  if (const auto* closed = std::get_if<SessionClosed>(&input)) taps_[node.index].session_over(closed->session, facts);
  if (const auto* appended = std::get_if<LogAppended>(&input)) {
    facts.push_back(AppendDurable{node.index, appended->id});
    taps_[node.index].durable(appended->id, facts);
  }
  if (const auto* linked = std::get_if<PeerReachable>(&input))
    facts.push_back(LinkReported{node.index, static_cast<std::uint32_t>(linked->node.value() - 1), true});
  if (const auto* unlinked = std::get_if<PeerUnreachable>(&input))
    facts.push_back(LinkReported{node.index, static_cast<std::uint32_t>(unlinked->node.value() - 1), false});
  if (std::holds_alternative<Drain>(input)) facts.push_back(DrainBegan{node.index});
  see_all(facts);

  const Now its_now = node.now(now());
  record_.clear();
  append_number(static_cast<std::uint64_t>(now()), record_);
  append_number(static_cast<std::uint64_t>(its_now.mono.ns), record_);
  append_number(static_cast<std::uint64_t>(its_now.wall.ms), record_);
  record_.push_back(static_cast<char>(node.index));
  append_bytes(input, record_);
  if (tracing()) trace(absl::StrCat("node ", node.index, " <- ", describe_for_trace(input)));
  if (options_.on_input) options_.on_input(node.index, its_now, input);
  const bool is_tick = std::holds_alternative<Tick>(input);
  Outputs outputs;
  world_.rare_branches.set_stepping(node.index + 1);
  node.node->step(its_now, std::move(input), outputs);
  world_.rare_branches.set_stepping(0);
  if (plan_.is_cluster() && !(node.wrote.empty() && node.node->applied().empty())) world_.cluster_tap.step_over(node);
  world_.backups.sample(node);
  world_.recoveries.sample();
  world_.recovery_points.observe_clock(node);
  for (const Output& output : outputs) append_bytes(output, record_);
  course_.hash(record_);

  const std::uint64_t cost_max = std::max<std::uint64_t>(2, plan_.knobs.step_cost_us_max);
  const std::uint64_t cost = between(noise(Concern::StepCost, node.index, steps_), 2, cost_max);
  node.free_at = now() + static_cast<Time>(node.cpu_slow_until > now() ? cost * node.cpu_factor : cost) * microsecond;
  // A deadline that Tick after Tick leaves in the past is a node that spins.
  const bool late = is_tick && node.node->next_deadline() <= its_now.mono;
  node.late_ticks = late ? node.late_ticks + 1 : 0;
  if (node.late_ticks > late_ticks_max) {
    see(ContractBroken{node.index,
                       absl::StrCat("it spins: ", late_ticks_max, " Ticks and its deadline is still past")});
    course_.end(Ending::Stuck);
    return;
  }
  carry_out(node, node.free_at, outputs);
  set_wake(node);
  if (now() >= node.measured_at + second) measure(node);
}

// As the runtime does: at the first start, and then now and again.
void Nodes::save_clock(VirtualNode& node) const {
  if (now() < node.clock_saved_at + 30 * second && node.saved_clock.trusted_ms != 0) return;
  node.saved_clock = node.node->watch(node.now(now())).clock;
  node.clock_saved_at = now();
}

// Once a second at most: it looks at everything that the node holds.
void Nodes::measure(VirtualNode& node) {
  node.measured_at = now();
  const NodePerformance performance = node.node->performance();
  see(NodeMeasured{node.index, node.node->sizes(), node.node->memory_bytes(), node.node->readiness(),
                   node.node->shards_led(), &performance, node.slowness});
}

void Nodes::set_wake(VirtualNode& node) {
  const MonoTime deadline = node.node->next_deadline();
  if (deadline == MonoTime::never()) return;
  const Time due = std::max(now(), node.when(deadline));
  // Late, never early; by the deadline's own draw, so that a step in between changes nothing.
  const std::uint64_t bits = noise(Concern::WakeLate, node.index, static_cast<std::uint64_t>(deadline.ns));
  const Time at =
      std::max(due, node.free_at) + static_cast<Time>(below(bits, plan_.knobs.wake_late_us_max + 1)) * microsecond;
  if (node.wake_at <= at) return;
  node.wake_at = at;
  push(at, EventKind::NodeWakes, node.index, static_cast<std::uint64_t>(at));
}

void Nodes::wakes(VirtualNode& node, Time meant) {
  if (!node.up() || node.wake_at != meant) return;
  node.wake_at = no_time;
  const bool early = node.node->next_deadline() > node.now(now()).mono;
  if (early && !chance_ppm(noise(Concern::Spurious, node.index, steps_), plan_.knobs.spurious_ppm)) {
    return set_wake(node);
  }
  feed(node, node.slowness.is(Slowness::Kind::Busy, now()) ? Tick{95, true} : Tick{});
}

// ----------------------------------------------------------------------------------------------------------- its disks

void Nodes::begin_sync(VirtualNode& node) {
  node.log.begin_sync();
  node.sync_began = now();
  node.sync_finds_no_room = node.no_room_until > now();
  const std::uint64_t bits = noise(Concern::Sync, node.index, static_cast<std::uint64_t>(now()));
  std::uint64_t us = log_uniform(bits, std::max<std::uint64_t>(1, plan_.knobs.sync_us), 4 * plan_.knobs.sync_us + 1);
  if (node.slow_until > now()) us *= node.slow_factor;
  push(now() + node.slowness.sync_delay(now()) + static_cast<Time>(us) * microsecond, EventKind::LogSynced, node.index,
       node.incarnation);
}

void Nodes::log_synced(VirtualNode& node) {
  if (node.log.idle()) return;
  if (node.stuck_until > now()) return push(node.stuck_until, EventKind::LogSynced, node.index, node.incarnation);
  if (world_.hardware.sync_stops(node)) return;
  const LogAppended appended{node.log.end_sync(), {now() - node.sync_began}};
  world_.stale_disks.synced(node);
  if (plan_.plan_class == PlanClass::Beyond) node.guard.synced(now(), node.log.tails());
  while (options_.on_cause && !node.append_causes.empty() && node.append_causes.begin()->first <= appended.id) {
    options_.on_cause(node.append_causes.begin()->second);
    node.append_causes.erase(node.append_causes.begin());
  }
  if (node.log.waiting()) begin_sync(node);
  if (options_.lie != Lie::EarlyAck) feed(node, appended);
}

// Beside those that are due in their time.
void Nodes::flush_soon(VirtualNode& node) {
  node.flush_version = node.store.version();
  node.flush_applied = node.applied();
  push(now() + 20 * millisecond, EventKind::FlushDone, node.index, node.incarnation);
}

void Nodes::flush_due(VirtualNode& node) {
  if (plan_.knobs.local_ms != 0) see(ReadinessProbed{node.index, node.node->readiness().is_ready()});
  save_clock(node);
  node.flush_version = node.store.version();
  node.flush_applied = node.applied();
  const std::uint64_t bits = noise(Concern::Flush, node.index, static_cast<std::uint64_t>(now()));
  const Time takes = static_cast<Time>(log_uniform(bits, 1, 500)) * millisecond;
  push(now() + takes, EventKind::FlushDone, node.index, node.incarnation);
  push(now() + takes + static_cast<Time>(plan_.knobs.flush_ms) * millisecond, EventKind::FlushDue, node.index,
       node.incarnation);
}

void Nodes::flush_done(VirtualNode& node) {
  node.store.evict(plan_.knobs.uncached_ppm, noise(Concern::ColdRows, node.index, node.store.version()));
  if (!node.image) node.store.flush(node.flush_version);  // else it only says so
  feed(node, StoreFlushed{std::exchange(node.flush_applied, {})});
}

void Nodes::read_served(VirtualNode& node, std::uint64_t token) {
  const auto it = node.reads.find(token);
  if (it == node.reads.end()) return;
  ReadDone done = it->second.done ? *std::move(it->second.done) : node.serve(it->second.asked);
  world_.repairs.falsify(node, it->second.asked, done);
  node.reads.erase(it);
  feed(node, std::move(done));
}

}  // namespace chasqui::sim
