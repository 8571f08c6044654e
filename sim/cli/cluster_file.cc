#include "sim/cli/cluster_file.h"

#include <toml++/toml.h>

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <functional>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "runtime/config/config_text.h"

namespace chasqui::sim {
namespace {

constexpr std::size_t servers_max = 50;
constexpr std::uint64_t whole_max = 10'000;  // people, or shards
constexpr double ms_max = 1'000;
constexpr double messages_per_s_max = 1'000;

std::string string_of(std::string_view text) {
  return {text.data(), text.size()};
}

absl::Status take_whole(const toml::node& node, std::uint64_t least, std::uint32_t& into) {
  const auto value = node.value_exact<std::int64_t>();
  if (!value || *value < static_cast<std::int64_t>(least) || *value > static_cast<std::int64_t>(whole_max)) {
    return absl::InvalidArgumentError(absl::StrCat("must be a whole number from ", least, " to ", whole_max));
  }
  into = static_cast<std::uint32_t>(*value);
  return absl::OkStatus();
}

absl::Status take_thousandths(const toml::node& node, double least, double most, std::uint64_t& into) {
  const auto value = node.is_number() ? node.value<double>() : std::nullopt;
  if (!value || !(*value >= least && *value <= most)) {
    return absl::InvalidArgumentError(absl::StrCat("must be a number from ", least, " to ", most));
  }
  into = static_cast<std::uint64_t>(std::llround(*value * 1'000));
  return absl::OkStatus();
}

// A server is a name, or {name = "lima-1", zone = "lima"}.
absl::Status take_servers(const toml::node& node, OwnCluster& cluster) {
  constexpr char form[] =
      R"(must be a list such as [{name = "lima-1", zone = "lima"}, {name = "cusco-1", zone = "cusco"}])";
  const toml::array* array = node.as_array();
  if (array == nullptr || array->empty()) return absl::InvalidArgumentError(form);
  for (const toml::node& element : *array) {
    OwnCluster::Server server;
    if (const auto name = element.value_exact<std::string>()) server.name = *name;
    if (const toml::table* table = element.as_table()) {
      for (const auto& [key, value] : *table) {
        const auto word = value.value_exact<std::string>();
        if (!word || (key.str() != "name" && key.str() != "zone")) return absl::InvalidArgumentError(form);
        (key.str() == "name" ? server.name : server.zone) = *word;
      }
    }
    if (server.name.empty()) return absl::InvalidArgumentError(form);
    if (std::ranges::find(cluster.servers, server.name, &OwnCluster::Server::name) != cluster.servers.end()) {
      return absl::InvalidArgumentError(
          absl::StrCat("has two servers with the name ", server.name, ": give each server a unique name"));
    }
    cluster.servers.push_back(std::move(server));
  }
  if (cluster.servers.size() == 2 || cluster.servers.size() > servers_max) {
    return absl::InvalidArgumentError(
        absl::StrCat("has ", cluster.servers.size(), " entries: list one server, or 3 to ", servers_max));
  }
  return absl::OkStatus();
}

using Take = std::function<absl::Status(const toml::node&, OwnCluster&)>;

const std::vector<std::pair<std::string_view, Take>>& keys() {
  static const std::vector<std::pair<std::string_view, Take>> all = {
      {"servers", take_servers},
      {"shards", [](const toml::node& node, OwnCluster& cluster) { return take_whole(node, 1, cluster.shards); }},
      {"people", [](const toml::node& node, OwnCluster& cluster) { return take_whole(node, 2, cluster.people); }},
      {"delay_ms",
       [](const toml::node& node, OwnCluster& cluster) { return take_thousandths(node, 0, ms_max, cluster.delay_us); }},
      {"zone_delay_ms", [](const toml::node& node,
                           OwnCluster& cluster) { return take_thousandths(node, 0, ms_max, cluster.zone_delay_us); }},
      {"sync_ms",
       [](const toml::node& node, OwnCluster& cluster) { return take_thousandths(node, 0, ms_max, cluster.sync_us); }},
      {"messages_per_s",
       [](const toml::node& node, OwnCluster& cluster) {
         return take_thousandths(node, 0.1, messages_per_s_max, cluster.messages_per_1000_s);
       }},
  };
  return all;
}

}  // namespace

absl::StatusOr<OwnCluster> read_cluster_file(const std::string& path) {
  const absl::StatusOr<std::string> bytes = read_config_file(path);
  if (!bytes.ok()) return bytes.status();
  const absl::StatusOr<std::string> text = clean_config_text(*bytes, path);
  if (!text.ok()) return text.status();
  toml::table table;
  try {
    table = toml::parse(*text, path);
  } catch (const toml::parse_error& error) {
    return absl::InvalidArgumentError(
        absl::StrCat(path, ":", error.source().begin.line, ": ", string_of(error.description())));
  }
  OwnCluster cluster;
  for (const auto& [name, node] : table) {
    const std::string where = absl::StrCat(path, ":", node.source().begin.line, ": ", string_of(name.str()), " ");
    const auto key = std::ranges::find(keys(), name.str(), &std::pair<std::string_view, Take>::first);
    if (key == keys().end()) {
      std::string known;
      for (const auto& [word, take] : keys()) absl::StrAppend(&known, known.empty() ? "" : ", ", string_of(word));
      return absl::InvalidArgumentError(absl::StrCat(where, "is not a known key. Use one of: ", known));
    }
    if (const absl::Status status = key->second(node, cluster); !status.ok()) {
      return absl::InvalidArgumentError(absl::StrCat(where, status.message()));
    }
  }
  if (cluster.servers.empty()) {
    return absl::InvalidArgumentError(
        absl::StrCat(path, R"(: servers is missing: add a line such as servers = ["a", "b", "c"])"));
  }
  return cluster;
}

}  // namespace chasqui::sim
