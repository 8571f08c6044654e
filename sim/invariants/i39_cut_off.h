// I39. A process that has heard no other for longer than a lease answers no history until it does again: another may
// lead soon (R5). I16 notices such an answer only if it lacks something, which takes an election and a message
// within the moment before the old leader steps down.
#pragma once

#include <set>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/bounds.h"
#include "sim/invariants/invariant.h"
#include "sim/invariants/lease_bound.h"

namespace chasqui::sim {

class CutOff : public Invariant {
 public:
  // `process_of`: by node, ascending.
  CutOff(const Limits& limits, std::vector<std::uint32_t> process_of)
      : Invariant(39, "who is cut off answers no reads"),
        lease_(lease_bound(limits)),
        process_of_(std::move(process_of)),
        processes_(process_of_.back() + 1) {}
  void see(Time at, const Fact& fact) override {
    if (const auto* path = fact.get_if<PathChanged>()) {
      Process& process = processes_[path->to];
      if (path->open) {
        process.unheard.erase(path->from);
        process.asked.clear();
      } else if (process.unheard.insert(path->from).second) {
        process.since = at;
      }
    } else if (const auto* resumed = fact.get_if<ClockResumed>()) {
      processes_[process_of_[resumed->node]].lease_may_last_until = at + lease_;
    } else if (const auto* asked = fact.get_if<HistoryAsked>()) {
      Process& process = processes_[process_of_[asked->node]];
      const bool is_deaf = !process.unheard.empty() && process.unheard.size() + 1 == processes_.size();
      if (is_deaf && at >= process.since + lease_)
        process.asked.emplace(asked->node, asked->session, asked->request_id);
    } else if (const auto* left = fact.get_if<HistoryLeft>()) {
      const Process& process = processes_[process_of_[left->node]];
      if (at < process.lease_may_last_until) return;
      check(!process.asked.contains({left->node, left->session, left->request_id}), at, [&] {
        return absl::StrCat("node ", left->node, " answers a history, and has heard no other process for ",
                            (at - process.since) / millisecond, " ms");
      });
    }
  }
  [[nodiscard]] bool needed() const override { return false; }
  [[nodiscard]] bool tapped() const override { return true; }

 private:
  struct Process {
    std::set<std::uint32_t> unheard;  // processes from which nothing passes
    Time since = 0;                   // the last of them was cut off
    Time lease_may_last_until = 0;    // after a pause that its clock has not counted
    std::set<std::tuple<std::uint32_t, SessionId, std::uint64_t>> asked;  // too late; by node, session and request
  };
  Time lease_;
  std::vector<std::uint32_t> process_of_;
  std::vector<Process> processes_;
};

}  // namespace chasqui::sim
