// A node's side of the streams that others pull: which snapshots of the store it keeps, how fast it reads them.
//
// A stream is (node, shard); it is answered part by part from one snapshot, which is closed when the other side is
// done, when nothing was pulled for stream_idle_ms, or when the replica here can no longer be read. A part may be
// pulled again: whoever lost a link goes on at the last key it got. Bounded: streams_out_max streams, one read of each
// in flight, stream_bytes_per_s in total.
#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "core/base/bounds.h"
#include "core/base/ids.h"
#include "core/base/now.h"
#include "core/io.h"
#include "proto/peer.pb.h"

namespace chasqui::replica {

class SnapshotSource {
 public:
  explicit SnapshotSource(const Limits& limits) : limits_(limits) {}  // outlive it

  // `applied`: what the shard's state here has applied. `last_stream` counts the node's streams.
  void pull(Now now, NodeId from, const peer::SnapshotPull& pull, RaftIndex applied, StreamId& last_stream,
            chasqui::Outputs& out);
  static void send_elsewhere(NodeId from, const peer::SnapshotPull& pull, chasqui::Outputs& out);  // it is not here
  void rows_read(Now now, StreamRowsRead& read, chasqui::Outputs& out);
  [[nodiscard]] std::optional<ShardId> shard_of(StreamId stream) const;  // nullopt: it is not open here
  void tick(Now now, chasqui::Outputs& out);
  [[nodiscard]] MonoTime next_deadline() const;

  void lose(ShardId shard, chasqui::Outputs& out);
  [[nodiscard]] bool empty() const { return streams_.empty(); }
  void check_invariants() const;

 private:
  struct Stream {
    StreamId local;           // names the snapshot to this node's store
    std::uint64_t drawn = 0;  // the puller's random name for this attempt
    std::uint32_t part = 0;   // the number of the part asked for last, from 0
    std::string after;        // that part begins above this key; empty: at the start
    bool wanted = false;      // a part is asked for, and waits for its turn
    bool reading = false;     // and is being read
    std::uint64_t parts = 0;  // sent so far, repeats included
    MonoTime pulled_at;       // the last pull; closed stream_idle_ms after it
  };
  using Streams = std::map<std::pair<NodeId, ShardId>, Stream>;

  void make_room(Now now, chasqui::Outputs& out);
  void read_some(Now now, chasqui::Outputs& out);
  Streams::iterator close(Streams::iterator stream, NoteKind why, chasqui::Outputs& out);

  const Limits& limits_;
  Streams streams_;
  MonoTime free_at_;       // no read before this, to keep stream_bytes_per_s
  bool sent_any_ = false;  // free_at_ is set
};

}  // namespace chasqui::replica
