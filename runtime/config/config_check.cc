// Values of chasquid.toml that do not go together: what check_config() says.
#include "absl/strings/str_cat.h"
#include "core/base/text.h"
#include "net/address.h"
#include "net/http/trusted_proxies.h"
#include "runtime/config/cluster_config.h"
#include "runtime/config/config.h"
#include "runtime/config/limits_text.h"
#include "runtime/config/object_config.h"

namespace chasqui {

absl::Status check_config(const Config& config) {
  if (const auto endpoint = parse_endpoint(config.listen); !endpoint.ok()) {
    return endpoint.status();
  }
  if (!config.metrics_listen.empty()) {
    if (const auto endpoint = parse_endpoint(config.metrics_listen); !endpoint.ok()) {
      return absl::InvalidArgumentError(absl::StrCat("metrics.listen: ", text(std_view(endpoint.status().message()))));
    }
  }
  if (config.tls_certificate.empty() != config.tls_key.empty()) {
    return absl::InvalidArgumentError("tls.certificate and tls.key must be set together: set both or neither");
  }
  for (const std::string& address : config.http_public) {
    const std::size_t host = address.find("://") + 3;
    const bool is_origin = (address.starts_with("https://") || address.starts_with("http://")) &&
                           address.size() > host && address.find_first_of("/?#@; ,'\"", host) == std::string::npos;
    if (!is_origin) {
      return absl::InvalidArgumentError(absl::StrCat(
          "http.public: \"", address, "\" is not a valid server URL: use the form https://chat.example.org"));
    }
  }
  if (const auto proxies = TrustedProxies::parse(config.trusted_proxies); !proxies.ok()) {
    return absl::InvalidArgumentError(absl::StrCat("http.trusted_proxies: ", proxies.status().message()));
  }
  if (config.proxy_protocol && config.trusted_proxies.empty()) {
    return absl::InvalidArgumentError(
        "http.proxy_protocol is set, but http.trusted_proxies is empty: list your proxies there");
  }

  if (config.data_dir.empty()) {
    return absl::InvalidArgumentError("data_dir is empty: set it to a directory path");
  }
  if (absl::Status status = check_limits(config.limits); !status.ok()) return status;
  if (absl::Status status = check_object_store(config); !status.ok()) {
    return status;
  }
  return check_cluster(config);
}

}  // namespace chasqui
