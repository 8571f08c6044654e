// I52. A device displays its change to a chat's settings at once. The change is committed before it is confirmed, and
// eventually even if the device crashes after journaling it. HTTP returns only settings that the caller had during the
// request. After settling, every device and replica has the settings that follow from the log.
#pragma once

#include "sim/invariants/api_invariant.h"

namespace chasqui::sim {

class ChatSettingsSync : public ApiInvariant {
 public:
  explicit ChatSettingsSync(const Model& model) : ApiInvariant(52, "chat settings", model) {}
  [[nodiscard]] std::string outstanding() const override;

 private:
  // The name of a setting, and for a star its seq.
  using Setting = std::pair<std::string, std::uint64_t>;
  // A value that a user has given to one setting.
  struct Assignment {
    UserId user;
    ConversationId conversation;
    std::int64_t value = 0;
    std::uint64_t hides = 0;  // the model's count of changes at that time
    bool is_journaled = false;
  };

  void requested(const ApiExchange& exchange) override;
  void responded(const ApiExchange& exchange) override;
  void found_shard(const ShardRowsFound& rows) override;
  void committed(const LoggedCommand& command, const EntryCommitted& entry) override;
  void observed(const Fact& fact) override;
  void check_device(const ChatObservation& seen);
  [[nodiscard]] bool is_committed(const Setting& setting, const Assignment& assignment) const;

  std::map<std::uint32_t, std::map<ConversationId, std::map<Setting, Assignment>>> unconfirmed_;  // by device
  std::map<std::uint64_t, std::uint64_t> hides_at_request_;                                       // by exchange
  std::map<ShardId, std::set<std::pair<UserId, ConversationId>>> changed_;
};

}  // namespace chasqui::sim
