#include "sim/invariants/i57_trust.h"

namespace chasqui::sim {

void StrangerPolicy::committed(const LoggedCommand& command, const EntryCommitted& entry) {
  constexpr std::int64_t decision_ms_max = 15'000;  // a send that was decided before level 12 is proposed within this
  const auto* send = std::get_if<LoggedSend>(&command);
  if (send == nullptr || send->conversation.is_group() || send->conversation.is_with_oneself()) return;
  if (send->is_trusted) {
    first_trusted_.try_emplace(entry.entry.shard, entry.entry.time);
    const auto* sender = accounts_.find(send->sender);
    const auto* recipient = accounts_.find(send->conversation.other_than(send->sender));
    require(sender == nullptr || recipient == nullptr || may_be_trusted(*sender, *recipient), send->conversation.hex(),
            "is opened by a stranger's message");
  }
  const auto first = first_trusted_.find(entry.entry.shard);
  const bool is_in_force =
      !has_clock_jumped_ && first != first_trusted_.end() && entry.entry.time.ms > first->second.ms + decision_ms_max;
  for (Seq& seq = followed_[send->conversation]; seq < model_.head(send->conversation);) {
    seq = seq.next();
    if (is_in_force) check_opened(send->conversation, seq);
  }
}

// A role may have ended while the message was pending.
bool StrangerPolicy::may_be_trusted(const AccountsModel::Account& sender,
                                    const AccountsModel::Account& recipient) const {
  const auto has_administered = [](const auto& one) { return one.security.is_admin() || one.terms_ended > 0; };
  if (sender.security.is_bot() || recipient.security.is_bot() || has_administered(sender)) return true;
  if (sender.security.application() != 0) return has_administered(recipient);
  return is_organization_ && recipient.security.application() == 0;
}

void StrangerPolicy::check_opened(const ConversationId& conversation, Seq seq) {
  const Model::Event& event = *model_.event(conversation, seq);
  const UserId other = conversation.other_than(event.sender);
  const auto* sender = accounts_.find(event.sender);
  const auto* recipient = accounts_.find(other);
  if (event.by_moderator || sender == nullptr || recipient == nullptr) return;
  const bool are_colleagues =
      is_organization_ && sender->security.application() == 0 && recipient->security.application() == 0;
  if (!sender->security.is_bot() && !are_colleagues) return;
  const auto& gates = model_.conversation(conversation)->gates;
  require(gates.contains(other) && (gates.at(other).has_written || gates.at(other).trusts),
          event_name(conversation, seq), "is a message request, although its sender is not a stranger");
}

}  // namespace chasqui::sim
