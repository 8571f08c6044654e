// The credentials of APNs and FCM over hours, and the size of a push. web/app/tests/app_push_test.ts has the requests.
#include "runtime/services/push/app_service.h"

#include <gtest/gtest.h>
#include <openssl/evp.h>
#include <openssl/pem.h>

#include <set>

#include "absl/strings/escaping.h"
#include "runtime/config/config.h"
#include "runtime/config/push_app_keys.h"
#include "runtime/services/push/apns.h"
#include "runtime/services/push/app_push.h"
#include "runtime/services/push/fcm.h"
#include "runtime/services/push/push_encryption.h"

namespace chasqui::app_service_test {
namespace {

std::string new_apple_key() {
  const std::unique_ptr<EVP_PKEY, decltype(&EVP_PKEY_free)> key(EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256"),
                                                                EVP_PKEY_free);
  const std::unique_ptr<BIO, decltype(&BIO_free)> out(BIO_new(BIO_s_mem()), BIO_free);
  PEM_write_bio_PrivateKey(out.get(), key.get(), nullptr, nullptr, 0, nullptr, nullptr);
  std::string pem(1'024, '\0');
  pem.resize(static_cast<std::size_t>(BIO_read(out.get(), pem.data(), 1'024)));
  return pem;
}

std::string authorization_of(AppService& service, std::int64_t now_s) {
  outbound::HttpSender unused({});
  std::string header;
  service.authorize(unused, now_s, [&](const absl::StatusOr<std::string>& result) { header = result.value(); });
  return header;
}

TEST(Apns, uses_few_provider_tokens_even_if_each_is_refused) {
  for (const bool is_refused : {false, true}) {
    const auto apns = open_apns({}, new_apple_key(), nullptr).value();
    const auto sibling = open_apns({}, new_apple_key(), apns.get()).value();
    outbound::Response expired;
    expired.status = 403;
    expired.body = R"({"reason":"ExpiredProviderToken"})";
    std::set<std::string> tokens;
    for (std::int64_t now_s = 1'800'000'000; now_s < 1'800'010'800; now_s += 30) {
      tokens.insert({authorization_of(*apns, now_s), authorization_of(*sibling, now_s)});
      EXPECT_TRUE(!is_refused || apns->judge(expired, now_s).kind == AppVerdict::Kind::Failed);
    }
    EXPECT_EQ(tokens.size(), is_refused ? 9U : 5U);
  }
}

TEST(Apns, the_largest_push_fits) {
  for (const bool is_plain : {false, true}) {
    PushApp app{{}, open_apns({}, new_apple_key(), nullptr).value()};
    app.config.has_plain_previews = is_plain;
    for (std::size_t text_bytes = 0; text_bytes < 1'500; text_bytes += 37) {
      api::ExternalRequest::Push push;
      push.mutable_subscription()->mutable_keys()->set_p256dh(
          absl::WebSafeBase64Escape(outbound::generate_key_pair()->public_key));
      push.mutable_subscription()->mutable_keys()->set_auth(absl::WebSafeBase64Escape(std::string(16, 'a')));
      push.mutable_subscription()->set_generic_text(std::string(100, '"'));
      api::PushMessage::Chat& chat = *push.mutable_message()->add_chats();
      chat.set_conversation(std::string(17, 'c'));
      chat.set_title(std::string(256, 't'));
      chat.set_text(std::string(text_bytes, 'x'));
      const AppPush composed = compose_app_push({&app, "ab"}, push, "", outbound::kPushPlaintextBytesMax).value();
      EXPECT_LE(app.service->request(composed, 0).body.value_or("").size(), 4'096U) << text_bytes;
    }
  }
}

TEST(PushApps, a_key_of_the_wrong_kind_is_refused) {
  EXPECT_TRUE(open_apns({}, "\xEF\xBB\xBF" + new_apple_key(), nullptr).ok());
  for (const char* junk : {"", "{}", "-----BEGIN PRIVATE KEY-----\nAAAA\n-----END PRIVATE KEY-----\n"}) {
    EXPECT_FALSE(open_apns({}, junk, nullptr).ok());
    EXPECT_FALSE(open_fcm({}, junk).ok());
  }
  EXPECT_FALSE(open_fcm({}, new_apple_key()).ok());
}

TEST(PushApps, a_mistake_in_the_configuration_is_named) {
  const std::string ios = "[push.apps.ios]\nservice='apns'\nkey_file='a.p8'\nteam_id='ABCDE12345'\ntopic='a.b'\n";
  const Config config = parse_config(ios + "key_id='KEY1234567'\nsandbox=true", "test", std::nullopt).value();
  EXPECT_EQ(parse_config("push.apps = " + push_apps_text(config), "test", std::nullopt).value().push_apps,
            config.push_apps);
  for (const auto& [wrong, cause] : std::vector<std::pair<std::string, std::string>>{
           {ios, "key_id is"},
           {ios + "keyid='x'", "keyid is not a known key"},
           {ios + "sandbox='yes'", "true or false"},
           {"[push.apps]\nservice='fcm'", "[push.apps.NAME]"},
           {"[push.apps.android]\nservice='fcm'", "key_file is missing"},
           {ios + "key_id='KEY1234567'\n[push.apps.ipad]" + ios.substr(ios.find('\n')) + "key_id='KEY7654321'",
            "one connection"}}) {
    const std::string error(parse_config(wrong, "test", std::nullopt).status().message());
    EXPECT_NE(error.find(cause), std::string::npos) << error;
  }
}

}  // namespace
}  // namespace chasqui::app_service_test
