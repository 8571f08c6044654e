// The model of a group's invitations and links, written from protocol.md ("Ending invitations and links") and
// independent of core/shard/. GroupModel decides who may do what; this class remembers which grants exist.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <string>

#include "core/base/ids.h"
#include "core/base/now.h"
#include "proto/client.pb.h"
#include "proto/state.pb.h"

namespace chasqui::sim {

class GroupGrantsModel {
 public:
  struct Issuer {
    UserId user;
    DeviceId device;
    LogTime time;
  };
  struct Link {
    bool asks_approval = false;
    std::int64_t expires_ms = 0;
    std::uint64_t uses_max = 0;
    std::uint64_t uses = 0;
    Issuer issuer;
  };

  // The following calls belong to the event at `seq`.
  void begin_change(Seq seq, bool records_issuers);
  // With `keeps_sender`, the user's earlier invitation is renewed.
  void invite(UserId user, const Issuer& issuer, bool keeps_sender);
  void use_invitation(UserId user);
  void end_invitation(UserId user);
  void create_link(const client::CreateLink& create, const Issuer& issuer);
  void use_link(const std::string& hash) { ++links_.at(hash).uses; }
  void revoke_link(const std::string& hash) { links_.erase(hash); }
  void end_all_of(UserId issuer);
  void end_all();

  [[nodiscard]] bool is_invited(UserId user) const { return invitations_.contains(user); }
  [[nodiscard]] UserId sender_of(UserId user) const;  // 0: the user is not invited, or the sender is unknown
  [[nodiscard]] const std::map<std::string, Link>& links() const { return links_; }
  [[nodiscard]] const std::deque<UserId>& invited() const { return order_; }
  [[nodiscard]] const Issuer& issuer_of(UserId invited) const { return invitations_.at(invited).issuer; }
  // Whether the invitation at seq `invited` has ended at a level at which the user's devices learn of that.
  [[nodiscard]] bool must_not_show(UserId user, Seq invited) const;
  // Returns the respect in which a stored group differs, or an empty string.
  [[nodiscard]] std::string difference(const state::Group& row) const;

 private:
  struct Invitation {
    Seq since;      // the user has been invited without interruption since this event
    Issuer issuer;  // empty if it is unknown
  };
  struct Ended {
    Seq since;
    Seq until;
  };

  Seq seq_;
  bool records_issuers_ = false;
  std::deque<UserId> order_;  // of the invitations, oldest first
  std::map<UserId, Invitation> invitations_;
  std::map<UserId, Ended> ended_;      // each user's last one
  std::map<std::string, Link> links_;  // by hash
};

}  // namespace chasqui::sim
