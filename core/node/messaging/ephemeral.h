// Presence and typing: by subscription, by the same routes as everything else, and never in a log.
//
// A session watches users; each user's leader keeps who watches whom of its shard (gateway/watchers.h) and tells their
// sessions, wherever they are, who comes, goes and writes. Typing may be lost. Presence is read again
// after a fault (refresher.h).
#pragma once

#include <vector>

#include "core/gateway/gateway.h"
#include "core/gateway/watchers.h"
#include "core/io.h"
#include "core/node/outcome.h"
#include "core/router/router.h"
#include "proto/peer.pb.h"

namespace chasqui {

struct NodeConfig;
struct Shard;
class LossNotices;
class PeerOutbox;
class Service;
class ShardAsks;
class Shards;

class Ephemeral {
 public:
  Ephemeral(const NodeConfig& config, Shards& shards, const router::Router& router, gateway::Gateway& gateway,
            ShardAsks& asks, LossNotices& losses, PeerOutbox& peers, Service& node)
      : config_(config),
        shards_(shards),
        router_(router),
        gateway_(gateway),
        asks_(asks),
        losses_(losses),
        peers_(peers),
        node_(node) {}

  // Where the session is that watches, or whose person writes.
  // The `hidden` users appear like those who show their presence to nobody.
  void ask_watch(Now now, const gateway::Request& request, const std::vector<UserId>& hidden, Outputs& out);
  void typing(Now now, const gateway::Request& request, Outputs& out);
  void take(Now now, NodeId from, const peer::EphemeralBatch& batch, Outputs& out);

  // At the leader of who is watched.
  void watch(Now now, Shard& shard, const RequestPtr& request, Outputs& out);
  void tell_presence(Now now, Shard& shard, Outputs& out);
  void tell_typing(Now now, Shard& shard, UserId user, const client::Typing& typing, Outputs& out);

  // At the leader of a group in which somebody writes.
  void tell_group_typing(Now now, Shard& shard, UserId user, const peer::TypingInGroup& typing, Outputs& out);

  static void check_invariants(const Shard& shard);  // one that is led here

 private:
  void tell_members_typing(Now now, Shard& shard, UserId user, const peer::TypingInGroup& typing, Outputs& out);
  void ask_watched(Now now, const gateway::Request& request, const std::vector<UserId>& blocked, Outputs& out);
  void see_off(Now now, Shard& shard);
  void tell_typing_to(Now now, const std::vector<gateway::Watcher>& watchers, const ConversationId& conversation,
                      UserId user, bool is_over, Outputs& out);
  void tell_here(Now now, const std::vector<SessionId>& sessions, const client::ServerFrame& frame, Outputs& out);
  void tell_watchers(Now now, const std::vector<gateway::Watcher>& watchers, const client::ServerFrame& frame,
                     Outputs& out);

  const NodeConfig& config_;
  Shards& shards_;
  const router::Router& router_;
  gateway::Gateway& gateway_;
  ShardAsks& asks_;
  LossNotices& losses_;
  PeerOutbox& peers_;
  Service& node_;
};

}  // namespace chasqui
