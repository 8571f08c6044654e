#include "sim/scenario/scenario.h"

#include <algorithm>

#include "sim/scenario/verbs.h"

namespace chasqui::sim::scenario {
namespace {

constexpr Time calm_afterwards = 30 * second;
constexpr Time lasting_observed = 60 * second;

// Unless it is lasting.
Time own_end(const Step& step) {
  const bool is_staggered = step.verb->operand == Verb::Operand::Servers;
  const Time last_start = step.at + (is_staggered ? step.every * (std::ssize(step.servers) - 1) : 0);
  const Time length = step.length.value_or(step.verb->length == Verb::Length::Brief ? brief_length : 0);
  return last_start + (stops_first(*step.verb) ? stop_takes : 0) + length;
}

}  // namespace

bool Step::is_lasting() const {
  return verb->length == Verb::Length::Lasting && !length;
}

std::vector<std::string> Scenario::groups(std::string Server::* field) const {
  std::vector<std::string> all;
  for (const Server& server : servers) {
    if (std::ranges::find(all, server.*field) == all.end()) all.push_back(server.*field);
  }
  return all;
}

std::vector<std::uint32_t> Scenario::servers_in(std::string Server::* field, const std::string& name) const {
  std::vector<std::uint32_t> found;
  for (std::uint32_t i = 0; i < servers.size(); ++i) {
    if (servers[i].*field == name) found.push_back(i);
  }
  return found;
}

std::uint32_t Scenario::first_person_of(const Step& step) const {
  std::uint32_t first = 0;
  for (const Step* earlier = steps.data(); earlier != &step; ++earlier)
    first += earlier->verb->operand == Verb::Operand::People ? earlier->number : 0;
  return first % people;
}

// The shards elect their leaders first, further regions get their cells, and a server signs up 1,000 people a second.
Time Scenario::load_begins() const {
  const auto elections_s = static_cast<Time>(std::min<std::uint64_t>(limits.election_timeout_ms / 1'000, 1'000) * 4);
  const Time sign_ups_s = people / (1'000 * std::max<Time>(std::ranges::count(servers, false, &Server::is_spare), 1));
  return ((groups(&Server::region).size() > 1 ? 15 : 5) + elections_s + sign_ups_s) * second;
}

Time Scenario::usual_fault_time() const {
  return std::max(20 * second, load_begins() + 5 * second);
}

Time Scenario::end() const {
  if (duration) return *duration;
  Time last = steps.empty() ? usual_fault_time() + calm_afterwards : 0;
  for (const Step& step : steps)
    last = std::max(last, own_end(step) + (step.is_lasting() ? lasting_observed : calm_afterwards));
  return (last + second - 1) / second * second;
}

Time Scenario::end_of(const Step& step) const {
  return step.is_lasting() ? std::max(end(), own_end(step)) : own_end(step);
}

}  // namespace chasqui::sim::scenario
