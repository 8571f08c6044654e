#include "core/node/cluster/tunnels.h"

#include <google/protobuf/io/coded_stream.h>

#include <algorithm>
#include <utility>

#include "core/base/bounds.h"
#include "core/base/check.h"
#include "core/base/levels.h"
#include "core/base/points.h"
#include "core/node.h"
#include "core/node/cluster/neighbours.h"
#include "core/node/peer_outbox.h"

namespace chasqui {
namespace {

constexpr std::size_t distant_advisers_max = 8;  // each second, besides the neighbours
constexpr std::size_t envelope_bytes_max = 128;
constexpr std::uint32_t breaks_until_unstable = 2;
constexpr Duration breaks_remembered_for = seconds(60);
constexpr Duration stable_after = seconds(6);  // A link that stalls times out in a third of this.
// Without a response, another path is tried. An end that is silent for so long may have given the tunnel up.
constexpr Duration opening_timeout = seconds(2);

}  // namespace

bool Tunnels::may_carry(std::string_view frame) {
  // A PeerFrame has one field, so it starts with that field's tag and length.
  google::protobuf::io::CodedInputStream input(reinterpret_cast<const std::uint8_t*>(frame.data()),
                                               static_cast<int>(frame.size()));
  switch (input.ReadTag() >> 3U) {
    case peer::PeerFrame::kLeads: {  // An empty one only makes the driver dial (PeerOutbox::knock()).
      std::uint32_t length = 0;
      return input.ReadVarint32(&length) && length > 0;
    }
    case peer::PeerFrame::kAsks:
    case peer::PeerFrame::kAnswers:
    case peer::PeerFrame::kNotify:
    case peer::PeerFrame::kNotifies:
    case peer::PeerFrame::kNotifyAck:
    case peer::PeerFrame::kReceipts:
    case peer::PeerFrame::kTells:
    case peer::PeerFrame::kRegistration:
    case peer::PeerFrame::kRegisterAgain:
    case peer::PeerFrame::kSessionsGone:
    case peer::PeerFrame::kRenewal:
    case peer::PeerFrame::kRelayedRenewals:
    case peer::PeerFrame::kRenewalWanted:
    case peer::PeerFrame::kLeaderNews:
    case peer::PeerFrame::kLeadersSought:
    case peer::PeerFrame::kEphemerals:
    case peer::PeerFrame::kRelayed:
    case peer::PeerFrame::kBlobOffer:
    case peer::PeerFrame::kBlobHeld:
    case peer::PeerFrame::kBlobPull:
    case peer::PeerFrame::kBlobPiece:
    case peer::PeerFrame::kUploadRelay:
    case peer::PeerFrame::kVerifyRequest:
    case peer::PeerFrame::kVerifyResponse: return frame.size() + envelope_bytes_max <= bounds::peer_frame_bytes_max;
    default: return false;
  }
}

bool Tunnels::is_supported() const {
  return config_.level >= levels::tunnels && !CHASQUI_CANARY("no_tunnels");
}

bool Tunnels::has_stable_link(NodeId node) const {
  const auto link = links_.find(node);
  return link != links_.end() && link->second.is_stable;
}

bool Tunnels::has_unstable_link() const {
  return std::ranges::any_of(breaks_, [this](const auto& one) { return is_on_probation(one.first); });
}

bool Tunnels::is_on_probation(NodeId node) const {
  return links_.contains(node) && !has_stable_link(node);
}

bool Tunnels::can_relay(NodeId node) const {
  return has_stable_link(node) && links_.at(node).level >= levels::tunnels;
}

bool Tunnels::may_have_tunnel(NodeId node) const {
  return owner_.is_peer(node) && !has_stable_link(node) && !refused_.contains(node);
}

bool Tunnels::is_valid(const Path& path) const {
  if (path.size() < 2 || path.size() > relays_max + 1) return false;
  const auto is_usable = [&](NodeId node) {
    return owner_.is_peer(node) && !refused_.contains(node) && std::ranges::count(path, node) == 1;
  };
  return can_relay(path.front()) && std::ranges::all_of(path, is_usable);
}

bool Tunnels::is_open(NodeId node) const {
  const auto found = tunnels_.find(node);
  return found != tunnels_.end() && found->second.is_open;
}

std::size_t Tunnels::count_open() const {
  return static_cast<std::size_t>(std::ranges::count_if(tunnels_, [](const auto& one) { return one.second.is_open; }));
}

// ------------------------------------------------------------------------------------------------------------- links

void Tunnels::linked(Now now, NodeId node, std::uint32_t level, Outputs& out) {
  const auto breaks = breaks_.find(node);
  const bool keeps_breaking = breaks != breaks_.end() && breaks->second.count >= breaks_until_unstable &&
                              level >= levels::tunnels && !CHASQUI_CANARY("breaking_link_trusted");
  refused_.erase(node);
  links_[node] = {level, now.mono, !keeps_breaking};
  if (!keeps_breaking) close(node, out);
}

// A tunnel that starts with this link is left to expire, because the link usually returns at once.
void Tunnels::unlinked(Now now, const PeerUnreachable& link, Outputs& out) {
  if (links_.erase(link.node) > 0 && is_supported()) {
    Breaks& breaks = breaks_[link.node];
    breaks = {breaks.count + 1, now.mono};
  }
  if (link.is_dead) breaks_.erase(link.node);  // A restart is no fault of the link.
  if (!link.is_refused) return;
  refused_.insert(link.node);
  close(link.node, out);
}

void Tunnels::forget(NodeId node, Outputs& out) {
  close(node, out);
  refused_.erase(node);
  breaks_.erase(node);
}

// ----------------------------------------------------------------------------------------------------- finding a path

void Tunnels::beat(Now now, std::vector<NodeId> wanted, Outputs& out) {
  if (!is_supported()) return;
  std::erase_if(breaks_, [&](const auto& one) {
    return !is_on_probation(one.first) && now.mono - one.second.last_at >= breaks_remembered_for;
  });
  for (const auto& [node, breaks] : breaks_) {
    const auto link = links_.find(node);
    if (link == links_.end() || link->second.is_stable) continue;
    link->second.is_stable = now.mono - link->second.since >= stable_after;
    link->second.is_stable ? close(node, out) : wanted.push_back(node);
  }
  for (auto next = tunnels_.begin(); next != tunnels_.end();) {
    const auto& [node, tunnel] = *next++;
    if (tunnel.expires_at <= now.mono) {
      CHASQUI_MARK("tunnel_expired");
      close(node, out);
    } else if (tunnel.is_open) {
      send_empty_frame(tunnel);
    }
  }
  for (auto& [node, path] : std::exchange(offers_, {})) begin(now, std::move(path));
  ask_for_paths(wanted);
}

void Tunnels::ask_for_paths(const std::vector<NodeId>& wanted) {
  peer::TunnelPaths request;
  for (std::size_t i = 0; i < wanted.size() && request.wanted_size() < wanted_max; ++i) {
    const NodeId node = wanted[(wanted_offset_ + i) % wanted.size()];
    if (may_have_tunnel(node) && !is_open(node)) request.add_wanted(node.value());
  }
  if (request.wanted().empty()) return;
  wanted_offset_ += wanted_max;
  for (const NodeId node : next_advisers()) *peers_.to(node).others.emplace_back().mutable_tunnel_paths() = request;
}

// In a large cluster, a node may have links to hundreds of nodes that are not its neighbours. These take turns.
std::vector<NodeId> Tunnels::next_advisers() {
  std::vector<NodeId> advisers;
  std::size_t distant = 0;
  auto next = links_.upper_bound(last_adviser_);
  for (std::size_t i = 0; i < links_.size(); ++i, ++next) {
    if (next == links_.end()) next = links_.begin();
    const NodeId node = next->first;
    if (!can_relay(node)) continue;
    if (!neighbours_.contains(node)) {
      if (distant++ >= distant_advisers_max) continue;
      last_adviser_ = node;
    }
    advisers.push_back(node);
  }
  return advisers;
}

void Tunnels::take(Now now, NodeId from, const peer::TunnelPaths& paths, Outputs& out) {
  if (!is_supported() || paths.wanted_size() > wanted_max) return;
  if (paths.uses_link()) {  // It has dropped the frames of this link so far, even if this node had no tunnel.
    if (is_open(from)) out.push_back(Note{NoteKind::TunnelClosed, {}, {}, from.value(), 0});
    tunnels_.erase(from);
    return change_path(from);
  }
  peer::TunnelPaths response;
  for (const std::uint64_t node : paths.wanted()) offer_path(from, NodeId(node), response);
  if (!response.offers().empty()) peers_.to(from).others.emplace_back().mutable_tunnel_paths()->Swap(&response);

  for (const peer::TunnelPaths::Offer& offer : paths.offers()) {
    Path path{from};
    for (const std::uint64_t node : offer.path()) path.emplace_back(node);
    if (!is_valid(path)) continue;
    if (path.size() == 2) {  // No later offer can be shorter.
      begin(now, std::move(path));
    } else if (Path& best = offers_[path.back()]; best.empty() || path.size() < best.size()) {
      best = std::move(path);
    }
  }
}

void Tunnels::offer_path(NodeId to, NodeId wanted, peer::TunnelPaths& response) {
  if (can_relay(wanted)) return response.add_offers()->add_path(wanted.value());
  if (is_open(wanted)) {
    const Path& path = tunnels_.at(wanted).path;
    if (path.size() > relays_max || std::ranges::count(path, to) > 0) return;
    peer::TunnelPaths::Offer& offer = *response.add_offers();
    for (const NodeId node : path) offer.add_path(node.value());
  } else if (may_have_tunnel(wanted) && !neighbours_.is_missed(wanted)) {
    peers_.knock(wanted);  // A large cluster opens its links on demand.
  }
}

// ------------------------------------------------------------------------------------------------ opening and closing

void Tunnels::begin(Now now, Path path) {
  const NodeId node = path.back();
  if (tunnels_.contains(node) || !may_have_tunnel(node) || !is_valid(path)) return;
  const Tunnel& tunnel = tunnels_[node] = {++last_id_, std::move(path), now.mono + opening_timeout};
  send_empty_frame(tunnel).set_opens(true);
}

void Tunnels::accept(Now now, std::uint64_t id, Path path, Outputs& out) {
  const NodeId node = path.back();
  // If the link was closed for idleness, only an attempt to use it shows whether it still works.
  if (has_stable_link(node)) return peers_.knock(node);
  if (!may_have_tunnel(node) || !is_valid(path)) return;
  // A delayed request must not replace a tunnel that works. If both ends ask at once, the lower node's request wins.
  const auto existing = tunnels_.find(node);
  if (existing != tunnels_.end()) {
    const bool works = existing->second.expires_at - now.mono > opening_timeout;
    if (existing->second.is_open ? works : config_.node < node) return;
  }
  Tunnel& tunnel = tunnels_[node] = {id, std::move(path), now.mono + timeout};
  send_empty_frame(tunnel);
  open(tunnel, out);
}

void Tunnels::open(Tunnel& tunnel, Outputs& out) {
  CHASQUI_MARK("tunnel_established");
  tunnel.is_open = true;
  out.push_back(Note{NoteKind::TunnelOpened, {}, {}, tunnel.path.back().value(), tunnel.path.front().value()});
  change_path(tunnel.path.back());
}

void Tunnels::close(NodeId node, Outputs& out) {
  const bool was_open = is_open(node);
  tunnels_.erase(node);
  if (!was_open) return;
  out.push_back(Note{NoteKind::TunnelClosed, {}, {}, node.value(), 0});
  if (!links_.contains(node)) return owner_.path_ended(node);
  if (links_.at(node).level >= levels::tunnels) {  // It must precede this step's other frames.
    peer::PeerFrame frame;
    frame.mutable_tunnel_paths()->set_uses_link(true);
    out.push_back(PeerSend{node, frame.SerializeAsString()});
  }
  change_path(node);
}

void Tunnels::change_path(NodeId node) {
  owner_.path_ended(node);
  owner_.path_opened(node);
}

// ------------------------------------------------------------------------------------------------------------ frames

void Tunnels::address(const Tunnel& tunnel, peer::Tunnel& frame) const {
  frame.set_id(tunnel.id);
  frame.add_path(config_.node.value());
  for (const NodeId node : tunnel.path) frame.add_path(node.value());
}

peer::Tunnel& Tunnels::send_empty_frame(const Tunnel& tunnel) {
  peer::Tunnel& frame = *peers_.to(tunnel.path.front()).others.emplace_back().mutable_tunnel();
  address(tunnel, frame);
  return frame;
}

void Tunnels::route(PeerSend& send) const {
  if (!is_open(send.to) || !may_carry(send.bytes)) return;
  const Tunnel& tunnel = tunnels_.at(send.to);
  peer::PeerFrame frame;
  address(tunnel, *frame.mutable_tunnel());
  frame.mutable_tunnel()->set_frame(std::move(send.bytes));
  send = {tunnel.path.front(), frame.SerializeAsString()};
}

NodeId Tunnels::take(Now now, PeerFrame& received, const peer::Tunnel& tunnel, Outputs& out) {
  const auto& nodes = tunnel.path();
  if (!is_supported() || nodes.size() < 3 || nodes.size() > relays_max + 2) return {};
  // Each hop goes to a later node of the path, so a frame cannot circle.
  const auto here = std::ranges::find(nodes, config_.node.value());
  if (here == nodes.begin() || here == nodes.end() || NodeId(*std::prev(here)) != received.from) return {};
  const NodeId origin(nodes[0]);
  if (!owner_.is_peer(origin) || refused_.contains(origin)) return {};

  if (std::next(here) != nodes.end()) {
    const NodeId next(*std::next(here));
    if (can_relay(next) && std::ranges::count(nodes, next.value()) == 1)
      out.push_back(PeerSend{next, std::move(received.bytes)});
    return {};
  }
  if (tunnel.opens()) {
    Path path;
    for (auto node = std::next(nodes.rbegin()); node != nodes.rend(); ++node) path.emplace_back(*node);
    accept(now, tunnel.id(), std::move(path), out);
    return {};
  }
  const auto found = tunnels_.find(origin);
  if (found == tunnels_.end() || found->second.id != tunnel.id()) return {};
  found->second.expires_at = now.mono + timeout;
  if (!found->second.is_open) open(found->second, out);
  return may_carry(tunnel.frame()) ? origin : NodeId();
}

void Tunnels::check_invariants() const {
  for (const auto& [node, tunnel] : tunnels_) {
    CHASQUI_ASSERT(is_supported(), "an older version has no tunnels");
    CHASQUI_ASSERT(may_have_tunnel(node), "a tunnel leads to a member that has no stable link, and is not refused");
    CHASQUI_ASSERT(tunnel.path.size() >= 2 && tunnel.path.size() <= relays_max + 1 && tunnel.path.back() == node,
                   "a tunnel passes through a few other nodes");
  }
  for (const NodeId node : refused_) CHASQUI_ASSERT(!links_.contains(node), "a link ends a refusal");
  for (const auto& [node, link] : links_) {
    CHASQUI_ASSERT(owner_.is_peer(node) && !neighbours_.is_missed(node), "a link leads to a member that is not missed");
    CHASQUI_ASSERT(link.is_stable || breaks_.contains(node), "an unstable link is examined again");
  }
  for (const auto& [node, breaks] : breaks_) CHASQUI_ASSERT(owner_.is_peer(node), "a removed node is forgotten");
}

}  // namespace chasqui
