#include "sim/scenario/names.h"

#include <functional>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "core/base/text.h"

namespace chasqui::sim::scenario {
namespace {

// Returns the replacement of a word and the number behind it, or an empty string to keep both.
using Replace = std::function<std::string(std::string_view word, std::uint32_t number)>;

std::string replace_numbered(std::string_view rest, const Replace& replace) {
  const auto length_of = [](std::string_view line, const auto& belongs) {
    std::size_t length = 0;
    while (length < line.size() && belongs(static_cast<unsigned char>(line[length]))) ++length;
    return length;
  };
  std::string out;
  while (!rest.empty()) {
    const std::size_t letters = length_of(rest, absl::ascii_isalpha);
    const std::string_view after = rest.substr(letters);
    const std::size_t digits = after.starts_with(' ') ? length_of(after.substr(1), absl::ascii_isdigit) : 0;
    std::uint32_t number = 0;
    const bool is_numbered = letters > 0 && digits > 0 && absl::SimpleAtoi(text(after.substr(1, digits)), &number);
    const std::string name = is_numbered ? replace(rest.substr(0, letters), number) : "";
    const std::size_t taken = name.empty() ? std::max<std::size_t>(letters, 1) : letters + 1 + digits;
    out += name.empty() ? rest.substr(0, taken) : name;
    rest.remove_prefix(taken);
  }
  return out;
}

}  // namespace

Names::Names(const Plan& plan) {
  const std::uint32_t processes = plan.process_of(plan.nodes - 1) + 1;
  for (std::uint32_t process = 0; process < processes; ++process) {
    servers_.push_back({absl::StrCat(processes == plan.nodes ? "node " : "process ", process),
                        plan.zones.empty() ? "" : absl::StrCat(plan.zone_of(process)),
                        plan.regions.empty() ? "" : absl::StrCat(plan.region_of(process)), !plan.is_founder(process)});
  }
}

Names::Names(const Scenario& scenario) : servers_(scenario.servers), threads_(scenario.threads), has_own_names_(true) {}

std::string Names::device(std::uint32_t number) const {
  return absl::StrCat(has_own_names_ ? "person " : "device ", number);
}

std::string Names::rename(std::string_view line) const {
  if (!has_own_names_) return std::string(line);
  return replace_numbered(line, [this](std::string_view word, std::uint32_t number) -> std::string {
    if (word == "device") return device(number);
    const std::uint32_t process = word == "node" ? number / threads_ : number;
    if ((word != "node" && word != "process") || process >= servers_.size()) return "";
    const bool names_thread = word == "node" && threads_ > 1;
    return names_thread ? absl::StrCat(servers_[process].name, "/", number % threads_) : servers_[process].name;
  });
}

std::string Names::rename_from_server(std::string_view line) const {
  return replace_numbered(line, [this](std::string_view word, std::uint32_t number) -> std::string {
    return word == "node" && number >= 1 && number <= servers_.size() ? servers_[number - 1].name : "";
  });
}

}  // namespace chasqui::sim::scenario
