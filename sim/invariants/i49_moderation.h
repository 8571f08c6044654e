// I49. A report is stored, and is about a message that the reporter may read. It is resolved once, with the requested
// deletion and suspension. A moderator deletes nothing else. A deleted user is eventually in no group, and every group
// with members has one owner.
#pragma once

#include "sim/invariants/api_invariant.h"

namespace chasqui::sim {

class Moderation : public ApiInvariant {
 public:
  explicit Moderation(const Model& model) : ApiInvariant(49, "moderation", model) {}
  [[nodiscard]] std::string outstanding() const override;

 private:
  struct Filed {
    ConversationId conversation;
    Seq seq;
    bool is_resolved = false;
  };

  void requested(const ApiExchange& exchange) override;
  void responded(const ApiExchange& exchange) override;
  void committed(const LoggedCommand& command, const EntryCommitted& entry) override;
  void found_conversation(const RowsFound& rows) override;
  [[nodiscard]] bool is_open(const std::string& report) const;

  std::map<std::string, Filed> reports_;  // by ID
  std::set<std::pair<ConversationId, Seq>> to_delete_;
  std::set<UserId> ever_suspended_;
};

}  // namespace chasqui::sim
