// The receipts, unread counts and changes of presence that the server pushes to a session. It may merge and repeat
// them, so the rule is about the state that they convey: what has arrived last is true, and whatever has changed has
// arrived.
#pragma once

#include "sim/spec/state.h"

namespace chasqui::sim::spec {

class LiveUpdates {
 public:
  // Returns false if the frame is of another kind.
  bool take(const client::ServerFrame& frame);
  // With the response to a Watch.
  void watch(const State& state, const client::Presences& presences);
  [[nodiscard]] bool watches(UserId user) const { return presences_.contains(user) && presences_.at(user).is_watched; }
  // `is_lossy`: see Testbed::lose_updates().
  void check_step(const State& state, const Account& reader, bool is_lossy);

 private:
  using Member = std::pair<ConversationId, UserId>;
  using Marks = Model::Marks;

  struct Presence {
    bool is_online = false;
    client::Audience audience{};  // a change ends the watch
    bool is_pushed = false;       // in this step
    bool is_watched = true;
    int steps_wrong = 0;
  };

  void check_presence(const State& state, const Account& reader);
  void check_marks(const State& state, const Account& reader, const Member& member, bool is_lossy);
  void check_head(const Account& reader, const ConversationId& id);

  std::map<Member, Marks> received_marks_;  // in this step
  std::map<ConversationId, client::Head> received_heads_;
  std::map<Member, Marks> earlier_marks_;  // the true ones at the end of the previous step
  std::map<ConversationId, Model::Unread> earlier_unread_;
  std::map<UserId, Presence> presences_;
  std::map<ConversationId, Seq> known_heads_;
  std::map<Member, Seq> last_pushed_;  // by the event's sender
  std::uint64_t synced_version_ = 0;   // of the index, at the Hello
  bool is_first_step_ = true;
  bool saw_reads_ = false;
};

}  // namespace chasqui::sim::spec
