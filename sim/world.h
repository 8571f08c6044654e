// The world: virtual time, nodes, disks, connections, devices and their people, as a plan says; and what a judge sees.
//
// One event at a time, in the order of event_queue.h. Nothing polls: a node or a device is woken at its
// next_deadline(), late by up to wake_late_us_max and never early (an early wake is looked at, and sometimes stepped as
// a spurious Tick). After `seconds` of workload and faults all heals, nothing new is sent, and the run goes on until
// everything has arrived everywhere, or for too long.
//
//   World world(draw_plan(7, {}), {});
//   const Report report = world.run();
//
// What happens in it: world/parts.h.
#pragma once

#include <cstdint>
#include <functional>
#include <limits>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/node.h"
#include "sim/event_queue.h"
#include "sim/history.h"
#include "sim/item_outcome.h"
#include "sim/judge.h"
#include "sim/plan/plan.h"
#include "sim/trace/trace_hash.h"

namespace chasqui::sim {

// Ways in which the world can be told to lie, against its own contract, so that it is seen that the judges notice.
// X(name, word, what it does)
#define CHASQUI_SIM_LIES(X)                                                                           \
  X(LoseAckedLog, "lose_acked_log", "a crash loses acknowledged entries from the end of each log")    \
  X(EarlyAck, "early_ack", "an append is acknowledged before it is synced to disk")                   \
  X(AlterPush, "alter_push", "some pushed messages have altered content and a matching digest")       \
  X(AlterAnswer, "alter_answer", "some responses carry a sequence number that is one too high")       \
  X(PhoneForgets, "phone_forgets", "a device crash loses synced records from the end of its journal") \
  X(DoubleSight, "double_sight", "some events are delivered to the application twice")                \
  X(TailTruncated, "tail_truncated", "corruption at the end of the log is mistaken for a torn write")

enum class Lie : std::uint8_t {
  None,
#define CHASQUI_SIM_LIE(name, word, meaning) name,
  CHASQUI_SIM_LIES(CHASQUI_SIM_LIE)
#undef CHASQUI_SIM_LIE
};

// Within how long after healing all must have arrived, but for the backlog.
[[nodiscard]] Time settle_bound_of(const Plan& plan);

// None: there is no such word.
[[nodiscard]] Lie lie_named(std::string_view word);

struct WorldOptions {
  Lie lie = Lie::None;
  std::string_view canary = {};  // the bug that is switched on (sim/canaries/); empty: none
  std::vector<int> only = {};    // numbers of the invariants that judge; empty: all
  bool devices_judge = false;    // judges hear what devices saw and nothing else, as with a history from a file
  bool stop_at_violation = true;
  std::uint64_t events_max = 2'000'000'000;       // then: undecided
  Time until = std::numeric_limits<Time>::max();  // likewise after the first event from then on
  std::function<void(Time, const std::string&)> trace =
      {};  // a line for each step, fact and fault; none: no text is made
  // For replays that explain (explain/): each event when it begins, and the event whose input or append it carries out.
  std::function<void(const Event&)> on_event = {};
  std::function<void(std::uint64_t)> on_cause = {};
  // Each fact, before it is judged.
  std::function<void(Time, const Fact&)> on_fact = {};
  // To run a node again by itself: what it was made of, and each input. By the node's index.
  std::function<void(std::uint32_t, const NodeConfig&, const Seed&)> on_node = {};
  std::function<void(std::uint32_t, Now, const Input&)> on_input = {};
  // For diverge: each record of the trace hash, with its number from 1 on.
  std::function<void(std::uint64_t, const std::string&)> on_record = {};
  std::uint64_t perturb = 0;  // the last byte of this record is another than it should be; 0: of none
  // Whether the nodes share their cluster maps. By default they do, except in a quarter of the small clusters.
  std::optional<bool> shares_maps = {};
};

struct Report {
  Verdict verdict;
  Ending ending = Ending::Over;
  Hash128 hash;
  std::vector<Hash128> checkpoints;
  Time simulated = 0;
  std::uint64_t events = 0;
  std::uint64_t steps = 0;  // of nodes
  std::uint64_t sent = 0;
  std::uint64_t accepted = 0;
  std::uint64_t delivered = 0;    // events seen by applications
  std::uint64_t crashes = 0;      // of nodes
  std::uint64_t breaks = 0;       // of connections
  std::uint64_t members = 0;      // nodes in the last cluster map
  std::uint64_t cells = 0;        // likewise
  std::uint64_t fatal_pairs = 0;  // likewise (core/meta/fatal_pairs.h)
  struct Checks {
    int number = 0;
    std::string name;
    std::uint64_t count = 0;
  };
  std::vector<Checks> checks;                    // by invariant
  std::map<std::string, std::uint64_t> marks;    // of the core's rare branches: how often each was reached
  std::map<std::string, std::uint64_t> answers;  // that nodes have given, by request and code
  std::uint64_t records = 0;                     // of the trace hash
  ProgressCounts progress;
  std::vector<ItemOutcome> items;  // in the order of the plan
  LostNodes lost_nodes;
  MajorityLoss majority_loss;  // only in the plan of a scenario
};

class Course;
struct Parts;

class World {
 public:
  World(Plan plan, WorldOptions options);
  World(const World&) = delete;
  World& operator=(const World&) = delete;
  ~World();

  [[nodiscard]] Report run();  // once

 private:
  std::unique_ptr<Course> course_;
  std::unique_ptr<Parts> parts_;
};

}  // namespace chasqui::sim
