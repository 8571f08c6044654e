#include "core/api/push/app_tokens.h"

#include <cstdint>

#include "core/api/push/push.h"
#include "core/api/rows.h"
#include "core/base/check.h"
#include "core/base/digest.h"
#include "core/base/levels.h"
#include "core/shard/records.h"

namespace chasqui::api {
namespace {

// The app's name is left out, because an operator can give one app several names.
std::string token_owner_key(const Call& call, const std::string& endpoint) {
  const Digest hash = blake2b_256(parse_app_endpoint(endpoint).token);
  return shard::hashed_record_key(call.shards(), Table::PushTokens, view(hash));
}

}  // namespace

AppEndpoint parse_app_endpoint(std::string_view endpoint) {
  if (!is_app_endpoint(endpoint)) return {};
  endpoint.remove_prefix(app_endpoint_prefix.size());
  const std::size_t slash = endpoint.find('/');
  if (slash == std::string_view::npos) return {};
  return {endpoint.substr(0, slash), endpoint.substr(slash + 1)};
}

Task<bool> is_token_taken(Call& call, DeviceId device, std::string endpoint) {
  if (!is_app_endpoint(endpoint)) co_return false;
  const std::string row = co_await get_row(call, token_owner_key(call, endpoint));
  if (row.empty()) co_return false;
  const records::PushTokenOwner owner = decode<records::Record>(row).push_token_owner();
  co_return UserId(owner.user()) != call.caller.id || DeviceId(owner.device()) != device;
}

Task<> take_token(Call& call, DeviceId device, std::string endpoint) {
  if (!is_app_endpoint(endpoint)) co_return;
  if (call.context.level < levels::app_pushes) co_await call.fail(client::UNAVAILABLE, shard::no_administration_yet);
  CHASQUI_ASSERT(call.caller.id && device != DeviceId(), "only a login owns a token");
  constexpr std::int64_t clock_margin_ms = 86'400'000;
  records::Record record;
  // The record outlives every subscription that it has displaced.
  record.set_expires_ms(call.now().wall.ms + subscription_lifetime_ms + clock_margin_ms);
  record.mutable_push_token_owner()->set_user(call.caller.id.value());
  record.mutable_push_token_owner()->set_device(static_cast<std::uint32_t>(device.value()));
  co_await call.ask(write_record(token_owner_key(call, endpoint), record.SerializeAsString()));
}

}  // namespace chasqui::api
