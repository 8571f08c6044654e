#include "core/node.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "core/base/check.h"
#include "core/base/digest.h"
#include "core/base/keys.h"
#include "core/node/accounts/http_calls.h"
#include "core/node/impl.h"

namespace chasqui {

namespace {

// Heartbeats are rounded up to half of their interval, which by default is the background tick. Those to one peer then
// share a frame with each other and with the tick's entries, however many shards the node leads.
Duration heartbeat_grid(const Limits& limits) {
  return limit_ms(std::max<std::uint64_t>(limits.heartbeat_ms, 4) / 2);
}

// Who has peers makes a step each second. If not, this process stood still, and not what it waited for.
constexpr Duration frozen_after = milliseconds(1'500);
constexpr Duration sockets_drained_after = seconds(1);

meta::SharedMap map_of(const NodeConfig& config) {
  state::ClusterMap map;
  CHASQUI_ASSERT(map.ParseFromString(config.cluster_map), "what is kept is what this node gave out to be kept");
  const std::vector<Member> alone{{config.node, config.node.value()}};
  return meta::snapshot_of(map, config.members.size() > 1 ? config.members : alone, config.shards, config.maps.get());
}

NodeConfig with_members(NodeConfig config, const meta::Placement& placement) {
  config.members = placement.described();
  return config;
}

}  // namespace

Node::Node(const NodeConfig& config, Store& store, std::vector<ReplicaImage> log, const Seed& seed)
    : impl_(std::make_unique<Impl>(config, map_of(config), store, std::move(log), seed)) {}
Node::~Node() = default;
void Node::step(Now now, Input input, Outputs& out) {
  impl_->step(now, std::move(input), out);
}
const std::vector<AppliedEntry>& Node::applied() const {
  return impl_->applied();
}

MonoTime Node::next_deadline() const {
  return impl_->next_deadline();
}
bool Node::ready() const {
  return impl_->ready();
}
bool Node::reaches_majority() const {
  return impl_->reaches_majority();
}
std::size_t Node::shards_led() const {
  return impl_->shards_led();
}
bool Node::handed_over() const {
  return impl_->handed_over();
}
std::uint64_t Node::memory_bytes() const {
  return impl_->memory_bytes();
}

Node::Impl::Impl(const NodeConfig& config, const meta::SharedMap& map, Store& store, std::vector<ReplicaImage> log,
                 const Seed& seed)
    : placement_(map->placement),
      config_(with_members(config, placement_)),
      neighbours_(config_, placement_, log.empty()),
      random_(seed),
      gateway_(config_.limits, config_.accounts, config.shards),
      router_(config.node, config.shards),
      shards_(config.shards),
      tunnels_(config_, neighbours_, peers_, *this, first_8(view(blake2b_256(view(seed)))) >> 1),
      stores_(config.node, map, config_.maps.get(), placement_, config.shards, peers_),
      rows_(config_.limits, store, shards_),
      proposals_(config_.limits, pressure_, clock_, shards_, router_, stores_, peers_,
                 [this](Shard& shard, const replica::Install& install, Outputs& out) {
                   scrub_.forget(shard.id, out);
                   state_transfer_.begin(Now{now_, {}}, shard, install, out);
                 }),
      feature_level_(config_, neighbours_, shards_, peers_, *this,
                     [this](Shard& shard, const absl::Status& why, Outputs& out) { proposals_.stop(shard, why, out); }),
      leadership_(config_, placement_, neighbours_, news_, pressure_, clock_, replay_, feature_level_, stores_,
                  liveness_, health_, shards_, proposals_, peers_),
      news_(config.node, placement_, neighbours_, leadership_, router_, peers_),
      membership_(config_, placement_, stores_, neighbours_, leadership_, files_, shards_, proposals_, state_transfer_,
                  *this),
      state_transfer_(config_.limits, pressure_, store, random_, shards_, rows_, proposals_, archive_,
                      [this](Shard& shard, Outputs& out) {
                        feature_level_.see(shard, out);
                        scrub_.forget(shard.id, out);
                        stores_.see(shard, out);
                        if (!shards_.is_of_map(shard.id)) out.emplace_back(CompareBlobs{shard.id, false});
                      }),
      holdings_(config_, placement_, stores_, store, random_, shards_, proposals_, state_transfer_,
                {[this](Shard& shard, Now now, Outputs& out) {
                   start_replica(shard, now, out);
                   membership_.introduce();
                 },
                 [this](Shard& shard, Outputs& out) { forget_replica(shard, out); }}),
      map_changes_(config_, placement_, neighbours_, leadership_, stores_, shards_, peers_, *this),
      state_check_(config_, shards_, *this,
                   [this](Shard& shard, const absl::Status& why, Outputs& out) {
                     proposals_.stop(shard, why, out);
                     replica_is_damaged(shard, false, out);
                   }),
      fresh_reads_(shards_, proposals_, *this),
      asks_(config_, placement_, shards_, router_, gateway_, sessions_, peers_, *this, random_.next_64() >> 1),
      sessions_(config.node, config_, shards_, router_, gateway_, placement_, peers_, *this, random_.next_64() >> 16),
      losses_(config.node, shards_, router_, gateway_, sessions_, peers_, tick_,
              first_8(view(blake2b_256(view(seed)))) >> 24),
      receipts_(config_, shards_, router_, gateway_, asks_, sessions_, losses_, peers_, *this),
      ephemeral_(config_, shards_, router_, gateway_, asks_, losses_, peers_, *this),
      gates_(router_, *this, config.limits.rate_entries_max),
      sends_(shards_, router_, *this, config.limits.rate_entries_max),
      feed_(config_, shards_, router_, sessions_, polls_, peers_, *this),
      expiry_(shards_, *this),
      files_(config_, placement_, shards_, peers_, tasks_.context().senders, *this),
      scrub_(config_, leadership_, feature_level_, shards_, rows_, state_transfer_, peers_, *this,
             [this](Shard& shard, bool is_outvoted, Outputs& out) { replica_is_damaged(shard, is_outvoted, out); }),
      verifications_(config.node, router_, shards_, scrub_, peers_, first_8(view(blake2b_256(view(seed)))) >> 1),
      repair_(config_, placement_, stores_, shards_, leadership_, verifications_,
              [this](Now now, const NodeStore& store, Outputs& out) {
                feature_level_.process_is_rebuilt(store.node);
                ReplaceStoresCall call{CallId(), {store}};
                input(now, call, out);
              }),
      log_trim_(shards_, rows_, proposals_, log_keeper_) {
  CHASQUI_ASSERT(config.shards.value > 0 && config.shards.value <= bounds::shards_max, "1 to 65,536 shards");
  follow_cells();
  holdings_.open(std::move(log));
}

void Node::Impl::start(Now now, Outputs& out) {
  started_ = true;
  LogTime newest;
  for (const Shard* shard : shards_.held()) newest = std::max(newest, shard->machine.log_time());
  clock_.start(now, newest);
  for (Shard* shard : shards_.held()) {
    start_replica(*shard, now, out);
    // One that comes or goes may be told nothing for long, and nobody is served by that of the map.
    if (placement_.moves_since(shard->id) == 0 && !shards_.is_of_map(shard->id)) replay_.begins(*shard);
    feature_level_.see(*shard, out);
    stores_.see(*shard, out);
  }
  membership_.introduce();
  if (placement_.is_mapped()) feature_level_.is_agreed(levels::moves, out);
  if (holdings_.is_busy()) moves_due_ = now.mono;
  if (is_alone()) {
    feature_level_.refuse_older_in_store([](NodeId) { return false; }, out);
  } else {
    beat_due_ = now.mono;
  }
}

void Node::Impl::step(Now now, Input input_value, Outputs& out) {
  const Duration elapsed = now.mono - now_;
  const std::int64_t elapsed_ms = elapsed.ns / 1'000'000;
  const bool stood_still = elapsed > frozen_after;
  // A hypervisor may stop the monotonic clock during a pause, and only correct the wall clock afterwards.
  // A correction in either direction may hide such a pause.
  const std::int64_t hidden_ms = std::abs(now.wall.ms - std::exchange(wall_, now.wall).ms - elapsed_ms);
  const bool may_have_stood_still = hidden_ms > frozen_after.ns / 1'000'000;
  if (std::cmp_greater(hidden_ms, config_.limits.election_timeout_ms / 10)) {
    for (Shard* shard : shards_.held()) shard->replica.suspend_lease(now.mono);
  }
  now_ = now.mono;
  applied_.clear();
  tick_.observe(now);
  proposals_.step_begins(now.mono);
  leadership_.step_begins(now.mono, stood_still);
  if (stood_still) liveness_.resumed(now);
  if (!started_) {
    start(now, out);
  } else if ((stood_still || may_have_stood_still) && !is_alone()) {
    sessions_.doubt(now, out);
    asks_.doubt(now, out);
    if (std::cmp_greater(elapsed_ms + hidden_ms, config_.limits.deadline_ms_max))
      stale_sends_until_ = now.mono + sockets_drained_after;
  }
  clock_.observe(now, out);
  if (beat_due_ == MonoTime::never()) health_.skip_idle_seconds(now.mono);
  std::visit([&](auto& in) { input(now, in, out); }, input_value);
  const bool* more_follow = more_follow_of(input_value);
  is_unsettled_ = more_follow != nullptr && *more_follow;
  if (is_unsettled_) return;
  if (clock_.take_resumed()) {
    for (const Shard* shard : shards_.held()) shards_.touch(shard->id);
  }
  health_.observe_timers(now.mono, timers_.empty() ? beat_due_ : earlier(beat_due_, timers_.begin()->first));
  if (beat_due_ == MonoTime::never() && health_.has_second_passed(now.mono)) health_.end_second(now.mono, out);
  // Whatever came in, timers that are due are served: a late Tick must not delay what another input shows to be due.
  while (!timers_.empty() && timers_.begin()->first <= now.mono) {
    Shard& shard = shards_.at(timers_.begin()->second);
    timers_.erase(timers_.begin());
    shard.timer = MonoTime::never();
    if (shard.replica.next_deadline() <= now.mono) {
      replica::Outputs outputs;
      shard.replica.tick(now, outputs);
      proposals_.take(shard, outputs, out);
    }
    shards_.touch(shard.id);
  }
  liveness_.expire(now);
  if (earlier(gateway_.next_deadline(), gateway_.next_recount()) <= now.mono) gateway_.tick(now, out);
  if (asks_.next_deadline() <= now.mono) asks_.expire(now, out);
  if (leadership_.disk_due() <= now.mono) leadership_.judge_disk(now, out);
  if (beat_due_ <= now.mono) beat(now, out);
  if (isolation_.next_deadline() <= now.mono) close_isolated_sessions(now, out);
  sessions_.renew_due(now, out);
  if (moves_due_ <= now.mono) move_replicas(now, out);
  receipts_.repeat_acks(now);
  losses_.run(now);
  refresher_.run(now, out);
  settle(now, out);
  refresher_.collect(now);
  guest_sessions_.watch_grants();
  if (liveness_.take_news()) leadership_.tell_clock(now);
  rows_.write_due(now);
  proposals_.report_limits(out);

  news_.send_due(now);
  const auto stamp = [&](ShardId id, NodeId to) {
    Shard* shard = shards_.led(id);
    return shard == nullptr ? std::nullopt : std::optional(shard->leading->registry.stamp(to, now));
  };
  const std::size_t first_frame = out.size();
  peers_.flush(now, stamp, out);
  if (tunnels_.is_empty()) return;
  for (std::size_t i = first_frame; i < out.size(); ++i) tunnels_.route(std::get<PeerSend>(out[i]));
}

void Node::Impl::set_timer(Shard& shard, Now now) {
  MonoTime next = shard.replica.next_deadline();
  if (shard.led()) {
    const Leading& leading = *shard.leading;
    next = tick_.round_up(next, heartbeat_grid(config_.limits));
    next = earlier(next, leading.marks.next_deadline());
    next = earlier(next, leading.notify.next_deadline());
    next = earlier(next, leading.feed.next_deadline());
    next = earlier(next, leading.watchers.next_deadline());
    next = earlier(next, tick_.round_up(leading.receipts.next_deadline()));
    next = earlier(next, expiry_.next_deadline(shard, now));
    if (!leading.cursor_proposed) next = earlier(next, leading.cursor_due);
    if (!leading.unfresh.empty()) next = earlier(next, leading.unfresh_due);
    next = earlier(next, leading.batch.next_deadline());
    if (!leading.batch.empty() && leading.batch_due > now.mono) next = earlier(next, leading.batch_due);
    if (!leading.in_flight.empty() && !leading.in_flight.front().proposers.empty()) {
      next = earlier(next, leading.in_flight.front().until);
    }
  }
  if (next == shard.timer) return;
  if (shard.timer != MonoTime::never()) timers_.erase({shard.timer, shard.id});
  shard.timer = next;
  if (next != MonoTime::never()) timers_.insert({next, shard.id});
}

MonoTime Node::Impl::next_deadline() const {
  if (!started_ || is_unsettled_ || proposals_.committed() > 0) return now_;
  const MonoTime of_shards = timers_.empty() ? MonoTime::never() : timers_.begin()->first;
  // This work needs no sync, so any step does it when it is due, and it wakes the node only at a tick.
  const MonoTime unsynced =
      tick_.round_up(std::min({rows_.next_deadline(), gateway_.next_recount(), receipts_.next_deadline()}));
  return std::min({of_shards,
                   unsynced,
                   gateway_.next_deadline(),
                   asks_.next_deadline(),
                   beat_due_,
                   moves_due_,
                   leadership_.disk_due(),
                   health_.next_deadline(),
                   state_transfer_.next_deadline(),
                   state_check_.next_deadline(),
                   peers_.next_deadline(),
                   news_.next_deadline(),
                   scrub_.next_deadline(),
                   verifications_.next_deadline(),
                   repair_.next_deadline(),
                   log_trim_.next_deadline(),
                   tasks_.next_deadline(),
                   liveness_.next_deadline(),
                   isolation_.next_deadline(),
                   sessions_.next_deadline(),
                   losses_.next_deadline(),
                   refresher_.next_deadline()});
}

std::uint64_t Node::Impl::memory_bytes() const {
  std::uint64_t bytes = gateway_.memory_bytes() + proposals_.bytes_in_flight() + files_.memory_bytes() +
                        asks_.size() * 400 + rows_.memory_bytes() + tasks_.memory_bytes() + polls_.memory_bytes() +
                        prefetcher_.memory_bytes() + receipts_.memory_bytes() + losses_.memory_bytes() +
                        refresher_.memory_bytes();
  for (const Shard* shard : shards_.held()) {
    bytes += shard->replica.memory_bytes() + shard->machine.memory_bytes();
    if (!shard->led()) continue;
    const Leading& leading = *shard->leading;
    bytes += leading.registry.size() * 160 + leading.batch.bytes() + leading.feed.memory_bytes() +
             leading.watchers.size() * 100 + leading.last_seen.size() * 20 +
             (leading.notify.size() + leading.marks.size()) * 150 + leading.receipts.size() * 300;
  }
  return bytes;
}

// --------------------------------------------------------------------------------------------------------- inputs

void Node::Impl::input(Now, Tick& in, Outputs&) {
  health_.observe(in);
  applied_then_ = 0;  // a step that is there for what is left to apply
}
void Node::Impl::input(Now now, SessionOpened& in, Outputs& out) {
  gateway_.opened(now, in, out);
}
void Node::Impl::input(Now now, SessionWritable& in, Outputs& out) {
  gateway_.writable(now, in, out);
}
void Node::Impl::input(Now, SessionClosed& in, Outputs&) {
  gateway_.closed(in.session);
}

void Node::Impl::input(Now, HttpCall& in, Outputs& out) {
  serve_http_call(tasks_, in, out);
}
void Node::Impl::input(Now, PasswordHashed& in, Outputs&) {
  tasks_.take(in);
}
void Node::Impl::input(Now, CallAbandoned& in, Outputs&) {
  tasks_.abandon(in.call);
  files_.abandoned(in.call);
}
void Node::Impl::input(Now now, FileCall& in, Outputs& out) {
  files_.asked(now, in, pressure_.disk == Pressure::Disk::Ok, out);
}
void Node::Impl::input(Now now, BlobHere& in, Outputs& out) {
  files_.here(now, in.hash, out);
}
void Node::Impl::input(Now now, BlobsMoved& in, Outputs& out) {
  files_.moved(now, in, out);
}
void Node::Impl::input(Now, BlobsHere& in, Outputs&) {
  files_.all_here(in.shard);
}
void Node::Impl::input(Now now, ReplaceStoresCall& in, Outputs& out) {
  log::Command command;
  for (const NodeStore& one : in.stores) {
    if (!stores_.is_named(one)) feature_level_.store_is_lost(one.node);
    log::NodeStore& named = *command.mutable_replace_stores()->add_stores();
    named.set_node(one.node.value());
    named.set_store(one.store);
  }
  const MonoTime deadline = now.mono + milliseconds(static_cast<std::int64_t>(config_.limits.deadline_ms_max));
  asks_.ask(now, placement_.shard_of_map(), deadline, for_operator(in.call, std::move(command)), out);
}
void Node::Impl::input(Now now, ChangeMapCall& in, Outputs& out) {
  map_changes_.asked(now, in, out);
}
void Node::Impl::input(Now, RaiseLevelCall& in, Outputs& out) {
  const absl::Status status = feature_level_.can_rise([this](NodeId node) { return leadership_.is_reachable(node); });
  if (status.ok() && !in.is_trial) feature_level_.is_confirmed(config_.level, out);
  out.push_back(MapAnswer{in.call, static_cast<std::uint32_t>(status.code()), std::string(status.message())});
}
void Node::Impl::input(Now now, OlderRefused& in, Outputs&) {
  feature_level_.store_refuses_older(in.level);
  leadership_.tell_clock(now);
}

void Node::Impl::input(Now now, SessionFrame& in, Outputs& out) {
  std::vector<gateway::Request> requests;
  gateway_.frame(now, in, requests, out);
  for (gateway::Request& one : requests)
    one.confined_to ? guest_sessions_.admit(now, one, out) : request(now, one, {}, out);
}

void Node::Impl::input(Now now, LogAppended& in, Outputs& out) {
  health_.observe(now.mono, in);
  proposals_.appended(now, in.id, out);
}
void Node::Impl::input(Now now, ReadDone& in, Outputs& out) {
  rows_.done(now, in, out);
}
void Node::Impl::input(Now now, StoreFlushed& in, Outputs& out) {
  log_keeper_.flushed(now, in, out);
}
void Node::Impl::input(Now now, StreamRowsWritten& in, Outputs& out) {
  state_transfer_.rows_written(now, in, out);
}
void Node::Impl::input(Now now, StreamIngested& in, Outputs& out) {
  if (holdings_.ingested(now, in.stream, out)) return log_keeper_.replica_erased();
  state_transfer_.ingested(now, in, out);
}

void Node::Impl::input(Now, Pressure& in, Outputs& out) {
  if (in.disk == pressure_.disk && in.store_behind == pressure_.store_behind) return;
  pressure_ = in;
  out.push_back(
      Note{NoteKind::PressureChanged, {}, {}, static_cast<std::uint64_t>(in.disk), in.store_behind ? 1U : 0U});
}

void Node::Impl::input(Now now, Drain&, Outputs& out) {
  gateway_.drain(now, random_.next_64() >> 1, placement_.domains() > 1, out);
  tasks_.drain();
  leadership_.drains();
  leadership_.tell_clock(now);  // or two that stop together would give each other what they lead
  leadership_.balance(now, out);
}

}  // namespace chasqui
