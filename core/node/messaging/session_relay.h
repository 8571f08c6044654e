// Carries frames that are never stored, such as partial text and call signals, to the sessions of their recipients.
//
//   conversation's leader  ->  leaders of the recipients' shards  ->  nodes with their sessions
//
// Nothing is queued, and any step may lose a frame.
#pragma once

#include <vector>

#include "core/gateway/gateway.h"
#include "core/io.h"
#include "proto/peer.pb.h"

namespace chasqui {

class PeerOutbox;
class Service;
class Shards;

class SessionRelay {
 public:
  // All references must outlive this object.
  SessionRelay(NodeId self, Shards& shards, gateway::Gateway& gateway, PeerOutbox& peers, Service& node)
      : self_(self), shards_(shards), gateway_(gateway), peers_(peers), node_(node) {}

  // If `only` is set, the other devices of `users` get nothing.
  void send(Now now, const std::vector<UserId>& users, DeviceId only, const client::ServerFrame& frame, Outputs& out);
  void take(Now now, const peer::RelayedFrame& relayed, Outputs& out);

 private:
  void to_sessions(Now now, const std::vector<UserId>& users, DeviceId only, const client::ServerFrame& frame,
                   Outputs& out);
  peer::RelayedFrame& to_node(NodeId node, const std::vector<UserId>& users, DeviceId only,
                              const client::ServerFrame& frame);

  NodeId self_;
  Shards& shards_;
  gateway::Gateway& gateway_;
  PeerOutbox& peers_;
  Service& node_;
};

}  // namespace chasqui
