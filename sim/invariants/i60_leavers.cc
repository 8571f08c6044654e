#include "sim/invariants/i60_leavers.h"

namespace chasqui::sim {

void LeaverFlags::requested(const ApiExchange& exchange) {
  if (exchange.text.empty()) return;
  if (acknowledged_.contains(exchange.text)) retries_.insert(exchange.number);
  if (closed_.contains({exchange.conversation, exchange.caller()})) to_deleted_.insert(exchange.number);
}

void LeaverFlags::committed(const LoggedCommand& command, const EntryCommitted& entry) {
  has_flags_ = has_flags_ || model_.level(entry.entry.shard) >= 12;
  if (change_in(command).set_suspended()) ever_suspended_.emplace(change_in(command).user());
}

void LeaverFlags::responded(const ApiExchange& exchange) {
  if (exchange.text.empty()) return;
  const auto& accepted = exchange.result<api::Accepted>();
  const UserId recipient = exchange.conversation.other_than(exchange.caller());
  if (retries_.erase(exchange.number) != 0)
    require(exchange.code != client::NOT_FOUND, exchange, "is a retry of a stored request, but was refused");
  if (to_deleted_.erase(exchange.number) != 0)
    require(!exchange.ok() || accepted.is_replay(), exchange, "was stored for a deleted user");
  if (accepted.recipient_is_suspended())
    require(ever_suspended_.contains(recipient), exchange, "reports a suspension that never happened");
  if (exchange.reason == client::ErrorDetails::ACCOUNT_DELETED) {
    require(accounts_.find(recipient) == nullptr, exchange, "reports a deletion that never happened");
    // A refusal by the conversation's leader, unlike one of a handle, proves that it has applied the flag.
    const bool is_by_id = exchange.asked<api::SendRequest>().to() == exchange.conversation.hex();
    if (is_by_id && model_.leaver_flag(exchange.conversation, recipient) != 0)
      closed_.emplace(exchange.conversation, exchange.caller());
  }
  if (exchange.ok() && !exchange.idempotency_key.empty()) acknowledged_.insert(exchange.text);
}

std::string LeaverFlags::outstanding() const {
  for (const auto& [id, conversation] : model_.conversations()) {
    if (id.is_group() || id.is_with_oneself()) continue;
    for (const UserId user : {id.lower(), id.higher()}) {
      const AccountsModel::Account* account = accounts_.find(user);
      const bool is_leaver =
          account != nullptr ? account->security.is_suspended() : accounts_.departed().contains(user);
      if (is_leaver && has_flags_ && model_.last_for(id, user) && model_.leaver_flag(id, user) == 0)
        return absl::StrCat("user ", user.value(), " has left, but is not flagged in ", id.hex());
    }
  }
  return {};
}

}  // namespace chasqui::sim
