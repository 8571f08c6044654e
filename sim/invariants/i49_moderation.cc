#include "sim/invariants/i49_moderation.h"

#include <algorithm>

namespace chasqui::sim {

bool Moderation::is_open(const std::string& report) const {
  const std::string table_and_name = 'r' + report;
  return std::ranges::any_of(model_.records(),
                             [&](const auto& record) { return record.first.ends_with(table_and_name); });
}

void Moderation::requested(const ApiExchange& exchange) {
  const auto& decision = exchange.asked<api::ResolveReportRequest>();
  if (decision.delete_message()) to_delete_.emplace(reports_[decision.id()].conversation, reports_[decision.id()].seq);
}

void Moderation::committed(const LoggedCommand& command, const EntryCommitted&) {
  if (change_in(command).set_suspended()) ever_suspended_.emplace(change_in(command).user());
  const auto* send = std::get_if<LoggedSend>(&command);
  if (send == nullptr || !send->key || !send->key->by_moderator()) return;
  require(to_delete_.contains({send->conversation, send->about}), event_name(send->conversation, send->about),
          "was deleted although no moderator asked for it");
}

void Moderation::responded(const ApiExchange& exchange) {
  if (exchange.ok() && exchange.operation == Operation::create_report) {
    const auto& report = exchange.result<api::Report>();
    const Seq seq(exchange.asked<api::CreateReportRequest>().seq());
    const Model::Event* event = model_.event(exchange.conversation, seq);
    require(model_.sees(exchange.conversation, exchange.caller(), seq), exchange,
            "reported a message that the reporter may not read");
    require(event != nullptr && event->sender == UserId(report.user().id()), exchange, "names the wrong author");
    require(is_open(report.id()), exchange, "was acknowledged but is not committed");
    reports_[report.id()] = {exchange.conversation, seq};
  }
  if (!exchange.ok() || exchange.operation != Operation::resolve_report) return;
  const auto& decision = exchange.asked<api::ResolveReportRequest>();
  Filed& filed = reports_[decision.id()];
  require(!std::exchange(filed.is_resolved, true), exchange, "resolved a report for the second time");
  const Model::Event* event = model_.event(filed.conversation, filed.seq);
  if (event == nullptr) return;
  require(event->erased || !decision.delete_message(), exchange, "did not delete the message");
  const bool is_locked_out = ever_suspended_.contains(event->sender) || accounts_.find(event->sender) == nullptr;
  require(is_locked_out || !decision.suspend_user(), exchange, "did not suspend the author");
  require(!is_open(decision.id()), exchange, "left the report open");
}

void Moderation::found_conversation(const RowsFound& rows) {
  if (rows.group == nullptr || rows.group->members().empty()) return;
  require(std::ranges::count(rows.group->members(), std::uint32_t{client::OWNER}, &state::Member::role) == 1,
          rows.conversation.hex(), "does not have exactly one owner");
}

std::string Moderation::outstanding() const {
  for (const auto& [user, was_suspended] : accounts_.departed()) {
    for (const auto& [id, conversation] : model_.conversations()) {
      if (id.is_group() && model_.group(id)->is_member(user))
        return absl::StrCat("the deleted user ", user.value(), " is still in ", id.hex());
    }
  }
  return {};
}

}  // namespace chasqui::sim
