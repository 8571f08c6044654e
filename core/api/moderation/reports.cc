// Abuse reports. The server copies a reported message with the reporter's permissions, so a report cannot be forged and
// an administrator needs no access to the conversation.

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/api/chat/events.h"
#include "core/api/handlers.h"
#include "core/api/issuers.h"
#include "core/api/rows.h"
#include "core/api/users.h"
#include "core/base/check.h"

namespace chasqui::api {
namespace {

void describe_report(const std::string& id, const records::Report& stored, Report& out) {
  out.set_id(id);
  out.set_created_ms(stored.created_ms());
  out.mutable_reporter()->set_id(stored.reporter());
  out.mutable_user()->set_id(stored.user());
  out.set_reason(stored.reason());
  if (!stored.resolution().empty()) out.set_resolution(stored.resolution());
  if (!stored.resolved_by().empty()) out.set_resolved_by(stored.resolved_by());
  const auto conversation = ConversationId::parse(stored.conversation());
  if (!conversation) return;
  const auto event = decode<client::Event>(stored.event());
  describe_event(*conversation, event, decode<client::Event>(stored.edit()), *out.mutable_message());
  if (stored.edit().empty()) return;
  Event original;
  describe_event(*conversation, event, {}, original);
  out.set_original_text(original.text());
  if (out.message().attachments().empty()) *out.mutable_message()->mutable_attachments() = original.attachments();
}

Task<std::string> get_open_report(Call& call, const std::string& id) {
  std::string stored = co_await get_row(call, shard::hashed_record_key(call.shards(), Table::Reports, id));
  if (stored.empty())
    co_await call.fail(client::NOT_FOUND, "there is no open report with this ID: it may already be resolved");
  co_return stored;
}

Task<ConversationId> reported_conversation(Call& call, const records::Report& report) {
  const auto conversation = ConversationId::parse(report.conversation());
  if (!conversation)
    co_await call.fail(client::FAILED_PRECONDITION, "this report is about a person and contains no message");
  co_return conversation.value_or(ConversationId());
}

// A send cannot carry an audit entry, so the entry is written first.
Task<> delete_reported_message(Call& call, const records::Report& report, const std::string& label) {
  const ConversationId conversation = co_await reported_conversation(call, report);
  const auto reported = decode<client::Event>(report.event());
  Query audit(shard_of(conversation, call.shards()));
  const std::string row = co_await get_row(call, keys::event(audit.shard, conversation, Seq(reported.seq())));
  const auto current = decode<client::Event>(row);
  if (current.digest() != reported.digest() || current.payload().empty()) co_return;  // lost in a restore, or erased
  add_audit(call, audit, "message.delete", absl::StrCat(conversation.hex(), "/", reported.seq()), label);
  co_await call.ask(std::move(audit));
  client::Payload payload;
  payload.mutable_about()->set_kind(client::About::DELETION);
  payload.mutable_about()->set_seq(reported.seq());
  Query deletion = send_query(call, conversation, std::move(payload));
  deletion.body.set_user(report.user());
  deletion.body.mutable_send_key()->set_by_moderator(true);
  const Result result = co_await call.try_ask(std::move(deletion));
  const bool was_erased = result.code() == client::FAILED_PRECONDITION;
  if (!result.ok() && !was_erased) co_await call.fail(result.frame.error());
}

}  // namespace

Task<> create_report(Call& call, const CreateReportRequest& request, Report& response) {
  const bool is_of_message = request.has_conversation() && request.has_seq();
  if (is_of_message == request.has_user()) co_await call.invalid("pass either conversation and seq, or user");
  records::Record record;
  records::Report& report = *record.mutable_report();
  if (is_of_message) {
    const ConversationId conversation = co_await resolve_conversation(call, request.conversation(), call.caller.id);
    const EditedEvent found = co_await fetch_event(call, conversation, Seq(request.seq()));
    if (found.event.payload().empty() || found.event.about().kind() > client::About::REPLY) {
      co_await call.fail(client::FAILED_PRECONDITION,
                         "this event is erased or is not a message: report its sender instead");
    }
    report.set_user(found.event.sender());
    report.set_conversation(conversation.str());
    report.set_event(found.event.SerializeAsString());
    report.set_edit(found.edit.SerializeAsString());
  } else {
    const StoredAccount account = co_await resolve_user(call, request.user());
    report.set_user(account.id.value());
  }
  const auto rate = gateway::Rate::per_token_ms(call.limits().report_user_burst, call.limits().report_user_refill_ms);
  co_await call.charge(LimitId::report_user_burst, call.caller.row.handle(), rate, "reports");
  report.set_created_ms(call.now().wall.ms);
  CHASQUI_ASSERT(call.caller.id, "a report has a reporter");
  report.set_reporter(call.caller.id.value());
  report.set_reason(request.reason());
  const std::string id = new_record_id(call);
  co_await call.ask(
      write_record(shard::hashed_record_key(call.shards(), Table::Reports, id), record.SerializeAsString()));
  describe_report(id, report, response);
}

Task<> list_reports(Call& call, const ListReportsRequest& request, ReportPage& response) {
  const Table table = request.resolved() ? Table::ResolvedReports : Table::Reports;
  const Listing listing = co_await list_table(call, table, request.cursor(), request.limit());
  for (const auto& [id, value] : listing.rows)
    describe_report(id, decode<records::Record>(value).report(), *response.add_items());
  if (!listing.next_cursor.empty()) response.set_next_cursor(listing.next_cursor);
}

Task<> open_report_files(Call& call, const IdRequest& request, Empty&) {
  const std::string stored = co_await get_open_report(call, request.id());
  if (!call.caller.id)
    co_await call.fail(client::FAILED_PRECONDITION, "downloads require a token: log in as an administrator");
  const records::Report report = decode<records::Record>(stored).report();
  const ConversationId conversation = co_await reported_conversation(call, report);
  records::Record grant;
  grant.set_marker(true);
  *grant.mutable_authorities() = caller_as_issuer(call).authorities();
  grant.set_expires_ms(call.now().wall.ms + 600'000);
  Query query(shard_of(conversation, call.shards()));
  for (int i = 0; i < 2; ++i) {
    const auto reported = decode<client::Event>(i == 0 ? report.event() : report.edit());
    if (reported.blobs().empty()) continue;
    const std::string row = co_await get_row(call, keys::event(query.shard, conversation, Seq(reported.seq())));
    if (decode<client::Event>(row).digest() != reported.digest()) continue;  // a restore has reused the seq
    add_write(query, shard::file_grant_key(query.shard, conversation, Seq(reported.seq()), call.caller.id),
              grant.SerializeAsString());
  }
  add_audit(call, query, "report.file_access", absl::BytesToHexString(request.id()));
  co_await call.ask(std::move(query));
}

// The report is closed last, so that an interrupted request can be repeated.
Task<> resolve_report(Call& call, const ResolveReportRequest& request, Empty& response) {
  constexpr std::int64_t resolved_kept_ms = std::int64_t{90} * 24 * 3'600'000;
  const std::string stored = co_await get_open_report(call, request.id());
  auto record = decode<records::Record>(stored);
  records::Report& report = *record.mutable_report();
  const std::string hex_id = absl::BytesToHexString(request.id());
  if (request.delete_message()) co_await reported_conversation(call, report);  // fails before anything changes
  if (request.suspend_user()) {  // first, because it is the more urgent action
    const StoredAccount account = co_await find_account(call, UserId(report.user()));
    SuspendRequest suspension;
    suspension.set_user(absl::StrCat("id:", report.user()));
    suspension.set_reason("report " + hex_id);
    if (account.id) co_await suspend_user(call, suspension, response);
  }
  report.set_resolution(request.suspend_user() ? "suspended" : "dismissed");
  if (request.delete_message()) {
    co_await delete_reported_message(call, report, "report " + hex_id);
    report.set_resolution(request.suspend_user() ? "deleted_and_suspended" : "deleted");
  }
  report.set_resolved_by(call.caller.row.handle());
  report.clear_conversation();
  report.clear_event();
  report.clear_edit();
  record.set_expires_ms(call.now().wall.ms + resolved_kept_ms);
  Query query = write_record(shard::hashed_record_key(call.shards(), Table::Reports, request.id()), "", &stored);
  CHASQUI_ASSERT(
      keys::shard_of(shard::hashed_record_key(call.shards(), Table::ResolvedReports, request.id())) == query.shard,
      "one transaction moves a report between its two tables");
  add_write(query, shard::record_key(query.shard, Table::ResolvedReports, request.id()), record.SerializeAsString());
  add_audit(call, query, "report.resolve", hex_id, report.resolution());
  co_await call.ask(std::move(query));
}

}  // namespace chasqui::api
