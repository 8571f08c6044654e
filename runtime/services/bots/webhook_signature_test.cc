// Compares a webhook's signature with one computed by `openssl dgst -sha256 -hmac`.
#include "runtime/services/bots/webhook_signature.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace chasqui::outbound::webhook_signature_test {

using ::testing::Pair;

TEST(WebhookSignature, covers_the_id_the_timestamp_and_the_body) {
  const Request request = signed_webhook("https://bot.invalid/", "secret", "evt_1", 1'800'000'000, R"({"a":1})");
  EXPECT_EQ(request.url, "https://bot.invalid/");
  EXPECT_EQ(request.body, R"({"a":1})");
  EXPECT_THAT(request.headers, ::testing::UnorderedElementsAre(
                                   Pair("Content-Type", "application/json"), Pair("webhook-id", "evt_1"),
                                   Pair("webhook-timestamp", "1800000000"),
                                   Pair("webhook-signature", "v1,eV2+zOzkVrlDpufS+QfSyHlLeVfVoi5/A/h6RxI2rtA=")));
}

}  // namespace chasqui::outbound::webhook_signature_test
