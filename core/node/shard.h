// A shard of which a replica is here: the replica, what its log has made of it, and what only its leader has.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/base/trust.h"
#include "core/fanout/due_rows.h"
#include "core/fanout/feed.h"
#include "core/fanout/marks.h"
#include "core/fanout/notify.h"
#include "core/fanout/receipts.h"
#include "core/gateway/last_seen.h"
#include "core/gateway/registry.h"
#include "core/gateway/watchers.h"
#include "core/node/outcome.h"
#include "core/node/replication/state_check.h"
#include "core/node_watch.h"
#include "core/replica/batch.h"
#include "core/replica/replica.h"
#include "core/shard/apply.h"

namespace chasqui {

// Who sent a message, and what they are told of it.
struct Sent {
  Asker asker;
  ConversationId conversation;
  OutboxSeq outbox_seq;
  std::string content_fault;  // why its content may not be stored, in words; empty: it may
  UserId sender;
  bool is_first = false;       // it tells the header what was asked: see Gated
  bool shows_fault = false;    // clients must show `content_fault`, because they cannot work it out themselves
  bool is_to_deleted = false;  // it is proposed as refused, because its recipient is deleted
  bool is_confined = false;    // likewise, because a confined guest may not send it
};

struct InFlight {
  RaftIndex index;
  RaftTerm term;
  std::vector<Proposer> proposers;  // of its commands; emptied once they were told
  std::uint64_t bytes = 0;
  MonoTime until;              // after this, the proposers get an "outcome unknown" error
  bool needs_dry_run = false;  // one of its commands does (core/shard/read_set.h)

  // For the time by stage.
  std::uint32_t messages = 0;
  AppendId append;
  MonoTime proposed_at;
  MonoTime synced_at = MonoTime::never();
  MonoTime committed_at = MonoTime::never();
};
// Sends of one user into one conversation, from the first about which other shards must be asked.
struct Gated {
  using Key = std::pair<ConversationId, UserId>;
  struct Send {
    log::Command command;
    Sent sent;
    MonoTime deadline;
  };
  std::deque<Send> sends;                         // not yet proposed: of the first one it is being asked, if round > 0
  std::uint64_t round = 0;                        // of questions
  std::size_t asked = 0;                          // shards that have not answered
  bool is_charged = false;                        // its sender's rate has been asked
  bool is_counted = false;                        // that question counts it, so that a retry need not be counted
  std::uint64_t leaver_flag = 0;                  // of the other member, when the round began
  AccountKind sender_kind = AccountKind::Person;  // until its sender's shard has answered
  std::map<UserId, peer::GateAnswer> answers;
  std::optional<log::KnownGate> known;  // of the other member: what is proposed with it
  std::size_t in_flight = 0;            // and not yet applied
};
// A read that arrived without a lease, or before all committed entries were applied.
struct Unfresh {
  Asker asker;
  RaftIndex read_index;  // the commit index at its arrival
  std::function<void(Now, Outputs&)> again;
};

// What only the leader of a shard has: made when it begins to lead, and gone as a whole when it leads no more.
struct Leading {
  Leading(ShardId shard, ShardCount count, const Limits& limits, std::uint64_t last_feed_batch,
          const BackgroundTick& node_tick)
      : tick(node_tick, shard),
        batch(limits),
        feed(shard, count, limits, last_feed_batch),
        notify(limits, tick),
        marks(limits, tick),
        receipts(limits) {}

  ShardTick tick;

  // Commands on their way into the log (proposals.h).
  replica::Batch<Proposer> batch;  // not yet proposed
  MonoTime batch_due;              // if `batch` has only background commands, it waits for this tick
  std::deque<InFlight> in_flight;  // proposed, not yet applied; by index
  LogTime proposed_time;           // of the last entry that was proposed; 0: none was
  MonoTime proposed_at;
  std::size_t dry_run_commands = 0;  // only this many commands at the front of `batch` may need a dry run
  std::uint32_t level_proposed = 0;  // the highest feature level; 0: none

  // What shards owe each other (feed_exchange.h).
  fanout::Feed feed;
  bool cursor_proposed = false;
  MonoTime cursor_due = MonoTime::never();
  fanout::Notify notify;

  // Who is told of what happens to the shard's users (sessions.h, receipts.h, ephemeral.h).
  gateway::Registry registry;
  fanout::Marks marks;
  fanout::GroupReceipts receipts;
  gateway::Watchers watchers;
  gateway::LastSeen last_seen;

  // What is over at a time of its own (expiry.h).
  fanout::DueRows<log::DueEvent> expiry;        // payloads to be erased
  fanout::DueRows<log::DueBlob> unnamed_blobs;  // to be forgotten

  // Reads that wait until the lease holds, or a barrier is applied (fresh_reads.h).
  std::deque<Unfresh> unfresh;
  MonoTime unfresh_due = MonoTime::never();
  MonoTime barrier_after;          // until then, reads wait for the heartbeat that woke the shard
  RaftIndex barrier;               // under way for them; 0: none
  std::size_t barrier_covers = 0;  // of `unfresh`, from the front: those asked before it was proposed
  bool is_fresh = false;           // while they are being done

  // For the continuous backup (archive_gate.h).
  std::optional<Now> confirmation_wanted;  // when it was requested
  std::optional<Confirmation> confirmation;

  // Messages that wait for what other shards say of their recipients (sends.h).
  std::map<Gated::Key, Gated> gated;
  std::size_t gated_waiting = 0;  // sends in them

  // Replicas that are to vote, and whether they have all files of the shard (files.h).
  struct FilesAt {
    ReplicaId replica;
    bool are_all = false;
    MonoTime asked_at;
    Duration wait{};  // until it is asked again
  };
  std::map<NodeId, FilesAt> files_at;
  MonoTime settle_due;                // then the map may be told (again) that the shard's move is over (membership.h)
  std::uint64_t settled_version = 0;  // of the map that the Raft group already matches

  std::uint64_t started_jobs = 0;  // one bit for each shard::Job that this leader has started

  // To whom this leadership goes (leadership.h).
  MonoTime transfer_due;  // then, if another should have it
  NodeId handing_to;      // it is being handed over: nothing is proposed meanwhile
  MonoTime handing_until;
  MonoTime successor_due;  // A slow disk has synced its vote by then. A new entry would make it lose the election.
};

struct Shard {
  Shard(ShardId shard, replica::Replica r, shard::Machine m)
      : id(shard), replica(std::move(r)), machine(std::move(m)) {}
  // As far as this node has acted on it.
  [[nodiscard]] bool led() const { return leading != nullptr; }
  // Its replica here hears no leader, or is catching up.
  [[nodiscard]] bool is_behind(Now now) const {
    return !led() && (replica.installing() || !replica.hears_leader(now) || replica.is_far_behind());
  }

  ShardId id;
  replica::Replica replica;
  shard::Machine machine;
  std::unique_ptr<Leading> leading;  // nullptr: another node leads it, or nobody
  CheckedShard check;
  bool is_held = false;            // its replica counts: else it is being erased, or was (holdings.h)
  bool is_elected = false;         // replica.leads(), as Liveness last saw it
  bool is_touched = false;         // it is to have a turn in this step (shards.h)
  bool doubts_next_flush = false;  // which may be of a state that was erased or replaced
  bool has_stopped = false;        // its replica, and that was noted
  bool is_damaged = false;         // its rows here are unreadable or wrong, so they are not copied to other nodes
  // The followers that need such a copy get no Raft messages until then, so that they can elect another replica.
  std::map<NodeId, MonoTime> released_followers;
  int prefetch_rounds = 0;             // fetches so far for the entry that is to be applied next (prefetcher.h)
  RaftIndex flushed;                   // its state is durable up to this entry
  RaftIndex trimmed;                   // the last TrimLogs removed its log on disk up to this entry
  RaftIndex files_asked_at;            // its commit index when a leader first asked whether it has all files
  std::uint64_t appends_synced = 0;    // of its replica's
  std::uint64_t applied_bytes = 0;     // of the entries that it has applied
  std::uint64_t events_as_leader = 0;  // the messages and other events that it has stored while it led
  MonoTime timer = MonoTime::never();  // as it stands in the node's
  std::uint64_t last_feed_batch = 0;   // of earlier leaderships here

  // Who should lead it (leadership.h). This outlives a leadership.
  NodeId home_leader;
  Duration balance_wait{};           // from when we lead it until we give it to another home
  std::optional<MonoTime> given_at;  // when we last did
  struct {
    NodeId node;
    RaftTerm term;
  } announced;  // who says it leads in a later term, while we do not know yet that we do not
};

}  // namespace chasqui
