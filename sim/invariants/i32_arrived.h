// I32. What must come has come: once all has settled each device shows the ticks, gates, invitations and presence that
// the logs and the connections give. What is unread is I17's, what is hidden I18's. Receipts and presence must be
// correct 10 s after the last fault, leader change or reconnection of nodes, whenever they were lost.
#pragma once

#include <map>
#include <utility>
#include <vector>

#include "sim/invariants/invariant.h"
#include "sim/model/model.h"

namespace chasqui::sim {

class Arrived : public Invariant {
 public:
  explicit Arrived(const Model& model) : Invariant(32, "all has arrived"), model_(model) {}
  void see(Time at, const Fact& fact) override;
  [[nodiscard]] bool tapped() const override { return true; }
  [[nodiscard]] bool needed() const override { return false; }  // maybe nobody writes to one who answers

 private:
  void ticks(Time at, const TicksListed& fact);
  [[nodiscard]] bool are_told_each(const TicksListed& fact, Seq own) const;
  void gate(Time at, const GateListed& fact);
  void presence(Time at, const PresenceListed& fact);
  void invitation(Time at, const InvitationListed& fact);

  [[nodiscard]] Model::Marks due_marks(Time at, const TicksListed& fact) const;

  struct Moved {
    Time at = 0;
    Seq delivered;
    Seq read;
    Model::Marks told;  // what other members could see then
  };
  const Model& model_;
  std::map<UserId, Time> changed_at_;  // when a user changed last whom they let know what of them
  std::map<std::pair<ConversationId, UserId>, std::vector<Moved>> marks_;  // in order
  Time fault_ended_at_ = -convergence_time;
};

}  // namespace chasqui::sim
