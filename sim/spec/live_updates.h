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
  void check_step(const State& state, const Account& reader);

 private:
  using Member = std::pair<ConversationId, UserId>;
  struct Marks {
    Seq delivered;
    Seq read;
  };

  struct Presence {
    bool is_online = false;
    client::Audience audience{};  // a change ends the watch
    bool is_pushed = false;       // in this step
    bool is_watched = true;
    int steps_wrong = 0;
  };

  void check_presence(const State& state, const Account& reader);
  void check_marks(const State& state, const Account& reader, const Member& member);

  std::map<Member, Marks> received_marks_;  // in this step
  std::map<ConversationId, client::Head> received_heads_;
  std::map<Member, Marks> earlier_marks_;  // the true ones at the end of the previous step
  std::map<ConversationId, Model::Unread> earlier_unread_;
  std::map<UserId, Presence> presences_;
  bool saw_reads_ = false;
};

}  // namespace chasqui::sim::spec
