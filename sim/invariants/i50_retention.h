// I50. Retention erases nothing that is younger than the shortest period that was requested, and eventually erases
// everything that was older than the current period when the devices had settled. It then deletes the rows of
// what it has erased. I20 and I35 check that the stores erase and delete the same events as the model. After a clock
// jump, only I42 bounds the time of an erasure.
#pragma once

#include "sim/invariants/api_invariant.h"

namespace chasqui::sim {

class RetentionPeriod : public ApiInvariant {
 public:
  explicit RetentionPeriod(const Model& model) : ApiInvariant(50, "retention", model) {}
  [[nodiscard]] std::string outstanding() const override;

 private:
  void requested(const ApiExchange& exchange) override;
  void committed(const LoggedCommand& command, const EntryCommitted& entry) override;

  std::optional<std::int64_t> shortest_ms_;
  std::map<ConversationId, LoggedShard> swept_;
  std::int64_t settled_wall_ms_ = 0;
};

}  // namespace chasqui::sim
