// The side of PeerLinks that is dialled, and how each side judges what the other says of itself.
#include <algorithm>

#include "absl/strings/str_cat.h"
#include "core/base/text.h"
#include "net/clock.h"
#include "net/peer/peer_links.h"

namespace chasqui {

namespace asio = boost::asio;

namespace {

constexpr std::size_t refusals_told_max = 1024;
constexpr Duration join_known_within = seconds(20);

}  // namespace

absl::Status PeerLinks::listen(const Endpoint& endpoint) {
  ErrorCode error;
  acceptor_.close(error);
  acceptor_.open(endpoint.protocol(), error);
  if (!error) {
    acceptor_.set_option(asio::socket_base::reuse_address(true), error);
  }
  if (!error) {
    acceptor_.bind(endpoint, error);
  }
  if (!error) {
    acceptor_.listen(asio::socket_base::max_listen_connections, error);
  }
  if (error) {
    return absl::UnavailableError(absl::StrCat("cannot listen for peers on ", endpoint_text(endpoint), ": ",
                                               error.message(), ": check cluster.listen_peers"));
  }
  accept();
  return absl::OkStatus();
}

void PeerLinks::accept() {
  acceptor_.async_accept(
      io_.get_executor(), [this, alive = std::weak_ptr<int>(alive_)](ErrorCode error, Socket socket) {
        if (error == asio::error::operation_aborted || alive.expired() || is_stopped_) {
          return;
        }
        if (!error) {
          on_accepted(std::move(socket));
          return accept();
        }
        owner_.on_peer_event(true, absl::StrCat("cannot accept a peer connection: ", error.message()), "");
        accept_timer_.expires_after(std::chrono::milliseconds(100));
        accept_timer_.async_wait([this, again = std::weak_ptr<int>(alive_)](ErrorCode cancelled) {
          if (!cancelled && !again.expired()) {
            accept();
          }
        });
      });
}

void PeerLinks::on_accepted(Socket socket) {
  ErrorCode error;
  (void)socket.remote_endpoint(error);
  if (error) {
    return;  // it has gone already
  }
  if (strangers_.size() >= strangers_max && strangers_.size() >= strangers_max + expected_lanes()) {
    strangers_.front()->abort();
    strangers_.erase(strangers_.begin());
  }
  strangers_.push_back(make_link(std::move(socket), false, known_, *this));
  strangers_.back()->start();
}

std::shared_ptr<PeerLink> PeerLinks::take_stranger(PeerLink& link) {
  const auto found =
      std::find_if(strangers_.begin(), strangers_.end(), [&](const auto& stranger) { return stranger.get() == &link; });
  if (found == strangers_.end()) {
    return nullptr;
  }
  auto taken = std::move(*found);
  strangers_.erase(found);
  return taken;
}

void PeerLinks::on_link_open(PeerLink& link) {
  if (!link.is_dialled()) {
    return;  // the other side speaks first
  }
  for (const auto& [process, peer] : peers_) {
    if (peer->outgoing.get() != &link) {
      continue;
    }
    // Who is known by its key has shown nothing else yet.
    const PeerRefusal refusal = peer->process.key.empty() ? PeerRefusal() : check_certificate(link, process);
    return refusal.cause.empty() ? say_hello(link, process, {own_lanes(), 0}) : on_hello_refused(link, refusal);
  }
}

PeerRefusal PeerLinks::check_certificate(PeerLink& link, ProcessId process) const {
  if (!config_.tls) {
    return {};
  }
  if (const auto peer = peers_.find(process); peer != peers_.end() && !peer->second->process.key.empty()) {
    if (PeerTls::key_of(link.ssl()) == peer->second->process.key) {
      return {};
    }
    return {"certificate",
            absl::StrCat("the peer claims to be node ", process.value(), ", but does not have that node's key")};
  }
  const absl::StatusOr<PeerName> name = PeerTls::name_of(link.ssl());
  if (!name.ok()) {
    return {"certificate", std::string(name.status().message())};
  }
  if (*name != PeerName{config_.tls->self().cluster, process}) {
    return {"certificate", absl::StrCat("the peer claims to be node ", process.value(), ", but its certificate is for ",
                                        peer_uri(*name))};
  }
  return {};
}

void PeerLinks::on_link_hello(PeerLink& link, const peer::PeerHello& hello) {
  if (hello.lane() != 0 && !link.is_dialled()) return on_lane_hello(link, hello);
  // Nothing of the cluster is told to who has neither a certificate of it nor a key.
  const ProcessId claimed(hello.node());
  const bool may_have_joined =
      hello.cluster() == config_.self.cluster && claimed != config_.self.process && !peers_.contains(claimed);
  const ProcessId unmet = may_have_joined ? claimed : ProcessId();
  if (config_.tls && SSL_get_verify_result(link.ssl()) != X509_V_OK) {
    if (const PeerRefusal refusal = check_certificate(link, claimed); !refusal.cause.empty()) {
      return on_hello_refused(link, refusal, unmet);
    }
  }
  if (peers_.contains(claimed) && find(claimed) == nullptr && hello.cluster() == config_.self.cluster) {
    if (const PeerRefusal stranger = owner_.check_former_member(hello); !stranger.cause.empty())
      return on_hello_refused(link, stranger);
    return on_hello_refused(link, {"removed", removed_sentence(claimed), peers_.at(claimed)->process.lost_epoch});
  }
  PeerChecked checked = check_hello(hello, config_.self, others_);
  const ProcessId process = checked.identity.process;
  if (checked.ok()) {
    checked.refusal = check_certificate(link, process);
  }
  if (checked.refusal.cause == "shards" && hello.shards() > 0 && hello.shards() <= bounds::shards_max &&
      check_certificate(link, claimed).cause.empty()) {
    owner_.on_peer_shards({hello.shards()});
  }
  if (checked.ok()) checked.refusal = owner_.check_identity(checked.identity);
  if (checked.ok()) {
    owner_.on_peer_shards(checked.identity.shards);
    if (const absl::Status known = owner_.check_stores(checked.identity); !known.ok()) {
      checked.refusal = {"store", std::string(known.message())};
    }
  }
  Peer* peer = find(process);
  if (checked.ok() && link.is_dialled() && (peer == nullptr || peer->outgoing.get() != &link)) {
    checked.refusal = {"address", absl::StrCat("node ", process.value(),
                                               " responded at the address of another node: check cluster.peers")};
  }
  // The number of peers may have changed since this process made its offer, so a response only has to fit the threads.
  const std::uint32_t lanes =
      agreed_lanes(link.is_dialled() ? lanes_wanted(config_.threads.size(), 1) : own_lanes(), hello);
  if (checked.ok() && link.is_dialled() && lanes != hello.lanes()) {
    checked.refusal = {"garbage", absl::StrCat("node ", process.value(), " expects ", hello.lanes(),
                                               " additional connections, which this node did not offer")};
  }
  if (!checked.ok()) {
    return on_hello_refused(link, checked.refusal, unmet);
  }
  owner_.check_own_generations(process, hello.yours());
  // Between the two of them there is no third: the lower number's stays.
  if (!link.is_dialled() && peer->outgoing && config_.self.process < process) {
    const auto kept = take_stranger(link);
    return link.finish(peer::PeerClosing::TIE, "both nodes connected at the same time: keeping the other connection");
  }
  if (const absl::Status written = owner_.remember_stores(checked.identity); !written.ok()) {
    return on_hello_refused(link, {"store", std::string(written.message())});
  }
  link.trust(checked.identity);
  // A new store would take a Raft message for its predecessor as proof that it has lost data.
  if (!peer->identity.stores.empty() && peer->identity.stores != checked.identity.stores) peer->outbox->clear();
  peer->identity = checked.identity;
  if (link.is_dialled()) {
    if (lanes > 0) return dial_lanes(*peer, {lanes, hello.lane_token()});
    link.say(ping_frame(false));  // confirms
    return stand(*peer, std::exchange(peer->outgoing, nullptr));
  }
  stop_dialling(*peer);
  drop_candidate(*peer);
  peer->candidate = take_stranger(link);
  const LaneOffer agreed{lanes, lanes > 0 ? random_() : 0};
  if (lanes > 0) {
    link.await_confirmation();
    peer->setup = std::make_unique<LaneSetup>(agreed, peer->candidate);
  }
  say_hello(link, process, agreed);
}

void PeerLinks::say_hello(PeerLink& link, ProcessId to, const LaneOffer& offer) {
  link.say(hello_frame(config_.self, to, owner_.generations_of(to), offer));
}

void PeerLinks::on_link_joining(PeerLink& link, const peer::PeerFrame& frame) {
  const peer::Join& join = frame.join();
  if (link.is_dialled() || !frame.has_join() || (config_.tls && join.key() != PeerTls::key_of(link.ssl()))) {
    return on_hello_refused(
        link, {"garbage", "a joining node must open the connection and send the key of its TLS certificate"});
  }
  if (join.feature_level() < config_.self.level_in_force) {
    return on_hello_refused(link,
                            {"feature level", "the joining node runs an older Chasqui than the cluster: upgrade it"});
  }
  if (!link.asks_to_join()) {
    return on_hello_refused(link, {"garbage", "a joining node may send only one join request per connection"});
  }
  // Meanwhile it stays a stranger, of whom there are few and none for long.
  owner_.on_peer_join(join, [this, asking = link.weak_from_this(),
                             alive = std::weak_ptr<int>(alive_)](absl::StatusOr<peer::Welcome> welcome) {
    const std::shared_ptr<PeerLink> waiting = asking.lock();
    if (alive.expired() || !waiting || !take_stranger(*waiting)) {
      return;
    }
    const std::string why(welcome.status().message());
    if (welcome.ok()) {
      peer::PeerFrame answer;
      *answer.mutable_welcome() = *std::move(welcome);
      const bool is_admitted = answer.welcome().process() != 0;  // See JoinAdvice.existing_regions.
      waiting->say(answer.SerializeAsString() + (is_admitted ? report_frame_ : ""));
    } else if (!absl::IsAborted(welcome.status())) {
      return on_hello_refused(*waiting, {"join", why});
    }
    waiting->finish(peer::PeerClosing::UNSPECIFIED, why);
  });
}

void PeerLinks::on_link_confirmed(PeerLink& link) {
  Peer* peer = find(link.process());
  if (peer == nullptr) return;
  std::shared_ptr<PeerLink>& waiting = link.is_dialled() ? peer->outgoing : peer->candidate;
  if (waiting.get() != &link) return;
  if (peer->setup && peer->setup->missing_lanes() > 0) {
    return link.end(absl::InvalidArgumentError("the peer used the link before all of its connections were open"));
  }
  stand(*peer, std::exchange(waiting, nullptr));
}

void PeerLinks::on_hello_refused(PeerLink& link, const PeerRefusal& refusal, ProcessId unmet) {
  refused_++;
  log_refusal(refusal.cause, address_of(link), absl::StrCat("a peer connection was refused: ", refusal.sentence),
              unmet);
  const auto stranger = take_stranger(link);
  std::shared_ptr<PeerLink> outgoing;
  Peer* dialled = nullptr;
  for (const auto& [process, peer] : peers_) {
    if (peer->outgoing.get() == &link) {
      dialled = peer.get();
      outgoing = std::exchange(peer->outgoing, nullptr);
    }
  }
  link.finish(refusal.reason, refusal.sentence, refusal.lost_epoch);
  if (dialled != nullptr) {
    failed(*dialled, absl::FailedPreconditionError(refusal.sentence));
    report_refusal(*dialled);
  }
}

void PeerLinks::check_stores() {
  for (const auto& [process, peer] : peers_) {
    if (!peer->link && !peer->candidate && !peer->setup) {
      continue;
    }
    if (const absl::Status known = owner_.check_stores(peer->identity); !known.ok()) {
      stop_dialling(*peer);  // A link that is waiting for its lanes has already passed the check of its hello.
      drop_candidate(*peer);
      close_link(*peer, peer::PeerClosing::REFUSED, std::string(known.message()));
      failed(*peer, known);
    }
  }
}

void PeerLinks::tell_generations(ProcessId process, const peer::StoreGenerations& mine) {
  if (const Peer* peer = find(process); peer != nullptr && peer->link) {
    peer->link->say(generations_frame(mine));
  }
}

// A process speaks for the stores that its hello has named, and for no others.
void PeerLinks::on_link_generations(PeerLink& link, const peer::StoreGenerations& its) {
  const Peer* peer = find(link.process());
  if (peer == nullptr || peer->link.get() != &link) {
    return;
  }
  for (const peer::StoreGenerations::Store& one : its.stores()) {
    const auto named = peer->identity.stores.find(NodeId(one.node()));
    if (named != peer->identity.stores.end() && named->second == one.store()) {
      owner_.on_peer_generation(one);
    }
  }
}

void PeerLinks::challenge(ProcessId process, std::uint64_t challenge) {
  if (const Peer* peer = find(process); peer != nullptr && peer->link) peer->link->say(ping_frame(false, challenge));
}

std::uint64_t PeerLinks::echoed_by(ProcessId process) {
  const Peer* peer = find(process);
  return peer != nullptr && peer->link ? peer->link->echoed() : 0;
}

void PeerLinks::set_report(const peer::NodeReport& report) {
  config_.self.generated = report.identity();
  std::string frame = report_frame(report);
  if (frame == report_frame_) return;
  report_frame_ = std::move(frame);
  for (const auto& [process, peer] : peers_) {
    if (peer->link) peer->link->say(report_frame_);
  }
}

const peer::NodeReport* PeerLinks::report_of(ProcessId process) const {
  const auto found = peers_.find(process);
  if (found == peers_.end() || found->second->process.is_removed || !found->second->report) return nullptr;
  return &*found->second->report;
}

void PeerLinks::on_link_report(PeerLink& link, const peer::NodeReport& report) {
  Peer* peer = find(link.process());
  if (peer == nullptr || peer->link.get() != &link) return;
  peer->report = report;
  if (peer->candidate || peer->identity.generated == report.identity()) return;  // A candidate has replaced `identity`.
  peer->identity.generated = report.identity();
  owner_.on_peer_identity(peer->identity);
}

std::string PeerLinks::address_of(const PeerLink& link) const {
  return network_of(link.address());
}

void PeerLinks::log_refusal(std::string_view cause, const std::string& address, std::string sentence, ProcessId unmet) {
  const MonoTime now = mono_now();
  if (refusals_told_.size() >= refusals_told_max) {
    refusals_told_.clear();
  }
  if (unmet && known_ == PeerTls::Known::ByKey) {
    const auto [first, is_first] = unmet_since_.try_emplace(unmet, now);
    if (unmet_since_.size() > strangers_max) {
      unmet_since_.erase(first);
    } else if (is_first) {
      return owner_.on_peer_event(false, std::move(sentence), address);
    } else if (now - first->second < join_known_within) {
      return;
    }
  }
  const auto [entry, is_new] = refusals_told_.try_emplace({std::string(cause), address}, now);
  if (!is_new && now - entry->second < config_.times.refusals_told) {
    return;
  }
  entry->second = now;
  owner_.on_peer_event(true, std::move(sentence), address);
}

}  // namespace chasqui
