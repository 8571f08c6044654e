// Runs the client against a scripted provider, for faults and variants that a real provider cannot be made to show.
#include "runtime/services/identity/oidc.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <ctime>
#include <mutex>
#include "absl/strings/escaping.h"
#include "absl/strings/str_split.h"
#include "runtime/outbound/test_server.h"
#include "runtime/services/identity/test_key.h"

namespace chasqui::outbound::oidc_test {

using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;
using ::testing::StartsWith;

// The example of RFC 7636, appendix B.
constexpr const char* kVerifier = "dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk";
constexpr const char* kChallenge = "E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM";
constexpr const char* kRedirect = "https://chat.invalid/back";
constexpr const char* kDiscovery = "/.well-known/openid-configuration";

class Oidc : public ::testing::Test {
 private:
  std::mutex mutex_;
  std::map<std::string, std::string> responses_;
  std::map<std::string, std::vector<std::string>> requests_;

 protected:
  Oidc() {
    config.issuer = server.origin();
    config.client_id = "chat";
    publish_discovery();
    serve("/keys", key.key_set());
    serve("/userinfo", {{"sub", "42"}});
  }

  void serve(const std::string& path, const json::value& body, unsigned status = 200) {
    const std::lock_guard lock(mutex_);
    responses_[path] = http_response(status, json::serialize(body));
  }

  std::vector<std::string> requests_to(const std::string& path) {
    const std::lock_guard lock(mutex_);
    return requests_[path];
  }

  void publish_discovery(json::object document = {}) {
    const std::string base = server.origin();
    document.insert({{"issuer", base},
                     {"authorization_endpoint", base + "/auth?tenant=1"},
                     {"token_endpoint", base + "/token"},
                     {"jwks_uri", base + "/keys"},
                     {"userinfo_endpoint", base + "/userinfo"}});
    serve(kDiscovery, document);
  }

  // Uses a client of its own, as another node would.
  absl::StatusOr<std::string> login_url(const char* challenge = kChallenge) {
    return await_result<std::string>(
        [&](auto done) { OidcClient(config, sender).login_url(kRedirect, "a&b", challenge, done); });
  }

  void issue_token(json::object claims = {}) {
    std::map<std::string, std::string> query = absl::StrSplit(login_url().value(), absl::ByAnyChar("&="));
    const auto now = std::time(nullptr);
    claims.insert({{"iss", config.issuer},
                   {"aud", "chat"},
                   {"sub", "42"},
                   {"nonce", query["nonce"]},
                   {"iat", now},
                   {"exp", now + 600}});
    serve("/token", {{"id_token", key.sign(claims)}, {"access_token", "access"}});
  }

  absl::StatusOr<Claims> redeem_at(OidcClient& client, const std::string& verifier = kVerifier) {
    return await_result<Claims>([&](auto done) { client.redeem(kRedirect, code, verifier, earlier_claims, done); });
  }

  absl::StatusOr<Claims> redeem(const std::string& verifier = kVerifier) {
    OidcClient client(config, sender);
    return redeem_at(client, verifier);
  }

  TestKey key = TestKey::ec();
  OidcConfig config;
  std::string code = "c&d";
  std::vector<std::string> earlier_claims;
  TestServer server{[this](const std::string& request) {
    const std::vector<std::string> words = absl::StrSplit(request, ' ');
    const std::lock_guard lock(mutex_);
    requests_[words.at(1)].push_back(request);
    return responses_.at(words.at(1));
  }};
  HttpSender sender{SenderConfig()};
};

TEST_F(Oidc, a_login_that_starts_on_one_node_finishes_on_another) {
  EXPECT_THAT(login_url().value(),
              AllOf(StartsWith(server.origin() + "/auth?tenant=1&response_type=code&client_id=chat&"),
                    HasSubstr("&state=a%26b&"), HasSubstr(kChallenge), HasSubstr("code_challenge_method=S256")));
  issue_token({{"preferred_username", "ana"}, {"name", "Ana Núñez"}});
  EXPECT_THAT(redeem().value(), ::testing::FieldsAre("42", "ana", "Ana Núñez", "", IsEmpty(), std::nullopt));
  EXPECT_THAT(requests_to("/token").at(0), AllOf(HasSubstr("&code=c%26d&"), HasSubstr(kVerifier),
                                                 HasSubstr("&client_id=chat"), Not(HasSubstr("Basic"))));
  EXPECT_TRUE(requests_to("/userinfo").empty());
}

TEST_F(Oidc, a_code_needs_its_verifier_even_if_the_provider_ignores_pkce) {
  issue_token();
  EXPECT_THAT(redeem(std::string(43, 'x')).status().ToString(),
              AllOf(StartsWith("UNAUTHENTICATED"), HasSubstr("nonce")));
  EXPECT_TRUE(absl::IsInvalidArgument(redeem("short").status()));
  EXPECT_TRUE(absl::IsInvalidArgument(login_url("short").status()));
}

TEST_F(Oidc, a_confidential_client_uses_a_method_that_the_provider_supports) {
  config.client_secret = "s:+";
  issue_token();
  ASSERT_TRUE(redeem().ok());
  EXPECT_THAT(requests_to("/token").at(0),
              AllOf(HasSubstr(absl::Base64Escape("chat:s%3A%2B")), Not(HasSubstr("client_secret"))));
  publish_discovery({{"token_endpoint_auth_methods_supported", json::array{"none", "client_secret_post"}}});
  ASSERT_TRUE(redeem().ok());
  EXPECT_THAT(requests_to("/token").at(1), AllOf(HasSubstr("&client_secret=s%3A%2B"), Not(HasSubstr("Basic"))));
}

TEST_F(Oidc, the_configured_authentication_method_overrides_the_discovery_document) {
  config.client_secret = "a+/=";
  config.client_auth_method = "client_secret_post";
  issue_token();
  ASSERT_TRUE(redeem().ok());
  EXPECT_THAT(requests_to("/token").at(0), AllOf(HasSubstr("&client_secret=a%2B%2F%3D"), Not(HasSubstr("Basic"))));
  config.client_auth_method = "client_secret_basic";
  publish_discovery({{"token_endpoint_auth_methods_supported", json::array{"none", "client_secret_post"}}});
  ASSERT_TRUE(redeem().ok());
  EXPECT_THAT(requests_to("/token").at(1), AllOf(HasSubstr("Basic"), Not(HasSubstr("client_secret"))));
}

TEST_F(Oidc, keys_are_cached_until_they_rotate) {
  OidcClient client(config, sender, std::chrono::hours(1));
  EXPECT_EQ(server.connections(), 0);
  issue_token();
  ASSERT_TRUE(redeem_at(client).ok());
  serve(kDiscovery, nullptr, 500);
  ASSERT_TRUE(redeem_at(client).ok());
  EXPECT_EQ(requests_to("/keys").size(), 1U);
  publish_discovery();

  const TestKey old_key = std::exchange(key, TestKey::ec());
  serve("/keys", key.key_set());
  issue_token();
  EXPECT_TRUE(redeem_at(client).ok());
  key = old_key;
  issue_token();
  EXPECT_TRUE(absl::IsUnauthenticated(redeem_at(client).status()));
}

TEST_F(Oidc, a_removed_key_expires_from_the_cache) {
  OidcClient client(config, sender, std::chrono::seconds(0));
  issue_token();
  ASSERT_TRUE(redeem_at(client).ok());
  serve("/keys", TestKey::ec().key_set());
  EXPECT_TRUE(absl::IsUnauthenticated(redeem_at(client).status()));
}

TEST_F(Oidc, userinfo_supplies_missing_claims_of_the_same_subject) {
  config.required_claim = "team=chat";
  issue_token({{"name", "Signed"}});
  serve("/userinfo", {{"sub", "42"}, {"email", "ana@example.com"}, {"name", "Unsigned"}, {"team", "chat"}});
  EXPECT_THAT(redeem().value(),
              ::testing::FieldsAre("42", "ana@example.com", "Signed", "ana@example.com", IsEmpty(), std::nullopt));
  EXPECT_THAT(requests_to("/userinfo").at(0), HasSubstr("Authorization: Bearer access\r\n"));
  serve("/userinfo", {{"sub", "43"}, {"team", "chat"}});
  EXPECT_TRUE(absl::IsUnauthenticated(redeem().status()));
}

TEST_F(Oidc, a_userinfo_failure_is_tolerated_only_for_the_display_name) {
  serve("/userinfo", nullptr, 500);
  issue_token();
  EXPECT_TRUE(absl::IsUnavailable(redeem().status()));
  issue_token({{"preferred_username", "ana"}});
  EXPECT_TRUE(redeem().ok());
}

TEST_F(Oidc, groups_are_unknown_unless_the_provider_has_stated_them) {
  using Values = std::vector<std::string>;
  config.groups_claim = "groups";
  issue_token({{"preferred_username", "ana"}, {"name", "Ana"}});
  serve("/userinfo", {{"sub", "42"}, {"groups", json::array{"sales", 7, "staff"}}});
  EXPECT_EQ(redeem().value().groups, (Values{"sales", "staff"}));
  serve("/userinfo", {{"sub", "42"}, {"name", "Ana"}});
  EXPECT_EQ(redeem().value().groups, Values());
  serve("/userinfo", {{"sub", "42"}, {"_claim_names", json::object{{"groups", "source"}, {"roles", "source"}}}});
  EXPECT_EQ(redeem().value().groups, std::nullopt);
  serve("/userinfo", nullptr, 500);
  EXPECT_EQ(redeem().value().groups, std::nullopt);
  issue_token({{"preferred_username", "ana"}, {"groups", "sales"}});
  EXPECT_EQ(redeem().value().groups, Values{"sales"});
}

TEST_F(Oidc, the_required_claim_matches_a_string_a_boolean_or_an_array) {
  issue_token({{"team", "ops"}, {"yes", true}, {"no", false}, {"groups", json::array{"staff", "cn=chat"}}});
  for (const char* rule : {"team=ops", "team = ops", "yes=true", "groups=cn=chat"}) {
    config.required_claim = rule;
    EXPECT_EQ(redeem().status(), absl::OkStatus()) << rule;
  }
  for (const char* rule : {"team=op", "team=OPS", "no=true", "groups=chat", "absent=true"}) {
    config.required_claim = rule;
    EXPECT_TRUE(absl::IsPermissionDenied(redeem().status())) << rule;
  }
}

TEST_F(Oidc, a_claim_can_be_nested_and_its_keys_can_contain_dots) {
  issue_token(json::parse(R"({"realm_access": {"roles": ["staff", "chat"]}, "https://example.org/team": "ops",
                              "resource_access": {"chat.example.org": {"roles": ["user"]}},
                              "a.b": "flat", "a": {"b": "nested"}})")
                  .as_object());
  serve("/userinfo", json::parse(R"({"sub": "42", "realm_access": {"roles": ["other"], "site": "lima"}})"));
  for (const char* rule : {"realm_access.roles=chat", "https://example.org/team=ops", "a.b=flat",
                           "resource_access.chat.example.org.roles=user", "realm_access.site=lima"}) {
    config.required_claim = rule;
    EXPECT_EQ(redeem().status(), absl::OkStatus()) << rule;
  }
  for (const char* rule : {"realm_access.roles=other", "realm_access=chat", "a.b=nested", "a.b.c=flat", ".a.=x"}) {
    config.required_claim = rule;
    EXPECT_TRUE(absl::IsPermissionDenied(redeem().status())) << rule;
  }
}

TEST_F(Oidc, a_refused_claim_is_explained_for_the_log) {
  config.required_claim = "groups=chat";
  issue_token({{"groups", json::array{"/staff", "/chat"}}});
  const absl::Status wrong = redeem().status();
  EXPECT_EQ(log_detail_of(wrong), R"(for sub "42", the claim "groups" is ["/staff", "/chat"])");
  EXPECT_THAT(std::string(wrong.message()), Not(HasSubstr("staff")));
  issue_token({{"name", "Ana"}});
  EXPECT_THAT(log_detail_of(redeem().status()), HasSubstr(R"(is missing, and the provider sent ["name", "sub"])"));
  issue_token(json::parse(R"({"_claim_names": {"groups": "src1"}})").as_object());
  EXPECT_THAT(log_detail_of(redeem().status()), HasSubstr("app role"));
  issue_token({{"groups", json::array(200, json::value(std::string(300, 'x')))}});
  EXPECT_LT(log_detail_of(redeem().status()).size(), 2'000U);
}

TEST_F(Oidc, the_providers_explanation_is_kept_for_the_log_without_secrets) {
  config.client_secret = "top+secret";
  code = "a long code";
  serve("/token", {{"error", "invalid_request"}, {"error_description", "top+secret or a long code is bad"}}, 400);
  EXPECT_EQ(log_detail_of(redeem().status()),
            R"(error "invalid_request", error_description "[secret] or [secret] is bad")");
}

TEST_F(Oidc, the_subject_comes_from_the_configured_claim_and_is_never_guessed) {
  config.subject_claim = "oid";
  earlier_claims = {"number", "absent", "sub"};
  issue_token({{"oid", "A"}, {"preferred_username", "ana"}, {"name", "Ana"}});
  serve("/userinfo", {{"sub", "42"}, {"number", 7}});
  const Claims claims = redeem().value();
  EXPECT_EQ(claims.subject, "A");
  EXPECT_THAT(claims.earlier_subjects, ElementsAre("7", "", "42"));
  for (const json::value& oid : json::array{nullptr, "", true, std::string(256, 'x')}) {
    issue_token({{"oid", oid}});
    EXPECT_THAT(redeem().status().ToString(), AllOf(StartsWith("PERMISSION_DENIED"), HasSubstr("oidc.subject_claim")));
  }
  // Without the earlier claims, an existing account could be overlooked.
  issue_token({{"oid", "A"}, {"preferred_username", "ana"}});
  serve("/userinfo", nullptr, 500);
  EXPECT_TRUE(absl::IsUnavailable(redeem().status()));
}

TEST_F(Oidc, the_email_address_is_fetched_for_a_username_in_another_script) {
  issue_token({{"preferred_username", "иван"}, {"name", "Иван"}});
  serve("/userinfo", {{"sub", "42"}, {"email", "ivan@example.com"}});
  EXPECT_EQ(redeem().value().email, "ivan@example.com");
}

TEST_F(Oidc, a_bad_code_is_distinguished_from_a_provider_failure) {
  serve("/token", {{"error", "invalid_grant"}}, 400);
  EXPECT_TRUE(absl::IsUnauthenticated(redeem().status()));
  serve("/token", {{"error", "invalid_client"}}, 400);
  EXPECT_THAT(redeem().status().ToString(), AllOf(StartsWith("UNAVAILABLE"), HasSubstr("oidc.client_secret_file")));
  for (const unsigned status : {200U, 302U, 429U, 500U}) {
    serve("/token", {{"error", "private"}}, status);
    const absl::Status failure = redeem().status();
    EXPECT_TRUE(absl::IsUnavailable(failure));
    EXPECT_THAT(std::string(failure.message()), Not(HasSubstr("private")));
  }
}

TEST_F(Oidc, a_bad_discovery_document_is_refused_and_not_cached) {
  OidcClient client(config, sender);
  issue_token();
  for (const char* name : {"issuer", "authorization_endpoint", "token_endpoint", "jwks_uri"}) {
    publish_discovery({{name, "javascript:void(0)"}});
    EXPECT_THAT(redeem_at(client).status().ToString(), AllOf(StartsWith("UNAVAILABLE"), HasSubstr(name)));
  }
  publish_discovery();
  EXPECT_TRUE(redeem_at(client).ok());
}

TEST_F(Oidc, endpoints_on_other_origins_are_guarded) {
  const TestServer other([](const std::string&) { return http_response(200); });
  publish_discovery({{"token_endpoint", other.origin()}});
  EXPECT_THAT(redeem().status().ToString(), HasSubstr("outbound.allow"));
  EXPECT_EQ(other.connections(), 0);
}

TEST_F(Oidc, configuration_errors_name_the_key) {
  EXPECT_TRUE(check_oidc_config({}).ok());
  EXPECT_TRUE(check_oidc_config(config).ok());
  const auto error_with = [&](std::string OidcConfig::* field, const char* value) {
    OidcConfig changed = config;
    changed.*field = value;
    return check_oidc_config(changed).ToString();
  };
  for (const char* issuer :
       {"", "id.invalid", "https://id.invalid?x", "https://id.invalid/.well-known/openid-configuration"}) {
    EXPECT_THAT(error_with(&OidcConfig::issuer, issuer), HasSubstr("oidc.issuer"));
  }
  EXPECT_THAT(error_with(&OidcConfig::client_id, ""), HasSubstr("oidc.client_id"));
  EXPECT_THAT(error_with(&OidcConfig::scopes, "openid,email"), HasSubstr("oidc.scopes"));
  EXPECT_THAT(error_with(&OidcConfig::username_claim, ""), HasSubstr("oidc.username_claim"));
  EXPECT_THAT(error_with(&OidcConfig::subject_claim, ""), HasSubstr("oidc.subject_claim"));
  EXPECT_THAT(error_with(&OidcConfig::client_auth_method, "client_secret_post"), HasSubstr("oidc.client_secret_file"));
  EXPECT_THAT(error_with(&OidcConfig::required_claim, "groups"), HasSubstr("oidc.required_claim"));
}

}  // namespace chasqui::outbound::oidc_test
