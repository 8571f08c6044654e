// The rules for reports, retention and the audit log (docs/operating/moderation.md).
#include <algorithm>
#include <string>
#include <string_view>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "sim/spec/reading.h"
#include "sim/spec/rules/rules.h"
#include "sim/spec/sending.h"

namespace chasqui::sim::spec {
namespace {

api::Report& open_report(Step& step, const std::string& id) {
  const auto found = std::ranges::find(step.state.reports, id, &api::Report::id);
  step.stop_if(found == step.state.reports.end() || found->has_resolution(), client::NOT_FOUND);
  return *found;
}

std::string audit_name(Step& step, const std::string& typed) {
  return typed.starts_with("id:") ? step.user(typed).handle() : step.handle(typed);
}

bool is_audit_target(const api::AuditEntry& entry, const std::string& target) {
  constexpr std::string_view of_members[] = {"group.add", "group.add_failed", "group.remove", "group.remove_failed",
                                             "group.owner"};
  const std::string members = ", " + entry.detail().substr(0, entry.detail().find(any_text)) + ", ";
  return entry.target() == target ||
         (std::ranges::count(of_members, entry.action()) > 0 && absl::StrContains(members, ", " + target + ", "));
}

// The server combines failed logins for up to five minutes, and a restart loses those that it has not written.
void check_failed_logins(const State& state, const api::AuditPage& whole_log) {
  std::int64_t logged = 0;
  for (const api::AuditEntry& entry : whole_log.items()) logged += entry.attempts();
  const auto is_due = [&](std::int64_t time_ms) {
    return time_ms >= state.restarted_ms && time_ms < state.now_ms - 310'000;
  };
  require(logged >= std::ranges::count_if(state.failed_logins_ms, is_due), "the log lacks failed logins");
  require(logged <= std::ssize(state.failed_logins_ms), "the log has too many failed logins");
}

}  // namespace

void http::create_report(Step& step, const api::CreateReportRequest& request, api::Report& expected) {
  step.stop_if(request.has_user() == (request.has_conversation() && request.has_seq()), client::INVALID_ARGUMENT);
  if (request.has_user()) {
    expected.mutable_user()->set_id(step.user(request.user()).id.value());
  } else {
    const ConversationId id = step.conversation(request.conversation());
    const Model::Event& event = require_event(step, id, request.seq());
    step.refuse_if(!is_message(event) || event.erased, client::FAILED_PRECONDITION);
    step.accept();
    *expected.mutable_message() = http_event(step.state, id, Seq(request.seq()), step.caller_id());
    *expected.mutable_user() = expected.message().sender();
    if (expected.message().is_edited())
      expected.set_original_text(http_event(step.state, id, Seq(request.seq()), step.caller_id(), false).text());
  }
  step.accept();
  expected.set_id(step.actual(expected).id());
  expected.set_created_ms(step.state.now_ms);
  expected.set_reason(request.reason());
  expected.mutable_reporter()->set_id(step.caller_id().value());
  step.state.reports.push_back(expected);
}

void http::list_reports(Step& step, const api::ListReportsRequest& request, api::ReportPage& expected) {
  step.accept();
  for (auto report = step.state.reports.rbegin(); report != step.state.reports.rend(); ++report) {
    if (report->has_resolution() == request.resolved()) *expected.add_items() = *report;
  }
}

void http::open_report_files(Step& step, const api::IdRequest& request, api::Empty&) {
  step.refuse_if(!open_report(step, request.id()).has_message(), client::FAILED_PRECONDITION);
  step.refuse_if(step.is_operator, client::FAILED_PRECONDITION);
  step.accept();
  step.audit("report.file_access", hex(request.id()));
}

void http::resolve_report(Step& step, const api::ResolveReportRequest& request, api::Empty& expected) {
  api::Report& report = open_report(step, request.id());
  const Account& user = step.state.accounts.at(UserId(report.user().id()));
  const auto id = ConversationId::parse(report.message().conversation()).value_or(ConversationId());
  step.refuse_if(request.delete_message() && !report.has_message(), client::FAILED_PRECONDITION);
  // The deletion would race with the group changes that follow a suspension.
  step.assume(!request.delete_message() || !request.suspend_user() || !id.is_group());
  api::SuspendRequest suspension;
  suspension.set_user(user.handle());
  suspension.set_reason("report " + hex(request.id()));
  if (request.suspend_user() && !user.is_deleted) suspend_user(step, suspension, expected);
  step.accept();
  const Draft deletion{id, user.id, payload_about(client::About::DELETION, report.message().seq()), 0, {}, true};
  if (request.delete_message() && append_event(step.state, deletion))
    step.audit("message.delete", absl::StrCat(id.hex(), "/", report.message().seq()), suspension.reason());
  constexpr const char* resolutions[2][2] = {{"dismissed", "suspended"}, {"deleted", "deleted_and_suspended"}};
  report.set_resolution(resolutions[request.delete_message()][request.suspend_user()]);
  if (!step.is_operator) report.set_resolved_by(step.caller().handle());
  report.clear_message();
  report.clear_original_text();
  step.audit("report.resolve", hex(request.id()), report.resolution());
}

void http::get_retention(Step& step, const api::Empty&, api::Retention& expected) {
  expected = step.state.retention;
}

void http::set_retention(Step& step, const api::Retention& request, api::Retention& expected) {
  step.refuse_if(request.erase_on_clients() && request.period_s() == 0, client::INVALID_ARGUMENT);
  step.refuse_if(request.erase_on_clients() && !request.confirm_erase_on_clients(), client::INVALID_ARGUMENT);
  step.accept();
  expected.set_period_s(request.period_s());
  if (request.erase_on_clients()) expected.set_erase_on_clients(true);
  step.state.retention = expected;
  step.audit("retention.set", "",
             request.period_s() == 0
                 ? "off"
                 : absl::StrCat(request.period_s(), " seconds", request.erase_on_clients() ? ", also on clients" : ""));
}

void http::preview_retention(Step& step, const api::RetentionPreviewRequest& request, api::RetentionPreview& expected) {
  step.accept();
  if (request.period_s() == 0) return;
  for (const auto& [id, conversation] : step.state.conversations) {
    for (Seq seq(1); seq <= step.state.model.head(id); seq = seq.next()) {
      const Model::Event& event = *step.state.model.event(id, seq);
      if (!is_message(event) || event.erased ||
          step.state.now_ms - event.time.ms < std::int64_t{1'000} * request.period_s())
        continue;
      expected.set_messages(expected.messages() + 1);
      expected.set_files(expected.files() +
                         static_cast<std::uint64_t>(payload_of(step.state, id, seq).files().attachments_size()));
    }
  }
  expected.set_file_bytes(expected.files() * upload_bytes);
}

void http::list_audit(Step& step, const api::ListAuditRequest& request, api::AuditPage& expected) {
  step.refuse_if(request.has_until_ms() && request.since_ms() > request.until_ms(), client::INVALID_ARGUMENT);
  const std::string actor = request.has_actor() ? audit_name(step, request.actor()) : "";
  const std::string target = request.has_target() ? audit_name(step, request.target()) : "";
  const std::string action = absl::AsciiStrToLower(request.action().substr(0, request.action().find(".*")));
  step.refuse_if(action == "unknown", client::INVALID_ARGUMENT);
  step.accept();
  const auto matches = [&](const api::AuditEntry& entry) {
    return (actor.empty() || entry.actor() == actor) && (target.empty() || is_audit_target(entry, target)) &&
           (action.empty() || (entry.action() + ".").starts_with(action + ".")) &&
           (!request.has_category() || entry.category() == request.category()) &&
           entry.time_ms() >= request.since_ms() && (!request.has_until_ms() || entry.time_ms() < request.until_ms());
  };
  for (auto entry = step.state.audit.rbegin(); entry != step.state.audit.rend(); ++entry) {
    if (matches(*entry)) *expected.add_items() = *entry;
  }
  if ((actor + target + action).empty() && !request.has_since_ms() && !request.has_until_ms() &&
      (!request.has_category() || request.category() == api::ACCESS))
    check_failed_logins(step.state, step.actual(expected));
  drop_if(*step.actual(expected).mutable_items(), [&](const api::AuditEntry& entry) {
    return entry.action() == "login.failed" && entry.actor() == "(anonymous)" && entry.has_network() &&
           !entry.detail().empty() && matches(entry);
  });
}

}  // namespace chasqui::sim::spec
