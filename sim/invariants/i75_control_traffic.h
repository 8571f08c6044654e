// I75. The frames that manage a cluster are true, and cost only what has changed.
// - A node reports its links, its leaderships, its store's level and its drain as they are.
// - It keeps trying to reach a missing node. It asks for a tunnel only where a link is missing or keeps breaking. It
//   gets one where a peer can relay, and keeps it for exactly as long as it works.
// - Once the faults have stopped changing, each shard moves to its home or to a better-connected replica, and stays.
// - In a healthy cluster in which nothing has changed, neighbours exchange one Clock frame each second, leaders repeat
//   their announcements, and nothing else is sent.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "proto/peer.pb.h"
#include "sim/invariants/i71_rule.h"
#include "sim/invariants/invariant.h"

namespace chasqui::sim {

class ControlTraffic : public Invariant {
 public:
  // For a link's probation (6 s), and for the repetition of a resignation (4.5 s) or of an announcement (5 s).
  static constexpr Time rest_after = 8 * second;

  // `rule` must outlive this object, and see each fact first.
  explicit ControlTraffic(ProgressRule& rule)
      : Invariant(75, "control traffic"), rule_(rule), nodes_(rule.shape().process_of.size()) {}

  void see(Time at, const Fact& fact) override;
  [[nodiscard]] bool needed() const override { return false; }
  [[nodiscard]] bool tapped() const override { return true; }

 private:
  static constexpr Time long_ago = -3'600 * second;

  struct Peer {  // as one node knows and treats it
    bool is_linked = false;
    bool has_tunnel = false;
    Time broke_at = long_ago;
    Time tunnel_changed_at = long_ago;
    Time wanted_at = long_ago;  // in a request for paths
    Time wanted_since = long_ago;
    Time clock_at = long_ago;  // These four are the times at which it was last sent such a frame.
    Time announced_at = long_ago;
    Time asked_at = long_ago;
    Time dialled_at = long_ago;
    std::uint64_t news_number = 0;
  };
  struct Replica {
    bool leads = false;
    bool has_resigned = false;  // and has not been a candidate since
    Time changed_at = long_ago;
    std::uint32_t elections = 0;  // that it has won
  };
  struct Node {  // since its start
    std::map<std::uint32_t, Peer> peers;
    std::map<ShardId, Replica> replicas;
    bool is_draining = false;
    Time clock_at = long_ago;
    Time hindered_at = 2 * long_ago;
    Time unwilling_at = long_ago;  // the last Clock frame that declined a leadership
    std::uint32_t reaches = 0;     // in its last Clock frame
  };

  // i75_control_traffic.cc
  void see_change(Time at, const Fact& fact);
  void see_tunnel(Time at, const TunnelChanged& tunnel);
  void check_frame(Time at, const ControlFrameSent& sent);
  void check_clock(Time at, const ControlFrameSent& sent);
  void check_news(Time at, const ControlFrameSent& sent);
  void check_paths(Time at, const ControlFrameSent& sent);
  void check_tunnel(Time at, const ControlFrameSent& sent);
  void check_tunnel_ends(Time at, std::uint32_t node);
  [[nodiscard]] bool can_relay(Time at, std::uint32_t relay, std::uint32_t from, std::uint32_t to);
  [[nodiscard]] bool is_undisturbed(Time at) const;
  void require(bool holds, Time at, const ControlFrameSent& sent, std::string_view otherwise);
  [[nodiscard]] static bool needs_tunnel(Time at, const Peer& peer);

  // i75_rest.cc
  void check_frame_at_rest(Time at, const ControlFrameSent& sent);
  void check_clock_at_rest(Time at, const ControlFrameSent& sent);
  void check_node_at_rest(Time at, std::uint32_t node);
  void check_missing_links(Time at, std::uint32_t node);
  void check_handover(Time at, const HandoverBegan& handover);
  void check_leader(Time at, std::uint32_t node, ShardId shard);
  [[nodiscard]] bool is_steady(Time at) const;
  [[nodiscard]] bool is_at_rest(Time at);
  [[nodiscard]] bool is_willing(Time at, std::uint32_t node) const;
  [[nodiscard]] bool is_preferable(std::uint32_t candidate, std::uint32_t leader, ShardId shard) const;

  ProgressRule& rule_;
  std::vector<Node> nodes_;
  std::map<std::pair<ShardId, RaftTerm>, std::uint32_t> leaders_;
  std::set<std::pair<std::uint32_t, ShardId>> copying_;
  std::uint64_t newest_map_version_ = 0;
  Time links_changed_at_ = 0;  // or the cluster map, the replicas or a feature level
  Time leaders_changed_at_ = 0;
  Time rest_judged_at_ = long_ago;
  bool all_shards_work_ = false;  // at that time
};

}  // namespace chasqui::sim
