// I45. A webhook receives every event of others that is committed while it is active, at least once. No event is sent
// before the endpoint has processed the earlier ones of its conversation. A webhook receives only events from while
// its bot was a member, and each event keeps one ID of its own.
#pragma once

#include "sim/invariants/api_invariant.h"

namespace chasqui::sim {

class Webhooks : public ApiInvariant {
 public:
  explicit Webhooks(const Model& model) : ApiInvariant(45, "webhooks", model) {}
  [[nodiscard]] std::string outstanding() const override;

 private:
  void delivered(const WebhookDelivery& delivery) override;
  void committed(const LoggedCommand& command, const EntryCommitted& entry) override;
  // The first event that the bot's endpoint has yet to process; 0 if there is none.
  [[nodiscard]] Seq next_due(UserId bot, const ConversationId& conversation) const;

  std::map<UserId, std::map<ConversationId, Seq>> done_;  // for each active webhook, nothing up to here is due
  std::map<std::string, std::string> id_of_;              // by a description of the bot and the event
  std::set<std::string> ids_;
};

}  // namespace chasqui::sim
