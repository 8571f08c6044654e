// The HTTP endpoints of an identity provider, with a cache of its discovery document and keys.
//
// It is thread-safe and must be owned by a shared_ptr. Callbacks and errors are as in oidc.h. Failures are not cached.
#pragma once

#include <boost/json/value.hpp>
#include <chrono>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "runtime/services/identity/oidc.h"

namespace chasqui::outbound {

class OidcProvider : public std::enable_shared_from_this<OidcProvider> {
 public:
  using Document = boost::json::value;
  using Callback = std::function<void(absl::StatusOr<Document>)>;

  OidcProvider(OidcConfig config, HttpSender& sender, std::chrono::seconds cache_ttl)
      : config_(std::move(config)), sender_(sender), cache_ttl_(cache_ttl) {}

  [[nodiscard]] const OidcConfig& config() const { return config_; }

  // Yields the validated discovery document, which the other calls need.
  void discover(Callback done);
  // Posts `form` to the token endpoint, with the client's credentials. `code` is the form's authorization code.
  void fetch_tokens(const Document& discovery, std::string form, const std::string& code, Callback done);
  void fetch_userinfo(const Document& discovery, const std::string& access_token, Callback done);
  // Replaces the cached key set, so that removed keys are no longer trusted.
  void fetch_keys(const Document& discovery, Callback done);
  [[nodiscard]] std::optional<Document> cached_keys() { return load(keys_); }

 private:
  struct CacheEntry {
    Document document;
    std::chrono::steady_clock::time_point expiry;
  };

  [[nodiscard]] Request request_for(std::string url) const;
  void fetch(Request request, const char* endpoint, Callback done, const std::string& secret = {});
  std::optional<Document> load(const CacheEntry& entry);
  void store(CacheEntry& entry, const Document& document);

  const OidcConfig config_;
  HttpSender& sender_;
  const std::chrono::seconds cache_ttl_;
  std::mutex mutex_;  // Protects the cache entries.
  CacheEntry discovery_;
  CacheEntry keys_;
};

}  // namespace chasqui::outbound
