// The rules for bots: their tokens and their events.
#include <algorithm>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "sim/spec/accounts.h"
#include "sim/spec/notifications.h"
#include "sim/spec/reading.h"
#include "sim/spec/rules/rules.h"

namespace chasqui::sim::spec {
namespace {

Account& named_bot(Step& step, const std::string& name) {
  Account& bot = step.user(name);
  step.refuse_if(!bot.is_bot(), client::FAILED_PRECONDITION);
  return bot;
}

Login& issue_token(Step& step, Account& bot, const std::string& name, api::Token& expected) {
  (void)step.display_name(name);
  step.refuse_if(!bot.is_active(), client::FAILED_PRECONDITION);
  step.refuse_if(bot.current_logins().size() == 10, client::FAILED_PRECONDITION);
  step.accept();
  Login& token = add_login(step.state, bot, name, "", {});
  token.issuer = issuer_of(step);
  expected.set_id(token.id);
  expected.set_token(adopt_token(token, step.actual(expected).token()));
  return token;
}

// The server's range of waiting events may also cover the bot's own, so an empty backlog proves nothing.
Chat& chat_with_backlog(Step& step, Account& bot, const ConversationId& id) {
  step.stop_if(!bot.chats.contains(id), client::NOT_FOUND);
  const auto has_expired = [&](Seq seq) { return step.state.model.is_deleted(id, seq); };
  step.assume(!std::ranges::all_of(bot.chats[id].backlog, has_expired));
  return bot.chats[id];
}

}  // namespace

void http::create_bot(Step& step, const api::CreateBotRequest& request, api::Account& expected) {
  const std::string name = step.display_name(request.name());
  const std::string handle = free_handle(step, request.handle());
  step.accept();
  Account& bot = add_account(step.state, step.actual(expected).id(), handle, name);
  bot.shown.set_is_bot(true);
  step.audit("bot.create", handle);
  describe_account(bot, expected);
}

void http::create_token(Step& step, const api::CreateTokenRequest& request, api::Token& expected) {
  const std::set<std::string> scopes(request.scopes().begin(), request.scopes().end());
  step.refuse_if(scopes.empty() || scopes.contains("hook"), client::INVALID_ARGUMENT);
  step.refuse_if(request.confine() && !scopes.contains("embed"), client::INVALID_ARGUMENT);
  step.assume(issuer_of(step).authorities.size() < 8);
  Account& bot = named_bot(step, request.user());
  Login& token = issue_token(step, bot, request.name(), expected);
  token.scopes = scopes;
  const bool is_new_application = scopes.contains("embed") && !bot.shown.has_is_confined();
  const bool confines = request.confine() || (is_new_application && step.state.policy.confine_applications);
  if (confines || is_new_application) bot.shown.set_is_confined(confines);
  if (scopes.contains("embed")) expected.set_is_confined(bot.shown.is_confined());
  step.audit("token.create", bot.handle(), absl::StrJoin(scopes, " ") + (confines ? " (confined)" : ""));
  if (bot.id != step.caller_id() || !token.is_privileged()) return;
  token.series = step.login->series;
  token.issuer.authorities = step.login->issuer.authorities;
}

void http::create_hook(Step& step, const api::CreateHookRequest& request, api::Token& expected) {
  Account& bot = named_bot(step, request.user());
  const ConversationId id = step.conversation(request.to(), bot.id);
  step.refuse_if(!is_member(step.state, id, bot.id), client::FAILED_PRECONDITION);
  Login& token = issue_token(step, bot, request.name(), expected);
  token.scopes = {"hook"};
  token.hook = id;
  step.audit("hook.create", bot.handle(), id.hex());
  expected.set_url(absl::StrCat(base_url, "/v1/hooks/", expected.token()));
}

void http::set_webhook(Step& step, const api::SetWebhookRequest& request, api::Webhook& expected) {
  Account& bot = named_bot(step, request.user());
  step.refuse_if(!trimmed(request.url()).starts_with("https:"), client::INVALID_ARGUMENT);
  step.accept();
  if (!bot.webhook.has_url()) discard_backlog(bot);
  expected.set_url(trimmed(request.url()));
  bot.webhook = expected;
  bot.webhook_issuer = issuer_of(step);
  bot.webhook_secret = step.actual(expected).secret();
  expected.set_secret(any_text);
  step.audit("webhook.set", bot.handle(), "https://hooks.example");
}

void http::delete_webhook(Step& step, const api::UserRequest& request, api::Empty&) {
  Account& bot = named_bot(step, request.user());
  step.accept();
  if (bot.webhook.has_url()) discard_backlog(bot);
  bot.webhook.Clear();
  step.audit("webhook.delete", bot.handle());
}

void http::poll_events(Step& step, const api::PollEventsRequest&, api::PolledEvents& expected) {
  step.refuse_if(!step.caller().is_bot(), client::PERMISSION_DENIED);
  step.refuse_if(step.caller().webhook.has_url(), client::FAILED_PRECONDITION);
  step.accept();
  drain_backlog(step.state, step.caller(), expected);
}

void http::list_backlog(Step& step, const api::BacklogRequest& request, api::BacklogPage& expected) {
  const Account& bot = named_bot(step, request.user());
  step.accept();
  const auto& actual = step.actual(expected).items();
  for (const auto& [id, chat] : bot.chats) {
    const auto found = std::ranges::find(actual, id.str(), &api::Backlog::conversation);
    const auto has_expired = [&, &chat_id = id](Seq seq) { return step.state.model.is_deleted(chat_id, seq); };
    require(found != actual.end() || std::ranges::all_of(chat.backlog, has_expired),
            "a conversation with waiting events is missing");
    if (found == actual.end()) continue;
    api::Backlog& item = *expected.add_items() = *found;
    item.clear_peer();
    if (!id.is_group()) item.mutable_peer()->set_id(id.other_than(bot.id).value());
    item.failures() > 0 ? item.set_last_error(any_text) : item.clear_last_error();
    const auto first =
        std::ranges::find_if_not(chat.backlog, has_expired);  // Retention's deleted rows are passed over.
    if (first == chat.backlog.end()) continue;
    item.set_next_seq(std::clamp<std::uint64_t>(item.next_seq(), 1, first->value()));
    item.set_last_seq(std::clamp(item.last_seq(), chat.backlog.rbegin()->value(), chat.head.value()));
  }
}

void http::retry_event(Step& step, const api::RetryEventRequest& request, api::Empty&) {
  const ConversationId id = conversation_in(step, request.conversation());
  Account& bot = named_bot(step, request.user());
  chat_with_backlog(step, bot, id);
  step.refuse_if(!bot.webhook.has_url(), client::FAILED_PRECONDITION);
  step.refuse_if(bot.webhook.is_disabled(), client::FAILED_PRECONDITION);
  step.accept();
  step.audit("webhook.retry", bot.handle(), any_text);
}

void http::skip_events(Step& step, const api::SkipEventsRequest& request, api::Empty&) {
  const ConversationId id = conversation_in(step, request.conversation());
  Account& bot = named_bot(step, request.user());
  Chat& chat = chat_with_backlog(step, bot, id);
  const Seq seq(request.seq());
  step.stop_if(seq > chat.head, client::NOT_FOUND);
  step.assume(chat.backlog.contains(seq));
  step.accept();
  chat.backlog.erase(chat.backlog.begin(), chat.backlog.upper_bound(seq));
  step.audit("bot.skip_events", bot.handle(), any_text);
}

}  // namespace chasqui::sim::spec
