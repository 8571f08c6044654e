// Signs ID tokens, and makes each claim, algorithm and key wrong in turn.
#include "runtime/services/identity/id_token.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "runtime/services/identity/test_key.h"

namespace chasqui::outbound::id_token_test {

using ::testing::HasSubstr;

constexpr std::int64_t kNow = 1'800'000'000;

// Returns valid claims with `overrides` applied. A null removes the claim.
json::object claims(const json::object& overrides = {}) {
  json::object result{{"iss", "https://id.invalid"},
                      {"aud", "chat"},
                      {"sub", "42"},
                      {"nonce", "n"},
                      {"iat", kNow},
                      {"exp", kNow + 300}};
  for (const auto& entry : overrides) {
    result.erase(entry.key());
    if (!entry.value().is_null()) result[entry.key()] = entry.value();
  }
  return result;
}

std::string verdict(const std::string& token, const json::value& key_set) {
  const auto result = verify_id_token(token, key_set, {"https://id.invalid", "chat", "n", kNow});
  EXPECT_TRUE(result.ok() || absl::IsUnauthenticated(result.status()));
  return result.status().ToString();
}

TEST(IdToken, each_algorithm_accepts_the_right_key_only) {
  const auto check = [](const char* algorithm, const TestKey& key, const TestKey& other) {
    EXPECT_EQ(verdict(key.sign(claims(), algorithm), key.key_set()), "OK") << algorithm;
    EXPECT_THAT(verdict(other.sign(claims(), algorithm), key.key_set()), HasSubstr("not signed")) << algorithm;
  };
  const TestKey rsa = TestKey::rsa();
  const TestKey other_rsa = TestKey::rsa();
  for (const char* algorithm : {"RS256", "RS384", "RS512", "PS256", "PS384", "PS512"}) check(algorithm, rsa, other_rsa);
  check("ES256", TestKey::ec(), TestKey::ec());
  check("ES384", TestKey::ec(CJOSE_JWK_EC_P_384), TestKey::ec(CJOSE_JWK_EC_P_384));
  check("ES512", TestKey::ec(CJOSE_JWK_EC_P_521), TestKey::ec(CJOSE_JWK_EC_P_521));
}

TEST(IdToken, each_wrong_claim_is_refused_by_name) {
  const TestKey key = TestKey::ec();
  const std::map<std::string, json::array> wrong_values = {
      {"iss", {nullptr, 1, "https://id.invalid/"}},
      {"aud", {nullptr, 1, "chat2", json::array(), json::array{"a", "b"}}},
      {"azp", {1, "", "other"}},
      {"sub", {nullptr, 42, "", std::string(256, 's')}},
      {"nonce", {nullptr, "", "other"}},
      {"iat", {nullptr, "now"}},
      {"exp", {nullptr, "9999999999", -1e300, kNow - kClockSkewSeconds}},
      {"nbf", {1e300, "0", kNow + kClockSkewSeconds + 1}}};
  for (const auto& [name, values] : wrong_values) {
    for (const json::value& value : values) {
      EXPECT_THAT(verdict(key.sign(claims({{name, value}})), key.key_set()), HasSubstr(name)) << value;
    }
  }
}

TEST(IdToken, clocks_may_differ_by_a_minute) {
  const TestKey key = TestKey::ec();
  EXPECT_EQ(verdict(key.sign(claims({{"exp", kNow - 59}, {"nbf", kNow + 60}})), key.key_set()), "OK");
}

TEST(IdToken, several_audiences_need_an_authorized_party) {
  const TestKey key = TestKey::ec();
  const json::array audiences{"other", "chat"};
  EXPECT_THAT(verdict(key.sign(claims({{"aud", audiences}})), key.key_set()), HasSubstr("azp"));
  EXPECT_EQ(verdict(key.sign(claims({{"aud", audiences}, {"azp", "chat"}})), key.key_set()), "OK");
}

TEST(IdToken, unsigned_symmetric_and_weak_tokens_are_refused) {
  const TestKey key = TestKey::ec();
  const std::string payload = absl::WebSafeBase64Escape(json::serialize(claims()));
  for (const char* header : {R"({"alg":"none"})", R"({"alg":"es256"})", R"({"alg":1})", "{}"}) {
    EXPECT_THAT(verdict(absl::StrCat(absl::WebSafeBase64Escape(header), ".", payload, "."), key.key_set()),
                HasSubstr("algorithm"));
  }
  const std::string secret(64, 's');
  const TestKey hmac = TestKey::hmac(secret);
  for (const char* algorithm : {"HS256", "HS384", "HS512"}) {
    EXPECT_THAT(verdict(hmac.sign(claims(), algorithm), hmac.key_set({{"k", absl::WebSafeBase64Escape(secret)}})),
                HasSubstr("algorithm"));
  }
  const TestKey weak = TestKey::rsa(1024);
  EXPECT_THAT(verdict(weak.sign(claims(), "RS256"), weak.key_set()), HasSubstr("2,048"));
  EXPECT_THAT(verdict(key.sign(claims(), "ES512"), key.key_set()), HasSubstr("length"));
  EXPECT_THAT(verdict(key.sign(claims(), "ES256", {{"crit", "b64"}}), key.key_set()), HasSubstr("crit"));
}

TEST(IdToken, unsuitable_keys_are_skipped) {
  const TestKey key = TestKey::ec();
  const std::string token = key.sign(claims(), "ES256", {{"kid", "a"}});
  const json::object changes{{"kid", "b"},     {"use", "enc"}, {"alg", "ES384"}, {"kty", "RSA"},
                             {"crv", "P-384"}, {"x", "AQ"},    {"y", 1},         {"key_ops", json::array()}};
  for (const auto& change : changes) {
    json::value keys = key.key_set({{change.key(), change.value()}});
    EXPECT_THAT(verdict(token, keys), HasSubstr("not signed")) << keys;
    keys.at("keys").as_array().push_back(key.key_set({{"kid", "a"}}).at("keys").at(0));
    EXPECT_EQ(verdict(token, keys), "OK") << keys;
  }
}

TEST(IdToken, an_altered_token_is_refused) {
  const TestKey key = TestKey::ec();
  const json::value keys = key.key_set();
  const std::string token = key.sign(claims());
  for (std::size_t at = 0; at < token.size(); ++at) {
    std::string altered = token;
    altered[at] = token[at] == 'A' ? 'B' : 'A';
    EXPECT_NE(verdict(altered, keys), "OK") << at;
    EXPECT_NE(verdict(token.substr(0, at), keys), "OK") << at;
  }
  for (const char* suffix : {"A", "==", "\n", ".a.b"}) EXPECT_NE(verdict(token + suffix, keys), "OK") << suffix;
}

}  // namespace chasqui::outbound::id_token_test
