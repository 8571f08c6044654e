// The course of a run: its plan, what time it is and what is still to happen, what chance says, and who watches.
//
// All parts of a world share it, and it knows none of them. Chance keeps no state: a draw is a function of the seed, of
// what it is about and of a number, so that an item less leaves all other draws as they were (sim/draw.h).
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "sim/cluster_shape.h"
#include "sim/coverage.h"
#include "sim/draw.h"
#include "sim/event_queue.h"
#include "sim/judge.h"
#include "sim/plan/plan.h"
#include "sim/trace/trace_hash.h"
#include "sim/world.h"

namespace chasqui::sim {

class Course {
 public:
  Course(Plan plan, WorldOptions options);

  [[nodiscard]] const Plan& plan() const { return plan_; }
  [[nodiscard]] const WorldOptions& options() const { return options_; }
  [[nodiscard]] const ClusterShape& shape() const { return shape_; }

  // Time. What is pushed for a time that is over happens at once, behind what was pushed for it before.
  [[nodiscard]] Time now() const { return now_; }
  [[nodiscard]] std::uint64_t event() const { return event_; }  // the number of the one that is under way
  [[nodiscard]] std::uint64_t events() const { return events_; }
  // Adds the node steps of a scenario to the report.
  void count_outside_events(std::uint64_t count) { outside_events_ += count; }
  void push(Time at, EventKind kind, std::uint32_t subject, std::uint64_t object);
  // The next event, which happens now; none: nothing more will.
  [[nodiscard]] std::optional<Event> next();
  // Likewise, if it happens by then; none: it is `until`.
  [[nodiscard]] std::optional<Event> next(Time until);

  // From then on nobody does harm any more.
  void heal() { healed_at_ = now_; }
  [[nodiscard]] bool healed() const { return healed_at_ >= 0; }
  // Whether the faults have stopped changing (knob lasting_from_s).
  [[nodiscard]] bool is_steady() const {
    return healed() ||
           (plan_.knobs.lasting_from_s != 0 && now_ >= static_cast<Time>(plan_.knobs.lasting_from_s) * second);
  }
  [[nodiscard]] Time last_turn() const { return last_turn_; }  // that a busy node has told anybody to wait for
  [[nodiscard]] Time healed_at() const { return healed_at_; }

  // A number for what is under way and will be asked for by it.
  [[nodiscard]] std::uint64_t next_token() { return ++last_token_; }
  // The n-th draw of a concern at an entity.
  [[nodiscard]] std::uint64_t noise(Concern concern, std::uint64_t entity, std::uint64_t n) const;

  // What is seen: by judges, who may end the run, and by whoever wants a line of each thing.
  void see(const Fact& fact);
  [[nodiscard]] const Judge& judge() const { return judge_; }
  [[nodiscard]] std::uint64_t delivered() const { return delivered_; }  // events seen by applications
  [[nodiscard]] bool tracing() const { return static_cast<bool>(options_.trace); }
  void trace(const std::string& line) const { options_.trace(now_, line); }
  void hash(std::string& record);

  // I23 alone does not stop a run: what is late may still turn out to be lost, and that weighs more.
  void go_on_though_late() { goes_on_ = true; }
  void end(Ending ending);
  [[nodiscard]] bool is_over() const { return ending_.has_value(); }
  // Once, at the end: what of the report is known here.
  [[nodiscard]] Report report();

 private:
  Plan plan_;
  WorldOptions options_;
  ClusterShape shape_;
  EventQueue queue_;
  Time now_ = 0;
  std::uint64_t event_ = 0;
  std::uint64_t events_ = 0;
  std::uint64_t outside_events_ = 0;
  std::uint64_t last_token_ = 0;
  Time healed_at_ = -1;
  Time last_turn_ = 0;
  Judge judge_;
  Coverage coverage_;
  TraceHash hash_;
  std::uint64_t sent_ = 0;
  std::uint64_t delivered_ = 0;
  bool goes_on_ = false;
  std::optional<Ending> ending_;
};

}  // namespace chasqui::sim
