#include "sim/invariants/i61_polls.h"

#include <algorithm>

#include "core/base/levels.h"

namespace chasqui::sim {

void BotPolls::committed(const LoggedCommand& command, const EntryCommitted& entry) {
  const log::AccountChange& change = change_in(command);
  const UserId bot(change.user());
  const AccountsModel::Account* account = accounts_.find(bot);
  const bool polls =
      account != nullptr && account->polls_for_events() && model_.level(entry.entry.shard) >= levels::organizations;
  if (!polls || change.set_suspended() || change.has_set_webhook()) done_.erase(bot);
  if (!polls || !done_.try_emplace(bot).second) return;
  for (const auto& [id, conversation] : model_.conversations()) done_[bot][id] = model_.head(id);
}

void BotPolls::requested(const ApiExchange& exchange) {
  const auto cursor = cursors_.find(exchange.asked<api::PollEventsRequest>().cursor());
  const auto done = done_.find(exchange.caller());
  if (cursor == cursors_.end() || done == done_.end()) return;
  for (const auto& [conversation, seq] : cursor->second)
    done->second[conversation] = std::max(done->second[conversation], seq);
}

void BotPolls::responded(const ApiExchange& exchange) {
  const UserId bot = exchange.caller();
  const auto& page = exchange.result<api::PolledEvents>();
  Positions last;
  for (const api::WebhookEvent& item : page.items()) {
    const auto conversation = ConversationId::parse(item.data().conversation()).value_or(ConversationId());
    const Seq seq(item.data().seq());
    const Model::Event* event = model_.event(conversation, seq);
    if (event == nullptr || !is_for_bot(bot, conversation, seq))
      return require(false, exchange, "returned an event that is not for the bot");
    const bool has_text =
        event->device || item.data().is_erased() || event->is_change || event->text == item.data().text();
    require(has_text && UserId(item.data().sender().id()) == event->sender, exchange,
            "returned the wrong text or sender");
    require(seq > last[conversation], exchange, "returned events out of order");
    const Seq known = done_.contains(bot) ? std::max(last[conversation], done_[bot][conversation]) : seq;
    for (Seq passed = known.next(); passed < seq; passed = passed.next())
      require(!is_for_bot(bot, conversation, passed) || model_.is_deleted(conversation, passed), exchange,
              "passed over an event that is not confirmed");
    last[conversation] = seq;
  }
  if (!last.empty()) cursors_[page.next_cursor()] = last;
}

}  // namespace chasqui::sim
