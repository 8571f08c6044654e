// I58. A bot does not inherit a group while a person remains who was never suspended. A group whose owner is suspended
// eventually passes on if it has an active person. A person whose account is created while a group is a default group
// eventually joins that group, and no job adds a bot. Embedded accounts count as bots here.
#pragma once

#include <map>
#include <set>
#include <string>
#include <utility>

#include "sim/invariants/api_invariant.h"

namespace chasqui::sim {

class ManagedGroups : public ApiInvariant {
 public:
  explicit ManagedGroups(const Model& model) : ApiInvariant(58, "managed groups", model) {}
  [[nodiscard]] std::string outstanding() const override;

 private:
  struct Handover {
    UserId owner;
    UserId person;  // who could inherit the group when the owner was suspended
  };

  void requested(const ApiExchange& exchange) override;
  void responded(const ApiExchange& exchange) override;
  void committed(const LoggedCommand& command, const EntryCommitted& entry) override;
  void note_account(UserId user);
  void note_suspension(UserId user);
  void check_change(const LoggedSend& send);
  // Returns a person other than `owner` who was a member at `seq` and has never been suspended, or 0.
  [[nodiscard]] UserId active_person(const GroupModel& group, Seq seq, UserId owner) const;
  [[nodiscard]] bool is_bot_or_embedded(UserId user) const;
  [[nodiscard]] bool is_due(const ConversationId& id, const Handover& handover) const;

  std::set<UserId> known_;
  std::set<UserId> ever_suspended_;
  std::set<ConversationId> defaults_;  // acknowledged, and never asked to be unset
  std::set<ConversationId> ever_unset_;
  std::set<std::pair<ConversationId, UserId>> joins_;
  std::map<ConversationId, Handover> handovers_;
};

}  // namespace chasqui::sim
