#include "net/peer/peer_links.h"

#include <algorithm>
#include <boost/asio/post.hpp>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/text.h"
#include "net/clock.h"

namespace chasqui {

namespace asio = boost::asio;

PeerLinks::PeerLinks(asio::io_context& io, PeerLinksConfig config, PeerLinksOwner& owner)
    : io_(io),
      config_(std::move(config)),
      owner_(owner),
      acceptor_(io.get_executor()),
      accept_timer_(io.get_executor()),
      idle_timer_(io.get_executor()) {
  if (config_.threads.empty()) config_.threads.push_back(&io);
  CHASQUI_ASSERT(config_.threads.front() == &io, "the links run on the first thread");
  to_flush_.resize(config_.threads.size());
  set_others(config_.others);
  close_idle();
}

// A Peer stays for ever: handlers may be queued that name it.
void PeerLinks::set_others(const std::vector<PeerProcess>& others) {
  for (const PeerProcess& process : others) {
    CHASQUI_ASSERT(process.process != config_.self.process, "a process needs no link to itself");
    std::unique_ptr<Peer>& peer = peers_[process.process];
    if (!peer) {
      peer = std::make_unique<Peer>(process.process, config_.queue);
      peer->timer = std::make_unique<Timer>(io_.get_executor());
      take_slot(*peer);
    }
    peer->process = process;
    peer->outbox->set_closed(process.is_removed || is_stopped_);
    if (process.is_removed) {
      remove(*peer);
    } else {
      others_[process.process] = process.nodes;
    }
  }
}

// The slot's earlier process has been removed, although this process may never have seen a map that said so.
void PeerLinks::take_slot(Peer& peer) {
  std::atomic<Peer*>& slot = by_slot_[slot_of(peer.number)];
  Peer* const earlier = slot;
  if (earlier != nullptr && earlier->number > peer.number) return;
  slot = &peer;
  if (earlier == nullptr) return;
  earlier->process.is_removed = true;
  earlier->outbox->set_closed(true);
  remove(*earlier);
}

void PeerLinks::remove(Peer& peer) {
  others_.erase(peer.process.process);
  stop_dialling(peer);
  peer.outbox->clear();
  const std::string why = removed_sentence(peer.process.process);
  close_link(peer, peer::PeerClosing::REFUSED, why);
  if (peer.candidate) std::exchange(peer.candidate, nullptr)->finish(peer::PeerClosing::REFUSED, why);
  peer.setup.reset();
}

std::string PeerLinks::removed_sentence(ProcessId process) {
  return absl::StrCat("node ", process.value(), " was removed from this cluster: stop it");
}

PeerLinks::~PeerLinks() {
  stop();
}

Endpoint PeerLinks::endpoint() const {
  ErrorCode ignored;
  return acceptor_.local_endpoint(ignored);
}

void PeerLinks::set_endpoint(ProcessId process, PeerEndpoint endpoint) {
  if (Peer* peer = find(process)) {
    peer->process.endpoint = std::move(endpoint);
  }
}

PeerLinks::Peer* PeerLinks::find(ProcessId process) {
  const auto found = peers_.find(process);
  return found == peers_.end() || found->second->process.is_removed ? nullptr : found->second.get();
}

void PeerLinks::stop() {
  is_stopped_ = true;
  ErrorCode ignored;
  acceptor_.close(ignored);
  accept_timer_.cancel();
  idle_timer_.cancel();
  for (const auto& stranger : strangers_) {
    stranger->abort();
  }
  strangers_.clear();
  for (const auto& [process, peer] : peers_) {
    stop_dialling(*peer);
    peer->timer->cancel();
    peer->outbox->set_closed(true);
    drop_candidate(*peer);
    close_link(*peer);
  }
}

std::map<ProcessId, std::string> PeerLinks::refusals() const {
  std::map<ProcessId, std::string> reasons;
  for (const auto& [process, peer] : peers_) {
    if (!peer->refusal.empty() && !peer->process.is_removed) reasons[process] = peer->refusal;
  }
  return reasons;
}

PeerLinks::Stats PeerLinks::stats() const {
  Stats stats{0, 0, 0, refused_, dials_};
  for (const auto& [process, peer] : peers_) {
    stats.links += static_cast<std::size_t>(peer->link != nullptr);
    stats.lanes += peer->lanes.size();
    const LinkOutbox::State outbox = peer->outbox->state();
    stats.queued_bytes += outbox.bytes;
    stats.dropped_frames += outbox.dropped_frames;
  }
  return stats;
}

// ---------------------------------------------------------------------------------------------------------- sending

void PeerLinks::send(PeerMail mail, std::size_t thread) {
  const ProcessId process = process_of(mail.to);
  Peer* peer = by_slot_[slot_of(process)];
  if (peer == nullptr || peer->number != process) return;
  if (auto lane = peer->outbox->push(std::move(mail))) to_flush_[thread].push_back({peer, *std::move(lane)});
}

void PeerLinks::flush(std::size_t thread) {
  for (const Flush& due : to_flush_[thread]) {
    if (due.lane) {
      due.lane->flush(thread);
    } else if (thread == 0) {
      write(*due.peer);
    } else {
      asio::post(io_, [this, peer = due.peer, alive = std::weak_ptr<int>(alive_)] {
        if (!alive.expired()) write(*peer);
      });
    }
  }
  to_flush_[thread].clear();
}

void PeerLinks::write(Peer& peer) {
  if (!peer.link) {
    peer.outbox->flush_failed();
    dial_if_needed(peer);
  } else if (peer.link->can_write()) {
    peer.link->write(peer.outbox->take(0, nullptr));
  }
}

void PeerLinks::on_link_writable(PeerLink& link) {
  if (Peer* peer = find(link.process()); peer != nullptr && peer->link.get() == &link) {
    write(*peer);
  }
}

// ---------------------------------------------------------------------------------------------------------- dialling

void PeerLinks::dial_all() {
  for (const auto& [process, peer] : peers_) {
    if (!is_stopped_ && is_free(*peer)) {
      dial(*peer);
    }
  }
}

bool PeerLinks::is_dialling() const {
  return std::ranges::any_of(peers_, [](const auto& one) {
    const Peer& peer = *one.second;
    return !peer.link && (peer.dial || peer.outgoing || peer.candidate);
  });
}

void PeerLinks::dial(Peer& peer) {
  dials_++;
  peer.dial = dial_peer(io_, peer.process.endpoint.host, peer.process.endpoint.port, config_.times.hello,
                        [this, &peer](absl::StatusOr<Socket> socket) { on_dialled(peer, std::move(socket)); });
}

void PeerLinks::dial_if_needed(Peer& peer) {
  if (!is_stopped_ && is_free(peer) && (peer.probes || peer.outbox->state().bytes > 0)) dial(peer);
}

void PeerLinks::on_dialled(Peer& peer, absl::StatusOr<Socket> socket) {
  peer.dial.reset();
  if (!socket.ok()) {
    return failed(peer, socket.status());
  }
  peer.outgoing = make_link(*std::move(socket), true, known_as(peer), *this);
  peer.outgoing->start();
}

std::shared_ptr<PeerLink> PeerLinks::make_link(Socket socket, bool dialled, PeerTls::Known known,
                                               PeerLinkOwner& owner) {
  ErrorCode ignored;
  const Endpoint other = socket.remote_endpoint(ignored);
  SslPointer ssl;
  if (config_.tls) {
    ssl = dialled ? config_.tls->connecting(socket.native_handle(), known)
                  : config_.tls->accepting(socket.native_handle(), known);
    if (!ssl) socket.close(ignored);  // no memory for it: better no link than one in plain text
  }
  return std::make_shared<PeerLink>(make_peer_stream(std::move(socket), std::move(ssl)), dialled,
                                    to_address(other.address()), config_.self.process, config_.times, owner);
}

void PeerLinks::stop_dialling(Peer& peer) {
  if (peer.dial) {
    peer.dial->cancel();
    peer.dial.reset();
  }
  if (peer.outgoing) {
    peer.outgoing->abort();
    peer.outgoing.reset();
    peer.setup.reset();
  }
}

void PeerLinks::drop_candidate(Peer& peer) {
  if (!peer.candidate) return;
  std::exchange(peer.candidate, nullptr)->abort();
  peer.setup.reset();
}

// A try that came to nothing, or a link that ended: what waited is gone, and the next try waits its turn.
void PeerLinks::failed(Peer& peer, const absl::Status& why, const peer::PeerClosing& closing) {
  peer.refusal = closing.reason() == peer::PeerClosing::REFUSED ? closing.why() : "";
  const bool was_linked = peer.told == Peer::Told::Reachable;
  peer.outbox->clear();
  if (was_linked || peer.told == Peer::Told::Nothing) {
    owner_.on_peer_event(
        false, absl::StrCat("node ", peer.process.process.value(), " cannot be reached: ", std::string(why.message())),
        "");
  }
  if (absl::IsNotFound(why)) {
    tell(peer, Peer::Told::Dead);
    peer.probes = false;
  } else if (peer.told != Peer::Told::Dead) {
    tell(peer, Peer::Told::Unreachable);
  }
  if (closing.reason() == peer::PeerClosing::REFUSED) report_refusal(peer);
  constexpr unsigned probes_max = 6;
  peer.probes = was_linked ? !absl::IsNotFound(why) : peer.probes && peer.failures < probes_max;
  const unsigned failures = peer.failures++;
  if (was_linked && failures == 0 && peer.probes) {
    return dial_if_needed(peer);
  }
  const Duration delay = retry_delay(failures);
  peer.waits = true;
  peer.timer->expires_after(std::chrono::nanoseconds(delay.ns));
  peer.timer->async_wait([this, &peer, alive = std::weak_ptr<int>(alive_)](ErrorCode cancelled) {
    if (cancelled || alive.expired()) {
      return;
    }
    peer.waits = false;
    dial_if_needed(peer);
  });
}

void PeerLinks::report_refusal(Peer& peer) {
  if (!peer.link && !std::exchange(peer.was_refused, true)) owner_.on_peer_refused(peer.process.process);
}

// Full jitter (design_reference.md, Overload).
Duration PeerLinks::retry_delay(unsigned failures) {
  const std::int64_t cap = config_.times.retry_cap.ns;
  const std::int64_t most = std::min(cap, config_.times.retry_base.ns << std::min(failures, 16U));
  return {std::uniform_int_distribution<std::int64_t>(0, most)(random_)};
}

void PeerLinks::tell(Peer& peer, Peer::Told what) {
  // Of a link that was closed for idleness nothing was told, and another program may have come since.
  const std::uint32_t level = what == Peer::Told::Reachable ? peer.link->level() : 0;
  if (peer.told == what && peer.told_level == level) {
    return;
  }
  peer.told = what;
  peer.told_level = level;
  if (what == Peer::Told::Reachable) {
    owner_.on_peer_reachable(peer.process.process, level);
  } else {
    owner_.on_peer_unreachable(peer.process.process, what == Peer::Told::Dead);
  }
}

// --------------------------------------------------------------------------------------------------- a link's course

void PeerLinks::stand(Peer& peer, std::shared_ptr<PeerLink> link) {
  const std::unique_ptr<LaneSetup> setup = std::move(peer.setup);
  stop_dialling(peer);
  drop_candidate(peer);
  if (peer.link) {  // the other side has lost it: whatever it still holds is older than what comes now
    close_link(peer);
    tell(peer, Peer::Told::Unreachable);
  }
  peer.timer->cancel();
  peer.waits = false;
  peer.probes = false;
  owner_.on_peer_identity(peer.identity);
  peer.link = std::move(link);
  peer.stood_since = mono_now();
  peer.refusal.clear();
  peer.was_refused = false;
  unmet_since_.erase(peer.number);
  peer.report.reset();  // The process may have been restarted with a version that sends none.
  if (!report_frame_.empty()) peer.link->say(report_frame_);
  if (peer.told != Peer::Told::Reachable) {
    owner_.on_peer_event(false, absl::StrCat("node ", peer.process.process.value(), " is connected"), "");
  }
  tell(peer, Peer::Told::Reachable);  // before a lane can deliver a frame
  open_lanes(peer, setup ? setup->take_connections() : std::vector<DetachedConnection>());
  write(peer);
}

void PeerLinks::on_link_end(PeerLink& link, const absl::Status& why, const peer::PeerClosing& closing) {
  const bool is_wrong = absl::IsInvalidArgument(why) || absl::IsDataLoss(why) || absl::IsUnauthenticated(why);
  if (is_wrong) {
    refused_++;
    log_refusal(absl::IsUnauthenticated(why) ? "handshake" : "garbage", address_of(link),
                absl::StrCat("a peer connection was refused: ", std::string(why.message())));
  }
  if (take_stranger(link)) return;
  for (const auto& [process, owned] : peers_) {
    Peer& peer = *owned;
    const bool is_opening = peer.candidate.get() == &link || peer.outgoing.get() == &link;
    if (is_opening && closing.reason() == peer::PeerClosing::DUPLICATE &&
        check_certificate(link, process).cause.empty())
      owner_.on_declared_duplicate(process);
    if (peer.candidate.get() == &link) {
      drop_candidate(peer);
      return dial_if_needed(peer);
    }
    if (peer.outgoing.get() == &link) {
      if (closing.lost_epoch() != 0 && check_certificate(link, process).cause.empty()) {
        owner_.on_declared_lost(process, HistoryEpoch(closing.lost_epoch()));
      }
      stop_dialling(peer);
      if (closing.reason() == peer::PeerClosing::TIE) {
        return;  // the other side's own link is on its way; if it is not, the next frame dials
      }
      if (closing.reason() == peer::PeerClosing::REFUSED) {
        log_refusal("refused by", address_of(link),
                    absl::StrCat("node ", process.value(), " refused this node: ", closing.why()),
                    peer.identity.stores.empty() ? process : ProcessId());
      }
      return failed(peer, why, closing);
    }
    if (peer.link.get() == &link) {
      close_link(peer);
      const MonoTime now = mono_now();
      if (closing.reason() == peer::PeerClosing::IDLE &&
          now - peer.outbox->state().last_taken > Duration{config_.times.idle.ns / 4}) {
        return dial_if_needed(peer);  // nothing was in flight, but frames may have been queued since
      }
      if (now - peer.stood_since >= config_.times.retry_cap) {
        peer.failures = 0;  // it was no flapping one
      }
      return failed(peer, why, closing);
    }
  }
}

void PeerLinks::on_link_frame(PeerLink& link, const wire::PeerAddress& address, std::string frame) {
  if (const Peer* peer = find(link.process()); peer != nullptr && peer->link.get() == &link) {
    deliver(0, peer->process.nodes, address, std::move(frame));
  }
}

void PeerLinks::deliver(std::size_t thread, const std::vector<NodeId>& senders, const wire::PeerAddress& address,
                        std::string frame) {
  if (std::ranges::find(senders, address.from) == senders.end() || !config_.self.stores.contains(address.to)) {
    return;  // a node that is none here: of another configuration, and the hello will say so
  }
  owner_.on_peer_frame(thread, address.from, address.to, std::move(frame));
}

void PeerLinks::close_idle() {
  idle_timer_.expires_after(std::chrono::nanoseconds(std::max(config_.times.idle.ns / 8, config_.times.look.ns)));
  idle_timer_.async_wait([this, alive = std::weak_ptr<int>(alive_)](ErrorCode cancelled) {
    if (cancelled || alive.expired() || is_stopped_) {
      return;
    }
    for (const auto& [process, peer] : peers_) close_if_idle(*peer);
    close_idle();
  });
}

}  // namespace chasqui
