// An output of the node that is worth a log line or a counter. It never contains content, tokens or passwords.
#pragma once

#include <cstdint>

#include "core/base/bounds.h"

#include "core/base/ids.h"

namespace chasqui {
enum class NoteKind : std::uint8_t {
  ShardLeads,        // shard; a: term
  ShardFollows,      // shard; a: term
  ReplicaStopped,    // shard; a: code: its log and its state contradict each other, it serves no more
  EntryApplied,      // shard; a: index, b: commands
  MalformedEntry,    // shard; a: index
  SessionLoggedIn,   // session; a: user, b: device
  SessionRefused,    // session; a: code
  SessionEnded,      // session; a: GoAway reason
  SessionBehind,     // session
  SessionCaughtUp,   // session
  BadFrame,          // session
  CommandRefused,    // shard; a: code
  CommandExpired,    // shard
  FeedResent,        // shard; a: rows
  FeedParked,        // shard; a: marks for shards that are silent
  FeedUnparked,      // shard; a: of those, told
  CursorMoved,       // shard; a: index
  AccountCreated,    // a: user
  DeviceAdded,       // a: user, b: device
  LoginRefused,      // a: code
  PeerFrameDropped,  // a: node, b: reason
  PressureChanged,   // a: disk, b: store behind
  AppendsWaiting,    // a: bytes uncommitted
  Draining,          // a: sessions
  SnapshotServed,    // shard; a: node, b: parts
  SnapshotLost,      // shard; a: node, b: parts: it stood still, or the replica here can no longer be read
  SnapshotWanted,    // shard; a: node, b: index
  SnapshotTaken,     // shard; a: index, b: parts
  SnapshotGivenUp,   // shard; a: node: no part came in time; it is offered again
  DiskSlow,          // a: ms that the oldest append waits, b: shards led: they are handed over
  ReplicaDiffers,    // shard; a: index: its state is not what the log makes of it elsewhere, it serves no more
  PasswordChanged,   // a: user
  AccountDeleted,    // a: user
  ReplicaMade,       // shard: the cluster map has put it here
  ReplicaErased,     // shard: it lies elsewhere now
  HealingHeldBack,   // a: processes that cannot be reached: too many for their shards to move without an operator
  StoreIsOld,        // shard: its log lacks what it has confirmed. The node must end, and not start on this store again
  ScrubFinished,     // shard; a: verified replicas, b: unverified replicas
  ReplicaDamaged,    // shard: its rows here are unreadable or wrong
  SharedGap,         // shard; a: rows that no verified replica has intact
  CopyRejected,      // shard; a: the node whose copy failed verification
  ScanIncomplete,    // shard: a read skipped a row that exists. The owner must treat this like a read error
  RepairBlocked,     // shard; a: the damaged node, without which this shard has no verified majority
  StoreRetired,      // the owner must quarantine the store and restart the node with an empty one
  RepairStarted,     // a: the node whose new store is being admitted
  RepairFinished,    // a: shared gaps. Only if there are none may the owner erase the quarantined store
  ClockUnconfirmed,  // a: seconds ahead of the expected time, b: seconds behind it
  ClockConfirmed,    // erasure has resumed
  NodeDegraded,      // a: the NodeResource, b: its delay in ms
  NodeRecovered,     // the node begins to take its shards back
  LimitReached,      // a: the LimitId of the limit that rejected a request, b: the requesting user, or 0
  LogOverBudget,     // shard; a: bytes of retained log that were given up, b: the node's budget
  TunnelOpened,      // a: the node at the other end, b: the first node on the path
  TunnelClosed,      // a: the node at the other end
  IsolatedSessionsClosed,  // a: sessions
};

struct Note {
  NoteKind kind{};
  ShardId shard;
  SessionId session;
  std::uint64_t a = 0;
  std::uint64_t b = 0;
};

[[nodiscard]] inline Note limit_reached(LimitId limit, UserId user = {}) {
  return {NoteKind::LimitReached, {}, {}, static_cast<std::uint64_t>(limit), user.value()};
}

}  // namespace chasqui
