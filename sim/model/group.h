// What is right about a group: the model's own account of it, written from client.proto ("groups") and protocol.md,
// apart from core/shard/. People, sets and maps; nothing is packed.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/base/ids.h"
#include "core/base/now.h"
#include "proto/client.pb.h"
#include "proto/state.pb.h"
#include "sim/model/group_grants.h"
#include "sim/model/logged.h"

namespace chasqui::sim {

class GroupModel {
 public:
  // Of how many times in the group each member is remembered.
  explicit GroupModel(std::size_t times_most = 8) : times_most_(times_most) {}
  // May somebody who is `user` be told anything but the one sentence? `took_numbers`: the group has taken some of his.
  [[nodiscard]] bool may_know(const ConversationId& id, UserId user, bool took_numbers, LogTime now,
                              const client::GroupChange* change) const;
  // A client.Code; 0: it may be. Of a message: as far as that hangs on its being a group's.
  [[nodiscard]] std::uint32_t refuses(std::uint32_t level, UserId user, LogTime now,
                                      const client::GroupChange& change) const;
  [[nodiscard]] std::uint32_t refuses_message(UserId user, LogTime now, const LoggedSend& send) const;
  // The same for a change whose sender is the server. `departed` is that of log.SendKey.
  [[nodiscard]] std::uint32_t refuses_server(const client::GroupChange& change, UserId departed) const;
  [[nodiscard]] UserId owner() const;  // 0: the group has no members
  // Who inherits the group if `user` leaves it; 0: nobody does.
  [[nodiscard]] UserId heir_of(UserId user, const std::set<UserId>& passed_over) const;
  struct Succession {
    Seq seq;
    UserId leaver;
    UserId heir;
  };
  [[nodiscard]] const Succession& last_succession() const { return last_succession_; }  // with checked heirs
  [[nodiscard]] bool is_admin(UserId user) const;
  [[nodiscard]] bool may_mention_everyone(UserId user) const {
    return is_member(user) && members_.at(user).role >= everyone_role_;
  }
  // By a link that asks for approval: the request stands.
  [[nodiscard]] bool must_be_let_in(UserId user, LogTime now, const client::GroupChange& change) const;
  bool ask(UserId user);  // false: the request was already waiting
  // The event at `seq` does this, at this feature level.
  void apply(std::uint32_t level, const LoggedSend& send, LogTime now, Seq seq, const client::GroupChange& change);
  // Whether the event at `seq` removed or banned a user who was only invited.
  [[nodiscard]] bool is_withdrawal(Seq seq) const { return withdrawals_.contains(seq); }
  [[nodiscard]] const GroupGrantsModel& grants() const { return grants_; }

  [[nodiscard]] bool sees(UserId user, Seq seq) const;
  [[nodiscard]] Seq last_seen_by(UserId user, Seq head) const;             // 0: nothing
  [[nodiscard]] Seq next_seen_by(UserId user, Seq after, Seq head) const;  // 0: nothing more
  [[nodiscard]] std::vector<UserId> who_is_told(Seq seq) const;            // of the event at `seq`
  [[nodiscard]] bool was_member(UserId user, Seq seq) const;               // when that event came
  [[nodiscard]] bool was_member_since(UserId user, Seq seq) const;         // at any time from that event on
  [[nodiscard]] Seq left_after(UserId user, Seq seq) const;                // whoever was one then; 0: he is one still
  [[nodiscard]] bool knew(UserId user) const { return times_.contains(user); }  // is or was a member
  [[nodiscard]] std::vector<UserId> who_knew() const;
  [[nodiscard]] std::int64_t muted_when_gone(UserId user) const;  // as they left it, and find it again; 0: not muted
  [[nodiscard]] Seq joined(UserId user) const;                    // by which event; 0: he is no member
  [[nodiscard]] bool is_member(UserId user) const { return members_.contains(user); }
  [[nodiscard]] std::size_t size() const { return members_.size(); }
  [[nodiscard]] const client::GroupPermissions& permissions() const { return may_; }
  [[nodiscard]] client::GroupRole everyone_role() const { return everyone_role_; }
  [[nodiscard]] const std::set<UserId>& banned() const { return banned_; }
  [[nodiscard]] const std::deque<UserId>& join_requests() const { return requests_; }
  // In which respect a stored group is another; empty: in none.
  [[nodiscard]] std::string difference(const state::Group& row) const;
  // Likewise a group as a member is told of it: who is there, since when, and with which role.
  [[nodiscard]] std::string difference(const client::GroupDescription& told) const;

 private:
  struct Time {
    Seq from;
    Seq joined;
    std::optional<Seq> left;
    [[nodiscard]] bool holds(Seq seq) const { return joined <= seq && (!left || seq <= *left); }
  };
  struct Member {
    client::GroupRole role = client::MEMBER;
    std::int64_t muted_until_ms = 0;
  };
  [[nodiscard]] bool may_join(UserId user, LogTime now, const std::string& secret) const;
  void add_or_invite(UserId user, Seq seq, const std::set<UserId>& not_added, const GroupGrantsModel::Issuer& issuer);
  [[nodiscard]] const GroupGrantsModel::Link* open_link(UserId user, LogTime now, const std::string& secret) const;
  [[nodiscard]] bool above(UserId actor, UserId other) const;
  void come(UserId user, Seq seq, client::GroupRole role);
  void go(UserId user, Seq seq);

  std::size_t times_most_;
  bool exists_ = false;
  std::map<UserId, Member> members_;
  std::map<UserId, std::int64_t> muted_when_gone_;
  bool keeps_mutes_ = false;
  std::map<UserId, std::deque<Time>> times_;
  std::set<UserId> banned_;
  std::deque<UserId> requests_;
  GroupGrantsModel grants_;
  std::set<Seq> withdrawals_;
  Succession last_succession_;
  client::GroupPermissions may_;
  client::GroupRole everyone_role_ = client::MEMBER;
};

}  // namespace chasqui::sim
