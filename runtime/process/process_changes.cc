// The part of ProcessNodes that opens the port for peers, publishes its address and admits joining nodes. Everything
// here runs on the first node's thread.
#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/meta/wishes.h"
#include "core/wire/cells.h"
#include "net/peer/joining.h"
#include "runtime/base/logging.h"
#include "runtime/config/shared_settings.h"
#include "runtime/operations/map_requests.h"
#include "runtime/process/process_nodes.h"

namespace chasqui {
namespace {

// Returns the response that lists the cluster's regions, or nullopt if `region` is one of them.
std::optional<peer::Welcome> decline_new_region(const state::ClusterMap& map, const std::string& region) {
  std::set<std::string> regions;
  for (const state::Process& process : map.processes()) {
    if (process.standing() != state::Process::REMOVED) regions.insert(wire::region_name_of(process));
  }
  if (region.empty() || regions.contains(region)) return std::nullopt;
  peer::Welcome response;
  for (const std::string& name : regions) response.mutable_advice()->add_existing_regions(name);
  return response;
}

void add_shared_settings(const Config& config, peer::Welcome& welcome) {
  peer::JoinAdvice& advice = *welcome.mutable_advice();
  advice.set_shared_settings(shared_settings_text(config));
  for (const std::string& key : uncopied_keys(config)) advice.add_uncopied_keys(key);
}

}  // namespace

// MEMBER is written only if the address can be listened on.
absl::Status ProcessNodes::open_peer_port(const std::string& address) {
  if (plan_.process.value() > processes_max) {
    return absl::FailedPreconditionError(
        absl::StrCat("node.id is above ", processes_max, ", so this server cannot be part of a cluster"));
  }
  auto tls = own_peer_tls(config_.data_dir, {});
  if (!tls.ok()) return tls.status();
  if (!exchange_) make_exchange();
  exchange_->links().set_tls(*tls);
  const absl::StatusOr<Endpoint> endpoint = listen_endpoint_for(address, config_);
  plan_.listen_peers.reset();
  absl::Status status = endpoint.ok() ? exchange_->links().listen(*endpoint) : endpoint.status();
  if (!status.ok()) return status;
  peer_tls_ = *std::move(tls);
  const peer::Welcome member = welcome_for(plan_.process, address);
  status = memory_->decide(plan_.nodes.size(), plan_.zones);
  if (status.ok()) status = write_member(config_.data_dir, member);
  if (!status.ok()) return status;
  member_ = member;
  update_report();
  plan_.listen_peers = *endpoint;
  return absl::OkStatus();
}

ClusterAdminOwner::OwnPeer ProcessNodes::own_peer() const {
  return {own_address(), peer_tls_ ? peer_tls_->key() : "", member_.has_value()};
}

std::string ProcessNodes::own_address() const {
  if (member_) return member_->address();
  const auto entry = std::ranges::find(config_.peers, plan_.process.value(), &PeerEntry::node);
  return entry == config_.peers.end() ? "" : entry->address;
}

void ProcessNodes::publish_address() {
  const auto is_published = [this] {
    const state::Process* self = meta::find_process(map_, plan_.process.value());
    return self == nullptr || self->standing() == state::Process::REMOVED || self->address().empty() ||
           self->address() == own_address();
  };
  if (!exchange_ || is_published()) return;
  peer::MapWish moved;
  moved.mutable_set_address()->set_number(plan_.process.value());
  moved.mutable_set_address()->set_address(own_address());
  request_map_change(nodes_, moved, is_published, [this](const absl::Status& status) {
    if (!status.ok()) return nodes_.after(seconds(2), [this] { publish_address(); });
    logging::log(logging::Level::Info, "the cluster map has this node's new address", {{"address", own_address()}});
  });
}

peer::Welcome ProcessNodes::welcome_for(ProcessId process, const std::string& address) const {
  peer::Welcome welcome;
  welcome.set_process(process.value());
  welcome.set_cluster(stores_[0]->format().cluster);
  welcome.set_shards(stores_[0]->format().shards.value);
  welcome.set_zones(zones_hash());
  welcome.set_nodes(static_cast<std::uint32_t>(plan_.nodes.size()));
  welcome.set_address(address);
  welcome.set_is_plain(!peer_tls_);
  if (peer_tls_) {
    welcome.set_cluster_name(peer_tls_->self().cluster);
    welcome.set_authority(peer_tls_->authority());
  }
  return welcome;
}

void ProcessNodes::on_join(const peer::Join& join, PeerLinksOwner::Welcomed done) {
  if (absl::Status status = check_peer_place(join.address(), join.zone(), join.region(), !peer_tls_); !status.ok())
    return done(status);
  const absl::StatusOr<ProcessId> number = meta::next_process_number(map_);
  if (!number.ok()) return done(number.status());
  const std::uint64_t nodes = join.nodes() != 0 ? join.nodes() : plan_.nodes.size();
  if (nodes > nodes_per_process_max) {
    return done(
        absl::InvalidArgumentError(absl::StrCat("--threads is ", nodes, ": pass at most ", nodes_per_process_max)));
  }
  peer::MapWish wished;
  wished.mutable_admit()->set_word_hash(join_secret_hash(join.word()));
  peer::MapWish::Process& newcomer = *wished.mutable_admit()->mutable_process();
  newcomer.set_number(number->value());
  for (std::size_t place = 0; place < nodes; ++place) {
    newcomer.add_nodes(node_of(*number, place).value());
  }
  newcomer.set_address(join.address());
  newcomer.set_zone_name(join.zone());
  newcomer.set_region_name(join.region());
  newcomer.set_key(join.key());
  // A stranger without a word troubles nobody else.
  if (absl::Status status = try_map_change(nodes_, wished); !status.ok()) return done(status);
  const auto find = [this, key = join.key()] { return std::ranges::find(map_.processes(), key, &state::Process::key); };
  const auto shows = [this, find] { return find() != map_.processes().end(); };
  if (join.needs_existing_region() && !shows()) {
    if (const auto declined = decline_new_region(map_, join.region())) return done(*declined);
  }
  request_map_change(nodes_, wished, shows, [this, find, join, done = std::move(done)](const absl::Status& admitted) {
    if (!admitted.ok()) return done(admitted);
    const state::Process& process = *find();
    logging::log(logging::Level::Info, "a node has joined",
                 {{"node", process.number()}, {"address", process.address()}});
    peer::Welcome welcome = welcome_for(ProcessId(process.number()), process.address());
    welcome.set_nodes(static_cast<std::uint32_t>(process.nodes_size()));
    welcome.set_map(map_.SerializeAsString());
    std::map<NodeId, std::string> stores = memory_->stores();
    for (std::size_t place = 0; place < stores_.size(); ++place)
      stores[plan_.nodes[place]] = stores_[place]->format().store;
    for (const auto& [node, store] : stores) {
      if (process_of(node).value() == process.number()) continue;
      peer::PeerStore& known = *welcome.add_stores();
      known.set_node(node.value());
      known.set_store(store);
    }
    if (join.wants_settings()) add_shared_settings(config_, welcome);
    done(std::move(welcome));
  });
}

}  // namespace chasqui
