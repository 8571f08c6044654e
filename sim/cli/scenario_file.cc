#include "sim/cli/scenario_file.h"

#include <toml++/toml.h>

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <filesystem>
#include <set>
#include <sstream>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "core/base/nearest_word.h"
#include "core/base/process_numbers.h"
#include "core/base/text.h"
#include "runtime/config/config_text.h"
#include "runtime/config/limits_text.h"
#include "sim/scenario/compile.h"
#include "sim/scenario/measures.h"
#include "sim/scenario/step_parser.h"

namespace chasqui::sim {
namespace {

using scenario::Server;

constexpr std::int64_t simulated_nodes_max = 4'000;
constexpr std::int64_t count_max = 10'000;  // of people or shards
constexpr std::size_t steps_max = 1'000;
constexpr std::size_t regions_max = 16;
constexpr char servers_form[] =
    R"(servers must be a list such as [{name = "lima-1", zone = "lima"}, {zone = "cusco", count = 2}])";

absl::StatusOr<toml::table> parse_toml(std::string_view bytes, const std::string& name) {
  const absl::StatusOr<std::string> clean = clean_config_text(bytes, name);
  if (!clean.ok()) return clean.status();
  try {
    return toml::parse(*clean, name);
  } catch (const toml::parse_error& error) {
    return absl::InvalidArgumentError(
        absl::StrCat(name, ":", error.source().begin.line, ": ", text(error.description()),
                     ". Put texts and durations in straight quotes, and commas between the entries of a list"));
  }
}

// Keeps the first error, and returns harmless values after it.
class ScenarioReader {
 public:
  explicit ScenarioReader(const ReadConfig& read_config) : read_config_(read_config) {}

  absl::StatusOr<scenario::Scenario> read(const toml::table& file, const std::string& name) {
    check_keys(file,
               {"servers", "shards", "people", "delay_ms", "zone_delay_ms", "sync_ms", "messages_per_s",
                "region_delay_ms", "threads", "config", "limits", "title", "duration", "seeds", "steps", "expect"},
               "");
    read_settings(file);
    if (const toml::node* servers = file.get("servers")) read_servers(*servers);
    if (error_.empty() && scenario_.servers.empty())
      error_ = name + R"(: servers is missing: add a line such as servers = ["a", "b", "c"])";
    if (const toml::node* expect = file.get("expect")) read_expectations(*expect);
    if (const toml::node* steps = file.get("steps"); steps != nullptr && error_.empty()) read_steps(*steps);
    if (const toml::node* expect = file.get("expect"); expect != nullptr && scenario_.steps.empty())
      fail(*expect, R"(expect needs steps: add a line such as steps = ["20s crash SERVER for 30s"] above it)");
    if (!error_.empty()) return absl::InvalidArgumentError(error_);
    const absl::Status fits = scenario::check_size(scenario_);
    if (!fits.ok()) return absl::InvalidArgumentError(absl::StrCat(name, ": ", fits.message()));
    return scenario_;
  }

 private:
  void fail(const toml::node& node, const std::string& why) {
    const toml::source_region& source = node.source();
    if (error_.empty()) error_ = absl::StrCat(source.path ? *source.path : "", ":", source.begin.line, ": ", why);
  }

  void check_keys(const toml::table& table, const std::vector<std::string>& known, const std::string& prefix) {
    for (const auto& [key, node] : table) {
      if (std::ranges::count(known, key.str()) > 0) continue;
      const bool is_misplaced =
          !prefix.empty() &&
          (key.str() == "steps" || key.str() == "expect" || key.str() == "people" || key.str() == "duration" ||
           key.str() == "shards" || key.str() == "seeds" || key.str() == "title");
      fail(node, absl::StrCat(prefix, text(key.str()), " is not a known key. ",
                              is_misplaced ? "Move it above the first [table]"
                                           : "Did you mean " + nearest_word(key.str(), known) + "?"));
    }
  }

  std::int64_t whole(const toml::node& node, const std::string& key, std::int64_t least, std::int64_t most) {
    const auto value = node.value_exact<std::int64_t>();
    if (value && *value >= least && *value <= most) return *value;
    fail(node, absl::StrCat(key, " must be a whole number from ", least, " to ", most));
    return least;
  }
  void take_count(const toml::table& table, const char* key, std::int64_t least, std::int64_t most,
                  std::uint32_t& into) {
    if (const toml::node* node = table.get(key)) into = static_cast<std::uint32_t>(whole(*node, key, least, most));
  }
  void take_thousandths(const toml::table& table, const char* key, double least, std::uint64_t& into) {
    const toml::node* node = table.get(key);
    if (node == nullptr) return;
    const auto value = node->is_number() ? node->value<double>() : std::nullopt;
    if (!value || !(*value >= least && *value <= 1'000))
      return fail(*node, absl::StrCat(key, " must be a number from ", least, " to 1000"));
    into = static_cast<std::uint64_t>(std::llround(*value * 1'000));
  }
  std::string string(const toml::node& node, const std::string& key) {
    if (!node.is_string()) fail(node, key + " must be a text in quotes");
    return node.value_or(std::string());
  }
  bool flag(const toml::node& node, const std::string& key) {
    if (!node.is_boolean()) fail(node, key + " must be true or false");
    return node.value_or(false);
  }
  Time duration(const toml::node& node, const std::string& key) {
    if (!node.is_string()) fail(node, key + R"( needs a unit, in quotes: write it as "15s")");
    const absl::StatusOr<Time> value = scenario::parse_duration(node.value_or(std::string()));
    if (!value.ok()) fail(node, absl::StrCat(key, ": ", value.status().message()));
    return value.value_or(0);
  }

  // As in chasquid.toml, it is the name of a profile, or a table.
  void read_limits(const toml::node& limits) {
    const toml::table* table = limits.as_table();
    if (const toml::node* profile = table == nullptr ? &limits : table->get("profile")) {
      const std::string name = string(*profile, "limits.profile");
      if (name != "default" && name != "bench") fail(*profile, R"(limits.profile must be "default" or "bench")");
      scenario_.limits = name == "bench" ? Limits::bench() : Limits();
    }
    if (table == nullptr) return;
    std::vector<std::string> known{"profile"};
    for (const LimitRow& row : limit_rows()) {
      known.emplace_back(row.name);
      if (const toml::node* node = table->get(row.name))
        scenario_.limits.*row.member =
            static_cast<std::uint64_t>(whole(*node, "limits." + known.back(), 1, std::int64_t{1} << 40));
    }
    check_keys(*table, known, "limits.");
    if (const absl::Status status = check_limits(scenario_.limits); !status.ok())
      fail(limits, std::string(status.message()));
  }

  // Takes the limits and the numbers of shards and threads. It reads no other key, and so no secret.
  void read_server_config(const toml::node& key) {
    const std::string path = string(key, "config");
    if (!error_.empty()) return;
    const absl::StatusOr<std::string> bytes = read_config_(path);
    const absl::StatusOr<toml::table> config = bytes.ok() ? parse_toml(*bytes, path) : bytes.status();
    if (!config.ok()) return fail(key, absl::StrCat("config: ", config.status().message()));
    if (const toml::node* limits = config->get("limits")) read_limits(*limits);
    const auto take_unless_automatic = [&](const char* name, std::int64_t most, std::uint32_t& into) {
      const toml::node* node = config->at_path(name).node();
      if (node != nullptr && node->value_or(1) != 0) into = static_cast<std::uint32_t>(whole(*node, name, 1, most));
    };
    take_unless_automatic("node.shards", count_max, scenario_.shards);
    take_unless_automatic("cluster.nodes_per_process", nodes_per_process_max, scenario_.threads);
  }

  void read_settings(const toml::table& file) {
    if (const toml::node* config = file.get("config")) read_server_config(*config);
    if (const toml::node* limits = file.get("limits")) read_limits(*limits);
    if (const toml::node* title = file.get("title")) scenario_.title = string(*title, "title");
    take_count(file, "shards", 1, count_max, scenario_.shards);
    take_count(file, "people", 2, count_max, scenario_.people);
    take_count(file, "threads", 1, nodes_per_process_max, scenario_.threads);
    if (file.contains("seeds")) take_count(file, "seeds", 1, 1'000, scenario_.seeds.emplace());
    take_thousandths(file, "delay_ms", 0, scenario_.delay_us);
    take_thousandths(file, "zone_delay_ms", 0, scenario_.zone_delay_us);
    take_thousandths(file, "region_delay_ms", 1, scenario_.region_delay_us);
    take_thousandths(file, "sync_ms", 0, scenario_.sync_us);
    take_thousandths(file, "messages_per_s", 0.1, scenario_.messages_per_1000_s);
    const toml::node* length = file.get("duration");
    if (length == nullptr) return;
    scenario_.duration = duration(*length, "duration");
    if (*scenario_.duration % second != 0 || *scenario_.duration < 20 * second || *scenario_.duration > 86'400 * second)
      fail(*length, "duration must be whole seconds, from 20s to 24h");
  }

  void read_server(const toml::node& entry) {
    Server server{entry.value_exact<std::string>().value_or("")};
    std::uint32_t count = 0;
    if (const toml::table* table = entry.as_table()) {
      check_keys(*table, {"name", "zone", "region", "count", "spare"}, "servers.");
      for (const auto& [key, field] :
           {std::pair("name", &Server::name), std::pair("zone", &Server::zone), std::pair("region", &Server::region)}) {
        if (const toml::node* value = table->get(key)) server.*field = string(*value, key);
      }
      if (const toml::node* spare = table->get("spare")) server.is_spare = flag(*spare, "spare");
      take_count(*table, "count", 1, simulated_nodes_max, count);
    }
    if (count == 0 && server.name.empty())
      return fail(entry, absl::StrCat(servers_form, ", and each entry needs a name or a count"));
    if (count == 0) return add_server(entry, server);
    const std::string prefix = !server.name.empty()     ? server.name
                               : !server.zone.empty()   ? server.zone
                               : !server.region.empty() ? server.region
                                                        : "server";
    for (std::uint32_t number = 1; number <= count && error_.empty(); ++number) {
      server.name = absl::StrCat(prefix, "-", number);
      add_server(entry, server);
    }
  }

  void add_server(const toml::node& entry, const Server& server) {
    if (!names_.insert(server.name).second)
      fail(entry,
           absl::StrCat("servers has two servers with the name ", server.name, ": give each server a unique name"));
    scenario_.servers.push_back(server);
    if (std::ssize(scenario_.servers) * scenario_.threads > simulated_nodes_max)
      fail(entry, absl::StrCat("servers has more than ", simulated_nodes_max,
                               " threads in all: use fewer servers or threads"));
  }

  void read_servers(const toml::node& node) {
    const toml::array* array = node.as_array();
    if (array == nullptr || array->empty()) return fail(node, servers_form);
    for (const toml::node& entry : *array) {
      if (error_.empty()) read_server(entry);
    }
    if (!error_.empty()) return;
    std::vector<Server>& servers = scenario_.servers;
    const std::vector<std::string> regions = scenario_.groups(&Server::region);
    const auto region_of = [&](const Server& server) {
      return std::ranges::find(regions, server.region) - regions.begin();
    };
    std::ranges::stable_sort(servers, {},
                             [&](const Server& server) { return std::pair(server.is_spare, region_of(server)); });
    const auto members = std::ranges::count(servers, false, &Server::is_spare);
    if (members == 0 || members == 2)
      fail(node,
           absl::StrCat("servers has ", members, members == std::ssize(servers) ? " entries" : " that are not spare",
                        ": list one server, or 3 to ", simulated_nodes_max));
    if (regions.size() > regions_max)
      fail(node, absl::StrCat("servers has ", regions.size(), " regions: use at most ", regions_max));
    if (!std::ranges::is_sorted(servers, {}, region_of))
      fail(node, "servers has a spare server outside the last region: list the servers of its region last");
    for (const std::string& region : regions) {
      if (regions.size() > 1 && (region.empty() || scenario_.servers_in(&Server::region, region).size() < 3))
        fail(node, region.empty() ? "servers has one without a region: give a region to all or to none"
                                  : "servers has fewer than three in the region " + region +
                                        ": each region needs three for its replicas");
    }
  }

  void read_expectations(const toml::node& node) {
    const toml::table* table = node.as_table();
    if (table == nullptr) return fail(node, R"(expect must be a table such as {longest_wait = "15s", lost = 0})");
    std::vector<std::string> known{"permanent_outage"};
    if (const toml::node* outage = table->get("permanent_outage"))
      scenario_.expects_outage = flag(*outage, "expect.permanent_outage");
    if (scenario_.expects_outage) scenario_.bounds.clear();
    for (const scenario::MeasureRow& row : scenario::measure_rows) {
      const std::string key = "expect." + known.emplace_back(row.key);
      if (const toml::node* bound = table->get(row.key))
        scenario_.bounds[row.measure] = row.is_duration ? duration(*bound, key) : whole(*bound, key, 0, 1'000'000);
    }
    check_keys(*table, known, "expect.");
  }

  void read_steps(const toml::node& node) {
    const toml::array* array = node.as_array();
    constexpr char form[] = R"(steps must be a list such as ["20s crash SERVER for 30s"])";
    if (array == nullptr || array->size() > steps_max)
      return fail(node, absl::StrCat(form, ", with at most ", steps_max, " entries"));
    const auto refuse = [this](const toml::node& entry, const absl::Status& status) {
      fail(entry,
           absl::StrCat("step \"", text(utf8_prefix(entry.value_or(std::string()), 200)), "\": ", status.message()));
    };
    for (const toml::node& entry : *array) {
      if (!entry.is_string()) return fail(entry, form);
      absl::StatusOr<scenario::Step> step = scenario::parse_step(entry.value_or(std::string()), scenario_);
      if (!step.ok()) return refuse(entry, step.status());
      scenario_.steps.push_back(*std::move(step));
    }
    for (std::size_t i = 0; i < array->size(); ++i) {
      if (const absl::Status status = scenario::check_step(scenario_.steps[i], scenario_); !status.ok())
        return refuse((*array)[i], status);
    }
  }

  const ReadConfig& read_config_;
  scenario::Scenario scenario_;
  std::set<std::string> names_;
  std::string error_;
};

std::string toml_string(const std::string& value) {
  std::ostringstream out;
  out << toml::toml_formatter(toml::value(value), toml::format_flags::allow_unicode_strings);
  return out.str();
}

std::string server_toml(const Server& server) {
  std::string out = "{name = " + toml_string(server.name);
  if (!server.zone.empty()) absl::StrAppend(&out, ", zone = ", toml_string(server.zone));
  if (!server.region.empty()) absl::StrAppend(&out, ", region = ", toml_string(server.region));
  return absl::StrCat(out, server.is_spare ? ", spare = true}" : "}");
}

}  // namespace

absl::StatusOr<scenario::Scenario> parse_scenario(std::string_view bytes, const std::string& name,
                                                  const ReadConfig& read_config) {
  const absl::StatusOr<toml::table> file = parse_toml(bytes, name);
  if (!file.ok()) return file.status();
  return ScenarioReader(read_config).read(*file, name);
}

absl::StatusOr<scenario::Scenario> read_scenario_file(const std::string& path) {
  const absl::StatusOr<std::string> bytes = read_config_file(path);
  if (!bytes.ok()) return bytes.status();
  return parse_scenario(*bytes, path, [&](const std::string& config) {
    return read_config_file(std::filesystem::path(path).parent_path() / config);
  });
}

bool is_scenario_file(const std::string& path) {
  if (absl::AsciiStrToLower(std::filesystem::path(path).extension().string()) == ".toml") return true;
  if (!std::filesystem::is_regular_file(path)) return false;  // A pipe can be read only once.
  const absl::StatusOr<std::string> bytes = read_config_file(path);
  const absl::StatusOr<toml::table> file = bytes.ok() ? parse_toml(*bytes, path) : bytes.status();
  return file.ok() && !file->empty();
}

std::string print_scenario(const scenario::Scenario& scenario) {
  const scenario::Scenario usual;
  std::string out = scenario.title.empty() ? "" : absl::StrCat("title = ", toml_string(scenario.title), "\n");
  out += "servers = [\n";
  for (const Server& server : scenario.servers) absl::StrAppend(&out, "  ", server_toml(server), ",\n");
  out += "]\n";
  const auto print = [&](const char* key, auto member, double unit) {
    if (scenario.*member != usual.*member)
      absl::StrAppend(&out, key, " = ", absl::StrFormat("%.10g", static_cast<double>(scenario.*member) / unit), "\n");
  };
  using Fields = scenario::Scenario;
  print("threads", &Fields::threads, 1);
  print("shards", &Fields::shards, 1);
  print("delay_ms", &Fields::delay_us, 1'000);
  print("zone_delay_ms", &Fields::zone_delay_us, 1'000);
  print("region_delay_ms", &Fields::region_delay_us, 1'000);
  print("sync_ms", &Fields::sync_us, 1'000);
  print("people", &Fields::people, 1);
  print("messages_per_s", &Fields::messages_per_1000_s, 1'000);
  if (scenario.seeds) absl::StrAppend(&out, "seeds = ", *scenario.seeds, "\n");
  if (scenario.duration) absl::StrAppend(&out, "duration = \"", *scenario.duration / second, "s\"\n");
  for (const LimitRow& row : limit_rows()) {
    if (scenario.limits.*row.member != row.normal)
      absl::StrAppend(&out, "limits.", text(row.name), " = ", scenario.limits.*row.member, "\n");
  }
  if (scenario.steps.empty()) return out;
  out += "steps = [\n";
  for (const scenario::Step& step : scenario.steps) absl::StrAppend(&out, "  ", toml_string(step.text), ",\n");
  out += scenario.expects_outage ? "]\nexpect.permanent_outage = true\n" : "]\n";
  for (const auto& [measure, bound] : scenario.bounds) {
    const scenario::MeasureRow& row = scenario::measure_rows.at(static_cast<std::size_t>(measure));
    absl::StrAppend(
        &out, "expect.", text(row.key), " = ",
        row.is_duration ? absl::StrFormat("\"%.12gs\"", static_cast<double>(bound) / 1e9) : absl::StrCat(bound), "\n");
  }
  return out;
}

}  // namespace chasqui::sim
