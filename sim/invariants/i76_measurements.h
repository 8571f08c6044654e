// I76. What a node reports about its own speed, to its peers and to operators, lies within the injected delays.
//
// A node's figures cover its last 20 seconds, so they are compared only after the faults have been the same for longer.
// I72 checks what the nodes do with them.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <string_view>
#include <vector>

#include "proto/peer.pb.h"
#include "sim/invariants/i71_rule.h"
#include "sim/invariants/invariant.h"

namespace chasqui::sim {

class Measurements : public Invariant {
 public:
  // `rule` must outlive this object, and see each fact first.
  explicit Measurements(const ProgressRule& rule)
      : Invariant(76, "measurements"), rule_(rule), nodes_(rule.shape().process_of.size()) {}

  void see(Time at, const Fact& fact) override;
  [[nodiscard]] bool needed() const override { return false; }
  [[nodiscard]] bool tapped() const override { return true; }

 private:
  struct Range {
    Time min = 0;
    Time max = 0;
  };
  struct Reports {  // an unbroken series of Clock frames from one peer
    Time first = 0;
    Time last = 0;
    std::uint32_t missing_count = 0;  // of consecutive statuses without this link
  };
  struct Node {                  // since its start
    std::deque<Time> synced_at;  // at most one for each second, of the last few
    std::map<std::uint32_t, Reports> heard;
    Slowness slowness;
    PerResource<bool> is_named = {};  // as slow, in the log
  };

  void check_health(Time at, const ControlFrameSent& sent);
  void check_status(Time at, const NodeMeasured& measured);
  void compare(Time at, std::uint32_t node, std::string_view name, Time reported, Range expected);
  [[nodiscard]] bool applies(Time at, std::uint32_t node) const;
  [[nodiscard]] bool is_window_steady(Time at) const;
  [[nodiscard]] bool hears(Time at, std::uint32_t node, std::uint32_t peer) const;
  [[nodiscard]] Range syncs(Time at, std::uint32_t node, std::size_t seconds_needed, Time within) const;
  [[nodiscard]] Range lags(Time at, std::uint32_t node) const;
  [[nodiscard]] bool knows_delays_of_peers(Time at, std::uint32_t node) const;
  [[nodiscard]] Range round_trips(Time at, std::uint32_t node, bool is_measured) const;

  const ProgressRule& rule_;
  std::vector<Node> nodes_;
};

}  // namespace chasqui::sim
