// How sessions, at whatever node, are told what happens to their users. Both ends of that talk are here.
//
// The leader of a user's shard knows at which nodes the user has sessions (gateway/registry.h), and tells those nodes.
// A node tells each new leader which sessions it has, and up to which version of the index they were told; the leader
// finds in its store what they lack. So nothing is lost when a leader dies, though all of this is soft state. Until all
// that a list of sessions lacks has been told, what those sessions hear does not raise the version they are at: else
// the next leader, if this one dies meanwhile, would begin above a gap. That it has been told is said by all_told.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "core/base/background_tick.h"
#include "core/base/hash_index.h"
#include "core/gateway/gateway.h"
#include "core/io.h"
#include "core/node/accounts/renewal_relay.h"
#include "core/node/outcome.h"
#include "core/node/shard.h"
#include "core/router/router.h"
#include "proto/peer.pb.h"

namespace chasqui {

struct NodeConfig;
class PeerOutbox;
class Service;
class Shards;

class Sessions {
 public:
  // How far a Hello has got with the application behind a guest's login.
  enum class IssuerCheck : std::uint8_t { Pending, Open, Confined };

  // `first_round`: a random number, so that what was told to another life of this node is not taken for ours.
  Sessions(NodeId self, const NodeConfig& config, Shards& shards, const router::Router& router,
           gateway::Gateway& gateway, const meta::Placement& placement, PeerOutbox& peers, Service& node,
           std::uint64_t first_round)
      : config_(config),
        shards_(shards),
        router_(router),
        gateway_(gateway),
        peers_(peers),
        node_(node),
        relay_(self, placement, peers),
        last_round_(first_round) {}

  // --- At the leader of a user's shard.

  // A Hello (hello.cc): is it that device? Then its session is registered, and told what has changed.
  void hello(Now now, Shard& shard, const RequestPtr& request, Outputs& out, IssuerCheck issuer = IssuerCheck::Pending);

  void tell_push(Now now, Shard& shard, const peer::NotifyItem& item, Outputs& out);
  // One event for all users of a group who are led here: once for each node at which some of them are.
  void tell_group_push(Now now, Shard& shard, const peer::NotifyItem& item, Outputs& out);
  void tell_head(Now now, Shard& shard, const shard::IndexMoved& moved, Outputs& out);
  void tell_quiet(Now now, Shard& shard, const shard::QuietChanged& changed, Outputs& out);
  void tell_settings(Now now, Shard& shard, const shard::SettingsResult& changed, Outputs& out);
  void tell_device_gone(Shard& shard, UserId user, DeviceId device, Outputs& out);
  void tell_privacy(Shard& shard, const shard::PrivacyMoved& moved);
  // Anything else, for the sessions of that user there; 0: of users that it names itself.
  peer::Tell& new_tell(Shard& shard, NodeId to, UserId user);

  void take(Now now, NodeId from, const peer::Registration& registration, Outputs& out);
  void take(Now now, NodeId from, const peer::Renewal& renewal);
  void take(Now now, peer::RelayedRenewals& renewals);  // also at a relay
  void take(NodeId from, const peer::SessionsGone& gone);

  // --- At the node of the sessions.

  void register_all(Now now, ShardId shard, Outputs& out);  // those of that shard's users, with its leader
  void register_again(Now now, const gateway::Gateway::OfShard& session, Outputs& out);  // one, in the same round
  // Called each second. Renewals are due at the same wall-clock instants on all nodes.
  void schedule_renewal(Now now, const BackgroundTick& tick);
  [[nodiscard]] MonoTime next_deadline() const { return earlier(renewal_due_, relay_.next_deadline()); }
  void renew_due(Now now, Outputs& out);
  void take(const peer::RenewalWanted& wanted);
  void follow_map() { relay_.follow_map(); }
  [[nodiscard]] std::uint64_t round(ShardId shard) const;  // another one with each register_all() that sends a list
  void tell_gone(ShardId shard, SessionId session);
  void tell_gone();  // all that have gone since
  void take(Now now, NodeId from, const peer::Tells& tells, Outputs& out);

  // This node stood still: what its sessions have said is not passed on until it is known that they still stand.
  void doubt(Now now, Outputs& out);
  [[nodiscard]] bool is_in_doubt(UserId user) const;

  void check_invariants() const;

 private:
  // What the leader of a shard whose users have sessions here should know, and what it told.
  struct Told {
    NodeId leader;                    // whose Tells count; 0: none is known
    std::uint64_t round = 0;          // of the last whole list that it was sent; 0: none was
    std::uint64_t number = 0;         // of its last Tells in that round: a gap begins a new round
    std::size_t catching_up = 0;      // lists of the round whose lacks the leader has not told yet
    std::size_t renewals_waited = 0;  // consecutive renewals with catching_up > 0; after too many, a list was lost
    bool is_in_doubt = false;         // this node stood still: these devices may be logged out, and it has not heard it
  };
  // The lacks of the sessions of one list, being looked up.
  struct CatchUp {
    NodeId node;
    std::uint64_t round = 0;
    std::size_t reads = 0;  // under way
  };
  using CatchUpPtr = std::shared_ptr<CatchUp>;
  struct Lacking {
    UserId user;
    ConversationId conversation;
  };

  void hello_checked(Now now, Shard& shard, const RequestPtr& request, const ReadDone& rows, IssuerCheck issuer,
                     Outputs& out);
  void check_issuer(Now now, Shard& shard, const RequestPtr& request, const state::Device& device, Outputs& out);
  void refuse_hello(Now now, const Shard& shard, const RequestPtr& request, Outputs& out);
  void tell_quiet(Now now, Shard& shard, NodeId node, const shard::QuietChanged& changed, Outputs& out);
  void tell_settings(Now now, Shard& shard, NodeId node, const shard::SettingsResult& changed, Outputs& out);
  void tell_replaced(Shard& shard, const std::vector<gateway::Registered>& replaced, Outputs& out);
  void tell_privacy(Shard& shard, NodeId node, const shard::PrivacyMoved& moved);

  void catch_up_all(Now now, Shard& shard, const CatchUpPtr& list, std::vector<peer::RegisteredSession> sessions,
                    Outputs& out);
  void catch_up(Shard& shard, const CatchUpPtr& list, std::vector<peer::RegisteredSession> sessions, Outputs& out);
  void caught_up(Now now, Shard& shard, const CatchUpPtr& list, const std::vector<peer::RegisteredSession>& sessions,
                 ReadDone& done, Outputs& out);
  void tell_lacking(Shard& shard, const CatchUpPtr& list, std::vector<Lacking> lacking, Outputs& out);
  static void count_read(Shard& shard, CatchUp& list, bool is_asked);
  void all_told(Now now, Shard& shard, const CatchUpPtr& list);

  [[nodiscard]] bool is_renewed(Now now, NodeId gateway, const peer::RenewedShard& renewed);

  void renew(Now now, Outputs& out);
  [[nodiscard]] peer::RenewedShard renewal_of(ShardId shard);
  void renew_directly(ShardId shard);
  Told& told_by(ShardId shard);
  void leave_list(Now now, const peer::Registration& list, Outputs& out);
  void take(Now now, ShardId shard, const peer::Tell& tell, Outputs& out);
  void list_done(Now now, ShardId shard, std::uint64_t round);
  [[nodiscard]] bool is_whole(ShardId shard) const;
  [[nodiscard]] std::vector<UserId> users_of(ShardId shard,
                                             const google::protobuf::RepeatedField<std::uint64_t>& users) const;

  const NodeConfig& config_;
  Shards& shards_;
  const router::Router& router_;
  gateway::Gateway& gateway_;
  PeerOutbox& peers_;
  Service& node_;
  RenewalRelay relay_;
  MonoTime renewal_due_ = MonoTime::never();
  HashIndex<ShardId, Told> told_;  // shards of which sessions are or were here
  std::uint64_t last_round_;       // only grows
};

// That device was there. Once an hour is all that is kept. `touched_ms`: when it was last, as far as is known.
// `moved_to`: the network that it comes from, if that is another than before.
void touch_device(Service& node, Now now, Shard& shard, UserId user, DeviceId device, std::int64_t touched_ms,
                  const std::string& moved_to = {});

}  // namespace chasqui
