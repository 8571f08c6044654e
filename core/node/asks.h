// What this node asks of the leaders of shards, here or elsewhere, and what comes back.
//
// An ask of a session or of a part of this node goes to the leader: here by a call, elsewhere by a peer frame. The
// answer comes back as an Outcome either way. `Moved` is no answer for whoever waits: the ask goes on to the next
// leader, or waits for one, until its deadline.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <variant>
#include <vector>

#include "core/base/hash_index.h"
#include "core/gateway/gateway.h"
#include "core/io.h"
#include "core/meta/placement.h"
#include "core/node/outcome.h"
#include "core/node_watch.h"
#include "core/router/asks.h"
#include "core/router/router.h"
#include "proto/peer.pb.h"

namespace chasqui {

struct NodeConfig;
struct Shard;
class PeerOutbox;
class Sessions;
class Shards;

class ShardAsks {
 public:
  // The leader of a shard here: whoever is asked answers by respond().
  class Leader {
   public:
    virtual void serve(Now now, Shard& shard, const RequestPtr& request, Outputs& out) = 0;
    virtual void serve(Now now, Shard& shard, const Asker& asker, const AskedOfShard& what, MonoTime deadline,
                       Outputs& out) = 0;
    // The router has heard who leads that shard.
    virtual void leader_known(Now now, ShardId shard, Outputs& out) = 0;

   protected:
    ~Leader() = default;
  };

  // `first`: a random number, so that answers to another life's asks name none of ours.
  ShardAsks(const NodeConfig& config, const meta::Placement& placement, Shards& shards, router::Router& router,
            gateway::Gateway& gateway, Sessions& sessions, PeerOutbox& peers, Leader& leader, std::uint64_t first)
      : config_(config),
        placement_(placement),
        shards_(shards),
        router_(router),
        gateway_(gateway),
        sessions_(sessions),
        peers_(peers),
        leader_(leader),
        asks_(first) {}

  // For a session: `request` as part_of() gives it, with its frame.
  void ask(Now now, ShardId shard, std::shared_ptr<ShardRequest> request, std::uint64_t request_id, Outputs& out);
  // For a request that the session has not sent itself. `then` gets the outcome exactly once, possibly during this
  // call.
  using Then = std::function<void(Now, Outcome&, Outputs&)>;
  void ask_on_behalf(Now now, ShardId shard, std::shared_ptr<ShardRequest> request, Then then, Outputs& out);
  // The same of several shards: what they answer, marks or presences, is put together, and `known` added.
  using Parts = std::map<ShardId, std::shared_ptr<ShardRequest>>;
  void ask_parts(Now now, const gateway::Request& request, Parts parts, client::ServerFrame known, Outputs& out);
  // These sessions are told who came or went: what was answered to a part of their questions before is older.
  void told(const std::vector<SessionId>& sessions, const client::Presences& presences);
  // For a part of this node.
  void ask(Now now, ShardId shard, MonoTime deadline, ShardAsk what, Outputs& out);

  // As Service::respond().
  void respond(Now now, const Asker& asker, Outcome outcome, Outputs& out);
  void take(Now now, NodeId from, const peer::Answer& answer, Outputs& out);

  void leader_moved(Now now, ShardId shard, Outputs& out);  // what waited for one goes there
  void lost(NodeId node) { asks_.lost(node); }
  [[nodiscard]] bool any_waits(ShardId shard) const { return asks_.any_waits(shard); }
  // This node has stalled. The pending requests of sessions are refused instead of being sent, or sent again.
  void doubt(Now now, Outputs& out);
  void expire(Now now, Outputs& out);

  [[nodiscard]] MonoTime next_deadline() const { return asks_.next_deadline(); }
  [[nodiscard]] std::size_t size() const { return asks_.size(); }
  void check_invariants() const;
  [[nodiscard]] const Latencies& accepted() const { return accepted_; }  // messages of sessions and API calls here

 private:
  struct SessionAsk {
    std::shared_ptr<ShardRequest> request;
    std::uint64_t request_id = 0;
    std::uint64_t whole = 0;  // > 0: a part of that one
    std::uint64_t round = 0;  // of a Hello: Sessions::round() when it left
    Then then = nullptr;      // if set, it gets the outcome instead of the session
  };
  using Body = std::variant<SessionAsk, ShardAsk>;
  // A request over several shards.
  struct Whole {
    std::uint64_t request_id = 0;
    std::size_t parts = 0;  // not answered yet
    client::ServerFrame answer;
    std::optional<gateway::Refusal> refusal;
  };

  void add(Now now, ShardId shard, MonoTime deadline, Body body, Outputs& out);
  void dispatch(Now now, std::uint64_t id, Outputs& out);  // to the shard's leader, or it waits
  void answer_if_absent(Now now, std::uint64_t id, Outputs& out);
  void flush_waiting(Now now, ShardId shard, Outputs& out);
  [[nodiscard]] bool is_in_doubt(const ShardRequest& request) const;
  void outcome(Now now, std::uint64_t id, Outcome outcome, Outputs& out);
  void session_outcome(Now now, std::uint64_t id, SessionAsk& ask, Outcome& outcome, Outputs& out);
  // False: it is gone, or another one stands, and the leader was told so.
  bool register_session(Now now, const ShardRequest& hello, std::uint64_t round, Outputs& out);
  using WholeId = std::pair<SessionId, std::uint64_t>;
  void part_outcome(Now now, const WholeId& id, Outcome& outcome, Outputs& out);

  const NodeConfig& config_;
  const meta::Placement& placement_;
  Shards& shards_;
  router::Router& router_;
  gateway::Gateway& gateway_;
  Sessions& sessions_;
  PeerOutbox& peers_;
  Leader& leader_;
  router::Asks<Body> asks_;
  std::map<WholeId, Whole> wholes_;
  std::uint64_t last_whole_ = 0;
  std::uint64_t last_before_stall_ = 0;  // the ID of an ask
  Latencies accepted_;
};

}  // namespace chasqui
