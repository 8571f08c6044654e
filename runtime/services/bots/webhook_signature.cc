#include "runtime/services/bots/webhook_signature.h"

#include <sodium.h>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/base/text.h"
#include "runtime/formats/encoding.h"

namespace chasqui::outbound {

Request signed_webhook(std::string url, std::string_view secret_bytes, std::string_view id, std::int64_t now_s,
                       std::string json_body) {
  const std::string content = absl::StrCat(text(id), ".", now_s, ".", json_body);
  std::string signature(crypto_auth_hmacsha256_BYTES, '\0');
  crypto_auth_hmacsha256_state state;
  crypto_auth_hmacsha256_init(&state, unsigned_bytes(secret_bytes), secret_bytes.size());
  crypto_auth_hmacsha256_update(&state, unsigned_bytes(content), content.size());
  crypto_auth_hmacsha256_final(&state, writable_bytes(signature));

  Request request;
  request.url = std::move(url);
  request.timeout_ms = 15'000;  // the least that Standard Webhooks recommends
  request.headers = {{"Content-Type", "application/json"},
                     {"webhook-id", std::string(id)},
                     {"webhook-timestamp", absl::StrCat(now_s)},
                     {"webhook-signature", absl::StrCat("v1,", absl::Base64Escape(signature))}};
  request.body = std::move(json_body);
  return request;
}

}  // namespace chasqui::outbound
