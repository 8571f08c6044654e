// Carries frames between the nodes of a process, and between them and the links to other processes
// (net/peer/peer_links.h).
//
// A node's reactor hands over all that one turn of its loop said, and takes what has come for it at the beginning of
// its next turn. Each inbox is bounded like a link's queue. The first reactor opens and closes the links, and all
// reactors serve their lanes. A frame changes threads at most once in each process, and never in a process with one
// node.
//
//   reactor i --send()--> inbox j (another node of this process) --take()--> reactor j
//                   \--> lane --> other process --> lane --> inbox j
#pragma once

#include <atomic>
#include <boost/asio/io_context.hpp>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "core/identity/copies.h"
#include "core/io.h"
#include "net/peer/peer_links.h"
#include "runtime/cluster/own_identity.h"
#include "runtime/cluster/peer_memory.h"
#include "runtime/cluster/store_generations.h"
#include "runtime/config/cluster_plan.h"

namespace chasqui {

class PeerExchange final : private PeerLinksOwner {
 public:
  // `wake(i)`: has reactor i take a turn; from any thread. `memory` and `loops`, one for each reactor, outlive it.
  PeerExchange(const ClusterPlan& plan, PeerIdentity self, std::shared_ptr<PeerTls> tls, PeerMemory& memory,
               const std::vector<boost::asio::io_context*>& loops, std::function<void(std::size_t)> wake,
               const PeerTimes& times = {});
  ~PeerExchange();

  // First reactor's thread.
  [[nodiscard]] absl::Status listen();
  [[nodiscard]] Endpoint endpoint() const { return links_.endpoint(); }
  [[nodiscard]] PeerLinks& links() { return links_; }
  void follow(const ClusterPlan& plan);  // its others and neighbours have changed
  void on_join(std::function<void(const peer::Join&, Welcomed)> join) { join_ = std::move(join); }
  void watch(std::unique_ptr<StoreGenerations> generations);  // once, before any link
  struct IdentityHooks {
    const OwnIdentity* own = nullptr;  // outlives the exchange
    std::function<bool(ProcessId)> is_founder;
    std::function<void(const PeerIdentity&)> hear;  // see PeerLinksOwner::on_peer_identity()
  };
  void check_identities(IdentityHooks hooks) { identities_ = std::move(hooks); }  // once, before any link
  void stop();
  // Of a process that was refused lately since its stores are not those that it had; nullptr: none was.
  [[nodiscard]] const PeerIdentity* refused_with(ProcessId process) const;
  // `callback` is called every two seconds for each refused store that replaces a quarantined one.
  void on_repair(std::function<void(RepairRequested)> callback) { on_repair_ = std::move(callback); }
  // See PeerLinksOwner::on_peer_shards().
  void on_shards(std::function<void(ShardCount)> callback) { on_shards_ = std::move(callback); }

  // `callback` is called for each new link, unless the previous one was closed for being idle.
  void on_connected(std::function<void(ProcessId)> callback) { on_connected_ = std::move(callback); }

  // Thread of reactor `from`.
  void send(std::size_t from, std::vector<PeerSend> sends);
  void take(std::size_t node, std::vector<Input>& inputs);

  [[nodiscard]] std::uint64_t dropped_frames() const { return dropped_; }  // by inboxes

 private:
  struct Box {
    std::mutex mutex;
    PeerQueue queue;
    PeerQueue taken;  // empty between calls of take(), which swaps the two so that it allocates nothing
  };

  // True: it was empty, so that somebody must be woken.
  bool put(Box& box, PeerMail mail);
  void share_generations();  // now, and again and again
  void request_repairs();
  [[nodiscard]] bool has_started_empty(const PeerIdentity& peer) const;
  [[nodiscard]] bool has_lost_disk() const;
  void halt(const std::string& reason);
  void tell(ProcessId process, PeerMail::Word word, std::uint32_t level = levels::first);

  void on_peer_frame(std::size_t thread, NodeId from, NodeId to, std::string frame) override;
  void on_peer_reachable(ProcessId process, std::uint32_t level) override {
    tell(process, PeerMail::Word::Reachable, level);
    if (on_connected_) on_connected_(process);
  }
  void on_peer_unreachable(ProcessId process, bool is_dead) override {
    tell(process, is_dead ? PeerMail::Word::Dead : PeerMail::Word::Unreachable);
  }
  void on_peer_refused(ProcessId process) override { tell(process, PeerMail::Word::Refused); }
  void on_peer_shards(ShardCount shards) override {
    if (on_shards_) on_shards_(shards);
  }
  [[nodiscard]] PeerRefusal check_identity(const PeerIdentity& peer) override;
  [[nodiscard]] PeerRefusal check_former_member(const peer::PeerHello& hello) override;
  void on_peer_identity(const PeerIdentity& peer) override;
  void on_declared_duplicate(ProcessId by) override;
  [[nodiscard]] absl::Status check_stores(const PeerIdentity& peer) override;
  [[nodiscard]] absl::Status remember_stores(const PeerIdentity& peer) override;
  void on_peer_generation(const peer::StoreGenerations::Store& its) override;
  [[nodiscard]] peer::StoreGenerations generations_of(ProcessId process) override;
  void check_own_generations(ProcessId process, const peer::StoreGenerations& ours) override;
  void on_declared_lost(ProcessId by, HistoryEpoch epoch) override;
  void on_peer_join(const peer::Join& join, Welcomed done) override {
    join_ ? join_(join, std::move(done)) : PeerLinksOwner::on_peer_join(join, std::move(done));
  }
  void on_peer_event(bool is_warning, std::string sentence, const std::string& address) override;

  ClusterPlan plan_;  // its others and neighbours: first reactor's thread
  std::function<void(const peer::Join&, Welcomed)> join_;
  PeerMemory& memory_;
  IdentityHooks identities_;
  identity::PeerRuns runs_;
  ProcessId founded_peer_;  // a member that has shown an ID; 0: none has
  std::function<void(RepairRequested)> on_repair_;
  std::function<void(ShardCount)> on_shards_;
  std::function<void(ProcessId)> on_connected_;
  std::function<void(std::size_t)> wake_;
  std::vector<std::unique_ptr<Box>> inboxes_;      // by the node's place in the process
  std::map<ProcessId, PeerIdentity> refused_;      // with which stores; first reactor's thread
  std::map<ProcessId, PeerIdentity> distant_;      // the last handshakes of members that were not neighbours; likewise
  std::unique_ptr<StoreGenerations> generations_;  // none: they are not watched
  Timer generations_timer_;
  std::atomic<std::uint64_t> dropped_{0};
  std::shared_ptr<int> alive_ = std::make_shared<int>(0);  // the timer's handler holds it weakly
  PeerLinks links_;
};

}  // namespace chasqui
