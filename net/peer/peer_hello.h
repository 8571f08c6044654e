// Who a process of the cluster is, as it says in the first frame of a link, and why it may be refused.
//
// A process has a number, which is its failure domain and the id of its first node; its i-th node is p + 4096 i.
// Everything in a hello comes from outside and is looked at here, before anything else of the link is.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/base/ids.h"
#include "core/base/levels.h"
#include "core/base/process_numbers.h"
#include "proto/peer.pb.h"

namespace chasqui {

constexpr std::uint32_t peer_protocol_version = 1;
constexpr std::uint64_t hello_bytes_max = 16 * 1024;

struct PeerIdentity {
  ProcessId process;
  std::string cluster;  // 16 bytes
  ShardCount shards;
  std::map<NodeId, std::string> stores;            // 16 bytes each: one for each node of the process
  std::uint32_t feature_level = levels::newest;    // that its program applies (core/base/levels.h)
  std::uint32_t level_in_force = levels::first;    // of the shards here: who applies less is refused
  std::uint64_t zones_hash = 0;                    // of which processes share a zone; 0: the cluster has no zones
  std::map<NodeId, std::string> quarantined = {};  // the damaged stores that some of `stores` replace
  std::string generated = {};                      // `identity` in peer.PeerHello
  std::uint64_t run = 0;
};

// Why a link is refused: one word for throttling the log, one sentence for whoever reads it.
struct PeerRefusal {
  std::string_view cause;  // a literal
  std::string sentence;
  std::uint32_t lost_epoch = 0;  // see peer.PeerClosing
  peer::PeerClosing::Reason reason = peer::PeerClosing::REFUSED;
};
// Stands in for std::variant: either who it is, or why not.
struct PeerChecked {
  PeerIdentity identity;
  PeerRefusal refusal;  // cause empty: none
  [[nodiscard]] bool ok() const { return refusal.cause.empty(); }
};

// See `lanes` and `lane_token` in peer.PeerHello.
struct LaneOffer {
  std::uint32_t lanes = 0;
  std::uint64_t token = 0;
};

[[nodiscard]] std::string hello_frame(const PeerIdentity& self, ProcessId to, peer::StoreGenerations yours = {},
                                      const LaneOffer& offer = {});
// `others`: the nodes of every other process of the cluster.
[[nodiscard]] PeerChecked check_hello(const peer::PeerHello& hello, const PeerIdentity& self,
                                      const std::map<ProcessId, std::vector<NodeId>>& others);

// Returns the number of lanes for a link whose peer sent `hello`: 0, or from 2 to `wanted`.
[[nodiscard]] std::uint32_t agreed_lanes(std::uint32_t wanted, const peer::PeerHello& hello);
[[nodiscard]] std::string lane_hello_frame(ProcessId self, std::uint64_t token, std::uint32_t lane);
// Returns true if `hello` opens one of the agreed lanes.
[[nodiscard]] bool is_lane_of(const LaneOffer& agreed, const peer::PeerHello& hello);

[[nodiscard]] std::string ping_frame(bool is_answer, std::uint64_t challenge = 0);
[[nodiscard]] std::string generations_frame(const peer::StoreGenerations& mine);
[[nodiscard]] std::string closing_frame(peer::PeerClosing::Reason reason, std::string_view why,
                                        std::uint32_t lost_epoch = 0);

}  // namespace chasqui
