// I16. What was accepted before another message was sent stands before it: seq is the witness. A history that is read
// shows all that was accepted before it was asked for. The exception is the rest of a lease after a pause that the
// leader's clock has not counted (design_reference.md, Limits of the design).
#pragma once

#include <map>
#include <utility>

#include "core/base/hash_index.h"
#include "sim/invariants/invariant.h"
#include "sim/invariants/lease_bound.h"
#include "sim/model/model.h"

namespace chasqui::sim {

class RealTime : public Invariant {
 public:
  // Without a model no history of a group is judged: who has left is shown less of it.
  explicit RealTime(const Model* model = nullptr, const Limits& limits = {})
      : Invariant(16, "real time"), model_(model), lease_(lease_bound(limits)) {}
  void see(Time at, const Fact& fact) override;

 private:
  void see_node(Time at, const Fact& fact);

  const Model* model_;
  Time lease_;
  Time lease_may_last_until_ = 0;
  HashIndex<ConversationId, Seq> answered_;  // the highest `accepted` that left its node
  std::map<std::pair<std::uint32_t, SessionId>, std::map<std::uint64_t, Seq>> asked_;  // by node, session and request
  HashIndex<ConversationId, Seq> accepted_;  // the highest that any sender was told
  HashIndex<std::uint32_t, HashIndex<std::pair<ConversationId, OutboxSeq>, Seq>> floor_;  // by device: when it was sent
  HashIndex<std::uint64_t, Seq> floor_of_text_;  // likewise, by the text's hash
};

}  // namespace chasqui::sim
