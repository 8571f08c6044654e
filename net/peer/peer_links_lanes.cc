// The part of PeerLinks that negotiates a link's lanes, hands them to their threads and closes them.
#include <algorithm>
#include <boost/asio/post.hpp>
#include <iterator>
#include <utility>

#include "net/clock.h"
#include "net/peer/peer_links.h"

namespace chasqui {

void PeerLinks::dial_lanes(Peer& peer, const LaneOffer& agreed) {
  const std::shared_ptr<PeerLink> main = peer.outgoing;
  // A host name may have several addresses, and the lanes must reach the same process.
  const std::optional<Endpoint> endpoint = main->remote_endpoint();
  if (!endpoint) return main->end(absl::UnavailableError("the peer closed the connection"));
  main->await_confirmation();
  peer.setup = std::make_unique<LaneSetup>(agreed, main);
  const auto make = [this, &peer](Socket socket, PeerLinkOwner& owner) {
    return make_link(std::move(socket), true, known_as(peer), owner);
  };
  const auto check = [this, &peer](PeerLink& link) { return check_certificate(link, peer.process.process); };
  peer.setup->dial(io_, *endpoint, {config_.self.process, config_.times.hello, make, check});
}

void PeerLinks::on_lane_hello(PeerLink& link, const peer::PeerHello& hello) {
  const ProcessId process(hello.node());
  if (const PeerRefusal refusal = check_certificate(link, process); !refusal.cause.empty()) {
    return on_hello_refused(link, refusal);
  }
  const std::shared_ptr<PeerLink> kept = take_stranger(link);
  Peer* peer = find(process);
  if (peer == nullptr || !peer->candidate || !peer->setup || !peer->setup->accept(link, hello)) {
    // This is normal after an attempt was abandoned, so it is not logged.
    return link.finish(peer::PeerClosing::UNSPECIFIED, "no link is waiting for this connection");
  }
  if (peer->setup->missing_lanes() > 0) return;
  peer->candidate->say(ping_frame(false));  // confirms
  stand(*peer, std::exchange(peer->candidate, nullptr));
}

std::size_t PeerLinks::expected_lanes() const {
  std::size_t lanes = 0;
  for (const auto& [process, peer] : peers_) {
    if (peer->candidate && peer->setup) lanes += peer->setup->missing_lanes();
  }
  return lanes;
}

void PeerLinks::open_lanes(Peer& peer, std::vector<DetachedConnection> connections) {
  const auto rank = static_cast<std::size_t>(std::distance(others_.begin(), others_.find(peer.process.process)));
  const LaneLayout layout{connections.size(), config_.threads.size(), rank};
  // The end of a lane ends the main connection, and with it the link. That does nothing if the link has already ended.
  const auto on_end = [&io = io_, main = std::weak_ptr<PeerLink>(peer.link)](const absl::Status& why,
                                                                             const peer::PeerClosing& closing) {
    boost::asio::post(io, [main, why = why, closing = closing] {
      if (const std::shared_ptr<PeerLink> link = main.lock()) link->end(why, closing);
    });
  };
  for (std::size_t number = 1; number <= layout.lanes; number++) {
    const std::size_t thread = layout.thread_of(number);
    auto on_frame = [this, thread, senders = peer.process.nodes](const wire::PeerAddress& address, std::string frame) {
      deliver(thread, senders, address, std::move(frame));
    };
    peer.lanes.push_back(std::make_shared<PeerLane>(
        *config_.threads[thread], PeerLane::Options{number, thread, config_.self.process, peer.process.process,
                                                    config_.times, peer.outbox, std::move(on_frame), on_end}));
  }
  peer.outbox->attach(layout, peer.lanes);
  for (std::size_t i = 0; i < connections.size(); i++) peer.lanes[i]->start(std::move(connections[i]));
}

// Every connection carries the reason, because the peer acts on the first one that ends.
void PeerLinks::close_link(Peer& peer, const std::optional<peer::PeerClosing>& closing) {
  const std::shared_ptr<PeerLink> link = std::exchange(peer.link, nullptr);
  if (!link) return;
  peer.outbox->detach();
  for (const std::shared_ptr<PeerLane>& lane : std::exchange(peer.lanes, {})) lane->close(closing);
  closing ? link->finish(closing->reason(), closing->why()) : link->abort();
}

void PeerLinks::close_link(Peer& peer, peer::PeerClosing::Reason reason, const std::string& why) {
  peer::PeerClosing closing;
  closing.set_reason(reason);
  closing.set_why(why);
  close_link(peer, closing);
}

void PeerLinks::close_if_idle(Peer& peer) {
  if (!peer.link) return;
  MonoTime received = peer.link->last_received_frame();
  for (const std::shared_ptr<PeerLane>& lane : peer.lanes) received = std::max(received, lane->last_received_frame());
  if (mono_now() - received >= config_.times.idle && peer.outbox->detach_if_idle(config_.times.idle)) {
    close_link(peer, peer::PeerClosing::IDLE, "the connection was idle");
  }
}

}  // namespace chasqui
