#include "net/peer/peer_hello.h"

#include <algorithm>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/base/text.h"

namespace chasqui {

namespace {

constexpr std::size_t id_bytes = 16;
constexpr std::size_t why_bytes_max = 200;

PeerChecked refused(std::string_view cause, std::string sentence) {
  return {{}, {cause, std::move(sentence)}};
}

std::string short_hex(const std::string& id) {
  return absl::BytesToHexString(id.substr(0, 4));
}

}  // namespace

std::string hello_frame(const PeerIdentity& self, ProcessId to, peer::StoreGenerations yours, const LaneOffer& offer) {
  peer::PeerFrame frame;
  peer::PeerHello& hello = *frame.mutable_hello();
  hello.set_protocol_version(peer_protocol_version);
  hello.set_cluster(self.cluster);
  hello.set_node(self.process.value());
  hello.set_feature_level(self.feature_level);
  hello.set_shards(self.shards.value);
  hello.set_zones(self.zones_hash);
  hello.set_to(to.value());
  hello.set_identity(self.generated);
  hello.set_run(self.run);
  hello.set_lanes(offer.lanes);
  hello.set_lane_token(offer.token);
  for (const auto& [node, store] : self.stores) {
    peer::PeerStore& one = *hello.add_stores();
    one.set_node(node.value());
    one.set_store(store);
    if (self.quarantined.contains(node)) one.set_replaces(self.quarantined.at(node));
  }
  if (!yours.stores().empty()) {
    *hello.mutable_yours() = std::move(yours);
  }
  constexpr std::size_t padded_bytes = 9'216;
  hello.mutable_padding()->resize(padded_bytes - std::min(padded_bytes, frame.ByteSizeLong()));
  return frame.SerializeAsString();
}

PeerChecked check_hello(const peer::PeerHello& hello, const PeerIdentity& self,
                        const std::map<ProcessId, std::vector<NodeId>>& others) {
  const std::string who = absl::StrCat("node ", hello.node());
  if (hello.protocol_version() != peer_protocol_version) {
    const bool is_newer = hello.protocol_version() > peer_protocol_version;
    return refused("protocol version", absl::StrCat(who, " uses version ", hello.protocol_version(),
                                                    " of the peer protocol, but this node uses ", peer_protocol_version,
                                                    ": upgrade ", is_newer ? "this node" : "the other node", " first"));
  }
  if (hello.cluster() != self.cluster) {
    return refused("cluster", absl::StrCat(who, " belongs to another cluster (", short_hex(hello.cluster()),
                                           "..., but this cluster is ", short_hex(self.cluster),
                                           "...): check cluster.id and cluster.peers"));
  }
  const auto known = others.find(ProcessId(hello.node()));
  if (hello.node() == self.process.value()) {
    return refused("same number", absl::StrCat("another node claims this node's ID ", self.process.value(),
                                               ": node.id must be unique in the cluster"));
  }
  if (known == others.end()) {
    return refused("no member", absl::StrCat(who, " is not a member of this cluster: check cluster.peers"));
  }
  if (hello.to() != self.process.value()) {
    return refused("address", absl::StrCat(who, " tried to reach node ", hello.to(), ", but this is node ",
                                           self.process.value(), ": an address in cluster.peers is wrong"));
  }
  if (hello.shards() != self.shards.value) {
    return refused("shards", absl::StrCat(who, " has ", hello.shards(), " shards, but this node has ",
                                          self.shards.value, ": node.shards must be the same on all nodes"));
  }
  if (hello.zones() != self.zones_hash) {
    return refused("zones",
                   absl::StrCat(who, " has different zones from this node and would place shards differently: ",
                                "cluster.peers must be the same on all nodes"));
  }
  const std::uint32_t level = std::max(hello.feature_level(), levels::first);
  if (level < self.level_in_force) {
    return refused("feature level", absl::StrCat(who, " runs an older Chasqui (feature level ", level,
                                                 "), but this cluster is at level ", self.level_in_force,
                                                 " and cannot be downgraded: upgrade ", who));
  }
  PeerChecked checked;
  checked.identity = {known->first, hello.cluster(), self.shards, {}, level};
  checked.identity.generated = hello.identity();
  checked.identity.run = hello.run();
  for (const peer::PeerStore& store : hello.stores()) {
    if (store.store().size() != id_bytes) {
      return refused("garbage", absl::StrCat(who, " sent a malformed hello"));
    }
    checked.identity.stores[NodeId(store.node())] = store.store();
    if (store.replaces().size() == id_bytes) checked.identity.quarantined[NodeId(store.node())] = store.replaces();
  }
  const std::map<NodeId, std::string>& stores = checked.identity.stores;
  const bool same = static_cast<std::size_t>(hello.stores_size()) == known->second.size() &&
                    std::all_of(known->second.begin(), known->second.end(),
                                [&](NodeId node) { return stores.find(node) != stores.end(); });
  if (!same) {
    return refused("nodes",
                   absl::StrCat(who, " has ", hello.stores_size(), " core nodes, but this node expects ",
                                known->second.size(), ": cluster.nodes_per_process must be the same on all nodes"));
  }
  return checked;
}

std::uint32_t agreed_lanes(std::uint32_t wanted, const peer::PeerHello& hello) {
  const std::uint32_t lanes = std::min(wanted, hello.lanes());
  return lanes < 2 ? 0 : lanes;
}

std::string lane_hello_frame(ProcessId self, std::uint64_t token, std::uint32_t lane) {
  peer::PeerFrame frame;
  frame.mutable_hello()->set_node(self.value());
  frame.mutable_hello()->set_lane_token(token);
  frame.mutable_hello()->set_lane(lane);
  return frame.SerializeAsString();
}

bool is_lane_of(const LaneOffer& agreed, const peer::PeerHello& hello) {
  return hello.lane_token() == agreed.token && hello.lane() >= 1 && hello.lane() <= agreed.lanes;
}

std::string ping_frame(bool is_answer, std::uint64_t challenge) {
  peer::PeerFrame frame;
  frame.mutable_ping()->set_is_answer(is_answer);
  frame.mutable_ping()->set_challenge(challenge);
  return frame.SerializeAsString();
}

std::string generations_frame(const peer::StoreGenerations& mine) {
  peer::PeerFrame frame;
  frame.mutable_ping()->set_is_answer(true);
  *frame.mutable_ping()->mutable_mine() = mine;
  return frame.SerializeAsString();
}

std::string closing_frame(peer::PeerClosing::Reason reason, std::string_view why, std::uint32_t lost_epoch) {
  peer::PeerFrame frame;
  frame.mutable_closing()->set_reason(reason);
  frame.mutable_closing()->set_lost_epoch(lost_epoch);
  frame.mutable_closing()->set_why(std::string(why.substr(0, why_bytes_max)));
  return frame.SerializeAsString();
}

}  // namespace chasqui
