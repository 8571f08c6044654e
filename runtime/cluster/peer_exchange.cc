#include "runtime/cluster/peer_exchange.h"

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "runtime/base/logging.h"

namespace chasqui {

namespace {

constexpr auto generations_shared_every = std::chrono::seconds(2);

PeerLinksConfig links_config(const ClusterPlan& plan, PeerIdentity self, std::shared_ptr<PeerTls> tls,
                             const PeerTimes& times, const std::vector<boost::asio::io_context*>& loops) {
  return {std::move(self), plan.others, std::move(tls), times, {}, loops};
}

}  // namespace

PeerExchange::PeerExchange(const ClusterPlan& plan, PeerIdentity self, std::shared_ptr<PeerTls> tls, PeerMemory& memory,
                           const std::vector<boost::asio::io_context*>& loops, std::function<void(std::size_t)> wake,
                           const PeerTimes& times)
    : plan_(plan),
      memory_(memory),
      wake_(std::move(wake)),
      generations_timer_(loops.front()->get_executor()),
      links_(*loops.front(), links_config(plan, std::move(self), std::move(tls), times, loops), *this) {
  CHASQUI_ASSERT(loops.size() == plan_.nodes.size(), "each core node has an event loop");
  for (const NodeId node : plan_.nodes) {
    inboxes_.push_back(std::make_unique<Box>());
    for (const NodeId sibling : plan_.nodes) {
      if (sibling != node) {
        inboxes_.back()->queue.push({sibling, node, "", PeerMail::Word::Reachable, levels::newest});
      }
    }
  }
}

PeerExchange::~PeerExchange() {
  stop();
}

absl::Status PeerExchange::listen() {
  return plan_.listen_peers ? links_.listen(*plan_.listen_peers) : absl::OkStatus();
}

void PeerExchange::follow(const ClusterPlan& plan) {
  plan_.others = plan.others;
  plan_.neighbours = plan.neighbours;
  links_.set_others(plan.others);
  // A new neighbour whose link is already open makes no further handshake.
  std::erase_if(distant_, [this](const auto& peer) {
    return !links_.is_linked(peer.first) || (plan_.is_neighbour(peer.first) && memory_.remember(peer.second).ok());
  });
}

void PeerExchange::watch(std::unique_ptr<StoreGenerations> generations) {
  generations_ = std::move(generations);
  share_generations();
}

void PeerExchange::share_generations() {
  const auto is_wanted = [this](ProcessId process) { return plan_.is_neighbour(process); };
  if (const peer::StoreGenerations mine = generations_->take_risen(); !mine.stores().empty()) {
    for (const PeerProcess& other : plan_.others) {
      if (is_wanted(other.process)) links_.tell_generations(other.process, mine);
    }
  }
  generations_->keep(is_wanted);
  generations_timer_.expires_after(generations_shared_every);
  generations_timer_.async_wait([this, alive = std::weak_ptr<int>(alive_)](ErrorCode cancelled) {
    if (cancelled || alive.expired()) return;
    request_repairs();
    if (has_lost_disk()) links_.check_stores();
    share_generations();
  });
}

void PeerExchange::request_repairs() {
  for (const auto& [process, peer] : refused_) {
    for (const auto& [node, store] : peer.stores) {
      if (on_repair_ && memory_.awaits_repair(peer, node)) on_repair_({{node, store}});
    }
  }
}

void PeerExchange::stop() {
  alive_.reset();
  generations_timer_.cancel();
  links_.stop();
}

bool PeerExchange::put(Box& box, PeerMail mail) {
  const std::lock_guard lock(box.mutex);
  const bool was_empty = box.queue.is_empty();
  if (!box.queue.push(std::move(mail))) {
    dropped_++;
  }
  return was_empty && !box.queue.is_empty();
}

void PeerExchange::send(std::size_t from, std::vector<PeerSend> sends) {
  for (PeerSend& send : sends) {
    PeerMail mail{plan_.nodes[from], send.to, std::move(send.bytes)};
    if (process_of(send.to) == plan_.process) {
      const std::size_t place = place_of(send.to);
      if (place < inboxes_.size() && place != from && put(*inboxes_[place], std::move(mail))) {
        wake_(place);
      }
    } else {
      links_.send(std::move(mail), from);
    }
  }
  links_.flush(from);
}

void PeerExchange::take(std::size_t node, std::vector<Input>& inputs) {
  Box& box = *inboxes_[node];
  PeerQueue& taken = box.taken;
  {
    const std::lock_guard lock(box.mutex);
    if (box.queue.is_empty()) {
      return;
    }
    taken.swap(box.queue);
  }
  while (!taken.is_empty()) {
    PeerMail mail = taken.pop();
    switch (mail.word) {
      case PeerMail::Word::None: inputs.emplace_back(PeerFrame{mail.from, std::move(mail.bytes)}); break;
      case PeerMail::Word::Reachable: inputs.emplace_back(PeerReachable{mail.from, mail.level}); break;
      case PeerMail::Word::Unreachable: inputs.emplace_back(PeerUnreachable{mail.from, false}); break;
      case PeerMail::Word::Dead: inputs.emplace_back(PeerUnreachable{mail.from, true}); break;
      case PeerMail::Word::Refused: inputs.emplace_back(PeerUnreachable{.node = mail.from, .is_refused = true}); break;
    }
  }
}

// ------------------------------------------------------------------------------------------------ from the links

void PeerExchange::on_peer_frame(std::size_t thread, NodeId from, NodeId to, std::string frame) {
  const std::size_t place = place_of(to);
  CHASQUI_ASSERT(place < inboxes_.size(), "the links know which nodes are here");
  // The calling reactor's own turn follows this handler.
  if (put(*inboxes_[place], {from, to, std::move(frame)}) && place != thread) {
    wake_(place);
  }
}

void PeerExchange::tell(ProcessId process, PeerMail::Word word, std::uint32_t level) {
  for (const PeerProcess& other : plan_.others) {
    if (other.process != process) {
      continue;
    }
    for (std::size_t place = 0; place < inboxes_.size(); place++) {
      bool is_new = false;
      for (const NodeId node : other.nodes) {
        is_new = put(*inboxes_[place], {node, plan_.nodes[place], "", word, level}) || is_new;
      }
      if (is_new && place != 0) {
        wake_(place);
      }
    }
  }
}

PeerRefusal PeerExchange::check_identity(const PeerIdentity& peer) {
  if (identities_.own == nullptr) return {};
  const std::string who = absl::StrCat("node ", peer.process.value());
  const std::optional<identity::Identity> theirs = identity::parse_from_peer(peer.generated);
  if (!theirs) return {"garbage", who + " sent a malformed identity"};
  const absl::Status status = identity::check_peer(plan_.process, identities_.own->get(), peer.process, *theirs);
  if (!status.ok()) return {"identity", std::string(status.message())};
  if (!theirs->id().empty()) founded_peer_ = peer.process;
  if (!memory_.check(peer).ok()) return {};  // It has other stores, so it is not a copy. check_stores() refuses it.

  const identity::Presence presence =
      runs_.judge(peer.process, peer.run, {links_.is_linked(peer.process), links_.echoed_by(peer.process)});
  if (presence == identity::Presence::Alone) return {};
  if (presence == identity::Presence::Unknown) {
    links_.challenge(peer.process, peer.run);
    return {"earlier run", who + " has started again, and must wait until its earlier connection has closed"};
  }
  return {"duplicate", who + " runs twice, on copies of one data directory: the copy that is not connected must stop",
          0, peer::PeerClosing::DUPLICATE};
}

PeerRefusal PeerExchange::check_former_member(const peer::PeerHello& hello) {
  const std::optional<identity::Identity> theirs = identity::parse_from_peer(hello.identity());
  if (identities_.own == nullptr || !theirs || theirs->id().empty()) return {};
  const identity::Identity own = identities_.own->get();
  const absl::Status status = identity::check_peer(plan_.process, own, ProcessId(hello.node()), *theirs);
  if (status.ok() || identity::continues(own, *theirs)) return {};
  return {"identity", std::string(status.message())};
}

bool PeerExchange::has_lost_disk() const {
  return founded_peer_ && identity::is_unfounded(identities_.own->get());
}

void PeerExchange::on_peer_identity(const PeerIdentity& peer) {
  runs_.connected(peer.process, peer.run);
  if (identities_.own != nullptr) identities_.hear(peer);
}

bool PeerExchange::has_started_empty(const PeerIdentity& peer) const {
  const std::optional<identity::Identity> theirs = identity::parse_from_peer(peer.generated);
  if (identities_.own == nullptr || !theirs || !theirs->id().empty() || !identities_.is_founder(peer.process))
    return false;
  const std::map<NodeId, std::string> known = memory_.stores();
  const auto is_missing = [&](const PeerProcess& other) {
    return !other.is_removed && plan_.is_neighbour(other.process) && !known.contains(other.nodes.front());
  };
  const bool is_last = plan_.is_neighbour(peer.process) && std::ranges::count_if(plan_.others, is_missing) == 1;
  return !known.contains(peer.stores.begin()->first) &&
         identity::needs_replacement(identities_.own->get(), *theirs, is_last);
}

absl::Status PeerExchange::check_stores(const PeerIdentity& peer) {
  const std::optional<identity::Identity> theirs = identity::parse_from_peer(peer.generated);
  if (has_lost_disk() && theirs && identity::is_unfounded(*theirs)) {
    return absl::FailedPreconditionError(absl::StrCat("nodes ", plan_.process.value(), " and ", peer.process.value(),
                                                      " have both started empty, but node ", founded_peer_.value(),
                                                      " has this cluster's data: run chasqui cluster status there"));
  }
  absl::Status known = memory_.check(peer);
  if (known.ok() && has_started_empty(peer)) {
    known = absl::FailedPreconditionError(absl::StrCat(
        "node ", peer.process.value(), " has started empty, but its cluster was restored: give it its restored data ",
        "directory, or run chasqui cluster replace ", peer.process.value()));
  }
  if (known.ok()) {
    refused_.erase(peer.process);
  } else {
    refused_[peer.process] = peer;
  }
  return known;
}

// Others may be met for the first time when their disk is not mounted, and must not be refused once it is again.
absl::Status PeerExchange::remember_stores(const PeerIdentity& peer) {
  distant_.erase(peer.process);
  if (plan_.is_neighbour(peer.process)) return memory_.remember(peer);
  distant_[peer.process] = peer;
  return absl::OkStatus();
}

void PeerExchange::on_peer_generation(const peer::StoreGenerations::Store& its) {
  if (generations_) generations_->hear(its);
}

peer::StoreGenerations PeerExchange::generations_of(ProcessId process) {
  return generations_ ? generations_->heard_of(process) : peer::StoreGenerations();
}

void PeerExchange::check_own_generations(ProcessId process, const peer::StoreGenerations& ours) {
  if (const storage::NodeStore* old = generations_ ? generations_->old_copy(process, ours) : nullptr) {
    old->fail(old_copy_status());
  }
}

void PeerExchange::on_declared_lost(ProcessId by, HistoryEpoch epoch) {
  // A version without identities takes a node that was restored after its recovery for the lost one.
  if (identities_.own != nullptr && identities_.own->get().epoch() > epoch.value()) return;
  halt(absl::StrCat(
      "node ", by.value(), " reports that the cluster was recovered without this node in history epoch ", epoch.value(),
      ". Never start a server on this data directory again; the machine can join the cluster with an empty one"));
}

void PeerExchange::on_declared_duplicate(ProcessId by) {
  halt(absl::StrCat("node ", by.value(), " reports that node ", plan_.process.value(),
                    " runs twice, on copies of one data directory. Never start a server on this copy again. If no "
                    "other copy remains, empty it and run chasqui cluster replace on another node"));
}

void PeerExchange::halt(const std::string& reason) {
  absl::Status status = absl::DataLossError(reason);
  status.SetPayload(storage::needs_operator, absl::Cord());
  if (generations_) generations_->first_store().fail(status);
}

const PeerIdentity* PeerExchange::refused_with(ProcessId process) const {
  const auto found = refused_.find(process);
  return found == refused_.end() ? nullptr : &found->second;
}

void PeerExchange::on_peer_event(bool is_warning, std::string sentence, const std::string& address) {
  const logging::Level level = is_warning ? logging::Level::Warn : logging::Level::Info;
  if (address.empty()) {
    logging::log(level, sentence);
  } else {
    logging::log(level, sentence, {{"from", address}});
  }
}

}  // namespace chasqui
