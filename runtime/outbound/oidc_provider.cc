#include "runtime/outbound/oidc_provider.h"

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "core/base/percent_encoding.h"
#include "runtime/outbound/encoding.h"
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
      return provider_error(endpoint, "rejected this server: check oidc.client_id and oidc.client_secret_file");
    }
  }
  auto tokens = read_document(endpoint, response);
  if (tokens.ok() && string_member(*tokens, "id_token").empty()) {
    return provider_error(endpoint, "returned no ID token: allow the scope openid for this client");
  }
  return tokens;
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

void OidcProvider::fetch_tokens(const Document& discovery, std::string form, Callback done) {
  Request request = request_for(string_member(discovery, "token_endpoint"));
  const std::string id = percent_encode(config_.client_id);
  const std::string secret = percent_encode(config_.client_secret);
  const json::value& methods = member(discovery, "token_endpoint_auth_methods_supported");
  if (secret.empty()) {
    absl::StrAppend(&form, "&client_id=", id);
  } else if (has_string(methods, "client_secret_post") && !has_string(methods, "client_secret_basic")) {
    absl::StrAppend(&form, "&client_id=", id, "&client_secret=", secret);
  } else {
    request.headers.emplace_back("Authorization",
                                 absl::StrCat("Basic ", absl::Base64Escape(absl::StrCat(id, ":", secret))));
  }
  request.headers.emplace_back("Content-Type", "application/x-www-form-urlencoded");
  request.body = std::move(form);
  sender_.send(std::move(request), [done = std::move(done)](const auto& response) { done(read_tokens(response)); });
}

void OidcProvider::fetch_userinfo(const Document& discovery, const std::string& access_token, Callback done) {
  Request request = request_for(string_member(discovery, "userinfo_endpoint"));
  request.headers.emplace_back("Authorization", absl::StrCat("Bearer ", access_token));
  fetch(std::move(request), "userinfo endpoint", std::move(done));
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

void OidcProvider::fetch(Request request, const char* endpoint, Callback done) {
  sender_.send(std::move(request),
               [endpoint, done = std::move(done)](const auto& response) { done(read_document(endpoint, response)); });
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
