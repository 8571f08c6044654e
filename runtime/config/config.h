// chasquid.toml: every key, its default and what it means; and what the command line may override.
//
// One row for each key (config_keys.cc): parsing, --print-default-config and the documentation come from it. An unknown
// key is an error with its line and the nearest key there is, since a limit that is silently ignored is no limit.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/base/bounds.h"
#include "runtime/config/push_app_config.h"

namespace chasqui {

// The number of shards of a new server or cluster that does not set node.shards.
inline constexpr std::uint32_t default_shards = 64;

// A process of the cluster and where it listens for the others.
struct PeerEntry {
  std::uint64_t node = 0;
  std::string address;
  std::string zone = {};    // empty: the cluster has none
  std::string region = {};  // likewise
  friend bool operator==(const PeerEntry&, const PeerEntry&) = default;
};

struct Config {
  std::string listen = "127.0.0.1:8080";
  std::string data_dir = "chasqui-data";
  // These two are not keys.
  std::string file;           // the absolute path of --config, or empty
  bool is_rehearsal = false;  // the server sends no webhooks or pushes, and ignores backup.destination
  bool insecure = false;
  bool allow_root = false;

  std::string tls_certificate;  // PEM file; empty: plain text
  std::string tls_key;

  std::vector<std::string> http_origins;
  std::vector<std::string> http_public;
  bool http_web = true;
  std::vector<std::string> trusted_proxies;
  bool proxy_protocol = false;

  std::uint64_t node_id = 1;
  std::uint64_t shards = 0;  // 0: the store's or the cluster's count, or else default_shards
  bool confirms_upgrades = false;

  std::string cluster_id;  // empty: this process stands alone
  std::string listen_peers;
  std::vector<PeerEntry> peers;
  std::uint64_t nodes_per_process = 0;
  std::string peer_certificate;
  std::string peer_key;
  std::string peer_ca;

  std::uint64_t ballast_bytes_max = std::uint64_t{2} << 30;
  std::uint64_t disk_bytes_max = 0;
  std::uint64_t block_cache_bytes = 0;  // 0: derived from the available memory
  bool auto_repair = true;

  std::string object_store;  // empty: files stay here
  std::string object_store_keys;
  std::string object_store_ca;  // empty: the system's list of authorities
  std::string object_store_proxy = "environment";
  std::string object_store_region = "us-east-1";
  std::string object_store_prefix;
  std::uint64_t keep_local_h = 24;
  std::uint64_t keep_objects_h = 24;
  bool direct_transfers = false;
  std::string direct_url;  // empty: object_store
  bool direct_url_rewrites_host = false;

  std::string backup_destination;  // empty: no continuous backup
  std::string backup_key_file;
  std::string backup_s3_keys;
  std::string backup_s3_ca;
  std::string backup_s3_proxy = "environment";
  std::string backup_s3_region = "us-east-1";
  std::uint64_t backup_snapshot_interval_h = 24;
  std::uint64_t backup_archive_interval_s = 15;
  std::uint64_t backup_keep_days = 7;
  std::uint64_t backup_bytes_per_s = 16 << 20;

  std::string registration = "open";
  bool password_login = true;
  bool confine_applications = false;
  bool directory = false;
  std::string trust = "public";
  std::uint64_t access_log_days = 90;
  std::uint64_t max_login_age_s = 0;
  std::string require_totp = "nobody";

  std::string oidc_issuer;  // empty: no single sign-on
  std::string oidc_client_id;
  std::string oidc_client_secret_file;
  std::string oidc_client_auth_method = "auto";
  std::string oidc_name = "SSO";
  std::string oidc_scopes = "openid profile email";
  std::string oidc_subject_claim = "sub";
  std::string oidc_username_claim = "preferred_username";
  std::string oidc_required_claim;
  std::string oidc_groups_claim;
  std::vector<std::string> oidc_return_urls;
  bool oidc_create_accounts = true;

  bool push_enabled = true;
  std::string push_contact;  // empty: the first of http_public
  std::vector<PushAppConfig> push_apps;

  bool link_previews_enabled = false;
  std::vector<std::string> link_previews_allow;
  // Some sites serve Open Graph tags only to a "bot", and others send a challenge to every "Mozilla".
  std::string link_previews_user_agent = "ChasquiBot";

  std::vector<std::string> calls_turn_urls;
  std::string calls_turn_secret_file;
  std::string calls_turn_secret;  // It is not a key: the server reads it from that file when it starts.

  std::vector<std::string> outbound_allow;
  std::string outbound_ca;
  std::string outbound_proxy;

  std::string metrics_listen;  // empty: nowhere

  std::string log_format = "auto";  // auto, text, json
  std::string log_level = "info";   // debug, info, warn, error

  std::string limits_profile = "default";  // default, bench
  Limits limits;
};

// `profile`: overrides the file's, if given. `name`: of the file, for messages. InvalidArgument: line, what and why.
[[nodiscard]] absl::StatusOr<Config> parse_config(std::string_view toml, std::string_view name,
                                                  std::optional<std::string> profile = std::nullopt,
                                                  Config defaults = {});

// What no single key can say: values that do not go together. Looks at no file and no system.
[[nodiscard]] absl::Status check_config(const Config& config);

// A commented chasquid.toml that says what is so without it.
[[nodiscard]] std::string default_config_text();

}  // namespace chasqui
