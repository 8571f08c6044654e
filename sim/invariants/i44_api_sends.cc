#include "sim/invariants/i44_api_sends.h"

#include "core/shard/group_work.h"

namespace chasqui::sim {

// A request without a key is made once, and must not be stored twice either.
ApiSends::Key ApiSends::key_of_send(const ApiExchange& exchange) {
  return {exchange.caller(), exchange.conversation,
          exchange.idempotency_key.empty() ? exchange.text : exchange.idempotency_key};
}

void ApiSends::requested(const ApiExchange& exchange) {
  if (!exchange.text.empty()) {
    by_text_.try_emplace(exchange.text, exchange);
  } else if (!exchange.idempotency_key.empty()) {
    textless_[{exchange.caller(), exchange.conversation}].keys.insert(exchange.idempotency_key);
  }
}

void ApiSends::committed(const LoggedCommand& command, const EntryCommitted&) {
  const auto* send = std::get_if<LoggedSend>(&command);
  if (send == nullptr || !send->key) return;
  for (Seq& seq = checked_[send->conversation]; seq < model_.head(send->conversation);) {
    seq = seq.next();
    check_origin(send->conversation, seq);
  }
}

void ApiSends::check_origin(const ConversationId& conversation, Seq seq) {
  const Model::Event& event = *model_.event(conversation, seq);
  const bool is_departure = event.change &&
                            (event.change->has_leave() || event.change->set_role().role() == client::OWNER) &&
                            accounts_.departed().contains(event.sender);
  if (event.device || event.by_moderator || is_departure || event.sender == server_user) return;
  // A job creates and renames a SCIM group, and I59 checks the result.
  if (event.change && (event.change->has_create() || event.change->has_edit()) &&
      conversation.is_group_of(event.sender) &&
      model_.records().contains(shard::scim_group_key(conversation.bytes()))) {
    return;
  }
  const std::string subject = event_name(conversation, seq);
  if (event.text.empty()) {
    Textless& known =
        textless_[{event.sender, event.change && event.change->has_create() ? ConversationId() : conversation}];
    return require(++known.events <= known.keys.size(), subject, "has no request of its own");
  }
  const auto request = by_text_.find(event.text);
  if (request == by_text_.end() || request->second.caller() != event.sender ||
      request->second.conversation != conversation) {
    return require(false, subject, "was not requested by its sender");
  }
  require(stored_.try_emplace(key_of_send(request->second), conversation, seq).second, subject,
          "is the second event of one key");
}

void ApiSends::responded(const ApiExchange& exchange) {
  const Key key = key_of_send(exchange);
  if (std::get<std::string>(key).empty()) return;
  if (!exchange.ok() && exchange.reason != client::ErrorDetails::IDEMPOTENCY_KEY_REUSED) return;
  if (!exchange.ok() && !stored_.contains(key))
    return require(false, exchange, "was refused for a key that its caller has not used in this conversation");
  const auto& accepted = exchange.result<api::Accepted>();
  const std::pair named(ConversationId::parse(accepted.conversation()).value_or(ConversationId()), Seq(accepted.seq()));
  if (exchange.text.empty() && stored_.try_emplace(key, named).second) {
    const bool is_here = exchange.conversation == ConversationId() || exchange.conversation == named.first;
    require(is_here && claimed_.insert(named).second, exchange, "was acknowledged with the event of another key");
  }
  const auto place = stored_.find(key);
  const Model::Event* event =
      place == stored_.end() ? nullptr : model_.event(place->second.first, place->second.second);
  if (event == nullptr) return require(false, exchange, "has a response for an event that is not committed");
  if (!exchange.ok())
    return require(event->text != exchange.text, exchange, "is a retry, but was refused as a reused key");
  require(event->text == exchange.text && event->sender == exchange.caller() && !event->device, exchange,
          "was acknowledged with the event of another request");
  if (exchange.operation == Operation::post_hook) return;
  require(named == place->second && accepted.time_ms() == event->time.ms, exchange,
          "was acknowledged with the wrong position or time");
}

}  // namespace chasqui::sim
