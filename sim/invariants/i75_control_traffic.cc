#include "sim/invariants/i75_control_traffic.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "core/base/levels.h"
#include "sim/node_index.h"

namespace chasqui::sim {
namespace {

constexpr Time breaks_count_for = 75 * second;  // a minute, the probation and the drift of a clock
constexpr Time once_a_second = 900 * millisecond;
constexpr Time tunnel_opens_within = 6 * second;  // or expires

std::uint64_t map_version_in(const peer::PeerFrame& frame) {
  if (!frame.has_cluster_map()) return frame.clock().map_version();
  state::ClusterMap map;
  return map.ParseFromString(frame.cluster_map().map()) ? map.version() : 0;
}

}  // namespace

void ControlTraffic::see(Time at, const Fact& fact) {
  if (const auto* sent = fact.get_if<ControlFrameSent>()) {
    if (sent->to >= nodes_.size()) return;  // I28 reports that.
    if (const std::uint64_t version = map_version_in(*sent->frame); version > newest_map_version_) {
      newest_map_version_ = version;
      links_changed_at_ = at;
    }
    if (is_at_rest(at)) check_frame_at_rest(at, *sent);
    check_frame(at, *sent);
  } else if (const auto* measured = fact.get_if<NodeMeasured>()) {
    if (!is_steady(at) || !rule_.conditions().works[measured->node]) return;
    if (is_at_rest(at)) check_node_at_rest(at, measured->node);
    check_missing_links(at, measured->node);
    check_tunnel_ends(at, measured->node);
    for (const auto& [shard, replica] : nodes_[measured->node].replicas) check_leader(at, measured->node, shard);
  } else if (const auto* handover = fact.get_if<HandoverBegan>()) {
    check_handover(at, *handover);
  } else if (const auto* tunnel = fact.get_if<TunnelChanged>()) {
    see_tunnel(at, *tunnel);
  } else {
    see_change(at, fact);
  }
}

void ControlTraffic::see_change(Time at, const Fact& fact) {
  if (const auto* link = fact.get_if<LinkReported>()) {
    Peer& peer = nodes_[link->node].peers[link->peer];
    if (std::exchange(peer.is_linked, link->is_up)) peer.broke_at = at;
    // A node's clock may stand still in a pause, and so may the time for which it remembers a break.
    const Time paused_after = nodes_[link->node].hindered_at - peer.broke_at;
    if (paused_after >= 0 && paused_after < breaks_count_for) peer.broke_at = at;
    links_changed_at_ = at;
  } else if (const auto* hindered = fact.get_if<NodeHindered>()) {
    nodes_[hindered->node].hindered_at = at;
  } else if (const auto* lead = fact.get_if<LeadChanged>()) {
    Replica& replica = nodes_[lead->node].replicas[lead->shard];
    replica.leads = lead->leads;
    replica.has_resigned = !lead->leads;
    replica.elections += lead->leads ? 1 : 0;
    replica.changed_at = leaders_changed_at_ = at;
    if (lead->leads) leaders_[{lead->shard, lead->term}] = lead->node;
  } else if (const auto* vote = fact.get_if<VoteLeft>(); vote != nullptr && vote->voter == vote->candidate) {
    nodes_[vote->node].replicas[vote->shard].has_resigned = false;
  } else if (const auto* drain = fact.get_if<DrainBegan>()) {
    nodes_[drain->node].is_draining = true;
  } else if (const auto* crashed = fact.get_if<NodeCrashed>()) {
    nodes_[crashed->node] = {};
    std::erase_if(copying_, [&](const auto& copy) { return copy.first == crashed->node; });
  } else if (const auto* copy = fact.get_if<ReplicaInstalls>()) {
    copying_.erase({copy->node, copy->shard});
    if (copy->on) copying_.emplace(copy->node, copy->shard);
    links_changed_at_ = at;
  } else if (fact.is<ShardPlaced>() || fact.is<GroupChanged>() || fact.is<OperatorStep>() || fact.is<LevelMet>() ||
             fact.is<ReplicaMade>() || fact.is<ReplicaErased>()) {
    links_changed_at_ = at;
  }
}

bool ControlTraffic::needs_tunnel(Time at, const Peer& peer) {
  return !peer.is_linked || at - peer.broke_at < breaks_count_for;
}

// Whether `relay` has had stable links to both nodes for long enough to open a tunnel.
bool ControlTraffic::can_relay(Time at, std::uint32_t relay, std::uint32_t from, std::uint32_t to) {
  if (!is_undisturbed(at) || to >= nodes_.size()) return false;
  // Both links of the path must have counted as stable for the whole time that a tunnel may take to open.
  const auto is_stable = [&](std::uint32_t end) {
    return rule_.conditions().works[end] && !needs_tunnel(at - tunnel_opens_within, nodes_[end].peers[relay]) &&
           !needs_tunnel(at - tunnel_opens_within, nodes_[relay].peers[end]);
  };
  return rule_.conditions().works[relay] && is_stable(from) && is_stable(to);
}

bool ControlTraffic::is_undisturbed(Time at) const {
  return is_steady(at - tunnel_opens_within) && !rule_.conditions().is_slowed && !rule_.has_old_program();
}

void ControlTraffic::check_tunnel_ends(Time at, std::uint32_t node) {
  for (const auto& [other, peer] : nodes_[node].peers) {
    if (!peer.has_tunnel || !is_undisturbed(at)) continue;
    const Peer& far_end = nodes_[other].peers[node];
    if (at - std::max(peer.tunnel_changed_at, far_end.tunnel_changed_at) < tunnel_opens_within) continue;
    check(far_end.has_tunnel, at,
          [&] { return absl::StrCat("node ", node, " keeps a tunnel to node ", other, ", which has none"); });
  }
}

void ControlTraffic::see_tunnel(Time at, const TunnelChanged& tunnel) {
  Peer& peer = nodes_[tunnel.node].peers[tunnel.peer];
  const bool was_open = std::exchange(peer.has_tunnel, tunnel.is_open);
  peer.tunnel_changed_at = at;
  const bool is_justified = tunnel.is_open ? needs_tunnel(at, peer) : was_open;
  const bool ends_working_tunnel = was_open && is_steady(at) && !rule_.conditions().is_slowed;
  check(is_justified && !ends_working_tunnel, at, [&] {
    return absl::StrCat("node ", tunnel.node, tunnel.is_open ? " opens a" : " closes a", " tunnel to node ",
                        tunnel.peer, " without a reason");
  });
}

void ControlTraffic::require(bool holds, Time at, const ControlFrameSent& sent, std::string_view otherwise) {
  check(holds, at, [&] {
    return absl::StrCat("node ", sent.node, " sends node ", sent.to, " ", std::string(otherwise), ": ",
                        sent.frame->ShortDebugString().substr(0, 300));
  });
}

void ControlTraffic::check_frame(Time at, const ControlFrameSent& sent) {
  const peer::PeerFrame& frame = *sent.frame;
  if (frame.has_clock()) return check_clock(at, sent);
  if (frame.has_leader_news()) return check_news(at, sent);
  if (frame.has_tunnel_paths()) return check_paths(at, sent);
  if (frame.has_tunnel()) return check_tunnel(at, sent);
  if (frame.has_levels())
    require(frame.levels().of_store() <= sent.store_level, at, sent, "a level that its store lacks");
  if (!frame.has_leads()) return;
  Peer& peer = nodes_[sent.node].peers[sent.to];
  (frame.leads().shards().empty() ? peer.dialled_at : peer.announced_at) = at;
}

void ControlTraffic::check_clock(Time at, const ControlFrameSent& sent) {
  const peer::Clock& clock = sent.frame->clock();
  Node& node = nodes_[sent.node];
  Peer& peer = node.peers[sent.to];
  require(peer.is_linked, at, sent, "a Clock frame without a link");
  require(clock.unfit() || !node.is_draining, at, sent, "a Clock frame that hides its drain");
  require(clock.store_level() <= sent.store_level, at, sent, "a level that its store lacks");
  require(clock.has_health() == (sent.level >= levels::degraded_nodes), at, sent, "a Clock frame of another version");
  for (const auto& [shard, replica] : node.replicas) {
    const bool is_listed = std::ranges::count(clock.resigned(), shard.value()) > 0;
    require(!replica.leads || !is_listed, at, sent, "the resignation of a shard that it leads");
    const bool has_just_resigned = replica.has_resigned && at > replica.changed_at && at < replica.changed_at + second;
    if (has_just_resigned && sent.level >= levels::quiescence)
      require(is_listed, at, sent, "a Clock frame without the shard that it has just resigned");
  }
  if (is_steady(at) && !rule_.has_old_program() && clock.reaches() > 0 && rule_.conditions().works[sent.node]) {
    const auto links = std::ranges::count_if(node.peers, [](const auto& one) { return one.second.is_linked; });
    require(clock.reaches() == links + 1, at, sent, "a wrong count of the nodes that it reaches");
  }
  peer.clock_at = node.clock_at = at;
  node.reaches = clock.reaches();
  if (clock.unfit() || clock.health().withheld_percent() > 0) node.unwilling_at = at;
}

void ControlTraffic::check_news(Time at, const ControlFrameSent& sent) {
  const peer::LeaderNews& news = sent.frame->leader_news();
  const bool is_whole = news.terms_size() == news.shards_size() && news.nodes_size() == news.shards_size();
  require(is_whole && (news.number() > 0 || !news.shards().empty()), at, sent, "incomplete news");
  for (int i = 0; is_whole && i < news.shards_size(); ++i) {
    const auto leader = leaders_.find({ShardId(news.shards(i)), RaftTerm(news.terms(i))});
    require(news.nodes(i) != 0 && (leader == leaders_.end() || leader->second == node_index(news.nodes(i))), at, sent,
            "news of a leader that there never was");
  }
  for (const auto& [shard, replica] : nodes_[sent.node].replicas) {
    if (news.is_all() && replica.leads && replica.changed_at < at)
      require(std::ranges::count(news.shards(), shard.value()) == 1, at, sent, "all its news, without its own shard");
  }
  if (news.number() == 0) return;  // It is a response.
  Peer& peer = nodes_[sent.node].peers[sent.to];
  require(news.is_all() || news.number() > peer.news_number, at, sent, "news under an old number");
  peer.news_number = news.number();
}

void ControlTraffic::check_paths(Time at, const ControlFrameSent& sent) {
  const peer::TunnelPaths& paths = sent.frame->tunnel_paths();
  std::map<std::uint32_t, Peer>& peers = nodes_[sent.node].peers;
  require(sent.level >= levels::tunnels, at, sent, "a frame of a later version");
  require(paths.uses_link() || !paths.wanted().empty() || !paths.offers().empty(), at, sent, "an empty frame");
  require(peers[sent.to].is_linked, at, sent, "a frame about paths without a link");
  for (const std::uint64_t wanted : paths.wanted()) {
    Peer& peer = peers[node_index(wanted)];
    if (at - std::exchange(peer.wanted_at, at) > tunnel_opens_within / 2) peer.wanted_since = at;
    const bool is_overdue = at - std::max(peer.wanted_since, peer.tunnel_changed_at) >= tunnel_opens_within;
    require(!is_overdue || !can_relay(at, sent.to, sent.node, node_index(wanted)), at, sent,
            "yet another request for a path that this peer can provide");
    require(needs_tunnel(at, peer) && !peer.has_tunnel, at, sent, "a request for a path that it has");
  }
  if (!paths.wanted().empty())
    require(at - std::exchange(peers[sent.to].asked_at, at) >= once_a_second, at, sent, "too many requests for paths");
  for (const peer::TunnelPaths::Offer& offer : paths.offers()) {
    if (offer.path().empty()) return require(false, at, sent, "an empty path");
    // A tunnel may expire in the step that offers it.
    const Peer& end = peers[node_index(*offer.path().rbegin())];
    const bool is_own = offer.path_size() == 1 ? end.is_linked : end.has_tunnel || end.tunnel_changed_at == at;
    require(is_own && std::ranges::count(offer.path(), sent.to + 1) == 0, at, sent, "a path that is of no use");
  }
}

void ControlTraffic::check_tunnel(Time at, const ControlFrameSent& sent) {
  const peer::Tunnel& tunnel = sent.frame->tunnel();
  std::map<std::uint32_t, Peer>& peers = nodes_[sent.node].peers;
  const auto& path = tunnel.path();
  const auto here = std::ranges::find(path, sent.node + 1);
  const bool is_on_path = path.size() >= 3 && path.end() - here >= 2 && node_index(*std::next(here)) == sent.to;
  require(is_on_path && sent.level >= levels::tunnels, at, sent, "a frame outside its tunnel");
  if (!is_on_path) return;
  if (here != path.begin()) return require(peers[sent.to].is_linked, at, sent, "a relayed frame without a link");
  Peer& end = peers[node_index(*path.rbegin())];
  require(needs_tunnel(at, end), at, sent, "a frame through a tunnel, although it has a stable link");
  require(tunnel.frame().empty() || end.has_tunnel, at, sent, "a frame through a tunnel that is not open");
}

}  // namespace chasqui::sim
