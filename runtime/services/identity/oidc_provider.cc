#include "runtime/services/identity/oidc_provider.h"

#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/strip.h"
#include "core/base/percent_encoding.h"
#include "runtime/formats/encoding.h"
#include "runtime/outbound/url.h"

namespace chasqui::outbound {
namespace {

constexpr std::size_t kDocumentBytesMax = 256 * 1024;

absl::Status provider_error(const char* endpoint, const std::string& problem) {
  return absl::UnavailableError(absl::StrCat("the identity provider's ", endpoint, " ", problem));
}

absl::StatusOr<json::value> read_document(const char* endpoint, const absl::StatusOr<Response>& response) {
  if (!response.ok()) return provider_error(endpoint, absl::StrCat("is unreachable: ", response.status().message()));
  if (response->status != 200) {
    return provider_error(
        endpoint, absl::StrCat("returned HTTP ", response->status, ": check oidc.issuer and the provider's log"));
  }
  auto document = parse_object(response->body);
  if (!document || response->is_truncated) {
    return provider_error(endpoint,
                          absl::StrCat("did not return a JSON object of at most ", kDocumentBytesMax, " bytes"));
  }
  return std::move(*document);
}

absl::StatusOr<json::value> read_tokens(const absl::StatusOr<Response>& response) {
  constexpr const char* endpoint = "token endpoint";
  if (response.ok() && response->status / 100 == 4) {
    const std::string error = string_member(parse_object(response->body).value_or(nullptr), "error");
    if (error == "invalid_grant") {
      return absl::UnauthenticatedError("the authorization code is invalid, expired or already used: log in again");
    }
    if (error == "invalid_client" || error == "unauthorized_client" || response->status == 401) {
      return provider_error(
          endpoint, "rejected this server: check oidc.client_id, oidc.client_secret_file and oidc.client_auth_method");
    }
  }
  auto tokens = read_document(endpoint, response);
  if (tokens.ok() && string_member(*tokens, "id_token").empty()) {
    return provider_error(endpoint, "returned no ID token: allow the scope openid for this client");
  }
  return tokens;
}

// Adds the provider's own explanation (RFC 6749, section 5.2) to a failure. Some providers quote the request in it, so
// `secrets` are removed.
absl::StatusOr<json::value> explained(absl::StatusOr<json::value> result, const absl::StatusOr<Response>& response,
                                      const std::vector<std::string>& secrets) {
  constexpr std::size_t secret_bytes_min = 8;  // A shorter one would match ordinary words.
  if (result.ok() || !response.ok()) return result;
  const json::value body = parse_object(response->body).value_or(nullptr);
  std::string error = string_member(body, "error");
  std::string description = string_member(body, "error_description");
  for (const std::string& secret : secrets) {
    if (secret.size() < secret_bytes_min) continue;
    for (std::string* field : {&error, &description}) absl::StrReplaceAll({{secret, "[secret]"}}, field);
  }
  return with_log_detail(result.status(), describe_oauth_error(error, description));
}

absl::Status check_discovery(const json::value& discovery, const std::string& issuer) {
  if (const std::string actual = string_member(discovery, "issuer"); actual != issuer) {
    return provider_error("issuer", absl::StrCat("is ", quote_value(actual), ": oidc.issuer must match it exactly"));
  }
  // Clients open the authorization endpoint, so it must not be a "javascript:" or "file:" URL.
  for (const char* endpoint : {"authorization_endpoint", "token_endpoint", "jwks_uri"}) {
    const auto url = parse_url(string_member(discovery, endpoint));
    if (!url.ok() || (!url->is_https && !issuer.starts_with("http://"))) {
      return provider_error(endpoint, "is missing or is not an HTTPS URL: check the provider's public address");
    }
  }
  return absl::OkStatus();
}

}  // namespace

void OidcProvider::discover(Callback done) {
  if (auto cached = load(discovery_)) return done(std::move(*cached));
  const std::string url = absl::StrCat(absl::StripSuffix(config_.issuer, "/"), "/.well-known/openid-configuration");
  fetch(request_for(url), "discovery endpoint",
        [self = shared_from_this(), done = std::move(done)](absl::StatusOr<Document> discovery) {
          const absl::Status status =
              discovery.ok() ? check_discovery(*discovery, self->config_.issuer) : discovery.status();
          if (!status.ok()) return done(status);
          self->store(self->discovery_, *discovery);
          done(std::move(discovery));
        });
}

void OidcProvider::fetch_tokens(const Document& discovery, std::string form, const std::string& code, Callback done) {
  Request request = request_for(string_member(discovery, "token_endpoint"));
  const std::string id = percent_encode(config_.client_id);
  const std::string secret = percent_encode(config_.client_secret);
  const json::value& methods = member(discovery, "token_endpoint_auth_methods_supported");
  const bool offers_only_post =
      has_string(methods, "client_secret_post") && !has_string(methods, "client_secret_basic");
  const std::string& method = config_.client_auth_method;
  const std::string basic = absl::Base64Escape(absl::StrCat(id, ":", secret));
  if (secret.empty()) {
    absl::StrAppend(&form, "&client_id=", id);
  } else if (method == "client_secret_post" || (method == "auto" && offers_only_post)) {
    absl::StrAppend(&form, "&client_id=", id, "&client_secret=", secret);
  } else {
    request.headers.emplace_back("Authorization", absl::StrCat("Basic ", basic));
  }
  request.headers.emplace_back("Content-Type", "application/x-www-form-urlencoded");
  request.body = std::move(form);
  std::vector<std::string> secrets{config_.client_secret, secret, basic, code, percent_encode(code)};
  sender_.send(std::move(request), [secrets = std::move(secrets), done = std::move(done)](const auto& response) {
    done(explained(read_tokens(response), response, secrets));
  });
}

void OidcProvider::fetch_userinfo(const Document& discovery, const std::string& access_token, Callback done) {
  Request request = request_for(string_member(discovery, "userinfo_endpoint"));
  request.headers.emplace_back("Authorization", absl::StrCat("Bearer ", access_token));
  fetch(std::move(request), "userinfo endpoint", std::move(done), access_token);
}

void OidcProvider::fetch_keys(const Document& discovery, Callback done) {
  fetch(request_for(string_member(discovery, "jwks_uri")), "JWKS endpoint",
        [self = shared_from_this(), done = std::move(done)](absl::StatusOr<Document> keys) {
          if (keys.ok()) self->store(self->keys_, *keys);
          done(std::move(keys));
        });
}

Request OidcProvider::request_for(std::string url) const {
  const auto issuer = parse_url(config_.issuer);
  const auto target = parse_url(url);
  Request request;
  request.url = std::move(url);
  request.headers = {{"Accept", "application/json, application/jwk-set+json"}};
  request.response_bytes_max = kDocumentBytesMax;
  request.lane = Lane::Interactive;
  request.is_trusted = issuer.ok() && target.ok() && issuer->origin == target->origin;
  return request;
}

void OidcProvider::fetch(Request request, const char* endpoint, Callback done, const std::string& secret) {
  sender_.send(std::move(request), [endpoint, secret, done = std::move(done)](const auto& response) {
    done(explained(read_document(endpoint, response), response, {secret}));
  });
}

std::optional<json::value> OidcProvider::load(const CacheEntry& entry) {
  const std::lock_guard lock(mutex_);
  if (std::chrono::steady_clock::now() >= entry.expiry) return std::nullopt;
  return entry.document;
}

void OidcProvider::store(CacheEntry& entry, const Document& document) {
  const std::lock_guard lock(mutex_);
  entry.document = document;
  entry.expiry = std::chrono::steady_clock::now() + cache_ttl_;
}

}  // namespace chasqui::outbound
