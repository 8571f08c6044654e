#include "runtime/services/identity/oidc.h"

#include <sodium.h>

#include <algorithm>
#include <ctime>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/percent_encoding.h"
#include "runtime/formats/encoding.h"
#include "runtime/outbound/url.h"
#include "runtime/services/identity/id_token.h"
#include "runtime/services/identity/oidc_provider.h"

namespace chasqui::outbound {
namespace {

constexpr std::size_t kVerifierBytesMin = 43;  // RFC 7636, section 4.1.
constexpr std::size_t kVerifierBytesMax = 128;
constexpr std::size_t kCodeBytesMax = 8192;

std::string sha256_base64url(std::string_view input) {
  std::string hash(crypto_hash_sha256_BYTES, '\0');
  crypto_hash_sha256(writable_bytes(hash), unsigned_bytes(input), input.size());
  return absl::WebSafeBase64Escape(hash);
}

// Binds the ID token to the holder of the code verifier, even if the provider ignores PKCE.
std::string nonce_for(const std::string& code_challenge) {
  return sha256_base64url(absl::StrCat("chasqui oidc nonce ", code_challenge));
}

// The steps of one redeem() call, in order. The pending request keeps the object alive.
class Redemption : public std::enable_shared_from_this<Redemption> {
 public:
  struct Input {
    std::string code;
    std::string form;
    std::string nonce;
    std::vector<std::string> earlier_claims;
  };

  Redemption(std::shared_ptr<OidcProvider> provider, Input input, std::function<void(absl::StatusOr<Claims>)> done)
      : provider_(std::move(provider)), input_(std::move(input)), done_(std::move(done)) {}

  void start() { provider_->discover(then(&Redemption::on_discovery)); }

 private:
  OidcProvider::Callback then(void (Redemption::*step)(json::value)) {
    return [self = shared_from_this(), step](absl::StatusOr<json::value> result) {
      if (!result.ok()) return self->done_(result.status());
      std::invoke(step, *self, std::move(*result));
    };
  }

  void on_discovery(json::value discovery) {
    discovery_ = std::move(discovery);
    provider_->fetch_tokens(discovery_, input_.form, input_.code, then(&Redemption::on_tokens));
  }

  void on_tokens(json::value tokens) {
    tokens_ = std::move(tokens);
    if (const auto keys = provider_->cached_keys()) {
      if (auto claims = verify(*keys); claims.ok()) return on_claims(std::move(*claims));
    }
    // The keys may have been rotated. This needs no rate limit, because only a code that the provider accepted gets
    // here.
    provider_->fetch_keys(discovery_, then(&Redemption::on_keys));
  }

  void on_keys(json::value keys) {
    auto claims = verify(keys);
    if (!claims.ok()) return done_(claims.status());
    on_claims(std::move(*claims));
  }

  absl::StatusOr<json::value> verify(const json::value& keys) const {
    return verify_id_token(
        string_member(tokens_, "id_token"), keys,
        {.issuer = config_.issuer, .client_id = config_.client_id, .nonce = input_.nonce, .now_s = std::time(nullptr)});
  }

  void on_claims(json::value claims) {
    claims_.id_token = std::move(claims);
    const std::string access_token = string_member(tokens_, "access_token");
    const bool has_userinfo = !access_token.empty() && !string_member(discovery_, "userinfo_endpoint").empty();
    if (!has_userinfo || (has_essential_claims() && has_optional_claims())) return finish();
    provider_->fetch_userinfo(discovery_, access_token,
                              [self = shared_from_this()](const auto& userinfo) { self->on_userinfo(userinfo); });
  }

  void on_userinfo(const absl::StatusOr<json::value>& userinfo) {
    has_userinfo_failed_ = !userinfo.ok();
    if (!userinfo.ok()) return has_essential_claims() ? finish() : done_(userinfo.status());
    if (string_member(*userinfo, "sub") != string_member(claims_.id_token, "sub")) {
      return done_(
          absl::UnauthenticatedError("the identity provider's userinfo describes another user than its ID token"));
    }
    claims_.userinfo = *userinfo;
    finish();
  }

  void finish() {
    absl::Status status = claims_.check_subject(config_.subject_claim);
    if (status.ok() && !config_.required_claim.empty()) status = claims_.check(required_, config_.subject_claim);
    if (!status.ok()) return done_(status);
    Claims verified{.subject = claims_.subject(config_.subject_claim),
                    .username = claims_.text_of(config_.username_claim),
                    .name = claims_.text_of("name"),
                    .email = claims_.text_of("email"),
                    .earlier_subjects = {}};
    if (verified.username.empty()) verified.username = verified.email;
    for (const std::string& claim : input_.earlier_claims) verified.earlier_subjects.push_back(claims_.subject(claim));
    // A claim that the provider could not deliver must not remove the user from groups.
    if (!config_.groups_claim.empty() && (!has_userinfo_failed_ || claims_.has(config_.groups_claim)))
      verified.groups = claims_.values_of(config_.groups_claim);
    done_(std::move(verified));
  }

  // A login cannot do without the claims that decide the account, the handle and admission.
  bool has_essential_claims() const {
    const auto has_claim = [this](const std::string& name) { return claims_.has(name); };
    return has_claim(config_.subject_claim) && std::ranges::all_of(input_.earlier_claims, has_claim) &&
           has_claim(config_.username_claim) && (config_.required_claim.empty() || has_claim(required_.name));
  }

  // The email address matters only if the username claim may not yield a handle.
  bool has_optional_claims() const {
    const std::string username = claims_.text_of(config_.username_claim);
    const bool is_latin = std::ranges::any_of(username.substr(0, username.find('@')), absl::ascii_isalpha) &&
                          std::ranges::all_of(username, absl::ascii_isascii);
    const bool has_groups = config_.groups_claim.empty() || claims_.has(config_.groups_claim);
    return claims_.has("name") && (is_latin || claims_.has("email")) && has_groups;
  }

  const std::shared_ptr<OidcProvider> provider_;
  const OidcConfig& config_ = provider_->config();
  const RequiredClaim required_{config_.required_claim};
  const Input input_;
  const std::function<void(absl::StatusOr<Claims>)> done_;
  json::value discovery_;
  json::value tokens_;
  UserClaims claims_;
  bool has_userinfo_failed_ = false;
};

}  // namespace

absl::Status check_oidc_config(const OidcConfig& config) {
  const auto invalid = [](const char* key, const std::string& value, const char* fix) {
    return absl::InvalidArgumentError(absl::StrCat("oidc.", key, " is ", quote_value(value), ": ", fix));
  };
  if (config.issuer.empty() && config.client_id.empty()) return absl::OkStatus();
  if (!parse_url(config.issuer).ok() || config.issuer.find_first_of("?#") != std::string::npos) {
    return invalid("issuer", config.issuer, "set it to the provider's issuer URL, such as https://id.example.com");
  }
  if (config.issuer.ends_with("/.well-known/openid-configuration")) {
    return invalid("issuer", config.issuer, "remove /.well-known/openid-configuration");
  }
  if (config.client_id.empty()) return invalid("client_id", "", "set it to the ID that you registered at the provider");
  if (!absl::StrContains(absl::StrCat(" ", config.scopes, " "), " openid ")) {
    return invalid("scopes", config.scopes, "include openid, and separate the scopes with spaces");
  }
  if (config.username_claim.empty()) return invalid("username_claim", "", "name a claim, such as preferred_username");
  if (config.subject_claim.empty() || !std::ranges::all_of(config.subject_claim, absl::ascii_isgraph))
    return invalid("subject_claim", config.subject_claim, "name a claim in ASCII without spaces, such as sub or oid");
  if (config.client_auth_method != "auto" && config.client_secret.empty())
    return invalid("client_auth_method", config.client_auth_method, "set oidc.client_secret_file, or remove this key");
  const RequiredClaim required(config.required_claim);
  if (!config.required_claim.empty() && (required.name.empty() || required.value.empty())) {
    return invalid("required_claim", config.required_claim, "use the form NAME=VALUE, such as groups=chat");
  }
  return absl::OkStatus();
}

OidcClient::OidcClient(OidcConfig config, HttpSender& sender, std::chrono::seconds cache_ttl)
    : provider_(std::make_shared<OidcProvider>(std::move(config), sender, cache_ttl)) {}

void OidcClient::discover(std::function<void(const absl::Status&)> done) {
  provider_->discover([done = std::move(done)](const absl::StatusOr<json::value>& found) { done(found.status()); });
}

void OidcClient::login_url(std::string redirect_uri, std::string state, std::string code_challenge,
                           std::function<void(absl::StatusOr<std::string>)> done) {
  if (decode_base64url(code_challenge).value_or("").size() != crypto_hash_sha256_BYTES) {
    return done(absl::InvalidArgumentError("code_challenge must be a SHA-256 hash in base64url, without padding"));
  }
  std::string query = encode_form({{"response_type", "code"},
                                   {"client_id", provider_->config().client_id},
                                   {"redirect_uri", redirect_uri},
                                   {"scope", provider_->config().scopes},
                                   {"state", state},
                                   {"nonce", nonce_for(code_challenge)},
                                   {"code_challenge", code_challenge},
                                   {"code_challenge_method", "S256"}});
  provider_->discover([query = std::move(query), done = std::move(done)](const absl::StatusOr<json::value>& discovery) {
    if (!discovery.ok()) return done(discovery.status());
    const std::string endpoint = string_member(*discovery, "authorization_endpoint");
    done(absl::StrCat(endpoint, absl::StrContains(endpoint, '?') ? "&" : "?", query));
  });
}

void OidcClient::redeem(std::string redirect_uri, std::string code, std::string code_verifier,
                        std::vector<std::string> earlier_claims, std::function<void(absl::StatusOr<Claims>)> done) {
  if (code_verifier.size() < kVerifierBytesMin || code_verifier.size() > kVerifierBytesMax ||
      percent_encode(code_verifier) != code_verifier) {
    return done(
        absl::InvalidArgumentError("code_verifier must have 43 to 128 letters, digits or characters of \"-._~\""));
  }
  if (code.empty() || code.size() > kCodeBytesMax) {
    return done(absl::UnauthenticatedError("the authorization code is empty or too long: log in again"));
  }
  std::string form = encode_form({{"grant_type", "authorization_code"},
                                  {"code", code},
                                  {"redirect_uri", redirect_uri},
                                  {"code_verifier", code_verifier}});
  Redemption::Input input{.code = std::move(code),
                          .form = std::move(form),
                          .nonce = nonce_for(sha256_base64url(code_verifier)),
                          .earlier_claims = std::move(earlier_claims)};
  std::make_shared<Redemption>(provider_, std::move(input), std::move(done))->start();
}

}  // namespace chasqui::outbound
