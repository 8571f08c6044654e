// A user's question to the simulator: a cluster, a load, timed steps and expectations (docs/operating/scenarios.md).
//
// sim/cli/scenario_file.h reads one from TOML, compile.h turns it into a plan, and trial.h plays it.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/base/bounds.h"
#include "sim/event_queue.h"
#include "sim/item_outcome.h"

namespace chasqui::sim::scenario {

struct Verb;

struct Server {
  std::string name;
  std::string zone = {};    // empty: the one zone of all such servers
  std::string region = {};  // likewise
  bool is_spare = false;    // It is not a member until a step lets it join.
};

struct Step {
  std::string text;
  Time at = 0;
  const Verb* verb = nullptr;
  std::vector<std::uint32_t> servers = {};  // positions in Scenario::servers
  std::vector<std::uint32_t> others = {};   // at the other end of a link or a move
  std::uint32_t number = 0;                 // of people, a shard, a cell or an attack
  Time amount = 0;                          // after `by`
  std::uint32_t factor = 0;                 // after `by`, instead of an amount
  Time every = 0;
  std::optional<Time> length = {};  // none: the verb's default, or until the end
  ItemOutcome::State expected = ItemOutcome::State::Done;

  [[nodiscard]] bool is_lasting() const;  // Its fault ends only with the run.
};

// What a trial measures, and a scenario can limit. measures.h names them.
enum class Measure : std::uint8_t { LongestWait, LongestDelivery, PeopleWaiting, NormalAfter, Refused, Lost, Count };

struct Scenario {
  std::string title;
  std::vector<Server> servers;  // in the order of their processes: by region, and the spare ones last
  std::uint32_t threads = 1;
  std::uint32_t shards = 64;
  std::uint64_t delay_us = 300;  // one way, within a zone
  std::uint64_t zone_delay_us = 2'000;
  std::uint64_t region_delay_us = 40'000;
  std::uint64_t sync_us = 1'000;
  Limits limits;
  std::uint32_t people = 100;
  std::uint64_t messages_per_1000_s = 10'000;  // of all people
  std::optional<Time> duration;
  std::vector<Step> steps;
  std::map<Measure, std::int64_t> bounds{{Measure::Lost, 0}};  // the highest values that pass
  bool expects_outage = false;                                 // a permanent one
  std::optional<std::uint32_t> seeds;

  // The distinct values of `Server::zone` or `Server::region`, in the order of the servers.
  [[nodiscard]] std::vector<std::string> groups(std::string Server::* field) const;
  [[nodiscard]] std::vector<std::uint32_t> servers_in(std::string Server::* field, const std::string& name) const;

  // Each step on people takes the next ones in turn. `step` is one of `steps`.
  [[nodiscard]] std::uint32_t first_person_of(const Step& step) const;

  // People have signed up by then, and begin to write.
  [[nodiscard]] Time load_begins() const;
  [[nodiscard]] Time usual_fault_time() const;  // in the table of single faults
  // The load stops then, and all faults end that can.
  [[nodiscard]] Time end() const;
  // When the step's fault is over. For a step without a duration, that is when its last action begins.
  [[nodiscard]] Time end_of(const Step& step) const;
};

}  // namespace chasqui::sim::scenario
