// I61. A poll returns only events of others from while its bot was a member, in the order of each conversation. It
// passes over no event that the bot has not confirmed with a cursor.
#pragma once

#include <map>
#include <string>

#include "sim/invariants/api_invariant.h"

namespace chasqui::sim {

class BotPolls : public ApiInvariant {
 public:
  explicit BotPolls(const Model& model) : ApiInvariant(61, "polls", model) {}

 private:
  using Positions = std::map<ConversationId, Seq>;

  void committed(const LoggedCommand& command, const EntryCommitted& entry) override;
  void requested(const ApiExchange& exchange) override;
  void responded(const ApiExchange& exchange) override;

  std::map<UserId, Positions> done_;          // for each bot that has a queue, nothing up to here is due
  std::map<std::string, Positions> cursors_;  // the last items of the response with this cursor
};

}  // namespace chasqui::sim
