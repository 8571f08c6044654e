// `chasqui server` prints or replaces the URLs that a home directory remembers, without a new login.
#include <algorithm>
#include <cstdio>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "cli/commands/api_client.h"
#include "cli/commands/commands.h"
#include "cli/format/outcome.h"
#include "cli/home/credentials.h"
#include "cli/ipc/session.h"

namespace chasqui::cli {
namespace {

// A node may be down or not installed yet, so one URL that accepts the login is enough.
absl::Status check_urls(Options options, const std::vector<std::string>& urls) {
  absl::Status failure;
  bool is_accepted = false;
  for (const std::string& url : urls) {
    options.server = url;
    const absl::StatusOr<ApiClient> api = ApiClient::logged_in(options);
    const absl::Status status = api.ok() ? api->call("GET", "/v1/me").status() : api.status();
    is_accepted = is_accepted || status.ok();
    if (status.ok()) continue;
    failure = {status.code(), absl::StrCat("the URLs are unchanged, because ", url, " failed: ", status.message())};
    // A server that rejects the login belongs to another cluster.
    if (absl::IsUnauthenticated(status)) return failure;
    print_notice(absl::StrCat("chasqui: warning: could not check ", url, ": ", status.message()));
  }
  return is_accepted ? absl::OkStatus() : failure;
}

absl::Status replace_urls(Options options, const Home& home, Login& login) {
  const absl::StatusOr<net::ServerList> servers = net::parse_servers(options.link);
  if (!servers.ok()) return usage_error(std::string(servers.status().message()));
  const std::vector<std::string> urls = absl::StrSplit(servers->text(), ',');
  const std::vector<std::string> old_urls = absl::StrSplit(login.server, ',');
  const std::string new_ca_file = options.ca_file;
  const bool keeps_ca = new_ca_file.empty() && std::ranges::find_first_of(urls, old_urls) != urls.end();
  if (keeps_ca) options.ca_file = authority_of(home, login);
  if (absl::Status status = check_urls(options, urls); !status.ok()) return status;
  login.server = servers->text();
  if (!keeps_ca) login.ca_file.clear();
  if (absl::Status status = keep_authority(home, new_ca_file, login); !status.ok()) return status;
  return write_login(home, login);
}

}  // namespace

int run_server(const Options& options) {
  const bool is_change = !options.link.empty();
  const absl::StatusOr<Home> home = is_change ? open_locked_home(options) : Home::open(options.home);
  absl::StatusOr<Login> login = home.ok() ? read_login(*home) : home.status();
  const absl::Status status = login.ok() && is_change ? replace_urls(options, *home, *login) : login.status();
  if (status.ok() && options.json) {
    print_json_line({{"server", login->server}});
  } else if (status.ok()) {
    std::puts(login->server.c_str());
  }
  return finish_command(status);
}

}  // namespace chasqui::cli
