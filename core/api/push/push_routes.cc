// The routes with which a device subscribes to push notifications and tests them.

#include <algorithm>
#include <string_view>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "core/api/field_limits.h"
#include "core/api/handlers.h"
#include "core/api/push/app_tokens.h"
#include "core/api/push/push.h"
#include "core/api/rows.h"
#include "core/shard/push_queue.h"

namespace chasqui::api {
namespace {

DeviceId calling_device(const Call& call) {
  return call.input.token.value_or(DeviceProof()).device;
}

Task<> require_push(Call& call) {
  if (!call.policy().push)
    co_await call.fail(client::PERMISSION_DENIED,
                       "push notifications are off on this server: ask its operator to set push.enabled");
}

// Creates the shard's key on first use. Of two concurrent requests, the first to commit wins.
Task<std::string> vapid_public_key(Call& call) {
  const std::string key = vapid_key_row(call);
  const std::string stored = co_await get_row(call, key);
  if (!stored.empty()) co_return decode<records::Record>(stored).vapid_key().public_key();

  ExternalRequest work;
  work.mutable_new_vapid_key();
  const ExternalResponse generated = co_await external(call, work);
  records::Record record;
  record.mutable_vapid_key()->set_private_key(generated.private_key());
  record.mutable_vapid_key()->set_public_key(generated.public_key());
  const Result written = co_await call.try_ask(write_record(key, record.SerializeAsString(), &stored));
  if (written.ok()) co_return generated.public_key();
  const std::string winner = co_await get_row(call, key);
  if (winner.empty()) co_await call.fail(written.frame.error());
  co_return decode<records::Record>(winner).vapid_key().public_key();
}

// `subscription` is null to unsubscribe.
Task<> store_subscription(Call& call, const state::PushSubscription* subscription) {
  Query query(shard_of(call.caller.id, call.shards()));
  log::SetPush& command = *query.body.mutable_command()->mutable_set_push();
  command.set_user(call.caller.id.value());
  command.set_device(static_cast<std::uint32_t>(calling_device(call).value()));
  if (subscription != nullptr) *command.mutable_subscription() = *subscription;
  co_await call.ask(std::move(query));
}

bool is_hexadecimal_token(std::string_view endpoint) {
  return std::ranges::all_of(endpoint.substr(endpoint.rfind('/') + 1), absl::ascii_isxdigit);
}

// Clients repeat their subscription at every start. An unchanged one is rewritten only weekly.
bool is_current(const Call& call, const state::PushSubscription& wanted) {
  constexpr std::int64_t week_ms = 604'800'000;
  const state::PushSubscription& stored = call.token.push();
  return shard::is_same_endpoint(stored, wanted) && stored.previews() == wanted.previews() &&
         stored.generic_text() == wanted.generic_text() && stored.origin() == wanted.origin() &&
         call.now().wall.ms - stored.renewed_ms() < week_ms;
}

}  // namespace

Task<> get_push(Call& call, const Empty&, PushStatus& response) {
  co_await require_push(call);
  const std::string public_key = co_await vapid_public_key(call);
  response.set_public_key(absl::WebSafeBase64Escape(public_key));
  if (!call.token.has_push()) co_return;
  const state::PushSubscription& push = call.token.push();
  // A displaced subscription stays stored until its next push is due.
  if (co_await is_token_taken(call, calling_device(call), push.endpoint())) co_return;
  response.set_is_subscribed(true);
  response.set_previews(push.previews());
  if (push.last_success_ms() != 0) response.set_last_success_ms(push.last_success_ms());
  if (push.last_error_ms() != 0) {
    response.set_last_error(push.last_error());
    response.set_last_error_ms(push.last_error_ms());
  }
  const std::string key =
      shard::push_queue_key(shard_of(call.caller.id, call.shards()), call.caller.id, calling_device(call));
  const std::string queue = co_await get_row(call, key);
  response.set_pending(static_cast<std::uint32_t>(decode<records::Record>(queue).push_queue().items_size()));
}

Task<> set_push(Call& call, const SetPushRequest& request, Empty&) {
  co_await require_push(call);
  ExternalRequest work;
  SetPushRequest& trimmed = *work.mutable_check_push();
  trimmed = request;
  for (std::string* pasted :
       {trimmed.mutable_endpoint(), trimmed.mutable_keys()->mutable_p256dh(), trimmed.mutable_keys()->mutable_auth()})
    absl::StripAsciiWhitespace(pasted);
  // A token has one spelling, so that it has one owner.
  if (is_app_endpoint(trimmed.endpoint()) && is_hexadecimal_token(trimmed.endpoint()))
    absl::AsciiStrToLower(trimmed.mutable_endpoint());
  state::PushSubscription wanted;
  wanted.set_endpoint(trimmed.endpoint());
  wanted.set_p256dh(trimmed.keys().p256dh());
  wanted.set_auth(trimmed.keys().auth());
  wanted.set_previews(request.previews());
  wanted.set_generic_text(request.generic_text());
  wanted.set_origin(request.has_origin() ? request.origin() : call.input.base_url);
  co_await check_size(call, "origin", wanted.origin(), push_origin_bytes_max);  // it may come from a header
  const bool is_taken = co_await is_token_taken(call, calling_device(call), wanted.endpoint());
  if (!is_taken && is_current(call, wanted)) co_return;

  co_await charge_setting(call);
  co_await external(call, work);
  co_await vapid_public_key(call);
  co_await take_token(call, calling_device(call), wanted.endpoint());
  co_await store_subscription(call, &wanted);
}

Task<> delete_push(Call& call, const Empty&, Empty&) {
  if (call.token.has_push()) co_await store_subscription(call, nullptr);
}

Task<> test_push(Call& call, const Empty&, PushResult& response) {
  co_await require_push(call);
  if (!call.token.has_push())
    co_await call.fail(client::FAILED_PRECONDITION,
                       "this device has no push subscription: turn notifications on first");
  const std::string user = shard::big_endian_64(call.caller.id.value());
  co_await call.charge(LimitId::push_device_burst, user, push_rate(call), "test notifications");
  const std::vector<PushNews> none;
  PushMessage message = co_await compose_push(call, none, false);
  message.set_is_test(true);
  Query query = finish_push_query(call, calling_device(call));
  log::FinishPush& finish = *query.body.mutable_command()->mutable_finish_push();
  const ExternalResponse sent = co_await send_push(call, std::move(message), finish);
  response = sent.push();
  co_await call.try_ask(std::move(query));
}

}  // namespace chasqui::api
