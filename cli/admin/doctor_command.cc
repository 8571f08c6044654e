// `chasqui doctor URL` checks a deployment as a client sees it. It claims only what it has checked, and names what it
// has skipped. It contacts no Chasqui server but that URL, and uses a login only if it belongs to that URL.
#include <algorithm>
#include <boost/json.hpp>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "cli/admin/doctor_cluster.h"
#include "cli/admin/doctor_report.h"
#include "cli/admin/http_probe.h"
#include "cli/admin/signed_url_probe.h"
#include "cli/admin/turn_probe.h"
#include "cli/commands/api_client.h"
#include "cli/commands/commands.h"
#include "cli/format/json_members.h"
#include "cli/format/outcome.h"
#include "cli/format/printable.h"
#include "cli/home/credentials.h"
#include "cli/ipc/session.h"
#include "net/address.h"
#include "net/clock.h"
#include "net/curl/client.h"
#include "net/curl/proxy.h"
#include "net/http/trusted_proxies.h"
#include "net/origin.h"

namespace chasqui::cli {
namespace {

boost::json::object probe_json(const ProbeResult& result) {
  boost::system::error_code error;
  const boost::json::value value = boost::json::parse(result.body, error);
  return !error && value.is_object() ? value.get_object() : boost::json::object();
}

std::string probe_outcome(const ProbeResult& result) {
  return result.status == 0 ? result.error : absl::StrCat("HTTP ", result.status);
}

bool is_private_address(const std::string& address) {
  const auto networks =
      TrustedProxies::parse({"10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "127.0.0.0/8", "::1", "fc00::/7"});
  return networks->contains(parse_address(address).value_or(Address{}));
}

// Returns the CA file that the other commands would use for `server`. Unlike them, it creates no home directory.
std::string ca_file_for(Options options, const net::Endpoint& server) {
  if (!has_stored_login(options.home)) return options.ca_file;
  const absl::StatusOr<Home> home = Home::open(options.home);
  const absl::StatusOr<Login> login = home.ok() ? read_login(*home) : home.status();
  if (!login.ok()) return options.ca_file;
  options.server = server.url();
  const absl::StatusOr<net::ServerList> servers = choose_server(options, login->server, authority_of(*home, *login));
  return servers.ok() ? servers->current().ca_file : options.ca_file;
}

std::optional<Login> login_at(const Options& options, const net::Endpoint& server) {
  if (!has_stored_login(options.home)) return std::nullopt;
  const absl::StatusOr<Home> home = Home::open(options.home);
  const absl::StatusOr<Login> login = home.ok() ? read_login(*home) : home.status();
  if (!login.ok()) return std::nullopt;
  const std::vector<std::string> urls = absl::StrSplit(login->server, ',');
  const bool belongs = std::ranges::any_of(urls, [&server](const std::string& url) {
    const absl::StatusOr<net::Endpoint> stored = net::parse_endpoint(url);
    return stored.ok() && stored->url() == server.url();
  });
  return belongs ? std::optional(*login) : std::nullopt;
}

bool uses_admin_socket(const Options& options) {
  return options.admin.has_data_directory || !options.out.empty();
}

class Doctor {
 public:
  Doctor(const Options& options, net::Endpoint server, DoctorReport& report)
      : options_(options), server_(std::move(server)), report_(report), login_(login_at(options, server_)) {
    options_.server = server_.url();  // instead of --server, or the first of the login's servers
  }

  void run() {
    const ProbeResult first = probe({"/readyz"});
    verifies_certificate_ = !first.is_certificate_error;  // the other checks are still useful
    const ProbeResult ready = verifies_certificate_ ? first : probe({"/readyz"});
    if (record("connection", connection(ready))) {
      record("certificate", certificate(first));
      record("readiness", readiness(ready));
      const bool upgrades = record("websocket", websocket());
      record("origin", upgrades ? origin() : Diagnosis::skipped("this check needs a WebSocket."));
      diagnose();
      check_relays();
      if (!uses_admin_socket(options_)) check_cluster();
    } else {
      record("remaining", Diagnosis::skipped("all other checks of this URL need a connection."));
    }
    // The values are not shown, because they can contain a password.
    if (const std::vector<std::string> names = curl::proxy_variables_set(); !names.empty()) {
      record("proxy_variables",
             {absl::StrCat("chasqui connects directly, and ignores ", absl::StrJoin(names, ", "), ".")});
    }
  }

 private:
  [[nodiscard]] ProbeResult probe(ProbeRequest request) const {
    request.verifies_certificate = verifies_certificate_;
    return http_probe(server_, request, options_.timeout_s);
  }

  bool record(const char* name, const Diagnosis& diagnosis) { return report_.record(name, diagnosis); }

  // Returns null, and records the check as skipped, if there is no login or if it must not be sent.
  const Login* login_for(const char* check) {
    if (login_ && verifies_certificate_) return &*login_;
    record(check, Diagnosis::skipped(login_ ? "your login is sent only to a server with a valid certificate."
                                            : "log in at this URL with `chasqui login`, and run this command again."));
    return nullptr;
  }

  [[nodiscard]] absl::StatusOr<boost::json::object> call(const char* method, const char* path) const {
    const absl::StatusOr<ApiClient> client = ApiClient::logged_in(options_);
    return client.ok() ? client->call(method, path) : client.status();
  }

  // The status is not public, because its warnings can name people, addresses and weaknesses.
  void check_cluster() {
    const absl::StatusOr<boost::json::object> health =
        login_ ? call("GET", "/v1/admin/health") : absl::PermissionDeniedError("");
    if (const boost::json::object* status = health.ok() ? object_at(*health, "cluster") : nullptr)
      return check_cluster_status(*status, report_);
    const std::string advice =
        absl::IsPermissionDenied(health.status())
            ? "Log in at this URL as an administrator, or pass --data-dir on a node."
            : absl::StrCat("The request failed (", health.status().message(), "). Pass --data-dir on a node.");
    record("cluster", Diagnosis::skipped("other nodes and regions, and the status warnings. " + advice));
  }

  static Diagnosis connection(const ProbeResult& ready) {
    if (probe_json(ready).contains("reasons")) return {"A Chasqui server responds."};
    if (ready.status == 0) {
      return {ready.error,
              "Check the scheme, host name, port and firewall, and that http.proxy_protocol matches the proxy."};
    }
    return {absl::StrCat("/readyz returned ", probe_outcome(ready), " instead of a Chasqui server's status."),
            ready.status >= 500
                ? "The proxy reaches no node. Check its upstream addresses and that the nodes are running."
                : "Use the https:// URL if there is one, and let the proxy pass all paths to the nodes."};
  }

  [[nodiscard]] Diagnosis certificate(const ProbeResult& result) const {
    if (result.is_certificate_error) {
      return {result.error, absl::StrCat("Install a current certificate for ", server_.host,
                                         " with its full chain. For a private CA, pass --ca-file.")};
    }
    if (!server_.secure) {
      if (is_loopback(parse_address(result.local_address).value_or(Address{}))) return {"Loopback needs no TLS."};
      return {"Passwords and messages travel unencrypted.",
              "Enable TLS in the proxy, or set tls.certificate and tls.key."};
    }
    if (result.certificate_expires_s == 0) return {"The certificate is valid."};
    const std::int64_t hours = (result.certificate_expires_s - (now().wall.ms / 1'000)) / 3'600;
    return {absl::StrCat("The certificate is valid for another ", hours < 48 ? hours : hours / 24,
                         hours < 48 ? " h." : " days.")};
  }

  static Diagnosis readiness(const ProbeResult& ready) {
    if (ready.status == 200)
      return {"The responding node is ready, and knows leaders for the shards of its own region."};
    return {"The server is not ready: " + boost::json::serialize(probe_json(ready).at("reasons")),
            "Run chasqui cluster status on a node, and start the nodes that are down."};
  }

  [[nodiscard]] ProbeResult upgrade(std::vector<std::string> headers) const {
    headers.insert(headers.end(),
                   {"Connection: Upgrade", "Upgrade: websocket", "Sec-WebSocket-Version: 13",
                    "Sec-WebSocket-Key: Y2hhc3F1aSBkb2N0b3IgIQ==", "Sec-WebSocket-Protocol: chasqui.v1"});
    return probe({"/v1/connect", std::move(headers)});
  }

  [[nodiscard]] Diagnosis websocket() const {
    const ProbeResult result = upgrade({});
    if (result.status == 101) return {"The WebSocket upgrade succeeds."};
    return {absl::StrCat("The WebSocket upgrade failed: ", probe_outcome(result), "."),
            result.status == 503
                ? "Wait until the server is ready."
                : "Let the proxy use HTTP/1.1 to the nodes and pass the Upgrade and Connection headers."};
  }

  [[nodiscard]] Diagnosis origin() const {
    const std::string page = normalized_origin(server_.url());
    const ProbeResult result = upgrade({"Origin: " + page});
    if (result.status != 101) {
      return {absl::StrCat("A browser at ", page, " cannot connect: ", probe_outcome(result), "."),
              absl::StrCat("Add \"", page, "\" to http.public on every node.")};
    }
    if (probe({"/"}).status == 403)
      return {"The server refuses to serve the web client.",
              "Let the proxy pass the original Host header, including its port."};
    return {absl::StrCat("A browser at ", page, " may connect.")};
  }

  // The checks that need the server's cooperation.
  void diagnose() {
    const std::int64_t before_ms = now().wall.ms;
    const ProbeResult result = probe({"/v1/diagnostics"});
    const std::int64_t after_ms = now().wall.ms;
    if (!probe_json(result).contains("time_ms")) {
      record("diagnostics", {absl::StrCat("/v1/diagnostics failed: ", probe_outcome(result), "."),
                             "Upgrade the server, and let the proxy pass this path."});
      record("remaining", Diagnosis::skipped("the body limit, the forwarded address, the clock and the bucket."));
      return;
    }
    record("body_limit", body_limit());
    record("forwarded_address", forwarded_address(result));
    const auto server_ms = static_cast<std::int64_t>(number_at(probe_json(result), "time_ms"));
    const std::int64_t skew_s = std::max({server_ms - after_ms, before_ms - server_ms, std::int64_t{0}}) / 1'000;
    record("clock", {absl::StrCat("The server's clock differs from this machine's by ", skew_s, " s."),
                     skew_s < 5 ? "" : "Enable time synchronization (NTP) on all nodes and on this machine."});
    const boost::json::object seen = probe_json(result);
    if (!seen.contains("object_store")) {
      record("object_store", Diagnosis::skipped("the node reports no bucket for attachments."));
      return;
    }
    record("object_store", object_store(string_at(seen, "object_store")));
    if (seen.contains("direct_url")) {
      record("direct_transfers", direct_transfers(string_at(seen, "direct_url")));
      if (const Login* login = login_for("signed_url"))
        record("signed_url", probe_signed_url(server_, *login, options_.timeout_s));
    } else if (string_at(seen, "object_store") != "ok") {
      for (const char* check : {"direct_transfers", "signed_url"})
        record(check, Diagnosis::skipped("the node's own test of the bucket must succeed first."));
    }
  }

  static Diagnosis object_store(const std::string& state) {
    if (state == "ok") return {"The node's last test of the attachments' bucket succeeded."};
    if (state == "unknown") return Diagnosis::skipped("the node has just started. Run this command again.");
    return {"The node reports a problem with the attachments' bucket.",
            "Run chasqui cluster status on a node, and follow its warning."};
  }

  // Sends the preflight request of a browser's upload, which needs no credentials and changes nothing.
  [[nodiscard]] Diagnosis direct_transfers(const std::string& bucket) const {
    const std::string page = normalized_origin(server_.url());
    const curl::Result result =
        curl::Client().send({.url = bucket + "/checks/doctor",
                             .proxy = curl::no_proxy(),
                             .trust = curl::TrustFiles{.ca_file = server_.ca_file, .includes_system_directory = true},
                             .timeouts = {.total = seconds(options_.timeout_s)},
                             .method = "OPTIONS",
                             .headers = {"Origin: " + page, "Access-Control-Request-Method: PUT"}});
    if (result.status == 0 || result.status >= 500) {
      return {absl::StrCat("This client cannot reach the bucket ", bucket, ": ",
                           result.status == 0 ? result.reason : absl::StrCat("HTTP ", result.status), "."),
              "Check the object store, and set media.direct_url if clients reach it at another address."};
    }
    const std::string allowed = result.header("access-control-allow-origin");
    if (result.status / 100 == 2 && (allowed == page || allowed == "*"))
      return {absl::StrCat("This client reaches the bucket, whose CORS rule allows uploads from ", page, ".")};
    return {absl::StrCat("The bucket ", bucket, " does not allow uploads from a browser at ", page, "."),
            "Add the CORS rule of docs/operating/object_storage.md to the bucket."};
  }

  [[nodiscard]] Diagnosis body_limit() const {
    const ProbeResult result =
        probe({"/v1/uploads/probe", {"Content-Type: application/offset+octet-stream"}, 16 << 20});
    if (result.status == 204) return {"A request body of 16 MiB reaches the server."};
    const std::string failure = absl::StrCat("A request body of 16 MiB failed: ", probe_outcome(result), ".");
    if (result.status == 503) return {failure, "Wait until the server is ready."};
    return {failure, absl::StrCat("Remove the proxy's body size limit (nginx: client_max_body_size 0).",
                                  result.status == 0 ? " On a slow connection, raise --timeout." : "")};
  }

  [[nodiscard]] Diagnosis forwarded_address(const ProbeResult& result) const {
    const boost::json::object seen = probe_json(result);
    const std::string address = string_at(seen, "client_address");
    if (flag_at(seen, "ignored_forwarded_for")) {
      return {
          absl::StrCat("The server ignores X-Forwarded-For from ", address, ", so all users share its rate limits."),
          absl::StrCat("Add \"", address, "\" to http.trusted_proxies on every node.")};
    }
    const bool is_direct = address == result.local_address &&
                           number_at(seen, "peer_port") == static_cast<std::uint64_t>(result.local_port);
    // A different public address is usually the client's own NAT gateway.
    if (string_at(seen, "address_source") == "socket" && !is_direct &&
        (flag_at(seen, "peer_is_trusted") || is_private_address(address))) {
      return {absl::StrCat("The server sees a proxy or gateway at ", address, " instead of this client."),
              "Let the proxy send X-Forwarded-For or the PROXY protocol, and list it in http.trusted_proxies."};
    }
    const std::string claimed = "203.0.113.99";  // reserved for documentation
    const bool is_believed =
        string_at(probe_json(probe({"/v1/diagnostics", {"X-Forwarded-For: " + claimed}})), "client_address") == claimed;
    if (is_believed && !(flag_at(seen, "client_is_trusted") && is_private_address(address))) {
      return {"The server believes an address that the client made up.",
              "Let the proxy append the client's address to X-Forwarded-For, and list only proxies in "
              "http.trusted_proxies."};
    }
    return {absl::StrCat("The server sees this client as ", address, ".")};
  }

  void check_relays() {
    const ProbeResult settings = probe({"/v1/settings"});
    if (settings.status != 200)
      record("relay", Diagnosis::skipped(absl::StrCat("/v1/settings failed: ", probe_outcome(settings), ".")));
    if (!flag_at(probe_json(settings), "calls") || login_for("relay") == nullptr) return;
    const absl::StatusOr<boost::json::object> relay = call("POST", "/v1/calls/relay");
    const boost::json::value* urls = relay.ok() ? relay->if_contains("urls") : nullptr;
    if (urls == nullptr || !urls->is_array()) {
      record("relay", {absl::StrCat("The server gave no credentials: ", relay.status().message(), "."),
                       "Log in again, and check that all nodes have the same [calls] section."});
      return;
    }
    for (const boost::json::value& url : urls->get_array()) {
      record("relay", allocation(url.is_string() ? url.get_string().c_str() : "",
                                 {string_at(*relay, "username"), string_at(*relay, "credential")}));
    }
  }

  [[nodiscard]] Diagnosis allocation(const std::string& text, const stun::Credentials& credentials) const {
    const absl::StatusOr<net::TurnUrl> url = net::TurnUrl::parse(text);
    const absl::StatusOr<TurnAllocation> relay =
        url.ok() ? probe_turn(*url, credentials, server_.ca_file, seconds(options_.timeout_s)) : url.status();
    if (!relay.ok()) {
      return {absl::StrCat(text, ": ", relay.status().message(), "."),
              absl::IsUnauthenticated(relay.status())
                  ? "Give coturn the secret of calls.turn_secret_file as static-auth-secret, and synchronize its clock."
              : absl::IsUnavailable(relay.status())
                  ? "Start coturn, open this port in the firewall, and check the certificate of a turns: URL."
                  : "Check use-auth-secret, the quotas and the range of relay ports in coturn's configuration."};
    }
    const bool is_reachable = !is_private_address(relay->relayed_address) || is_private_address(relay->server_address);
    return {absl::StrCat(text, " allocates a relay at ", relay->relayed_address, "."),
            is_reachable ? "" : "That address is private. Set external-ip in coturn's configuration."};
  }

  Options options_;
  net::Endpoint server_;
  DoctorReport& report_;
  std::optional<Login> login_;
  bool verifies_certificate_ = true;
};

}  // namespace

int run_doctor(const Options& options) {
  const std::string url(absl::StripAsciiWhitespace(options.who));
  DoctorReport results(options.json);
  if (!url.empty()) {
    absl::StatusOr<net::Endpoint> server =
        net::parse_endpoint(url.find("://") == std::string::npos ? "https://" + url : url);
    if (!server.ok()) {
      report(usage_error(std_view(server.status().message())));
      return exit_usage;
    }
    server->ca_file = ca_file_for(options, *server);
    Doctor(options, *std::move(server), results).run();
  } else if (uses_admin_socket(options)) {
    results.record("connection", Diagnosis::skipped("how clients reach the server. Pass the URL that users open."));
  } else {
    report(usage_error("there is nothing to check: pass a URL, or on a node --data-dir DIR or --bundle FILE"));
    return exit_usage;
  }
  if (uses_admin_socket(options)) check_local_node(options, results);
  return results.finish();
}

}  // namespace chasqui::cli
