#include "runtime/services/push/app_push.h"

#include <algorithm>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/api/push/app_tokens.h"
#include "runtime/base/status_macros.h"
#include "runtime/formats/encoding.h"
#include "runtime/services/push/push_encryption.h"
#include "runtime/services/push/push_payload.h"

namespace chasqui {
namespace {

bool has_push_keys(const api::SetPushRequest& subscription) {
  return !subscription.keys().p256dh().empty() || !subscription.keys().auth().empty();
}

// It repeats what the encrypted payload tells a browser to display.
void add_plain_preview(const std::string& payload, const api::PushMessage& message, AppPush& push) {
  const boost::json::value parsed = outbound::parse_object(payload).value_or(boost::json::object());
  const boost::json::value& notification = outbound::member(parsed, "notification");
  push.body = outbound::string_member(notification, "body");
  push.tag = outbound::string_member(notification, "tag");
  push.badge = message.unread();
  if (message.chats().empty()) return;
  const api::PushMessage::Chat& chat = message.chats(0);
  push.title = chat.title().empty() ? chat.sender() : chat.title();
  push.conversation = absl::BytesToHexString(chat.conversation());
}

}  // namespace

absl::StatusOr<AppTarget> find_app_target(const std::vector<PushApp>& apps, const api::SetPushRequest& subscription) {
  const auto [name, token] = api::parse_app_endpoint(subscription.endpoint());
  if (token.empty()) return absl::InvalidArgumentError("the endpoint of an app must have the form app://NAME/TOKEN");
  const auto app = std::ranges::find(apps, name, [](const PushApp& one) { return one.config.name; });
  if (app == apps.end())
    return absl::InvalidArgumentError(absl::StrCat("this server knows no app ", outbound::quote_value(name, 32),
                                                   ": add it to push.apps on every node"));
  CHASQUI_TRY(app->service->check_token(token));
  if (!app->config.has_plain_previews || has_push_keys(subscription))
    CHASQUI_TRY(outbound::parse_subscription_keys(subscription.keys().p256dh(), subscription.keys().auth()).status());
  return AppTarget{&*app, std::string(token)};
}

absl::StatusOr<AppPush> compose_app_push(const AppTarget& target, const api::ExternalRequest::Push& push,
                                         const std::string& origin, std::size_t bytes_max) {
  const api::SetPushRequest& subscription = push.subscription();
  const bool is_plain = target.app->config.has_plain_previews;
  // Both services take 4,096 bytes, which a preview must share with the ciphertext.
  const std::string payload = push_payload(push.message(), subscription.generic_text(), origin,
                                           is_plain ? outbound::kPushPaddingStepBytes : bytes_max);
  AppPush result;
  result.token = target.token;
  result.body = subscription.generic_text();
  if (is_plain) add_plain_preview(payload, push.message(), result);
  if (!has_push_keys(subscription)) return result;
  CHASQUI_ASSIGN(keys, outbound::parse_subscription_keys(subscription.keys().p256dh(), subscription.keys().auth()));
  CHASQUI_ASSIGN(ciphertext, outbound::encrypt_push(payload, keys));
  result.ciphertext = absl::WebSafeBase64Escape(ciphertext);
  return result;
}

api::ExternalResponse app_push_response(const PushApp& app, const outbound::Response& sent, const AppVerdict& verdict) {
  using enum AppVerdict::Kind;
  api::ExternalResponse response;
  api::PushResult& result = *response.mutable_push();
  result.set_status(sent.status);
  result.set_outcome(verdict.kind == Accepted ? api::PushResult::ACCEPTED
                     : verdict.kind == Gone   ? api::PushResult::GONE
                                              : api::PushResult::RETRY);
  if (verdict.kind == Accepted) return response;
  const std::string advice = verdict.kind == Gone     ? "the token has ended, so register a new one"
                             : verdict.advice.empty() ? "try again later"
                                                      : verdict.advice;
  result.set_error(absl::StrCat(app.service->name(), " responded for the app ", app.config.name, " with HTTP ",
                                sent.status, verdict.reason.empty() ? "" : " (" + verdict.reason + ")", ": ", advice));
  response.set_retry_after_ms(std::max(sent.retry_after_ms, verdict.retry_after_ms_min));
  return response;
}

}  // namespace chasqui
