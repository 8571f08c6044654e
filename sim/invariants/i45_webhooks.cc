#include "sim/invariants/i45_webhooks.h"

namespace chasqui::sim {

void Webhooks::committed(const LoggedCommand& command, const EntryCommitted&) {
  if (!std::holds_alternative<LoggedTransaction>(command)) return;
  const log::AccountChange& change = change_in(command);
  const UserId bot(change.user());
  const bool is_active = accounts_.find(bot) != nullptr && accounts_.find(bot)->has_active_webhook();
  const bool interrupts = change.set_suspended() || (change.has_set_webhook() && change.set_webhook().url().empty());
  if (!is_active || interrupts) done_.erase(bot);
  if (!is_active || !done_.try_emplace(bot).second) return;
  for (const auto& [id, conversation] : model_.conversations()) done_[bot][id] = model_.head(id);
}

Seq Webhooks::next_due(UserId bot, const ConversationId& conversation) const {
  if (!model_.has_part(conversation, bot)) return {};
  const auto& done = done_.at(bot);
  for (Seq seq = done.contains(conversation) ? done.at(conversation).next() : Seq(1); seq <= model_.head(conversation);
       seq = seq.next()) {
    if (is_for_bot(bot, conversation, seq) && !model_.is_deleted(conversation, seq)) return seq;
  }
  return {};
}

void Webhooks::delivered(const WebhookDelivery& delivery) {
  const UserId bot = accounts_.owner_of(delivery.bot);
  const auto conversation = ConversationId::parse(delivery.event.conversation()).value_or(ConversationId());
  const Seq seq(delivery.event.seq());
  const std::string subject =
      absl::StrCat("the webhook of ", delivery.bot, " received ", event_name(conversation, seq));
  const Model::Event* event = model_.event(conversation, seq);
  if (event == nullptr || !is_for_bot(bot, conversation, seq)) {
    return require(false, subject, "although it is not for the bot");
  }
  const bool has_text =
      event->device || delivery.event.is_erased() || event->is_change || event->text == delivery.event.text();
  require(has_text && UserId(delivery.event.sender().id()) == event->sender, subject, "with the wrong text or sender");
  const auto [known, is_first] = id_of_.try_emplace(subject, delivery.id);
  require(is_first ? ids_.insert(delivery.id).second : known->second == delivery.id, subject, "with the wrong ID");
  if (!done_.contains(bot)) return;
  const Seq due = next_due(bot, conversation);
  require(!due || seq <= due, subject, "before an earlier event");
  if (delivery.is_processed && seq == due) done_[bot][conversation] = seq;
}

std::string Webhooks::outstanding() const {
  for (const auto& [bot, done] : done_) {
    for (const auto& [id, conversation] : model_.conversations()) {
      if (const Seq due = next_due(bot, id))
        return absl::StrCat("the webhook of ", accounts_.handle(bot), " never received ", event_name(id, due));
    }
  }
  return {};
}

}  // namespace chasqui::sim
