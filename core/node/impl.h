// The inside of core::Node: a loop of steps over parts that each own their state, and know each other by narrow
// interfaces. What passes between the rooms of core/ passes here; they know nothing of each other.
//
//   node.cc      step(), time, and which input goes to which part
//   turns.cc     what a shard does when it has something to do; what its log has committed
//   requests.cc  what sessions ask, and of which shard
//   serving.cc   what leaders are asked, here and from other nodes
//   peers.cc     frames of other nodes, links that come and go, the beat
//   availability.cc  readiness, isolation, and the nodes to which tunnels are needed
//   leaders.cc   who leads what
//   map_in_force.cc  nodes and replicas that come and go
//   integrity.cc  inputs about damage, verification and the clock
//
// A part is a class in a header of its own, which says what it is for. Requests that only read, propose and answer are
// functions in requests/.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "absl/container/btree_set.h"
#include "core/api/access_log.h"
#include "core/gateway/gateway.h"
#include "core/meta/placement.h"
#include "core/node.h"
#include "core/node/accounts/guest_quotas.h"
#include "core/node/accounts/guest_sessions.h"
#include "core/node/accounts/sessions.h"
#include "core/node/api/event_polls.h"
#include "core/node/api/scheduler.h"
#include "core/node/api/shard_jobs.h"
#include "core/node/asks.h"
#include "core/node/cluster/feature_level.h"
#include "core/node/cluster/health_monitor.h"
#include "core/node/cluster/holdings.h"
#include "core/node/cluster/isolation.h"
#include "core/node/cluster/leader_news.h"
#include "core/node/cluster/leadership.h"
#include "core/node/cluster/liveness.h"
#include "core/node/cluster/map_changes.h"
#include "core/node/cluster/membership.h"
#include "core/node/cluster/neighbours.h"
#include "core/node/cluster/node_stores.h"
#include "core/node/cluster/tunnels.h"
#include "core/node/inspection.h"
#include "core/node/integrity/clock_guard.h"
#include "core/node/integrity/repair.h"
#include "core/node/integrity/scrub.h"
#include "core/node/integrity/verifications.h"
#include "core/node/messaging/ephemeral.h"
#include "core/node/messaging/expiry.h"
#include "core/node/messaging/feed_exchange.h"
#include "core/node/messaging/files.h"
#include "core/node/messaging/gates.h"
#include "core/node/messaging/loss_notices.h"
#include "core/node/messaging/partial_texts.h"
#include "core/node/messaging/receipts.h"
#include "core/node/messaging/refresher.h"
#include "core/node/messaging/sends.h"
#include "core/node/messaging/session_relay.h"
#include "core/node/peer_outbox.h"
#include "core/node/replication/archive_gate.h"
#include "core/node/replication/backlog_reads.h"
#include "core/node/replication/fresh_reads.h"
#include "core/node/replication/log_keeper.h"
#include "core/node/replication/log_trim.h"
#include "core/node/replication/prefetcher.h"
#include "core/node/replication/proposals.h"
#include "core/node/replication/replay.h"
#include "core/node/replication/rows.h"
#include "core/node/replication/state_check.h"
#include "core/node/replication/state_transfer.h"
#include "core/node/service.h"
#include "core/node/shards.h"
#include "core/router/router.h"

namespace chasqui {

class Node::Impl final : private Service, private ShardAsks::Leader, private Tunnels::Owner {
 public:
  Impl(const NodeConfig& config, const meta::SharedMap& map, Store& store, std::vector<ReplicaImage> log,
       const Seed& seed);
  void step(Now now, Input input, Outputs& out);
  [[nodiscard]] MonoTime next_deadline() const;
  [[nodiscard]] std::size_t shards_led() const { return shards_.count_led(); }
  [[nodiscard]] bool reaches_majority() const;
  [[nodiscard]] Readiness readiness() const;
  void route(PeerSend& send) const { tunnels_.route(send); }
  [[nodiscard]] bool ready() const { return started_ && replay_.is_over() && router_.all_led(); }
  [[nodiscard]] bool is_forming() const;
  [[nodiscard]] bool is_peer(NodeId node) const override;
  [[nodiscard]] NodeId best_node_for(std::string_view first_message) const;

  [[nodiscard]] bool handed_over() const { return leadership_.handed_over(); }
  [[nodiscard]] std::uint64_t memory_bytes() const;
  [[nodiscard]] NodeSizes sizes() const;
  [[nodiscard]] NodeWatch watch(Now now) const;
  void write_all_rows() { rows_.write_all(); }
  [[nodiscard]] ShardStanding standing(ShardId shard) const;
  [[nodiscard]] std::map<CellId, CellWork> cell_work() const;
  [[nodiscard]] NodePerformance performance() const;
  [[nodiscard]] VerificationStatus verification() const { return verifications_.status(operator_ticket_); }
  [[nodiscard]] std::vector<ReplicaPosition> replica_positions(Now now) const { return archive_.positions(now); }
  [[nodiscard]] std::vector<NodeId> nodes_of(UserId user) const;
  [[nodiscard]] const std::vector<AppliedEntry>& applied() const { return applied_; }

 private:
  // node.cc
  void input(Now now, Tick&, Outputs& out);
  void input(Now now, SessionOpened& in, Outputs& out);
  void input(Now now, SessionFrame& in, Outputs& out);
  void input(Now now, SessionWritable& in, Outputs& out);
  void input(Now now, SessionClosed& in, Outputs& out);
  void input(Now now, HttpCall& in, Outputs& out);
  void input(Now now, PasswordHashed& in, Outputs& out);
  void input(Now, ApiCall& in, Outputs& out) { tasks_.serve(in, out); }
  void input(Now now, InspectCall& in, Outputs& out) { inspect_shard(*this, now, in, out); }
  void input(Now, ExternalDone& in, Outputs&) { tasks_.take(in); }
  void input(Now now, ConfirmLeadership&, Outputs& out) { archive_.request_confirmations(now, out); }
  void input(Now now, ArchiveProgress& in, Outputs&) { archive_.set_progress(now, std::move(in)); }
  void input(Now now, CallAbandoned& in, Outputs& out);
  void input(Now now, FileCall& in, Outputs& out);
  void input(Now now, BlobHere& in, Outputs& out);
  void input(Now now, BlobsHere& in, Outputs& out);
  void input(Now now, BlobsMoved& in, Outputs& out);
  void input(Now now, ReplaceStoresCall& in, Outputs& out);
  void input(Now now, ChangeMapCall& in, Outputs& out);
  void input(Now now, RaiseLevelCall& in, Outputs& out);
  void input(Now now, PeerFrame& in, Outputs& out);  // these three: peers.cc
  void input(Now now, PeerReachable& in, Outputs& out);
  void input(Now now, PeerUnreachable& in, Outputs& out);
  void input(Now now, LogAppended& in, Outputs& out);
  void input(Now now, ReadDone& in, Outputs& out);
  void input(Now now, LogReadDone& in, Outputs& out) { backlog_reads_.done(now, in, out); }
  void input(Now now, StoreFlushed& in, Outputs& out);
  void input(Now now, StreamRowsWritten& in, Outputs& out);
  void input(Now now, StreamIngested& in, Outputs& out);
  void input(Now now, OlderRefused& in, Outputs& out);
  void input(Now now, Pressure& in, Outputs& out);
  void input(Now now, Drain& in, Outputs& out);
  void start(Now now, Outputs& out);
  void set_timer(Shard& shard, Now now);
  [[nodiscard]] bool is_alone() const { return config_.members.size() <= 1; }

  // map_in_force.cc
  void input(Now now, ClusterMapKept& in, Outputs& out);
  void take_processes(Now now, Outputs& out);
  void follow_cells();
  void move_replicas(Now now, Outputs& out);
  void start_replica(Shard& shard, Now now, Outputs& out);
  void forget_replica(Shard& shard, Outputs& out);

  // integrity.cc
  void input(Now now, StreamRowsRead& in, Outputs& out);
  void input(Now now, VerifyCall& in, Outputs& out);
  void input(Now now, ConfirmClockCall& in, Outputs& out);
  void input(Now now, RepairRequested& in, Outputs& out);
  void input(Now now, DiskChecked& in, Outputs& out);
  void input(Now now, TrimLogs& in, Outputs& out);
  void replica_is_damaged(Shard& shard, bool is_outvoted, Outputs& out);

  // turns.cc
  void settle(Now now, Outputs& out);
  void pump(Shard& shard, Now now, Outputs& out);
  void role(Shard& shard, Now now, Outputs& out);
  void leads(Shard& shard, Now now, Outputs& out);
  void follows(Shard& shard, Now now, Outputs& out);
  void gather(Shard& shard, Now now, Outputs& out);
  void apply_some(Now now, Outputs& out);
  void apply(Shard& shard, const replica::Committed& entry, Now now, Outputs& out);
  void consequences(Shard& shard, RaftIndex index, shard::Applied& applied, Now now, Outputs& out);

  // invariants.cc
  void check_invariants(std::span<const ShardId> concerned) const;
  void check_led(const Shard& shard) const;
  void check_counts() const;

  // requests.cc
  void request(Now now, gateway::Request& request, const std::vector<UserId>& hidden, Outputs& out);
  // Whom it is to be asked of; nullopt: nobody, and that was answered if it can be.
  std::optional<ShardId> shard_of_request(Now now, gateway::Request& request, Outputs& out);

  // serving.cc
  void serve(Now now, Shard& shard, const RequestPtr& request, Outputs& out) override;
  void serve(Now now, Shard& shard, const Asker& asker, const AskedOfShard& what, MonoTime deadline,
             Outputs& out) override;
  void take(Now now, NodeId from, const peer::Ask& ask, Outputs& out);

  // peers.cc
  // Returns whether a replica has changed its role.
  [[nodiscard]] bool take(Now now, NodeId from, peer::RaftFrame& frame, Outputs& out);
  void take(Now now, NodeId from, const peer::Clock& clock, Outputs& out);
  void take(Now now, PeerFrame& in, Outputs& out);
  void take(Now now, PeerFrame& in, peer::Tunnel& tunnel, Outputs& out);
  void beat(Now now, Outputs& out);  // each second, with peers

  // availability.cc
  void close_isolated_sessions(Now now, Outputs& out);
  [[nodiscard]] std::vector<NodeId> nodes_to_tunnel_to(Now now) const;
  void path_opened(NodeId node) override;
  void path_ended(NodeId node) override;  // a link or a tunnel

  // leaders.cc
  void take(Now now, NodeId from, const peer::Leads& leads, Outputs& out);
  void take(Now now, NodeId from, const peer::LeaderNews& news, Outputs& out);
  void take(Now now, NodeId from, const peer::LeadersSought& sought);
  void leader_known(Now now, ShardId shard, Outputs& out) override;
  void announce(ShardId shard);
  void announce(ShardId shard, NodeId to);
  void correct(NodeId from, const peer::PeerFrame& frame);  // its sender, if that is meant for a leader elsewhere
  [[nodiscard]] bool waits_for(ShardId shard) const;

  // What the parts, and requests, may ask of each other.
  void respond(Now now, const Asker& asker, Outcome outcome, Outputs& out) override {
    asks_.respond(now, asker, std::move(outcome), out);
  }
  bool read(std::vector<RangeRead> ranges, Continuation then, Outputs& out) override {
    return rows_.read(std::move(ranges), std::move(then), out);
  }
  bool read_in_turn(std::vector<RangeRead> ranges, Continuation then, Outputs& out) override {
    return rows_.read_in_turn(std::move(ranges), std::move(then), out);
  }
  void scan_for(Now now, const Asker& asker, SearchRead scan, Continuation then, Outputs& out) override;  // scans.cc
  [[nodiscard]] bool is_fresh(Now now, const Shard& shard) const override { return FreshReads::is_fresh(now, shard); }
  void wait_until_fresh(Now now, Shard& shard, const Asker& asker, std::function<void(Now, Outputs&)> again,
                        Outputs& out) override {
    fresh_reads_.wait(now, shard, asker, std::move(again), out);
  }
  std::optional<Outcome> enqueue(Shard& shard, const log::Command& command, Proposer proposer, Now now,
                                 MonoTime deadline, bool stores_content) override {
    return proposals_.enqueue(shard, command, std::move(proposer), now, deadline, stores_content);
  }
  void ask_shard(Now now, ShardId shard, MonoTime deadline, ShardAsk what, Outputs& out) override {
    asks_.ask(now, shard, deadline, std::move(what), out);
  }
  [[nodiscard]] Prefetcher& prefetcher() override { return prefetcher_; }
  [[nodiscard]] const Limits& limits() const override { return config_.limits; }
  void add_access_entry(Now now, log::Command& command, ShardId shard, records::Audit entry) override {
    api::add_access_entry(tasks_.context(), now.wall, command, shard, std::move(entry));
  }
  void set_attention(Now now, UserId user, DeviceId device, bool is_active) override {
    jobs_.set_attention(now, user, device, is_active);
  }
  void relay_to_sessions(Now now, const std::vector<UserId>& users, DeviceId only, const client::ServerFrame& frame,
                         Outputs& out) override {
    session_relay_.send(now, users, only, frame, out);
  }
  [[nodiscard]] const AccountPolicy& policy() const override { return config_.accounts; }
  [[nodiscard]] const router::Router& router() const override { return router_; }
  [[nodiscard]] const wire::Cells& cells() const override { return placement_.cells(); }
  [[nodiscard]] std::uint32_t region() const override { return region_; }
  [[nodiscard]] const ClockGuard& clock() const override { return clock_; }
  [[nodiscard]] std::uint32_t agreed_level() const override { return feature_level_.agreed(); }
  [[nodiscard]] std::int64_t client_cutoff_ms() const override { return jobs_.client_cutoff_ms(); }

  meta::Placement placement_;  // as the map in force says
  NodeConfig config_;          // its members likewise
  Neighbours neighbours_;
  Random random_;
  gateway::Gateway gateway_;
  router::Router router_;
  Shards shards_;
  BackgroundTick tick_;
  PeerOutbox peers_{config_.limits, tick_};
  Pressure pressure_;
  ClockGuard clock_{config_, placement_};
  Liveness liveness_{config_, shards_};
  Isolation isolation_;
  Tunnels tunnels_;

  // The loop's own.
  bool started_ = false;
  std::uint32_t region_ = 0;
  bool is_unsettled_ = false;                             // the last step left its work to the next one
  MonoTime now_;                                          // of the last step
  WallTime wall_;                                         // likewise
  MonoTime stale_sends_until_;                            // Forwarded sends may have expired during a pause.
  std::vector<AppliedEntry> applied_;                     // in it
  MonoTime applied_at_;                                   // when something was applied last,
  std::size_t applied_then_ = 0;                          // and how many commands at that moment
  absl::btree_set<std::pair<MonoTime, ShardId>> timers_;  // each Shard::timer that is not never()
  MonoTime beat_due_ = MonoTime::never();                 // never: this node stands alone
  MonoTime moves_due_ = MonoTime::never();                // never: no replica here moves
  MonoTime flush_asked_at_;
  std::map<NodeId, std::uint32_t> strangers_;  // linked by a map that is not in force here yet; their feature levels
  std::uint64_t beats_ = 0;                    // since the start
  std::uint64_t steps_ = 0;                    // since the start

  // In an order in which each is made of earlier ones, but for references.
  NodeStores stores_;
  Rows rows_;
  Proposals proposals_;
  Prefetcher prefetcher_{config_.limits, rows_, proposals_};
  Replay replay_;
  FeatureLevel feature_level_;
  HealthMonitor health_{config_, proposals_};
  Leadership leadership_;
  LeaderNews news_;
  Membership membership_;
  ArchiveGate archive_{config_, placement_, clock_, leadership_, shards_, proposals_};
  StateTransfer state_transfer_;
  Holdings holdings_;
  MapChanges map_changes_;
  StateCheck state_check_;
  FreshReads fresh_reads_;
  ShardAsks asks_;
  Sessions sessions_;
  LossNotices losses_;
  Receipts receipts_;
  Refresher refresher_{config_.node, router_, gateway_, asks_, receipts_};
  Ephemeral ephemeral_;
  SessionRelay session_relay_{config_.node, shards_, gateway_, peers_, *this};
  PartialTexts partial_texts_{config_, *this};
  Gates gates_;
  Sends sends_;
  EventPolls polls_{*this};
  FeedExchange feed_;
  Expiry expiry_;
  TaskScheduler tasks_{config_, random_, gateway_.rates(), *this};
  GuestSessions guest_sessions_{gateway_, tasks_, std::bind_front(&Impl::request, this)};
  GuestQuotas guest_quotas_{config_.limits};
  Files files_;
  ShardJobs jobs_{config_, shards_, tasks_};
  Scrub scrub_;
  Verifications verifications_;
  Verifications::Ticket operator_ticket_ = 0;  // of the last VerifyCall
  Repair repair_;
  LogKeeper log_keeper_{config_, pressure_, feature_level_, shards_, proposals_};
  BacklogReads backlog_reads_{config_.limits, shards_, proposals_};
  LogTrim log_trim_;
};

}  // namespace chasqui
