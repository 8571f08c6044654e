// Checks the claims, the signature and the reuse of VAPID tokens.
#include "runtime/services/push/vapid.h"

#include <cjose/cjose.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "absl/strings/str_split.h"
#include "runtime/formats/encoding.h"

namespace chasqui::outbound::vapid_test {

bool is_signed_with(const std::string& token, std::string point) {
  const cjose_jwk_ec_keyspec spec{CJOSE_JWK_EC_P_256,         nullptr, 0, writable_bytes(point) + 1, 32,
                                  writable_bytes(point) + 33, 32};
  const std::shared_ptr<cjose_jwk_t> key(cjose_jwk_create_EC_spec(&spec, nullptr), cjose_jwk_release);
  const std::shared_ptr<cjose_jws_t> jws(cjose_jws_import(token.data(), token.size(), nullptr), cjose_jws_release);
  return cjose_jws_verify(jws.get(), key.get(), nullptr);
}

TEST(Vapid, the_header_has_signed_claims_and_the_public_key) {
  const KeyPair key = generate_key_pair().value();
  const std::string header = VapidTokens().authorization(key, "https://push.invalid", "mailto:a@b.invalid", 1).value();
  ASSERT_THAT(header, ::testing::MatchesRegex("vapid t=[^,=]+, k=[^,=]+"));
  const std::vector<std::string> fields = absl::StrSplit(header, absl::ByAnyChar("=,"));
  const std::vector<std::string> parts = absl::StrSplit(fields[1], '.');
  EXPECT_EQ(string_member(*parse_object(*decode_base64url(parts.at(0))), "alg"), "ES256");
  EXPECT_EQ(decode_base64url(parts.at(1)), R"({"aud":"https://push.invalid","exp":43201,"sub":"mailto:a@b.invalid"})");
  EXPECT_EQ(decode_base64url(parts.at(2)).value().size(), 64U);
  EXPECT_EQ(decode_base64url(fields[3]), key.public_key);
  EXPECT_TRUE(is_signed_with(fields[1], key.public_key));
}

TEST(Vapid, a_token_is_reused_for_six_hours_by_one_key_and_origin) {
  const KeyPair key = generate_key_pair().value();
  VapidTokens tokens;
  const auto at = [&](std::int64_t now_s) { return tokens.authorization(key, "a", "", now_s).value(); };
  const std::string first = at(0);
  EXPECT_NE(tokens.authorization(key, "b", "", 0).value(), first);
  EXPECT_NE(tokens.authorization(generate_key_pair().value(), "a", "", 0).value(), first);
  EXPECT_EQ(at(21'599), first);
  const std::string second = at(21'600);
  EXPECT_NE(second, first);
  EXPECT_NE(at(0), second) << "the clock was set back";
}

TEST(Vapid, the_cache_is_bounded) {
  const KeyPair key = generate_key_pair().value();
  VapidTokens tokens(1);
  const std::string first = tokens.authorization(key, "a", "", 0).value();
  EXPECT_TRUE(tokens.authorization(key, "b", "", 0).ok());
  EXPECT_NE(tokens.authorization(key, "a", "", 1).value(), first);
}

TEST(Vapid, the_contact_is_a_mailto_or_https_url) {
  for (const char* good : {"", "mailto:a@b.invalid", "https://b.invalid/contact"})
    EXPECT_EQ(check_vapid_contact(good), absl::OkStatus());
  for (const char* bad : {"a@b.invalid", "mailto: a@b.invalid", "mailto:", "http://b.invalid", "https://"}) {
    EXPECT_THAT(check_vapid_contact(bad).ToString(), ::testing::HasSubstr("push.contact")) << bad;
  }
}

TEST(Vapid, only_a_contact_with_a_host_name_on_the_internet_is_public) {
  for (const char* good :
       {"mailto:a@example.org", "https://chat.example.org:8443/contact", "https://local.example.org"})
    EXPECT_TRUE(is_public_vapid_contact(good)) << good;
  for (const char* bad : {"", "http://example.org", "https://localhost", "https://Chat.LOCAL:8443", "https://192.0.2.1",
                          "mailto:a@localhost", "mailto:a@b.invalid", "mailto:a@"})
    EXPECT_FALSE(is_public_vapid_contact(bad)) << bad;
}

}  // namespace chasqui::outbound::vapid_test
