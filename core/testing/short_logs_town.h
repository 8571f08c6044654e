// Three nodes whose logs reach back only a few entries, and two people who chat. For tests of who must catch up.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/base/keys.h"
#include "core/testing/nodes.h"
#include "core/testing/town.h"

namespace chasqui::testing {

inline Limits short_logs() {
  Limits limits;
  limits.log_trailing_entries = 2;
  limits.log_retention_ms = 0;
  limits.stream_part_bytes = 600;
  limits.overlay_write_ms = 0;  // rows are compared, and one is spoiled, where they are stored
  limits.overlay_bytes_max = 0;
  return limits;
}

struct ShortLogsTown {
  Limits limits = short_logs();
  Nodes world{3, {2}, limits};
  Login ana = world.provision("ana", 1);
  Login beto = world.provision("beto", 2);
  ConversationId both = ConversationId::direct(ana.user, beto.user);
  ShardId shard = shard_of(both, world.shards());
  std::uint64_t sent = 0;

  // A few messages at a node that stays.
  void chat(const Client& client, int count) {
    for (int i = 0; i < count; ++i) {
      world.send_frame(client, send(++sent, both));
      world.run_for(milliseconds(40));
    }
  }
  std::uint64_t accepted(const Client& client) { return world.received(client, client::ServerFrame::kAccepted).size(); }
  // The rows of all shards, but for what is local to a replica.
  MemStore::Rows rows(std::size_t node) const {
    MemStore::Rows rows = world.store_of(node).rows();
    for (std::uint32_t i = 0; i < world.shards().value; ++i) rows.erase(keys::ingested(ShardId(i)));
    return rows;
  }
  // Node 3 misses more than the logs keep. The client is at node 1.
  void leave_behind(const Client& client) {
    world.kill(3);
    world.run_for(seconds(3));
    chat(client, 20);
    world.run_for(seconds(2));  // cursors move, marks are told
    for (const std::size_t node : {1U, 2U}) world.flush(node);
    world.run_for(milliseconds(100));
    chat(client, 10);
    world.run_for(seconds(2));
    for (const std::size_t node : {1U, 2U}) world.flush(node);
    world.run_for(milliseconds(100));
  }
  // Node 3, away for too long, is back for a second and pulls the state: from whom?
  std::size_t begin_to_catch_up() {
    leave_behind(world.connect(1, ana));
    world.restart(3);
    world.run_for(seconds(1));
    return world.leader_of(shard);
  }
  std::size_t taken() const { return world.count_notes(3, NoteKind::SnapshotTaken); }
};

}  // namespace chasqui::testing
