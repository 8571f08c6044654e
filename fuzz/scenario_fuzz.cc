// A scenario file: it is either refused with its name, or compiles to a valid plan and survives being printed.
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "core/base/check.h"
#include "sim/cli/scenario_file.h"
#include "sim/plan/plan_text.h"
#include "sim/scenario/compile.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace chasqui::sim;
  const std::string_view input(reinterpret_cast<const char*>(data), size);
  // The part after the first form feed is the server's configuration.
  const std::size_t split = input.find('\f');
  const ReadConfig read_config = [&](const std::string&) {
    return std::string(split == std::string_view::npos ? "" : input.substr(split + 1));
  };
  const auto parsed = parse_scenario(input.substr(0, split), "fuzz.toml", read_config);
  if (!parsed.ok()) {
    CHASQUI_ASSERT(!parsed.status().message().empty(), "a refusal gives its reason");
    return 0;
  }
  const auto messages = static_cast<std::uint64_t>(parsed->end() / second) * parsed->messages_per_1000_s / 1'000;
  if (messages > 2'000 || parsed->servers.size() > 50 || parsed->people > 200) return 0;  // It would only be slow.
  const std::string plan = print_plan(scenario::compile(*parsed, 1).plan);
  CHASQUI_ASSERT(parse_plan(plan).ok(), "a scenario compiles to a valid plan");
  const auto again = parse_scenario(print_scenario(*parsed), "printed.toml", read_config);
  CHASQUI_ASSERT(again.ok() && print_plan(scenario::compile(*again, 1).plan) == plan,
                 "a printed scenario means the same");
  return 0;
}
