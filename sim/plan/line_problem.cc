#include "sim/plan/line_problem.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "core/base/nearest_word.h"
#include "sim/plan/plan.h"

namespace chasqui::sim {
namespace {

std::string unless_known(const char* kind, const std::string& typed, const std::vector<std::string>& known) {
  if (std::ranges::count(known, typed) > 0) return "";
  return absl::StrCat("there is no ", kind, " `", typed, "`, and the nearest is `", nearest_word(typed, known), "`");
}

std::string unknown_name(const std::vector<std::string>& words) {
#define CHASQUI_SIM_SECOND(name, word, meaning) word,
#define CHASQUI_SIM_FIRST(name, value, other) #name,
  if (words[0] == "item" && words.size() > 2)
    return unless_known("item type", words[2], {CHASQUI_SIM_ITEMS(CHASQUI_SIM_SECOND)});
  if (words[0] == "knob" && words.size() > 1)
    return unless_known("knob", words[1], {CHASQUI_SIM_KNOBS(CHASQUI_SIM_FIRST)});
  if (words[0] == "limit" && words.size() > 1)
    return unless_known("limit", words[1], {CHASQUI_LIMITS(CHASQUI_SIM_FIRST)});
#undef CHASQUI_SIM_FIRST
#undef CHASQUI_SIM_SECOND
  if (words[0] == "class" && words.size() > 1)
    return unless_known("class", words[1], {"calm", "single", "swarm", "hostile", "beyond"});
  return unless_known("key", words[0],
                      {"chasqui-sim", "seed", "class", "seconds", "nodes", "shards", "owners", "contacts", "zones",
                       "regions", "region_delays_ms", "knob", "limit", "item"});
}

}  // namespace

const char* zero_limit(const Limits& limits) {
  if (limits.raft_entry_bytes_max == 0) return "raft_entry_bytes_max";
  if (limits.raft_entry_commands_max == 0) return "raft_entry_commands_max";
  if (limits.election_timeout_ms == 0) return "election_timeout_ms";
  if (limits.page_events_max == 0) return "page_events_max";
  if (limits.send_conversation_deliveries_per_s == 0) return "send_conversation_deliveries_per_s";
  return limits.search_events_user_burst == 0 ? "search_events_user_burst" : nullptr;
}

std::string line_problem(const std::vector<std::string>& words) {
  if (std::string unknown = unknown_name(words); !unknown.empty()) return unknown;
  if (words[0] == "chasqui-sim") return "this version reads only `chasqui-sim plan 1`";
  if (words[0] != "item") return "its values must be whole numbers without a unit";
  return "an item is `item TIME TYPE subject=N object=N length=N size=N`, with all fields, and times in nanoseconds "
         "without a unit";
}

}  // namespace chasqui::sim
