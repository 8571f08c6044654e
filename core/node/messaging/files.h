// Files: who may bring and fetch them, and when a conversation has one.
//
// Bytes are their owner's matter (core/io.h, BlobWanted); here it is decided who should have them. At the node that an
// HTTP request came to: whose device is it, and what does the conversation's shard say? At that shard's leader: a blob
// is offered to each replica, and once a majority holds it the log says so, so that messages may name it. At a replica:
// what the log says to be stored is wanted here, too.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "core/api/senders.h"
#include "core/base/hash_index.h"
#include "core/gateway/bucket.h"
#include "core/meta/placement.h"
#include "core/node/outcome.h"
#include "core/shard/apply.h"
#include "proto/peer.pb.h"

namespace chasqui {

struct NodeConfig;
struct Shard;
class PeerOutbox;
class Service;
class Shards;

class Files {
 public:
  Files(const NodeConfig& config, const meta::Placement& placement, Shards& shards, PeerOutbox& peers,
        api::Senders& senders, Service& node);

  // `has_room`: on this node's disk, for what may be put off.
  void asked(Now now, FileCall& in, bool has_room, Outputs& out);
  void abandoned(CallId call) { calls_.erase(call); }

  // At the leader of the conversation's shard.
  void serve(Now now, Shard& shard, const Asker& asker, const FileAsk& ask, Outputs& out);
  void held(Now now, NodeId by, const peer::BlobHeld& blob, Outputs& out);
  void follows(Now now, ShardId shard, Outputs& out);  // it is not led here any more

  // At each replica.
  void offered(NodeId leader, const peer::BlobOffer& blob, Outputs& out);
  void here(Now now, const std::string& hash, Outputs& out);
  void moved(Now now, const BlobsMoved& in, Outputs& out);
  void applied(const Shard& shard, const shard::Applied& applied, Outputs& out) const;

  [[nodiscard]] std::size_t calls() const { return calls_.size(); }
  [[nodiscard]] std::size_t gathered() const { return gathered_.size(); }
  // At the leader: whether that replica has all files that the shard's rows name. If it has not said so, it is asked.
  [[nodiscard]] bool are_all_at(Now now, Shard& shard, ReplicaId replica);
  void told(NodeId from, const peer::ShardFiles& told, Outputs& out);  // at either of them
  void all_here(ShardId shard);
  void forget(ShardId shard) { all_asked_by_.erase(shard); }  // its replica here is to be erased
  void check_invariants() const;
  [[nodiscard]] std::uint64_t memory_bytes() const {
    return calls_.size() * sizeof(FileCall) + (gathered_.size() + wanted_.size()) * 200;
  }

 private:
  using Key = std::tuple<ShardId, std::string, ConversationId>;  // with the blob's hash
  // One that is not stored yet.
  struct Gathered {
    std::uint64_t size_bytes = 0;
    UserId user;  // who brought it
    std::set<NodeId> holders;
    std::vector<Asker> askers;
    MonoTime asked_at;  // last
    bool is_proposed = false;
  };

  void ask(Now now, CallId call, ShardId shard, AskedOfShard what, Outputs& out);
  void answered(Now now, CallId call, Outcome& what, Outputs& out);
  void ask_conversation(Now now, CallId call, UserId confined_to, Outputs& out);
  void answer(FileAnswer answer, Outputs& out);
  void refuse(CallId call, client::Code code, std::string message, Outputs& out, std::uint32_t retry_after_ms = 0);
  // Counts the call against its address.
  void refuse_stranger(Now now, CallId call, std::string message, Outputs& out);

  void gather(Now now, Shard& shard, const Asker& asker, const FileAsk& ask, Outputs& out);
  void propose_direct(Now now, Shard& shard, const Asker& asker, const FileAsk& ask, Outputs& out);
  void offer(const Key& key, const Gathered& blob, NodeId at, Outputs& out);
  void forget_old(Now now);
  void propose(Now now, Shard& shard, const Key& key, Outputs& out);
  void end(Now now, const Key& key, const Outcome& outcome, Outputs& out);
  [[nodiscard]] bool is_majority(ShardId shard, const std::set<NodeId>& holders) const;

  const NodeConfig& config_;
  const meta::Placement& placement_;
  Shards& shards_;
  PeerOutbox& peers_;
  api::Senders& senders_;
  Service& node_;
  HashIndex<CallId, FileCall> calls_;
  gateway::BucketTable<UserId> uploads_;                // in MiB
  gateway::BucketTable<ConversationId> conversations_;  // likewise, at the leader of their shard
  std::size_t moves_asked_ = 0;
  std::map<Key, Gathered> gathered_;
  std::map<std::string, std::set<std::pair<NodeId, ShardId>>> wanted_;  // by hash: by which leaders
  std::map<ShardId, NodeId> all_asked_by_;  // which leader asks whether all files of a shard are here
};

}  // namespace chasqui
