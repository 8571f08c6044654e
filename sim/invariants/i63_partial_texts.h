// I63. A session gets only partial text that a bot has streamed to that conversation, and its parts join up to a text
// that the bot has sent. The bot and the reader are members, and the reader has not blocked the bot.
// I44 checks that no partial text is stored.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <tuple>
#include <utility>

#include "sim/invariants/api_invariant.h"

namespace chasqui::sim {

class StreamedAnswers : public ApiInvariant {
 public:
  explicit StreamedAnswers(const Model& model) : ApiInvariant(63, "streamed answers", model) {}

 private:
  void requested(const ApiExchange& exchange) override;
  void committed(const LoggedCommand& command, const EntryCommitted& entry) override;
  void observed(const Fact& fact) override;
  [[nodiscard]] bool is_blocked(const ConversationId& conversation, UserId reader, Seq after) const;

  struct Block {
    Seq known_at;  // A leader that has applied this event knows of the block.
    std::uint64_t version = 0;
  };
  std::map<std::tuple<ConversationId, UserId, std::uint64_t>, std::string> texts_;  // by writer and digest
  std::map<std::pair<ConversationId, UserId>, Block> blocks_;                       // by the user who blocks
  std::map<ConversationId, Seq> heads_;
};

}  // namespace chasqui::sim
