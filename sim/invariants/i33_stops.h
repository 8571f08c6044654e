// I33. A planned stop ends: within its time the node has sent everybody away, and leads nothing that another could. And
// until then it serves them, if it needs no other for that. A node that stood still meanwhile, or whose disk did, has
// an excuse, and one whose disk was full may refuse; and nothing is said of what it came to lead in that time, because
// the others were cut off. A transfer needs one of the shard's two followers to catch up, so it is not required if two
// other nodes crashed, were slow, had a full disk or declined to lead during the stop.
#pragma once

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "sim/invariants/invariant.h"

namespace chasqui::sim {

class StopsEnd : public Invariant {
 public:
  // `may_refuse`: it needs other nodes, or the plan makes it refuse by chance.
  explicit StopsEnd(bool may_refuse) : Invariant(33, "a planned stop ends"), may_refuse_(may_refuse) {}
  void see(Time at, const Fact& fact) override {
    if (const auto* hindered = fact.get_if<NodeHindered>()) {
      Time& until = hindered_until_[hindered->node];
      until = std::max(until, at + hindered->length);
      return;
    }
    if (const auto* crashed = fact.get_if<NodeCrashed>()) {
      crashed_at_[crashed->node] = at;
      return;
    }
    if (const auto* filled = fact.get_if<DiskFilled>()) {
      Time& until = full_until_[filled->node];
      until = std::max(until, at + filled->length);
      return;
    }
    if (const auto* sent = fact.get_if<ControlFrameSent>()) {
      if (sent->frame->clock().unfit() && !stopping_.contains(sent->node)) declined_at_[sent->node] = at;
      return;
    }
    if (const auto* changed = fact.get_if<LeadChanged>(); changed != nullptr && changed->leads) {
      leads_since_[changed->node] = at;
      return;
    }
    if (const auto* step = fact.get_if<OperatorStep>(); step != nullptr && step->step == "stop") {
      stopping_[step->node] = {};
      return;
    }
    if (const auto* left = fact.get_if<FrameLeft>()) {
      if (const auto served = stopping_.find(left->node); served != stopping_.end()) served->second.count(*left->frame);
      return;
    }
    const auto* stopped = fact.get_if<NodeStopped>();
    if (stopped == nullptr) return;
    const Served served = std::exchange(stopping_[stopped->node], {});
    stopping_.erase(stopped->node);
    if (hindered_until_[stopped->node] + excused >= at) return;
    const auto leads_since = leads_since_.find(stopped->node);
    const bool takes_all = !may_refuse_ && full_until_[stopped->node] + excused < at;
    check(!takes_all || served.refused < refused_most || served.answered > 0, at, [&] {
      return absl::StrCat("node ", stopped->node, " was to stop, and refused all ", served.refused,
                          " requests until it had");
    });
    const bool led_before = leads_since != leads_since_.end() && leads_since->second + excused < at;
    const bool must_transfer = led_before && impaired_nodes(at - excused) < 2;
    check(stopped->sessions == 0 && (stopped->handed_over || !must_transfer), at, [&] {
      return absl::StrCat("node ", stopped->node, " was to stop, and still has ", stopped->sessions, " sessions",
                          stopped->handed_over ? "" : ", and leads what another could");
    });
  }
  [[nodiscard]] bool needed() const override { return false; }
  [[nodiscard]] bool tapped() const override { return true; }

 private:
  struct Served {
    std::uint64_t answered = 0;
    std::uint64_t refused = 0;
    void count(const client::ServerFrame& frame) {
      if (frame.request_id() == 0 || frame.has_pong()) return;
      const bool is_refused = frame.has_error() && frame.error().code() == client::UNAVAILABLE;
      ++(is_refused ? refused : answered);
    }
  };
  [[nodiscard]] std::size_t impaired_nodes(Time since) const {
    std::set<std::uint32_t> nodes;
    for (const auto* times : {&hindered_until_, &crashed_at_, &full_until_}) {
      for (const auto& [node, time] : *times) {
        if (time > since) nodes.insert(node);
      }
    }
    // Nodes decline by their own judgment, so all of them count as one, which is not enough for an excuse.
    const auto declined = [&](const auto& one) { return one.second > since && !nodes.contains(one.first); };
    return nodes.size() + (std::ranges::any_of(declined_at_, declined) ? 1 : 0);
  }
  static constexpr Time excused = 4 * second;       // all of the stop
  static constexpr std::uint64_t refused_most = 3;  // where nothing is answered
  bool may_refuse_;
  std::map<std::uint32_t, Served> stopping_;
  std::map<std::uint32_t, Time> hindered_until_;
  std::map<std::uint32_t, Time> crashed_at_;
  std::map<std::uint32_t, Time> full_until_;
  std::map<std::uint32_t, Time> declined_at_;
  std::map<std::uint32_t, Time> leads_since_;  // the last shard that it came to lead
};

}  // namespace chasqui::sim
