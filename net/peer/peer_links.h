// All links of a process to the other processes of its cluster: one for each pair, opened by whoever first has
// something to say, shared by the nodes of both.
//
// If both processes have several threads, the link's frames travel on additional connections, called lanes, which are
// spread over the threads (lane_layout.h). A link is established only with all of its lanes, and ends as a whole.
//
// Invariants:
// 1. Frames from one core node to another arrive in order, except that file transfers are ordered only among
//    themselves. They arrive after on_peer_reachable(), and never after their link has ended (consensus.md, rule 22).
// 2. When a link fails, its queued frames are dropped and the owner is notified. The owner is also notified once when a
//    process cannot be reached, and once when it is known to be gone.
// 3. At most 64 MiB wait for each process (peer_queue.h). At most strangers_max connections, plus the lanes that are
//    expected, have not yet identified themselves.
// 4. Each cause of a refusal is logged once a minute.
//
// A link that ends unasked is dialled again at once, whether there is something to say or not: whoever is refused then
// knows that the process is gone, and need not wait for a timeout.
//
// If both dial at once, the link that the process with the lower number dialled stays. A new one from a process that
// has a link takes its place once it is confirmed: only who has lost the old one dials.
//
// Call it on the thread of its io_context, except for send() and flush().
#pragma once

#include <algorithm>
#include <atomic>
#include <boost/asio/io_context.hpp>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "net/address.h"
#include "net/peer/lane_setup.h"
#include "net/peer/link_outbox.h"
#include "net/peer/peer_dial.h"
#include "net/peer/peer_hello.h"
#include "net/peer/peer_lane.h"
#include "net/peer/peer_link.h"
#include "net/peer/peer_queue.h"
#include "net/peer/peer_tls.h"

namespace chasqui {

struct PeerProcess {
  ProcessId process;
  PeerEndpoint endpoint;
  std::vector<NodeId> nodes;
  std::string key = {};  // by which it is known (peer_tls.h); empty: by the authority's certificate
  bool is_removed = false;
  std::uint32_t lost_epoch = 0;  // see state.Process
};

struct PeerLinksConfig {
  PeerIdentity self;
  std::vector<PeerProcess> others;
  std::shared_ptr<PeerTls> tls;  // none: plain, for loopback
  PeerTimes times;
  PeerQueue::Bounds queue;
  // The event loop of each core node, starting with that of PeerLinks. They must outlive it. Empty: one thread.
  std::vector<boost::asio::io_context*> threads = {};
};

// Called from handlers: takes notes.
class PeerLinksOwner {
 public:
  // This is the only function that is called on any of PeerLinksConfig::threads. `thread` is the calling one.
  virtual void on_peer_frame(std::size_t thread, NodeId from, NodeId to, std::string frame) = 0;
  // `level`: the highest feature level that its program applies.
  virtual void on_peer_reachable(ProcessId process, std::uint32_t level) = 0;
  // `is_dead`: its machine says that nobody listens at its address any more. May follow one that was not known to be.
  virtual void on_peer_unreachable(ProcessId process, bool is_dead) = 0;
  // A connection that this process has dialled was refused by either side. It follows on_peer_unreachable(), once until
  // the next link.
  virtual void on_peer_refused(ProcessId /*process*/) {}
  // An authenticated member has this many shards. Called before its link is accepted, or refused for a different count.
  virtual void on_peer_shards(ShardCount /*shards*/) {}
  // Whether an authenticated member is of this cluster, and is the only process with its data directory.
  [[nodiscard]] virtual PeerRefusal check_identity(const PeerIdentity& /*peer*/) { return {}; }
  // Refuses a process that has the number of a removed member, but has never been that member.
  [[nodiscard]] virtual PeerRefusal check_former_member(const peer::PeerHello& /*hello*/) { return {}; }
  // Both sides have accepted a link, or the peer has reported a change of `generated` on it.
  virtual void on_peer_identity(const PeerIdentity& /*peer*/) {}
  // An authenticated member has proof that another process runs on a copy of this one's data directory.
  virtual void on_declared_duplicate(ProcessId /*by*/) {}
  // Is this the disk that the process had before (R3 e)? Then remember it, durably.
  [[nodiscard]] virtual absl::Status check_stores(const PeerIdentity& peer) = 0;
  [[nodiscard]] virtual absl::Status remember_stores(const PeerIdentity& peer) = 0;
  // How far stores had come (R3 f). What that process has told of one of its own; all that is known of them; and what
  // its hello knows of ours, before anything of the link is believed or said.
  virtual void on_peer_generation(const peer::StoreGenerations::Store& /*its*/) {}
  [[nodiscard]] virtual peer::StoreGenerations generations_of(ProcessId /*process*/) { return {}; }
  virtual void check_own_generations(ProcessId /*process*/, const peer::StoreGenerations& /*ours*/) {}
  // An authenticated member reports that the cluster was recovered without this process.
  virtual void on_declared_lost(ProcessId /*by*/, HistoryEpoch /*epoch*/) {}
  // Somebody wants to become a process, and has the key that it names. Aborted: it may ask again in a moment.
  using Welcomed = std::function<void(absl::StatusOr<peer::Welcome>)>;
  virtual void on_peer_join(const peer::Join& /*join*/, Welcomed done) {
    done(absl::UnimplementedError("this node does not accept join requests"));
  }
  // For the log. `address`: of the other side, empty if it is the configured one.
  virtual void on_peer_event(bool is_warning, std::string sentence, const std::string& address) = 0;

 protected:
  ~PeerLinksOwner() = default;
};

class PeerLinks final : private PeerLinkOwner {
 public:
  PeerLinks(boost::asio::io_context& io, PeerLinksConfig config, PeerLinksOwner& owner);
  ~PeerLinks();
  PeerLinks(const PeerLinks&) = delete;
  PeerLinks& operator=(const PeerLinks&) = delete;

  // There alone, from now on. Unavailable: the address is taken or not this machine's.
  [[nodiscard]] absl::Status listen(const Endpoint& endpoint);
  [[nodiscard]] Endpoint endpoint() const;  // with the real port
  void set_endpoint(ProcessId process, PeerEndpoint endpoint);
  // New ones are known from now on; the links of those that are removed end, and nobody is told.
  void set_others(const std::vector<PeerProcess>& others);
  void expect_keys() { known_ = PeerTls::Known::ByKey; }  // of who dials: some have joined, or are invited to
  void set_tls(std::shared_ptr<PeerTls> tls) { config_.tls = std::move(tls); }  // of links from now on
  // Likewise: whose program applies less than this feature level is refused.
  void refuse_older(std::uint32_t level) { config_.self.level_in_force = std::max(config_.self.level_in_force, level); }

  // Ends the links with processes whose stores their owner does not know any more.
  void check_stores();
  void tell_generations(ProcessId process, const peer::StoreGenerations& mine);  // if a link stands

  // Sends a ping with `challenge` if a link is open. echoed_by() returns it once that link has responded.
  void challenge(ProcessId process, std::uint64_t challenge);
  [[nodiscard]] std::uint64_t echoed_by(ProcessId process);

  // Sends `report` on every later link and with every Welcome. If it has changed, also sends it on every open link.
  // Later hellos carry its identity.
  void set_report(const peer::NodeReport& report);
  // Returns the last report on the latest link to `process`, even if that link has closed. Returns null if there was
  // none, as with older versions, or if the process is removed. The pointer is valid until the next handler runs.
  [[nodiscard]] const peer::NodeReport* report_of(ProcessId process) const;
  // Returns the processes that have refused the last attempt to connect to them, with their reasons.
  [[nodiscard]] std::map<ProcessId, std::string> refusals() const;

  // Takes a frame for a node of another process; it leaves at flush(), or later. To a process that is none: dropped.
  // Any of PeerLinksConfig::threads may call these two with its own number, and must flush what it has sent.
  void send(PeerMail mail, std::size_t thread = 0);
  void flush(std::size_t thread = 0);
  // Dials all to whom no link stands, though there is nothing to say.
  void dial_all();
  [[nodiscard]] bool is_dialling() const;  // anybody
  // Cuts every link and takes no new one.
  void stop();

  struct Stats {
    std::size_t links = 0;
    std::uint64_t queued_bytes = 0;
    std::uint64_t dropped_frames = 0;
    std::uint64_t refused = 0;
    std::uint64_t dials = 0;
    std::size_t lanes = 0;  // of all links
  };
  [[nodiscard]] Stats stats() const;
  [[nodiscard]] bool is_linked(ProcessId process) const {
    const auto peer = peers_.find(process);
    return peer != peers_.end() && peer->second->link != nullptr;
  }

  static constexpr std::size_t strangers_max = 64;

 private:
  struct Peer {
    Peer(ProcessId id, PeerQueue::Bounds bounds) : number(id), outbox(std::make_shared<LinkOutbox>(bounds)) {}
    PeerProcess process;
    const ProcessId number;  // other threads use only this and the next member
    const std::shared_ptr<LinkOutbox> outbox;
    std::shared_ptr<PeerLink> link;       // that stands
    LinkOutbox::Lanes lanes;              // of `link`
    std::shared_ptr<PeerDial> dial;       // until it is connected
    std::shared_ptr<PeerLink> outgoing;   // connected, and not yet greeted
    std::shared_ptr<PeerLink> candidate;  // accepted and greeted, and not yet confirmed
    std::unique_ptr<LaneSetup> setup;     // of `outgoing` or `candidate`, which never exist together
    PeerIdentity identity;                // as it said last
    std::optional<peer::NodeReport> report;
    std::string refusal;           // see refusals()
    bool was_refused = false;      // by either side, since the last link
    std::unique_ptr<Timer> timer;  // until the next try
    bool waits = false;            // for the timer
    unsigned failures = 0;         // in a row
    MonoTime stood_since;
    bool probes = false;  // dials though there is nothing to say: is it gone, or was it the line?
    enum class Told : std::uint8_t { Nothing, Reachable, Unreachable, Dead } told = Told::Nothing;
    std::uint32_t told_level = 0;  // with Reachable
  };
  struct Flush {
    Peer* peer;
    std::shared_ptr<PeerLane> lane;  // null: the main connection
  };

  void accept();
  void on_accepted(Socket socket);
  void dial(Peer& peer);
  void dial_if_needed(Peer& peer);
  void on_dialled(Peer& peer, absl::StatusOr<Socket> socket);
  [[nodiscard]] std::shared_ptr<PeerLink> make_link(Socket socket, bool dialled, PeerTls::Known other,
                                                    PeerLinkOwner& owner);
  [[nodiscard]] static PeerTls::Known known_as(const Peer& peer) {
    return peer.process.key.empty() ? PeerTls::Known::ByAuthority : PeerTls::Known::ByKey;
  }
  void stand(Peer& peer, std::shared_ptr<PeerLink> link);
  void failed(Peer& peer, const absl::Status& why, const peer::PeerClosing& closing = {});
  [[nodiscard]] static bool is_free(const Peer& peer) {
    return !peer.link && !peer.dial && !peer.outgoing && !peer.candidate && !peer.waits && !peer.process.is_removed;
  }
  void report_refusal(Peer& peer);
  void stop_dialling(Peer& peer);
  static void drop_candidate(Peer& peer);
  void take_slot(Peer& peer);
  void remove(Peer& peer);
  void tell(Peer& peer, Peer::Told what);
  void write(Peer& peer);
  // Any thread. `senders`: the core nodes of the process at the other end.
  void deliver(std::size_t thread, const std::vector<NodeId>& senders, const wire::PeerAddress& address,
               std::string frame);
  void close_idle();
  [[nodiscard]] PeerRefusal check_certificate(PeerLink& link, ProcessId process) const;

  // peer_links_lanes.cc
  void dial_lanes(Peer& peer, const LaneOffer& agreed);
  void on_lane_hello(PeerLink& link, const peer::PeerHello& hello);
  [[nodiscard]] std::size_t expected_lanes() const;
  void open_lanes(Peer& peer, std::vector<DetachedConnection> connections);
  // Closes the established link and its lanes, if there is one. No frame of that link is delivered afterwards.
  static void close_link(Peer& peer, const std::optional<peer::PeerClosing>& closing = std::nullopt);
  static void close_link(Peer& peer, peer::PeerClosing::Reason reason, const std::string& why);
  void close_if_idle(Peer& peer);

  // PeerLinkOwner
  void on_link_open(PeerLink& link) override;
  void on_link_hello(PeerLink& link, const peer::PeerHello& hello) override;
  void on_link_joining(PeerLink& link, const peer::PeerFrame& frame) override;
  void on_link_confirmed(PeerLink& link) override;
  void on_link_generations(PeerLink& link, const peer::StoreGenerations& its) override;
  void on_link_report(PeerLink& link, const peer::NodeReport& report) override;
  void on_link_frame(PeerLink& link, const wire::PeerAddress& address, std::string frame) override;
  void on_link_writable(PeerLink& link) override;
  void on_link_end(PeerLink& link, const absl::Status& why, const peer::PeerClosing& closing) override;

  void say_hello(PeerLink& link, ProcessId to, const LaneOffer& offer);
  [[nodiscard]] std::uint32_t own_lanes() const { return lanes_wanted(config_.threads.size(), others_.size()); }
  void on_hello_refused(PeerLink& link, const PeerRefusal& refusal, ProcessId unmet = {});
  // One line a minute for each cause and address. If the refusal may only mean that one side has not yet learnt of a
  // join, pass the other node as `unmet`. The line then becomes a warning only if the refusals continue.
  void log_refusal(std::string_view cause, const std::string& address, std::string sentence, ProcessId unmet = {});
  [[nodiscard]] std::string address_of(const PeerLink& link) const;
  [[nodiscard]] Peer* find(ProcessId process);  // nullptr: it is none, or removed
  [[nodiscard]] static std::string removed_sentence(ProcessId process);
  [[nodiscard]] Duration retry_delay(unsigned failures);
  // Removes it from those that have not said who they are. The link, or nothing if it is none of them.
  std::shared_ptr<PeerLink> take_stranger(PeerLink& link);

  boost::asio::io_context& io_;
  PeerLinksConfig config_;
  PeerLinksOwner& owner_;
  std::map<ProcessId, std::vector<NodeId>> others_;
  boost::asio::basic_socket_acceptor<boost::asio::ip::tcp, boost::asio::io_context::executor_type> acceptor_;
  Timer accept_timer_;
  Timer idle_timer_;
  std::map<ProcessId, std::unique_ptr<Peer>> peers_;
  std::vector<std::shared_ptr<PeerLink>> strangers_;  // accepted, oldest first
  // The entries of `peers_` by slot, for all threads. A slot has the peer of its highest generation.
  std::vector<std::atomic<Peer*>> by_slot_ = std::vector<std::atomic<Peer*>>(node_step);
  std::vector<std::vector<Flush>> to_flush_;  // by thread
  std::map<std::pair<std::string, std::string>, MonoTime> refusals_told_;
  std::map<ProcessId, MonoTime> unmet_since_;  // see log_refusal(); at most strangers_max
  std::string report_frame_;                   // empty until set_report()
  std::uint64_t refused_ = 0;
  std::uint64_t dials_ = 0;
  bool is_stopped_ = false;
  PeerTls::Known known_ = PeerTls::Known::ByAuthority;     // whoever dials
  std::shared_ptr<int> alive_ = std::make_shared<int>(0);  // handlers that may be queued already hold it weakly
  std::mt19937_64 random_{std::random_device{}()};         // for jitter and lane tokens
};

}  // namespace chasqui
