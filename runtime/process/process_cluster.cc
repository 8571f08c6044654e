// The part of ProcessNodes that knows its place in the cluster, and saves the map that its nodes have agreed on.
#include <algorithm>
#include <boost/asio/post.hpp>
#include <memory>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/digest.h"
#include "core/base/text.h"
#include "core/meta/wishes.h"
#include "net/peer/joining.h"
#include "runtime/base/logging.h"
#include "runtime/process/process_nodes.h"
#include "storage/quarantine.h"

namespace chasqui {

using logging::Level;

namespace {

// A standalone server has a map only if it has added a cell, or has invited a node.
bool names_other_processes(const std::string& saved) {
  state::ClusterMap map;
  return !saved.empty() && (!map.ParseFromString(saved) || map.processes_size() != 1 || map.cells().empty());
}

}  // namespace

absl::Status ProcessNodes::open_memory() {
  absl::StatusOr<PeerMemory> memory = PeerMemory::open(config_.data_dir);
  if (memory.ok()) {
    memory_ = std::make_unique<PeerMemory>(*std::move(memory));
  }
  return memory.status();
}

absl::Status ProcessNodes::open_plan(std::uint64_t nodes) {
  absl::StatusOr<peer::Welcome> member = read_member(config_.data_dir);
  if (!member.ok() && !absl::IsNotFound(member.status())) {
    return member.status();
  }
  if (member.ok()) {
    member_ = *std::move(member);
    // A list with a single entry dates from when this server was standalone.
    const auto configured = std::ranges::find(config_.peers, member_->process(), &PeerEntry::node);
    const bool has_moved =
        config_.peers.size() > 1 && configured != config_.peers.end() && configured->address != member_->address();
    if (has_moved) member_->set_address(configured->address);

    auto tls = member_->is_plain() ? std::shared_ptr<PeerTls>() : own_peer_tls(config_.data_dir, *member_);
    auto plan = tls.ok() ? plan_member(config_, *member_) : tls.status();
    if (!plan.ok()) {
      return plan.status();
    }
    if (has_moved) {
      if (absl::Status status = write_member(config_.data_dir, *member_); !status.ok()) return status;
    }

    peer_tls_ = *std::move(tls);
    plan_ = *std::move(plan);
  } else if (config_.cluster_id.empty() && names_other_processes(memory_->map())) {
    return absl::FailedPreconditionError(absl::StrCat(
        config_.data_dir, " belongs to a cluster, but this node has no cluster identity: restore the configuration's ",
        "[cluster] section, or the file MEMBER if the data directory had one"));
  } else if (const std::uint64_t wanted = config_.nodes_per_process;
             wanted != 0 && wanted != nodes && config_.peers.size() < 2) {
    return absl::FailedPreconditionError(absl::StrCat(
        "cluster.nodes_per_process is ", wanted, ", but the number of core nodes in this data directory is ", nodes,
        ": remove the key, or run `chasquid set-threads ", wanted, " --data-dir ", config_.data_dir, "`"));
  } else {
    plan_ = plan_cluster(config_, wanted != 0 ? wanted : nodes);
  }
  return plan_.cluster ? memory_->decide(plan_.nodes.size(), plan_.zones) : absl::OkStatus();
}

// At the first start of who has joined.
absl::Status ProcessNodes::take_welcome() {
  if (!member_ || member_->map().empty() || !memory_->map().empty()) {
    return absl::OkStatus();
  }
  PeerIdentity others;
  for (const peer::PeerStore& store : member_->stores()) others.stores[NodeId(store.node())] = store.store();
  const absl::Status status = memory_->remember(others);
  return status.ok() ? memory_->keep_map(member_->map()) : status;
}

std::uint64_t ProcessNodes::zones_hash() const {
  if (member_) {
    return member_->zones();
  }
  return plan_.zones.empty() ? 0 : xxh3_64(plan_.zones);
}

// Before the reactors run; or later on the thread of the only one.
void ProcessNodes::make_exchange() {
  PeerIdentity self{plan_.process, stores_[0]->format().cluster, stores_[0]->format().shards, {}};
  self.zones_hash = zones_hash();
  self.run = xxh3_64(storage::random_store_id()) | 1;
  std::map<NodeId, storage::NodeStore*> own;
  for (std::size_t place = 0; place < plan_.nodes.size(); place++) {
    self.stores[plan_.nodes[place]] = stores_[place]->format().store;
    own[plan_.nodes[place]] = stores_[place].get();
    if (const auto damaged = storage::quarantined_store(store_directory(place)))
      self.quarantined[plan_.nodes[place]] = *damaged;
  }
  exchange_ = std::make_unique<PeerExchange>(plan_, std::move(self), peer_tls_, *memory_, nodes_.loops(),
                                             [this](std::size_t place) { reactors_[place]->wake(); });
  exchange_->watch(std::make_unique<StoreGenerations>(config_.data_dir, std::move(own)));
  exchange_->check_identities(identity_hooks());
  exchange_->on_join([this](const peer::Join& join, PeerLinksOwner::Welcomed done) { on_join(join, std::move(done)); });
  exchange_->on_shards([this](ShardCount shards) { on_peer_shards(shards); });
  exchange_->on_repair([this](RepairRequested request) { reactors_[0]->step_now(std::move(request)); });
  for (const auto& reactor : reactors_) reactor->set_exchange(exchange_.get());
  follow_map();
  for (const PeerEntry& entry : config_.peers) {
    const state::Process* mapped = meta::find_process(map_, entry.node);
    if (mapped == nullptr || entry.region.empty() || entry.region == wire::region_name_of(*mapped)) continue;
    logging::log(Level::Warn, "a node's region cannot change: correct cluster.peers",
                 {{"node", entry.node}, {"configured", entry.region}, {"region", wire::region_name_of(*mapped)}});
  }
}

void ProcessNodes::follow_map() {
  const bool is_map = map_.ParseFromString(memory_->map());
  CHASQUI_ASSERT(is_map, "what is kept is what a node gave out to be kept");
  update_may_repair();
  const ShardCount shards = stores_[0]->format().shards;
  const std::vector<Member> alone{{plan_.nodes.front(), plan_.process.value()}};
  placement_.set(
      meta::snapshot_of(map_, plan_.members.empty() ? alone : plan_.members, shards, maps_.get())->placement);
  plan_.neighbours = neighbours_of(plan_.process, *placement_.get());
  if (!map_.processes().empty()) {
    plan_.others = others_of(plan_.process, map_, config_);
  }
  update_report();
  if (!exchange_) {
    return;
  }
  exchange_->follow(plan_);
  std::vector<std::string> hosts;
  for (const PeerEntry& peer : config_.peers) hosts.push_back(peer.address);
  for (const state::Process& process : map_.processes()) {
    if (!process.address().empty() && process.standing() != state::Process::REMOVED) hosts.push_back(process.address());
  }
  integrations_->set_cluster_hosts(hosts);
  const auto has_key = [](const state::Process& process) { return !process.key().empty(); };
  if (!map_.invitations().empty() || std::ranges::any_of(map_.processes(), has_key)) {
    exchange_->links().expect_keys();
  }
}

// Once all nodes here know it, so that none takes a process with a new store for who it was.
void ProcessNodes::keep_cluster_map(std::size_t place, KeepClusterMap keep) {
  boost::asio::post(reactors_[0]->io(), [this, place, keep = std::move(keep)] {
    maps_asked_.resize(reactors_.size());
    maps_asked_[place] = keep.version;
    if (std::ranges::any_of(maps_asked_, [&](std::uint64_t asked) { return asked != keep.version; })) {
      return;  // who is behind hears of the newest from the others
    }
    absl::Status status;
    if (memory_->nodes_per_process() == 0) status = memory_->decide(plan_.nodes.size(), plan_.zones);  // standalone
    if (status.ok()) status = memory_->keep_map(keep.map);
    if (!status.ok()) {
      return logging::log(Level::Error, "cannot save the cluster map: restart this node",
                          {{"reason", std_view(status.message())}});
    }
    logging::log(Level::Info, "the cluster map has changed", {{"version", keep.version}});
    follow_map();
    if (exchange_) exchange_->links().check_stores();
    for (const auto& reactor : reactors_) {
      reactor->tell(ClusterMapKept{keep.version});
    }
  });
}

}  // namespace chasqui
