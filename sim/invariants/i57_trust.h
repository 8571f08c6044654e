// I57. A message opens its recipient's gate only if its sender is not a stranger to the recipient. From feature level
// 12 on, a message from a bot, or between the people of an organization, is never a message request. I32 and I51 check
// that devices and push notifications follow the gate.
#pragma once

#include <map>

#include "sim/invariants/api_invariant.h"

namespace chasqui::sim {

class StrangerPolicy : public ApiInvariant {
 public:
  StrangerPolicy(const Model& model, bool is_organization)
      : ApiInvariant(57, "who is a stranger", model), is_organization_(is_organization) {}

 private:
  void committed(const LoggedCommand& command, const EntryCommitted& entry) override;
  [[nodiscard]] bool may_be_trusted(const AccountsModel::Account& sender,
                                    const AccountsModel::Account& recipient) const;
  void check_opened(const ConversationId& conversation, Seq seq);

  bool is_organization_;
  std::map<LoggedShard, LogTime> first_trusted_;  // from then on, the shard's leader has applied level 12
  std::map<ConversationId, Seq> followed_;
};

}  // namespace chasqui::sim
