#include "runtime/config/config_keys.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/text.h"
#include "net/peer/peer_hello.h"
#include "runtime/config/cluster_config.h"
#include "runtime/config/push_app_keys.h"

namespace chasqui {

namespace {

std::string toml_string(std::string_view s) {
  return absl::StrCat("\"", text(s), "\"");
}

KeyRow string_row(std::string_view path, std::string_view doc, std::string Config::* member,
                  std::vector<std::string_view> choices = {}) {
  return {path, doc,
          [member, choices = std::move(choices)](Config& config, const toml::node& node) -> absl::Status {
            const auto value = node.value_exact<std::string>();
            if (!value) {
              return absl::InvalidArgumentError("must be a string");
            }
            if (!choices.empty() && std::find(choices.begin(), choices.end(), *value) == choices.end()) {
              std::string list;
              for (const std::string_view choice : choices) {
                absl::StrAppend(&list, list.empty() ? "" : ", ", text(choice));
              }
              return absl::InvalidArgumentError(absl::StrCat("is ", toml_string(*value), ": must be one of ", list));
            }
            config.*member = *value;
            return absl::OkStatus();
          },
          [member](const Config& config) { return toml_string(config.*member); }};
}

KeyRow bool_row(std::string_view path, std::string_view doc, bool Config::* member) {
  return {path, doc,
          [member](Config& config, const toml::node& node) -> absl::Status {
            const auto value = node.value_exact<bool>();
            if (!value) {
              return absl::InvalidArgumentError("must be true or false");
            }
            config.*member = *value;
            return absl::OkStatus();
          },
          [member](const Config& config) { return config.*member ? "true" : "false"; }};
}

KeyRow number_row(std::string_view path, std::string_view doc, std::uint64_t Config::* member, std::uint64_t min,
                  std::uint64_t max) {
  return {path, doc,
          [member, min, max](Config& config, const toml::node& node) -> absl::Status {
            const auto value = read_config_number(node, min, max);
            if (value.ok()) {
              config.*member = *value;
            }
            return value.status();
          },
          [member](const Config& config) { return absl::StrCat(config.*member); }};
}

KeyRow list_row(std::string_view path, std::string_view doc, std::vector<std::string> Config::* member) {
  return {path, doc,
          [member](Config& config, const toml::node& node) -> absl::Status {
            const toml::array* array = node.as_array();
            std::vector<std::string> values;
            if (array != nullptr) {
              for (const toml::node& element : *array) {
                if (const auto value = element.value_exact<std::string>()) {
                  values.push_back(*value);
                }
              }
            }
            if (array == nullptr || values.size() != array->size()) {
              return absl::InvalidArgumentError("must be a list of strings");
            }
            config.*member = std::move(values);
            return absl::OkStatus();
          },
          [member](const Config& config) {
            std::string out = "[";
            for (const std::string& value : config.*member) {
              absl::StrAppend(&out, out.size() > 1 ? ", " : "", toml_string(value));
            }
            return absl::StrCat(out, "]");
          }};
}

KeyRow peers_row(std::string_view path, std::string_view doc) {
  return {path, doc, read_peers, [](const Config& config) { return peers_text(config.peers); }};
}

constexpr std::uint64_t bytes_max = std::uint64_t{1} << 50;
constexpr std::uint64_t hours_max = 100'000;

}  // namespace

KeyRow KeyRow::same_value(std::string_view if_set) const {
  return {path, doc, set, show, Sharing::Value, if_set};
}

KeyRow KeyRow::same_presence(std::string_view if_set) const {
  return {path, doc, set, show, Sharing::Presence, if_set};
}

absl::StatusOr<std::uint64_t> read_config_number(const toml::node& node, std::uint64_t min, std::uint64_t max) {
  const auto value = node.value_exact<std::int64_t>();
  if (!value || *value < 0 || static_cast<std::uint64_t>(*value) < min || static_cast<std::uint64_t>(*value) > max) {
    return absl::InvalidArgumentError(absl::StrCat("must be a whole number from ", min, " to ", max));
  }
  return static_cast<std::uint64_t>(*value);
}

const std::vector<KeyRow>& config_key_rows() {
  static const std::string shards_doc = absl::StrCat(
      "Number of shards in cell 0, which cannot be changed later. 0 uses the number of the existing data directory or "
      "cluster, "
      "or ",
      default_shards, " for a new server or cluster.");
  static const std::vector<KeyRow> all = {
      string_row(
          "listen",
          "IP address and port for clients (HTTP and WebSocket). Port 0 picks a free port, which the server logs.",
          &Config::listen),
      string_row(
          "data_dir",
          "Directory for all persistent data. If it is missing, the server creates it with access for its owner only.",
          &Config::data_dir),
      bool_row("insecure",
               "Allow serving clients without TLS on a non-loopback address. If false, plain text is served only on "
               "loopback.",
               &Config::insecure),
      bool_row("allow_root", "Allow running as root while listening on a non-loopback address.", &Config::allow_root),
      string_row("tls.certificate",
                 "PEM file with the server's TLS certificate, followed by its chain. Set it together with tls.key to "
                 "enable HTTPS. If empty, the server uses plain text.",
                 &Config::tls_certificate),
      string_row("tls.key",
                 "PEM file with the private key for tls.certificate. Its mode must be 0640 or stricter. SIGHUP "
                 "reloads the certificate and the key.",
                 &Config::tls_key),
      list_row("http.origins",
               "Origins of other web pages that may connect from a browser (CORS), such as "
               "\"https://chat.example.org\". Most other clients send no origin. React Native sends the server's "
               "own URL, which belongs in http.public.",
               &Config::http_origins)
          .same_value(),
      list_row("http.public",
               "Public URLs of the cluster, as a browser shows them. The web client fails over to another URL in the "
               "list when its node is unreachable.",
               &Config::http_public)
          .same_value(),
      bool_row("http.web",
               "Serve the web client at /. IP addresses and localhost work without setup. To use a host name, add its "
               "URL to http.public.",
               &Config::http_web),
      list_row("http.trusted_proxies",
               "IP addresses or networks of your reverse proxies and load balancers, such as \"10.0.0.0/24\". Only "
               "these peers may report a client's address, by X-Forwarded-For or the PROXY protocol.",
               &Config::trusted_proxies),
      bool_row("http.proxy_protocol",
               "Require a PROXY protocol header (version 1 or 2) on every connection from http.trusted_proxies. Other "
               "peers connect without one.",
               &Config::proxy_protocol),

      number_row("node.id", "ID of this node. In a cluster, it must be unique and from 1 to 4095.", &Config::node_id, 1,
                 1'000'000),
      number_row("node.shards", shards_doc, &Config::shards, 0, bounds::shards_max),
      bool_row("node.confirm_upgrades",
               "Enable the features of a new version only when you run `chasqui cluster upgrade`. Until then, you can "
               "roll back to the previous version.",
               &Config::confirms_upgrades)
          .same_value(),
      string_row("cluster.id",
                 "Name of the cluster (a-z, 0-9 and -), the same on every node. If empty, the server is standalone "
                 "unless it entered a cluster through `chasqui cluster invite` or `join`.",
                 &Config::cluster_id),
      peers_row("cluster.peers",
                "The node.id and peer address of every node, including this one, such as `[{node = 1, address = "
                "\"10.0.0.1:7400\"}, ...]`. List one node, or three or more. Add `zone = \"NAME\"` to every entry to "
                "place each shard's replicas in different failure zones. Add `region = \"NAME\"` to every entry if the "
                "nodes are in several regions. "
                "Zones and regions cannot be changed later."),
      string_row("cluster.listen_peers",
                 "IP address and port on which to listen for other nodes. If empty, the node listens on its own "
                 "address in cluster.peers.",
                 &Config::listen_peers),
      number_row("cluster.nodes_per_process",
                 "Number of core nodes (one thread and store each) in a new data directory. 0 keeps an existing "
                 "directory's number, and otherwise derives it from the CPU cores. The founders of a static cluster "
                 "must have the same number. To change it on a standalone server, run `chasquid set-threads`.",
                 &Config::nodes_per_process, 0, nodes_per_process_max),
      string_row("cluster.certificate",
                 "PEM file with this node's certificate for TLS between nodes, created by `chasqui cluster "
                 "init-certs`. If empty, the nodes in cluster.peers use plain text, which is allowed only on loopback.",
                 &Config::peer_certificate),
      string_row("cluster.key",
                 "PEM file with the private key for cluster.certificate. Its mode must be 0640 or stricter. SIGHUP "
                 "reloads the certificate, the key and the CA.",
                 &Config::peer_key),
      string_row("cluster.ca", "PEM file with the certificate of the cluster's own certificate authority (CA).",
                 &Config::peer_ca),
      number_row("storage.ballast_bytes_max",
                 "Maximum size of the ballast file, which reserves disk space and is deleted when the disk is nearly "
                 "full. It grows with the store, up to 2 % of the disk. 0 disables it.",
                 &Config::ballast_bytes_max, 0, bytes_max),
      number_row("storage.disk_bytes_max",
                 "Disk size in bytes to plan buffers, reserves and the retained log for. It enforces no quota. 0 is "
                 "the real size.",
                 &Config::disk_bytes_max, 0, bytes_max),
      number_row("storage.block_cache_bytes",
                 "Size in bytes of the RocksDB block cache, which keeps recently read rows in memory. The core nodes "
                 "share it equally, with at least 1 MiB each. 0 uses a quarter of the machine's memory or of the "
                 "cgroup's limit, whichever is smaller.",
                 &Config::block_cache_bytes, 0, bytes_max),
      bool_row("storage.auto_repair",
               "In a cluster of three or more nodes, quarantine a damaged store and rebuild it from the other "
               "replicas. If false, a node that cannot read its store exits with code 74.",
               &Config::auto_repair),
      string_row("media.object_store",
                 "URL of an S3-compatible bucket, as \"https://HOST:PORT/BUCKET\". Files move there by age (see "
                 "media.keep_local_h). Use http:// only on a private network. If empty, files stay on the local disk. "
                 "Once set, the object store is required permanently.",
                 &Config::object_store)
          .same_value(),
      string_row("media.object_store_keys",
                 "Credentials file for the object store, with two lines: the access key ID and the secret access key. "
                 "An optional third line holds a session token. Changes apply without a restart. Make it readable only "
                 "by its owner.",
                 &Config::object_store_keys),
      string_row("media.object_store_ca",
                 "PEM file with the certificate authority (CA) of the object store, if you use a private CA. If empty, "
                 "the system's trusted CAs are used.",
                 &Config::object_store_ca),
      string_row("media.object_store_proxy",
                 "Forward proxy for the object store: \"environment\" follows http_proxy, https_proxy, all_proxy and "
                 "no_proxy, \"none\" connects directly, and a URL such as \"http://proxy.internal:3128\" names a "
                 "proxy. A store on loopback is always reached directly.",
                 &Config::object_store_proxy),
      string_row("media.object_store_region", "S3 region of the bucket, as the object store names it.",
                 &Config::object_store_region)
          .same_value("media.object_store"),
      string_row("media.object_store_prefix",
                 "Prefix for all object names, such as \"chat\". Clusters that have the same name and share a bucket "
                 "need different prefixes.",
                 &Config::object_store_prefix)
          .same_value("media.object_store"),
      number_row("media.keep_local_h",
                 "Hours that a file stays on the local disk before it moves to the object store. Downloading the local "
                 "copy does not extend this time.",
                 &Config::keep_local_h, 0, hours_max)
          .same_value("media.object_store"),
      number_row("media.keep_objects_h",
                 "Hours to keep an object after the last message that references it is deleted. Backups have their own "
                 "copies.",
                 &Config::keep_objects_h, 0, hours_max)
          .same_value("media.object_store"),
      bool_row("media.direct_transfers",
               "Let clients upload files to the object store and download them from there, with signed URLs that last "
               "60 s. Files that were uploaded in this way stay readable if you turn it off.",
               &Config::direct_transfers)
          .same_value("media.object_store"),
      string_row("media.direct_url",
                 "URL at which clients reach the bucket for direct transfers, such as that of a CDN. If empty, they "
                 "use media.object_store.",
                 &Config::direct_url),
      bool_row("media.direct_url_rewrites_host",
               "Set it if the CDN at media.direct_url sends requests to the store with the host and path of "
               "media.object_store. Leave it false if it preserves them.",
               &Config::direct_url_rewrites_host),
      string_row("backup.destination",
                 "Where to keep continuous backups: an existing directory that all nodes share, or the URL of an S3 "
                 "bucket with an optional folder, such as \"https://s3.example.org/backups/chat\". If empty, "
                 "continuous backup is disabled.",
                 &Config::backup_destination)
          .same_presence(),
      string_row("backup.key_file",
                 "File with a random key that encrypts the backups, as made by `openssl rand -hex 32`. Keep a copy "
                 "elsewhere. If empty, backups are not encrypted.",
                 &Config::backup_key_file)
          .same_presence("backup.destination"),
      string_row("backup.s3_keys", "File with the S3 credentials, in the format of `media.object_store_keys`.",
                 &Config::backup_s3_keys),
      string_row("backup.s3_ca",
                 "PEM file of the CA that signed the S3 server's certificate. If empty, the system's CAs are used.",
                 &Config::backup_s3_ca),
      string_row("backup.s3_proxy",
                 "Forward proxy for the S3 server, with the same values as `media.object_store_proxy`.",
                 &Config::backup_s3_proxy),
      string_row("backup.s3_region", "Region of the S3 bucket.", &Config::backup_s3_region),
      number_row("backup.snapshot_interval_h", "Hours between two snapshots of all shards.",
                 &Config::backup_snapshot_interval_h, 1, hours_max)
          .same_value("backup.destination"),
      number_row("backup.archive_interval_s",
                 "Seconds between two uploads of new log entries and files. This time plus the upload's is at risk.",
                 &Config::backup_archive_interval_s, 1, 50)
          .same_value("backup.destination"),
      number_row("backup.keep_days",
                 "Days to which `restore --at` can go back. The newest verified backup is always kept.",
                 &Config::backup_keep_days, 0, 36'500)
          .same_value("backup.destination"),
      number_row("backup.bytes_per_s",
                 "Rate at which each node reads and verifies snapshots. The archive is not limited.",
                 &Config::backup_bytes_per_s, 1'024, std::uint64_t{1} << 40),
      string_row("accounts.registration",
                 "Who can register with a password: \"open\" (anyone), \"invite\" (people with an invitation) or "
                 "\"closed\".",
                 &Config::registration, {"open", "invite", "closed"})
          .same_value(),
      bool_row("accounts.password_login",
               "Accept passwords. If false, people log in by single sign-on. Existing logins stay valid.",
               &Config::password_login)
          .same_value(),
      bool_row("accounts.directory", "Let every user list all users and search them by name.", &Config::directory)
          .same_value(),
      bool_row("accounts.confine_applications",
               "Make every new application confined, so that its guests reach only its bot and the conversations that "
               "they are added to.",
               &Config::confine_applications)
          .same_value(),
      string_row("accounts.trust",
                 "Whether people are strangers to each other: \"public\" (message requests and strict limits) or "
                 "\"organization\" (neither). Administrators and bots are never strangers.",
                 &Config::trust, {"public", "organization"})
          .same_value(),
      number_row("accounts.access_log_days",
                 "Days for which the audit log keeps logins, sign-ups and other access entries. 0 keeps them forever. "
                 "Administrative entries are always kept.",
                 &Config::access_log_days, 0, 36'500)
          .same_value(),
      number_row("accounts.max_login_age_s",
                 "Seconds after which a person's device must log in again, such as 604800 for a week. 0 means never. "
                 "Bot tokens do not expire.",
                 &Config::max_login_age_s, 0, hours_max * 3'600)
          .same_value(),
      string_row("accounts.require_totp",
                 "Who must add two-factor authentication to a password: \"nobody\", \"administrators\" (before they "
                 "administer) or \"everyone\" (before they chat). Single sign-on logins are exempt.",
                 &Config::require_totp, {"nobody", "administrators", "everyone"})
          .same_value(),
      string_row("oidc.issuer",
                 "Issuer URL of the OpenID Connect provider. If empty, single sign-on is disabled. Accounts are bound "
                 "to this exact URL.",
                 &Config::oidc_issuer)
          .same_value(),
      string_row("oidc.client_id",
                 "Client ID at the provider. Register http.public followed by /v1/sso/callback as its redirect URI.",
                 &Config::oidc_client_id)
          .same_value("oidc.issuer"),
      string_row("oidc.client_secret_file", "File that contains the client secret. Leave it empty for a public client.",
                 &Config::oidc_client_secret_file)
          .same_presence("oidc.issuer"),
      string_row(
          "oidc.client_auth_method",
          "How the server sends the client secret: \"client_secret_basic\", \"client_secret_post\", or \"auto\", "
          "which uses the first unless the provider offers only the second.",
          &Config::oidc_client_auth_method, {"auto", "client_secret_basic", "client_secret_post"})
          .same_value("oidc.issuer"),
      string_row("oidc.name", "Name of the provider on the login button.", &Config::oidc_name),
      string_row("oidc.scopes", "Scopes to request, separated by spaces.", &Config::oidc_scopes)
          .same_value("oidc.issuer"),
      string_row("oidc.subject_claim",
                 "Claim that identifies a person. It must be unique and permanent, and users must not be able to edit "
                 "it. After a change, each account is carried over at its next login.",
                 &Config::oidc_subject_claim)
          .same_value("oidc.issuer"),
      string_row("oidc.username_claim", "Claim from which a new account's username is derived.",
                 &Config::oidc_username_claim)
          .same_value("oidc.issuer"),
      string_row("oidc.required_claim",
                 "Admit only people who have this claim, such as \"groups=chat\". If empty, everyone whom the provider "
                 "authenticates is admitted.",
                 &Config::oidc_required_claim)
          .same_value("oidc.issuer"),
      string_row(
          "oidc.groups_claim",
          "Claim that lists a person's groups or roles, such as \"groups\". Administrators can let a group follow "
          "one of its values. If empty, no group follows a claim.",
          &Config::oidc_groups_claim)
          .same_value("oidc.issuer"),
      list_row("oidc.return_urls",
               "URLs of your phone apps, such as \"org.example.chat:/sso\", to which the browser may return after "
               "single sign-on. Whoever receives such a URL can complete a login that they have started.",
               &Config::oidc_return_urls)
          .same_value("oidc.issuer"),
      bool_row("oidc.create_accounts",
               "Create an account at an identity's first login, regardless of accounts.registration.",
               &Config::oidc_create_accounts)
          .same_value("oidc.issuer"),
      bool_row("push.enabled", "Send push notifications to devices that subscribe to them.", &Config::push_enabled)
          .same_value(),
      string_row("push.contact",
                 "Address at which push services can contact you, such as \"mailto:admin@example.org\" or an HTTPS "
                 "URL. If empty, the first URL of http.public is used.",
                 &Config::push_contact),
      KeyRow{"push.apps",
             "Your own phone apps, each as a table [push.apps.NAME] with its APNs or FCM credentials. This is "
             "experimental.",
             read_push_apps, push_apps_text}
          .same_presence(),
      bool_row("link_previews.enabled",
               "Fetch the title, description and image of a link for the user who is about to send it.",
               &Config::link_previews_enabled)
          .same_value(),
      list_row("link_previews.allow",
               "Origins that link previews may reach besides public HTTPS servers on port 443, such as "
               "\"http://wiki.internal:8000\". Every user can then preview their pages. They bypass outbound.proxy.",
               &Config::link_previews_allow)
          .same_value("link_previews.enabled"),
      string_row("link_previews.user_agent",
                 "User-Agent header with which link previews are fetched. Some sites serve a preview only to crawlers "
                 "that they know.",
                 &Config::link_previews_user_agent),
      list_row("calls.turn_urls",
               "URLs of the TURN relay for voice and video calls, such as \"turn:turn.example.org:3478\" or "
               "\"turns:turn.example.org:443?transport=tcp\". At most 8. Without one, calls are off.",
               &Config::calls_turn_urls)
          .same_presence(),
      string_row("calls.turn_secret_file", "File that contains the relay's static-auth-secret, of at least 16 bytes.",
                 &Config::calls_turn_secret_file)
          .same_presence(),
      list_row("outbound.allow",
               "Origins that webhooks, push notifications and single sign-on may reach besides public HTTPS servers on "
               "port 443, such as \"http://bot.internal:9000\". Every user can direct push notifications to them. They "
               "bypass outbound.proxy.",
               &Config::outbound_allow)
          .same_value(),
      string_row("outbound.ca",
                 "PEM file with certificate authorities for webhooks, push services, link previews and the identity "
                 "provider, in addition to the system's.",
                 &Config::outbound_ca),
      string_row("outbound.proxy",
                 "URL of an HTTP proxy for webhooks, push services, link previews and the identity provider. The proxy "
                 "must then block private addresses itself.",
                 &Config::outbound_proxy),
      string_row("metrics.listen",
                 "IP address and port on which to serve Prometheus metrics over HTTP, such as \"127.0.0.1:9464\". If "
                 "empty, the endpoint is disabled.",
                 &Config::metrics_listen),
      string_row("log.format",
                 "Format of the log on stderr: text, json (one object per line), or auto (text on a terminal, "
                 "otherwise json).",
                 &Config::log_format, {"auto", "text", "json"}),
      string_row("log.level", "Lowest severity to log: debug, info, warn or error.", &Config::log_level,
                 {"debug", "info", "warn", "error"}),
  };
  return all;
}

const KeyRow& limits_profile_row() {
  static const KeyRow row =
      string_row("limits.profile",
                 "Base values for all limits: default, or bench, which lifts the rate limits for benchmarks and load "
                 "tests. Individual limits override the profile. See docs/reference/limits.md.",
                 &Config::limits_profile, {"default", "bench"})
          .same_value();
  return row;
}

}  // namespace chasqui
