// The part of ClusterAdmin that changes the cluster: its members, the places of its shards and its feature level.
#include <sodium.h>

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/meta/cell_changes.h"
#include "core/meta/wishes.h"
#include "net/peer/joining.h"
#include "runtime/base/status_macros.h"
#include "runtime/operations/cluster_admin.h"
#include "runtime/operations/map_requests.h"

namespace chasqui {

void ClusterAdmin::drain_node(const api::NodeRequest& request, const Respond<api::NodeChange>& respond) {
  peer::MapWish wish;
  wish.set_drain(request.node());
  change_node(wish, ProcessId(request.node()), request.dry_run(), respond);
}

void ClusterAdmin::undrain_node(const api::NodeRequest& request, const Respond<api::NodeChange>& respond) {
  peer::MapWish wish;
  wish.set_undrain(request.node());
  change_node(wish, ProcessId(request.node()), request.dry_run(), respond);
}

void ClusterAdmin::remove_node(const api::NodeRequest& request, const Respond<api::NodeChange>& respond) {
  peer::MapWish wish;
  wish.set_remove(request.node());
  change_node(wish, ProcessId(request.node()), request.dry_run(), respond);
}

void ClusterAdmin::move_shard(const api::MoveShardRequest& request, const Respond<api::NodeChange>& respond) {
  peer::MapWish wish;
  wish.mutable_move()->set_shard(request.shard());
  wish.mutable_move()->set_from(request.from());
  wish.mutable_move()->set_to(request.to());
  change_node(wish, ProcessId(request.from()), request.dry_run(), respond);
}

void ClusterAdmin::change_node(const peer::MapWish& wish, ProcessId process, bool is_dry_run,
                               const Respond<api::NodeChange>& respond) {
  api::NodeChange change;
  change.set_done(!is_dry_run);
  change.set_process(process.value());
  change.set_holds(shards_held()[process]);
  const auto finish = [change, respond](const absl::Status& status) {
    if (status.ok()) return respond(change);
    // A dry run is refused with the same code as the change itself.
    respond(absl::IsAborted(status) ? status : absl::FailedPreconditionError(status.message()));
  };
  if (is_dry_run || !nodes_.plan().listen_peers) return finish(try_map_change(nodes_, wish));
  // A node that removes itself may never receive the new map.
  const bool is_cut_off = wish.what_case() == peer::MapWish::kRemove && process == nodes_.plan().process;
  const auto shows = [this, wish, is_cut_off] {
    bool changes = false;
    return is_cut_off || !try_map_change(nodes_, wish, &changes).ok() || !changes;
  };
  request_map_change(nodes_, wish, shows, finish);
}

void ClusterAdmin::upgrade_cluster(const api::DryRunRequest& request, const Respond<api::ClusterUpgrade>& respond) {
  api::ClusterUpgrade upgrade;
  upgrade.set_done(!request.dry_run());
  upgrade.set_feature_level(levels::newest);
  nodes_.first().raise_level(request.dry_run(), [upgrade, respond](const MapAnswer& answer) {
    if (answer.code != 0) return respond(map_answer_status(answer));
    respond(upgrade);
  });
}

void ClusterAdmin::rescue_map(const api::DryRunRequest& request, const Respond<api::MapRescue>& respond) {
  const bool is_dry_run = request.dry_run();
  peer::MapWish wish;
  wish.mutable_rescue()->set_is_trial(is_dry_run);
  const auto shows = [this, is_dry_run, before = nodes_.placement()->map_founded()] {
    return is_dry_run || nodes_.placement()->map_founded() != before;
  };
  request_map_change(nodes_, wish, shows, [this, is_dry_run, respond](const absl::Status& status) {
    if (!status.ok()) return respond(status);
    api::MapRescue rescue;
    rescue.set_done(!is_dry_run);
    for (const std::uint64_t process : processes_with_map()) rescue.add_map_at(process);
    respond(rescue);
  });
}

// Checks the request, and makes this process listen for peers at the address that the invitation will name.
absl::Status ClusterAdmin::prepare_invitation(const api::InviteNodeRequest& request) {
  // Until another node has joined, a wrong address can be corrected.
  const bool is_alone = nodes_.placement()->domains() == 1;
  const std::string own_address = owner_.own_peer().address;
  const std::string address = is_alone && !request.address().empty() ? request.address() : own_address;
  if (address.empty()) {
    return absl::FailedPreconditionError(
        "this server is standalone and has no peer address yet: pass the address at which other nodes can reach it, "
        "such as --address 10.0.0.1:7400");
  }
  if (!request.address().empty() && request.address() != address) {
    return absl::FailedPreconditionError(
        absl::StrCat("this node already has the peer address ", address, ": omit --address"));
  }
  if (!(request.zone().empty() && request.region().empty()) && !is_alone) {
    const char* option = request.zone().empty() ? "--region" : "--zone";
    return absl::FailedPreconditionError(absl::StrCat("`invite` accepts ", option,
                                                      " only on a standalone server: pass ", option,
                                                      " to `chasqui cluster join` on the new node"));
  }
  CHASQUI_TRY(check_peer_place(address, request.zone(), request.region(), false));
  if (nodes_.plan().listen_peers && address == own_address) return absl::OkStatus();
  // A client would retry Unavailable, but a port that is in use needs the operator.
  const absl::Status opened = owner_.open_peer_port(address);
  return opened.ok() ? opened : absl::FailedPreconditionError(opened.message());
}

void ClusterAdmin::invite_node(const api::InviteNodeRequest& request, const Respond<api::NodeInvitation>& respond) {
  if (const absl::Status status = prepare_invitation(request); !status.ok()) return respond(status);
  const ClusterAdminOwner::OwnPeer own = owner_.own_peer();

  JoinWord word{std::string(JoinWord::part_bytes, '\0'), own.key.substr(0, JoinWord::part_bytes)};
  randombytes_buf(word.secret.data(), word.secret.size());
  peer::MapWish wish;
  wish.mutable_invite()->set_word_hash(join_secret_hash(word.secret));
  const auto describe = [&](const PeerEntry& entry, const std::string& key) {
    peer::MapWish::Process& known = *wish.mutable_invite()->add_known();
    known.set_number(entry.node);
    known.set_address(entry.address);
    known.set_zone_name(entry.zone);
    known.set_region_name(entry.region);
    known.set_key(key);
  };
  if (own.is_member) {
    describe({nodes_.plan().process.value(), own.address, request.zone(), request.region()}, own.key);
  } else {
    for (const PeerEntry& entry : config_.peers) describe(entry, "");
  }
  const auto shows = [this, hash = wish.invite().word_hash()] {
    return std::ranges::count(nodes_.map().invitations(), hash, &state::Invitation::word_hash) > 0;
  };
  request_map_change(nodes_, wish, shows, [this, word, address = own.address, respond](const absl::Status& status) {
    if (!status.ok()) return respond(status);
    api::NodeInvitation invitation;
    invitation.set_done(true);
    invitation.set_address(address);
    invitation.set_word(word.text());
    invitation.set_lasts_s(meta::invitation_lasts_ms / 1'000);
    invitation.set_has_zones(!meta::find_process(nodes_.map(), nodes_.plan().process.value())->zone_name().empty());
    if (!meta::list_of_regions(nodes_.map()).empty()) invitation.set_has_regions(true);
    respond(invitation);
  });
}

// If this succeeds, the exchange knows the new stores of `process`.
absl::Status ClusterAdmin::check_replaceable(ProcessId process) const {
  const ClusterPlan& plan = nodes_.plan();
  const std::uint64_t number = process.value();
  const auto is_it = [&](const PeerProcess& other) { return other.process == process && !other.is_removed; };
  if (plan.others.empty()) {
    return absl::FailedPreconditionError(
        "this server is standalone, so there is no replica to rebuild a store from: restore a backup instead");
  }
  if (process == plan.process) {
    return absl::FailedPreconditionError(
        absl::StrCat("this is node ", number, ", which cannot replace itself: run the command on another node"));
  }
  if (std::ranges::none_of(plan.others, is_it))
    return absl::FailedPreconditionError(absl::StrCat("this cluster has no node ", number));
  PeerExchange& exchange = *owner_.exchange();
  if (!plan.is_neighbour(process) && exchange.refused_with(process) == nullptr) {
    const auto put = [](std::string* out, ProcessId neighbour) { absl::StrAppend(out, neighbour.value()); };
    const auto neighbours = neighbours_of(process, *nodes_.placement());
    return absl::FailedPreconditionError(absl::StrCat("only the neighbours of node ", number,
                                                      " know its previous stores: run the command on one of the nodes ",
                                                      absl::StrJoin(neighbours, ", ", put)));
  }
  if (exchange.links().is_linked(process)) {
    return absl::FailedPreconditionError(
        absl::StrCat("node ", number, " is up with its original stores: there is nothing to replace"));
  }
  if (exchange.refused_with(process) != nullptr) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(
      "node ", number,
      " has not connected with a new store: start it with an empty data directory, then run this command again"));
}

void ClusterAdmin::replace_node(const api::NodeRequest& request, const Respond<api::NodeReplacement>& respond) {
  const ProcessId process(request.node());
  if (const absl::Status status = check_replaceable(process); !status.ok()) return respond(status);
  const PeerIdentity& refused = *owner_.exchange()->refused_with(process);
  api::NodeReplacement replacement;
  replacement.set_process(process.value());
  if (request.dry_run()) {
    const std::vector<std::uint64_t> voters = processes_with_map();
    const auto has_new_store = [this](std::uint64_t voter) {
      return owner_.exchange()->refused_with(ProcessId(voter)) != nullptr;
    };
    if (2 * std::ranges::count_if(voters, has_new_store) >= std::ssize(voters)) {
      return respond(
          absl::FailedPreconditionError("too many nodes have new disks, so no majority can admit one: follow the next "
                                        "step of `chasqui cluster status`"));
    }
    replacement.set_would_replace(refused.stores.size());
    return respond(replacement);
  }
  std::vector<NodeStore> stores;
  for (const auto& [node, store] : refused.stores) stores.push_back({node, store});
  replacement.set_replaced(true);
  nodes_.first().replace_stores(std::move(stores), [replacement, respond](const MapAnswer& answer) {
    if (answer.code != 0) return respond(map_answer_status(answer));
    respond(replacement);
  });
}

}  // namespace chasqui
