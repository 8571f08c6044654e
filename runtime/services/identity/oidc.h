// An OpenID Connect client for the authorization code flow with PKCE. See docs/operating/sso.md.
//
// It keeps no state between login_url() and redeem(), so the two may run on different nodes: the nonce is derived from
// the code challenge. The provider's discovery document and keys are fetched on demand and cached.
//
// The client is thread-safe, and may be destroyed while calls are pending. Callbacks run on the sender's thread or
// before the call returns. The errors are:
//   INVALID_ARGUMENT   The code challenge or verifier is malformed.
//   UNAVAILABLE        The provider is unreachable, failing or misconfigured.
//   UNAUTHENTICATED    The code or the ID token is invalid.
//   PERMISSION_DENIED  The user lacks the required claim or the subject claim.
// Their messages are for the user. log_detail_of() returns what only the operator should see.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "runtime/outbound/http_sender.h"
#include "runtime/services/identity/oidc_claims.h"

namespace chasqui::outbound {

struct OidcConfig {
  std::string issuer;
  std::string client_id;
  std::string client_secret;  // Empty for a public client.
  std::string scopes = "openid profile email";
  std::string username_claim = "preferred_username";
  std::string required_claim;  // NAME=VALUE, or empty to admit every user of the provider.
  std::string subject_claim = "sub";
  std::string client_auth_method = "auto";  // Or client_secret_basic or client_secret_post.
  std::string groups_claim = {};            // Empty if no group follows a claim.
};

// Only the subjects identify the user. The others are arbitrary UTF-8 that users can often choose, and may be empty.
struct Claims {
  std::string subject;   // The value of the subject claim: 1 to 255 bytes.
  std::string username;  // The configured claim, or else the email address.
  std::string name;
  std::string email;
  std::vector<std::string> earlier_subjects;  // One for each of the earlier claims, and empty if that claim is missing.
  std::optional<std::vector<std::string>> groups = {};  // The values of the groups claim, if they are known.
};

// A configuration with neither an issuer nor a client ID is valid, and means that single sign-on is off.
[[nodiscard]] absl::Status check_oidc_config(const OidcConfig& config);

class OidcProvider;

class OidcClient {
 public:
  // A key that the provider has removed is trusted for at most `cache_ttl`. `sender` must outlive the client.
  OidcClient(OidcConfig config, HttpSender& sender, std::chrono::seconds cache_ttl = std::chrono::minutes(1));

  // Fetches and validates the discovery document, unless it is cached.
  void discover(std::function<void(const absl::Status&)> done);

  // Yields the URL at which the user logs in.
  void login_url(std::string redirect_uri, std::string state, std::string code_challenge,
                 std::function<void(absl::StatusOr<std::string>)> done);

  // Exchanges an authorization code for the user's verified identity. `redirect_uri` is the one given to login_url().
  // `earlier_claims` have been the subject claim before.
  void redeem(std::string redirect_uri, std::string code, std::string code_verifier,
              std::vector<std::string> earlier_claims, std::function<void(absl::StatusOr<Claims>)> done);

 private:
  std::shared_ptr<OidcProvider> provider_;
};

}  // namespace chasqui::outbound
