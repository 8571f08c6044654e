// One shard's replica: a Raft group, its log tail, and the queue of committed entries. I/O-free.
//
// The adapter `RaftGroup` (raft_group.h) keeps the rules of consensus.md; this class adds what a shard needs around it:
// bootstrap, the payloads of the log's tail, truncation, compaction, fresh reads. Everything it wants done comes back
// in Outputs.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/base/bounds.h"
#include "core/base/ids.h"
#include "core/base/now.h"
#include "core/base/random.h"
#include "core/log_image.h"
#include "core/replica/lagging_followers.h"
#include "core/replica/log_retention.h"
#include "proto/peer.pb.h"

namespace chasqui::replica {

struct Config {
  ShardId shard;
  ReplicaId self;
  std::vector<ReplicaId> voters;   // with which the Raft group began; the same everywhere. Empty: self alone
  const Limits* limits = nullptr;  // outlives the replica
  Seed seed{};                     // for election timers
  RaftTerm first_term{1};          // above those of any Raft group that the shard had before
  bool may_quiesce = false;        // the owner calls suspect() and reconnected()
  bool reads_log = false;          // the owner serves backlogs(); otherwise, a follower needs what is in memory
};

struct Committed {
  RaftIndex index;
  RaftTerm term;
  EntryType type = EntryType::Command;
  std::shared_ptr<const std::string> payload;
};

// A snapshot was offered: this replica's state is to be replaced by `from`'s, and then ingested() to be called.
struct Install {
  Snapshot snapshot;
  ReplicaId from;
};

struct Outputs {
  std::vector<LogAppend> appends;           // `id` is left 0: the node gives it, and answers with appended(count)
  std::vector<peer::RaftMessage> messages;  // to->replica ids in them
  std::vector<Committed> committed;         // to be applied now, in this order, each once
  std::optional<Install> install;
  bool role_changed = false;   // leads() or term() differ from before
  bool has_forgotten = false;  // it stops since it lacks what it has confirmed: the disk is not what it was (R3)
  absl::Status stopped;        // not OK: the log must not be used, or contradicts a peer's (R4):
                               // this replica does nothing any more, and says so in each Outputs
};

class Replica {
 public:
  // `image`: what the log held at start (an empty one: bootstrap a new Raft group of config.voters). `applied`: the
  // index up to which the store's state is already applied: entries up to it are not handed out again. `ingested`: what
  // the state says of where it came from, if anything.
  Replica(const Config& config, ReplicaImage image, RaftIndex applied, std::optional<Ingested> ingested = std::nullopt);
  ~Replica();
  Replica(Replica&&) noexcept;
  Replica& operator=(Replica&&) noexcept;

  void start(Now now, Outputs& out);  // once, first
  void tick(Now now, Outputs& out);   // spurious ones change nothing
  [[nodiscard]] MonoTime next_deadline() const;

  // Proposes one Command entry with this payload (a log.Entry). Unavailable: not the leader, or over
  // entries_in_flight_max: certainly not proposed. On success `index` is where it will be, if this leadership lasts.
  absl::Status propose(Now now, std::string payload, RaftIndex& index, Outputs& out);
  // Whether propose() would be taken now.
  [[nodiscard]] bool can_propose() const;
  // A fresh read where reads_fresh() says no: when the entry at the index is handed out in committed, and this replica
  // leads in the same term as now, nobody else led when this was called. Unavailable: as propose().
  absl::StatusOr<RaftIndex> barrier(Now now, Outputs& out);
  // Hands the leadership over; done or not, it is over within one election timeout, and until then nothing is proposed.
  // FailedPrecondition: `to` does not have the whole log yet: propose nothing, and try again when can_transfer() says.
  absl::Status transfer(Now now, ReplicaId to, Outputs& out);
  // We lead, and that one has answered within an election timeout: no link notices a cut as soon.
  [[nodiscard]] bool answers(ReplicaId peer) const;
  [[nodiscard]] bool keeps_up(ReplicaId peer) const;    // and it lacks little of the log
  [[nodiscard]] bool can_transfer(ReplicaId to) const;  // a voter

  // Brings the Raft group a step nearer to these voters, if this one leads and a step can be taken now: each is
  // committed before the next. Who is new votes once it has the log, and `may_vote` says so. True: one was proposed.
  bool approach(Now now, const std::vector<ReplicaId>& voters, const std::function<bool(ReplicaId)>& may_vote,
                Outputs& out);
  // We lead, and just these are its servers, all voters, for good.
  [[nodiscard]] bool is_at(const std::vector<ReplicaId>& voters) const;
  [[nodiscard]] std::vector<ReplicaId> servers() const;  // voters or not, as far as it knows
  // Others may be added to it: from now on an only server keeps what they would be sent. While it lacks some of that,
  // none is: until flushed() has come for all that it had handed out.
  void expect_others();
  [[nodiscard]] bool lacks_payloads() const;
  // Its node has another store than this replica is named for: it goes on with the same log, as another replica. False:
  // not now, try again. What is committed and not applied is handed out again.
  bool become(Now now, ReplicaId self, RaftIndex applied, std::optional<Ingested> ingested, Outputs& out);
  [[nodiscard]] ReplicaId self() const;
  [[nodiscard]] bool is_voter(ReplicaId replica) const;  // as far as it knows
  // It may speak to this one, though no configuration here names it yet.
  void know(ReplicaId peer);

  // Stops this replica for good (as Outputs.stopped): its state differs from the other replicas'. `why` is not OK.
  void stop(absl::Status why, Outputs& out);
  [[nodiscard]] std::vector<ReplicaId> voters() const;  // as far as it knows
  // What is known of a peer. Its link is down: it is sent nothing (each is up until said otherwise). Its process is
  // gone, since its host answered for it: if it led, another is elected as soon as no lease of its can be left;
  // next_deadline() changes.

  void link(ReplicaId peer, bool up);
  void peer_gone(Now now, ReplicaId peer);
  // Quiescence: see the same functions in raft_group.h. Each of the three calls may change next_deadline().
  [[nodiscard]] bool is_quiesced() const;
  void wake(Now now);
  void suspect(Now now, NodeId node);
  void reconnected(Now now, NodeId node);

  // Anything; malformed ones are dropped. With `may_install` false a snapshot that is offered is as if lost on the way:
  // meanwhile this replica votes and stands.
  void receive(Now now, const peer::RaftMessage& message, Outputs& out, bool may_install = true);
  // So many of the appends handed out so far, counted from the first, are synced. Late and coalesced is fine.
  void appended(Now now, std::uint64_t count, Outputs& out);

  // Did the leader that it knows speak within an election timeout, or quiesce this replica?
  [[nodiscard]] bool hears_leader(Now now) const;

  // Answers to Outputs.install. While it is under way nothing is committed here and this replica neither votes nor
  // stands. can_ingest(): all it had to write before is synced, so the state may be replaced now. ingested(): it is,
  // and durable, with a row that says so, applied up to `applied`. give_up_install(): it will not be; the replica goes
  // on from its log, and its leader offers a snapshot anew. `applied`: the state's.
  [[nodiscard]] bool installing() const;
  [[nodiscard]] bool can_ingest() const;
  void ingested(Now now, RaftIndex applied, Outputs& out);
  // Only when can_ingest(). `ingested`: as at the beginning; the log may not have caught up with an earlier install
  // yet.
  void give_up_install(Now now, RaftIndex applied, std::optional<Ingested> ingested, Outputs& out);

  // How much of the applied log a replica keeps for others: a few entries in memory, and what they lack on disk.
  struct Keep {
    std::uint64_t bytes_max = 8 * 1024 * 1024;
    RaftIndex none_up_to = {};  // entries up to this one are too old to keep: they may contain deleted content
    RetentionPolicy on_disk = {};
  };
  // The store's state up to `applied` survives a crash: the log may be compacted up to it.
  void flushed(Now now, RaftIndex applied, const Keep& keep, Outputs& out);
  // Takes one step towards removing all entries up to `index` from the log on disk. The store's state must be durable
  // up to `index`. Returns true once the last append for this is in `out`; until then, call it again later. Entries
  // that are retained for another replica remain until release_retained() drops them.
  [[nodiscard]] bool trim_log(Now now, RaftIndex index, const Keep& keep, Outputs& out);
  // Drops the retained entries that no replica needs any more, or that `policy` no longer allows.
  void release_retained(Now now, const RetentionPolicy& policy, Outputs& out);
  [[nodiscard]] std::uint64_t retained_bytes() const;
  [[nodiscard]] RaftIndex dropped_index() const;  // No entry up to this one is retained.

  // Followers that are served from the log on disk. For a backlog that is not in flight, call read_backlog(), carry out
  // the read if it returns one, and pass the result to send_backlog().
  [[nodiscard]] bool has_lagging_followers() const;
  [[nodiscard]] std::vector<Backlog> backlogs(Now now) const;
  [[nodiscard]] std::optional<LogRead> read_backlog(Now now, ReplicaId follower, Outputs& out);
  void send_backlog(Now now, const LogReadDone& read, Outputs& out);
  [[nodiscard]] bool is_far_behind() const;  // It follows, and lacks more committed entries than one message brings.

  [[nodiscard]] bool leads() const;               // is leader and has committed an entry of its own term
  [[nodiscard]] bool reads_fresh(Now now) const;  // no newer leader can have committed anything (R5)
  void suspend_lease(MonoTime now);               // until a majority has responded to a later message
  // It leads, and a majority has responded to a message sent at `time` or later. Unlike the lease, this needs no bound
  // on the round trip.
  [[nodiscard]] bool was_leader_at(MonoTime time) const;
  [[nodiscard]] RaftTerm term() const;
  [[nodiscard]] ReplicaId leader() const;  // 0: not known
  [[nodiscard]] RaftIndex last_index() const;
  [[nodiscard]] RaftIndex commit_index() const;
  [[nodiscard]] std::uint64_t uncommitted_bytes() const;
  [[nodiscard]] std::uint64_t tail_bytes() const;  // payloads in memory, of all entries
  [[nodiscard]] std::uint64_t memory_bytes() const;
  void check_invariants() const;  // dev, simulator and fuzz builds do so after each step

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace chasqui::replica
