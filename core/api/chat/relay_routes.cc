// Issues credentials in the format of coturn's `use-auth-secret`.
#include <string>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/api/handlers.h"
#include "core/base/bounds.h"
#include "core/base/levels.h"
#include "core/shard/totp.h"

namespace chasqui::api {

Task<> get_relay(Call& call, const Empty&, RelayCredentials& response) {
  const AccountPolicy& policy = call.policy();
  if (policy.turn_urls.empty())
    co_await call.fail(client::PERMISSION_DENIED,
                       "calls are off on this server: ask its operator to set calls.turn_urls");
  if (call.context.level < levels::calls)
    co_await call.fail(client::FAILED_PRECONDITION, "calls are not available until the cluster's upgrade is finished");
  // The relay applies its quota to this ID, which is the same for all of a user's calls.
  const std::string id = shard::hmac_sha1(policy.turn_secret, absl::StrCat("user ", call.caller.id.value()));
  const std::int64_t expires_s = (call.now().wall.ms / 1'000) + bounds::relay_credential_s;
  for (const std::string& url : policy.turn_urls) response.add_urls(url);
  response.set_username(absl::StrCat(expires_s, ":", absl::BytesToHexString(id.substr(0, 8))));
  response.set_credential(absl::Base64Escape(shard::hmac_sha1(policy.turn_secret, response.username())));
  response.set_expires_ms(expires_s * 1'000);
}

}  // namespace chasqui::api
