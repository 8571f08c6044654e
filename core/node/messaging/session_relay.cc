#include "core/node/messaging/session_relay.h"

#include <map>

#include "core/base/check.h"
#include "core/node/peer_outbox.h"
#include "core/node/service.h"
#include "core/node/shards.h"

namespace chasqui {

void SessionRelay::send(Now now, const std::vector<UserId>& users, DeviceId only, const client::ServerFrame& frame,
                        Outputs& out) {
  std::map<NodeId, std::vector<UserId>> elsewhere;
  for (const UserId user : users) {
    const router::Route route = node_.router().of_user(user);
    if (route.leader && route.leader != self_) elsewhere[route.leader].push_back(user);
  }
  for (const auto& [node, some] : elsewhere) to_node(node, some, only, frame);
  to_sessions(now, users, only, frame, out);
}

// Skips the users whose shards are not led here.
void SessionRelay::to_sessions(Now now, const std::vector<UserId>& users, DeviceId only,
                               const client::ServerFrame& frame, Outputs& out) {
  std::map<NodeId, std::vector<UserId>> online;
  for (const UserId user : users) {
    const Shard* home = shards_.led(node_.router().of_user(user).shard);
    if (home == nullptr) continue;
    for (const NodeId node : home->leading->registry.nodes_of(user)) online[node].push_back(user);
  }
  for (const auto& [node, some] : online) {
    if (node == self_) {
      gateway_.relay(now, some, only, frame, out);
    } else {
      to_node(node, some, only, frame).set_is_for_sessions(true);
    }
  }
}

peer::RelayedFrame& SessionRelay::to_node(NodeId node, const std::vector<UserId>& users, DeviceId only,
                                          const client::ServerFrame& frame) {
  CHASQUI_ASSERT(node != self_ && !users.empty(), "a frame goes to another node that has recipients");
  peer::RelayedFrame& message = *peers_.to(node).others.emplace_back().mutable_relayed();
  for (const UserId user : users) message.add_users(user.value());
  message.set_device(static_cast<std::uint32_t>(only.value()));
  message.set_frame(frame.SerializeAsString());
  return message;
}

void SessionRelay::take(Now now, const peer::RelayedFrame& relayed, Outputs& out) {
  client::ServerFrame frame;
  if (!frame.ParseFromString(relayed.frame()) || (!frame.has_partial_text() && !frame.has_call_signal())) return;
  std::vector<UserId> users;
  for (const std::uint64_t user : relayed.users()) {
    if (is_valid(UserId(user))) users.emplace_back(user);
  }
  if (relayed.is_for_sessions()) return gateway_.relay(now, users, DeviceId(relayed.device()), frame, out);
  to_sessions(now, users, DeviceId(relayed.device()), frame, out);
}

}  // namespace chasqui
