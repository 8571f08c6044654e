// One replica of a Raft group: libraft's core driven by raft_step alone, under the rules of consensus.md.
//
// Plain values in and out, no callbacks. What is to be done comes back in Outputs: log writes, messages, committed
// entries. Log writes are numbered from 1 in the order handed out, synced in that order, and reported by appended().
//
// Invariants:
//   1. A message leaves only when every hard state written before it is synced (rule 1).
//   2. An entry is handed out as committed once, in order, and only when it is committed and stored here (rule 3).
//   3. What the library counts as stored is stored: reports never rise above a truncation (rule 2).
//   4. The library sees (index, term) of entries, and the content of CHANGEs only; payloads are in `tail_`.
//   5. After start() fails, or a peer's log contradicts what is committed here, the Raft group is stopped for good.
//   6. While a snapshot is being installed nothing is handed out, reported or compacted: the library's log is empty,
//      and the disk's (and `tail_`) is the old one until the write that ends the install is synced.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "core/base/ids.h"
#include "core/base/now.h"
#include "core/log_image.h"
#include "core/replica/configuration.h"
#include "core/replica/lagging_followers.h"
#include "core/replica/lease.h"
#include "core/replica/log_retention.h"
#include "core/replica/log_tail.h"
#include "core/replica/raft_c.h"
#include "core/replica/raft_group_clock.h"
#include "core/replica/repeated_appends.h"
#include "core/replica/replica.h"
#include "core/replica/rules.h"
#include "core/replica/send_fence.h"
#include "core/replica/write_queue.h"
#include "proto/peer.pb.h"

namespace chasqui::replica {

class RaftGroup {
 public:
  struct Settings {
    ShardId shard;
    ReplicaId self;
    unsigned election_timeout_ms = 500;
    unsigned heartbeat_ms = 100;
    unsigned window_entries = 64;                  // sent to a follower and not yet answered; also one message's limit
    unsigned install_snapshot_timeout_ms = 3'000;  // a lost InstallSnapshot is repeated after this
    std::uint64_t entry_bytes_max = 1'048'576;     // of a peer's entries: above, the message is dropped
    unsigned random = 1;                           // seed of the election timers
    Duration quiesce_after{};                      // 0: this replica never offers to quiesce
    bool reads_log = false;                        // the owner serves backlogs()
    std::uint64_t backlog_bytes = 262'144;         // of one batch from the log on disk
  };

  explicit RaftGroup(const Settings& settings, const Rules& rules = Rules());
  ~RaftGroup();
  RaftGroup(const RaftGroup&) = delete;
  RaftGroup& operator=(const RaftGroup&) = delete;

  enum class OnDisk : std::uint8_t {
    All,
    NoEntries,  // a new Raft group: they are written first
    OldLog,     // a state was ingested, and its descriptor is to take the log's place
  };
  struct Start {
    ReplicaImage image;                // not empty
    RaftIndex applied;                 // entries up to it are not handed out again
    std::optional<Ingested> ingested;  // of the state
    OnDisk on_disk = OnDisk::All;      // of the image
  };
  // Once, first. DataLoss: the image must not be used.
  absl::Status start(Now now, Start start, Outputs& out);

  void timeout(Now now, Outputs& out);  // when deadline() has come; an early one changes nothing (rule 20)
  void receive(Now now, const peer::RaftMessage& message, Outputs& out);  // anything

  // One entry for the log. Unavailable: not the leader, or a transfer is under way. `index`: where it will be.
  absl::Status propose(Now now, std::shared_ptr<const std::string> payload, RaftIndex& index, Outputs& out);
  // The next configuration: one server differs. FailedPrecondition, InvalidArgument: check_change() says why not, or an
  // earlier change is not committed, or no entry of this term is.
  absl::Status change(Now now, const peer::Configuration& configuration, Outputs& out);
  // Gives the leadership to `to`, a voter that has the whole log. Ends, done or not, within one election timeout.
  absl::Status transfer(Now now, ReplicaId to, Outputs& out);

  // The snapshot that Outputs.install asked for is this replica's state now, durable, applied up to `applied` (which
  // may be above the descriptor): writes the descriptor and an empty log, and goes on when that is synced.
  void ingested(Now now, RaftIndex applied, Outputs& out);
  [[nodiscard]] bool hears_leader(Now now) const {
    if (is_quiesced()) return !is_leader();
    return heard_.leader && now.mono - heard_at_ < milliseconds(settings_.election_timeout_ms);
  }
  [[nodiscard]] const Snapshot* installing() const { return installing_ ? &*installing_ : nullptr; }
  // What this Raft group would find on its disk, all writes synced: to start it anew when an install is given up, for
  // which the library has no event.
  [[nodiscard]] ReplicaImage image() const;
  [[nodiscard]] std::uint64_t writes_given() const { return writes_.given(); }
  [[nodiscard]] bool all_synced() const { return writes_.given() == writes_.synced(); }

  void appended(Now now, std::uint64_t count, Outputs& out);  // so many log writes are synced: late, coalesced is fine

  // The state up to `index` is on disk: writes a descriptor, and when that is synced forgets the entries up to
  // `index - trailing`. False, and nothing is done: rule 23 forbids it, or a descriptor is under way.
  bool compact(Now now, RaftIndex index, std::uint64_t trailing, Outputs& out);
  // Removes all entries up to the snapshot from the log on disk, except those that are retained. The trailing entries
  // in memory are not affected.
  void drop_from_disk(Now now, Outputs& out);

  // The log on disk (raft_group_backlog.cc). See the functions of the same name in replica.h.
  void set_retention(const RetentionPolicy& policy) { retention_policy_ = policy; }
  void release_retained(Now now, const RetentionPolicy& policy, Outputs& out);
  [[nodiscard]] const LogRetention& retention() const { return retention_; }
  [[nodiscard]] bool has_lagging_followers() const { return !lagging_.empty(); }
  [[nodiscard]] std::vector<Backlog> backlogs(Now now) const;
  [[nodiscard]] std::optional<LogRead> read_backlog(Now now, ReplicaId follower, Outputs& out);
  void send_backlog(Now now, const LogReadDone& read, Outputs& out);
  [[nodiscard]] bool is_far_behind() const;

  // An entry of its own that says nothing: when it is handed out in this term, nobody else led when this was called.
  absl::Status barrier(Now now, RaftIndex& index, Outputs& out);

  // What the node knows of its peers. A peer whose link is down is sent nothing: the library offers it entries at each
  // heartbeat. `gone`: its host refuses connections, so that its process is dead, most likely. If it led, one survivor
  // stands as soon as no lease of its can be left, the next a heartbeat later, and the others let them.
  void link(ReplicaId peer, bool up);
  void gone(Now now, ReplicaId peer);
  // Quiescence (consensus.md): a quiesced replica has no timer, so its owner must report what happens to its peers.
  [[nodiscard]] bool is_quiesced() const { return quiescence_.is_on; }
  void wake(Now now);                      // restarts the timers; a quiesced leader's heartbeat is due immediately
  void suspect(Now now, NodeId node);      // that node has fallen silent
  void reconnected(Now now, NodeId node);  // messages to or from that node may have been lost

  void halt(absl::Status why, Outputs& out) {
    if (phase_ != Phase::Stopped) stop(std::move(why), out);
  }

  // Replicas that may speak though they are in no configuration this one has received (the cluster map knows them).
  void know(ReplicaId replica) { known_.insert(replica); }

  // An only server lets go of the payloads that it has handed out, unless others may come to want them.
  void expect_others() { expects_others_ = true; }
  // It has let go of some: nobody can be added until the log is compacted past them.
  [[nodiscard]] bool lacks_payloads() const { return expects_others_ && tail_.released() > tail_.base(); }

  [[nodiscard]] MonoTime deadline() const;
  [[nodiscard]] bool running() const { return phase_ == Phase::Running; }
  [[nodiscard]] const absl::Status& stopped() const { return stopped_; }  // OK: it is not
  [[nodiscard]] bool is_leader() const { return running() && raft_.state == RAFT_LEADER; }
  // Leader, and an entry of its own term is committed and handed out (rule 14).
  [[nodiscard]] bool leads() const { return is_leader() && term_begin_ && delivered_ >= term_begin_; }
  [[nodiscard]] bool reads_fresh(Now now) const;
  void suspend_lease(MonoTime now) { lease_.suspend(now); }
  [[nodiscard]] bool was_leader_at(MonoTime time) const;
  [[nodiscard]] bool has_everything(ReplicaId peer) const;  // we lead, and it has stored our whole log
  // We lead, and it has the last configuration and lacks no more than one message brings: as a voter it would hold up
  // nobody.
  [[nodiscard]] bool keeps_up(ReplicaId peer) const;
  [[nodiscard]] bool has_answered_lately(ReplicaId peer) const;  // to what we said as the leader
  // It has answered lately, or it was quiesced and has not yet had the time to answer.
  [[nodiscard]] bool is_responsive(ReplicaId peer) const;
  [[nodiscard]] bool is_voter(ReplicaId replica) const;
  [[nodiscard]] bool is_only_server() const;
  [[nodiscard]] bool is_changing() const { return raft_.configuration_uncommitted_index != 0; }
  // The leadership is being given away: nothing can be proposed.
  [[nodiscard]] bool is_transferring() const { return raft_transferee(&raft_) != 0; }
  [[nodiscard]] RaftTerm term() const { return RaftTerm(raft_.current_term); }
  [[nodiscard]] ReplicaId leader() const;
  [[nodiscard]] RaftIndex last_index() const { return tail_.last(); }
  [[nodiscard]] RaftIndex commit_index() const { return RaftIndex(raft_.commit_index); }
  [[nodiscard]] RaftIndex delivered() const { return delivered_; }  // committed, stored, handed out
  [[nodiscard]] RaftIndex snapshot_index() const { return snapshot_.index; }
  [[nodiscard]] peer::Configuration configuration() const;
  [[nodiscard]] const LogTail& tail() const { return tail_; }
  [[nodiscard]] const raft& library() const { return raft_; }  // for tests
  void check_invariants() const;                               // invariants.cc

 private:
  enum class Phase : std::uint8_t { New, Starting, Running, Stopped };
  // Entries that a step may bring into the log, found again by their index.
  struct Offered {
    RaftIndex first;
    std::span<LogEntry> entries;
  };
  struct Incoming;  // an AppendEntries on its way in

  // raft_group.cc, raft_group_update.cc: one event into the library, and its update into Outputs
  int step(raft_event& event, Offered offered, Outputs& out, bool* took_entries = nullptr);
  void absorb(const raft_update& update, Offered offered, Outputs& out);
  void take_entries(const raft_update& update, Offered offered, LogAppend& append);
  void send(const raft_message& message, Outputs& out);
  void stamp_append(ReplicaId to, peer::AppendEntries& append);
  void settle(Outputs& out);  // hand out what is committed; the barrier of a new leader
  LogAppend& new_append(Outputs& out);
  void give_write(const LogAppend& append);
  void start_library(Outputs& out);
  void feed_configuration(RaftIndex index, Outputs& out);
  absl::Status submit(LogEntry entry, RaftIndex& index, Outputs& out);
  void take_new_term(Outputs& out);
  void stop(absl::Status why, Outputs& out);
  [[nodiscard]] bool has_followers() const { return raft_.configuration.n > 1; }
  [[nodiscard]] bool is_sole_voter() const;
  [[nodiscard]] RaftIndex stored_and_committed() const;

  // raft_group_receive.cc: what a message must go through before the library sees it (rules 5 to 10, 12, 24)
  void receive_append(const peer::RaftMessage& message, Outputs& out);
  bool trim_committed(Incoming& incoming, Outputs& out);
  void receive_append_part(Incoming& incoming, std::span<LogEntry> part, Outputs& out);
  void receive_append_result(const peer::RaftMessage& message, Outputs& out);
  void receive_vote(const peer::RaftMessage& message, Outputs& out);
  void receive_plain(const peer::RaftMessage& message, Outputs& out);
  void receive_install(const peer::RaftMessage& message, Outputs& out);  // raft_group_install.cc
  void begin_install(const raft_update& update, Outputs& out);
  void end_install(Outputs& out);
  // raft_group_peers.cc: what is known of peers beside what they say
  void heard_from(ReplicaId leader, RaftTerm term);
  [[nodiscard]] bool follows_refusing_leader() const;
  [[nodiscard]] bool leader_is_gone() const;
  [[nodiscard]] Duration lease_length() const { return Lease::length(milliseconds(settings_.election_timeout_ms)); }
  [[nodiscard]] bool may_disrupt() const;  // no lease of the leader that we follow can stand
  void stand_soon();
  [[nodiscard]] bool goes_before_us(const peer::RaftMessage& request) const;
  [[nodiscard]] bool may_speak(ReplicaId from, bool answers) const;

  // raft_group_election.cc
  [[nodiscard]] bool waits_for_disk() const;
  void resume_election_timer();
  void count_vote(ReplicaId voter);

  // raft_group_backlog.cc
  [[nodiscard]] RaftIndex match_of(ReplicaId peer) const;       // 0: unknown
  [[nodiscard]] bool library_serves(RaftIndex position) const;  // a follower whose log ends there
  template <class Visit>
  void for_each_need(Visit visit) const;
  [[nodiscard]] RaftIndex announce_floor();
  void retain_or_drop(RaftIndex up_to);
  void release(const RetentionPolicy& policy);
  void track_lagging(ReplicaId peer, const peer::AppendResult& result);
  [[nodiscard]] bool needs_snapshot(ReplicaId peer);  // when the library offers it one
  void forget_removed_followers();

  // raft_group_quiescence.cc
  [[nodiscard]] bool is_idle() const;  // this replica leads, and its heartbeats offer to quiesce
  [[nodiscard]] bool relies_on(NodeId node) const;
  [[nodiscard]] bool accepts_quiescence(const peer::RaftMessage& message) const;
  void wake_for(const peer::RaftMessage& message);
  void count_quiesced(const peer::RaftMessage& response);
  [[nodiscard]] std::span<const raft_server> servers() const {
    return {raft_.configuration.servers, raft_.configuration.n};
  }

  const Settings settings_;
  const RuleSwitches rules_;
  raft raft_{};
  Phase phase_ = Phase::New;
  absl::Status stopped_;  // why; not OK exactly in Phase::Stopped
  RaftGroupClock clock_;
  Now now_;  // of the call under way
  LogTail tail_;
  Snapshot snapshot_;                      // what the library was told of; `index` 0: none
  std::unique_ptr<Snapshot> descriptor_;   // written, not yet synced
  std::uint64_t descriptor_trailing_ = 0;  // entries to be kept up to descriptor_'s index
  std::optional<Snapshot> installing_;     // the snapshot whose state is on its way; newer than snapshot_
  bool install_written_ = false;           // the state is there, the write that ends it is under way
  RaftIndex drop_below_;                   // for the next write; 0: nothing
  WriteQueue writes_;
  SendFence fence_;
  Lease lease_;
  LogRetention retention_;
  RetentionPolicy retention_policy_;
  LaggingFollowers lagging_;
  RepeatedAppends repeated_appends_;
  RaftIndex inherited_floor_;  // of a leader: the need of a follower that has not confirmed an entry in this term
  RaftIndex heard_commit_;     // the highest that a leader has announced

  std::unique_ptr<ReplicaImage> starting_;  // while the new term of rule 13 is not synced
  std::uint64_t start_write_ = 0;           // the write that must be synced before the library starts
  RaftIndex applied_;                       // at start, or by the snapshot that was installed
  RaftIndex delivered_;       // all up to here is committed, stored and was handed out (or was applied at start)
  RaftIndex term_begin_;      // of a leader: its first entry; 0: none yet
  bool barrier_due_ = false;  // a new leader must still add its first entry; false between steps
  bool expects_others_ = false;
  RaftTerm own_term_;             // a term that this sole voter gave itself (rule 13)
  MonoTime started_;              // no vote is given for one election timeout from here (R5)
  raft_time submitted_ = 0;       // last SUBMIT
  bool answering_stale_ = false;  // the message under way is of an older term (rule 8)
  bool gives_way_ = false;        // to another candidate, until the next timeout (rule 26)
  MonoTime vote_written_at_;      // or the term
  MonoTime patient_until_;        // rule 28: it does not stand for election before
  std::set<ReplicaId> votes_;     // for this candidate in its term, including its own; empty if it has not stood in it
  struct {
    ReplicaId leader;
    RaftTerm term;
    std::uint64_t stamp = 0;
  } heard_;            // the newest sent_at of the leader of that term, to be echoed
  MonoTime heard_at_;  // when the leader last spoke
  struct {
    ReplicaId leader;
    RaftTerm term;
    bool to_stand = false;  // this replica has not yet moved its clock
  } gone_;                  // a leader whose process is dead
  struct {
    bool is_on = false;
    MonoTime active_at;                // of the last proposal or wake()
    MonoTime woke_at;                  // when `is_on` last became false
    std::vector<ReplicaId> confirmed;  // followers that have reported quiescence since their last heartbeat
    std::vector<ReplicaId> followers;  // those that had when this leader quiesced, unless suspected since
  } quiescence_;
  std::set<ReplicaId> links_down_;        // messages to these are dropped
  std::set<ReplicaId> known_;             // may send requests though no configuration here names them
  std::vector<raft_entry> raft_entries_;  // reused, for one step
};

}  // namespace chasqui::replica
