// The state of the cluster at each moment of a run: its servers, links, leaders and replicas.
#pragma once

#include <cstdint>
#include <limits>
#include <map>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "sim/cluster_shape.h"
#include "sim/history.h"
#include "sim/world.h"

namespace chasqui::sim {

template <class Value>
struct Period {
  Value value;
  Time from = 0;
  Time to = std::numeric_limits<Time>::max();

  [[nodiscard]] bool contains(Time at) const { return from <= at && at < to; }
};

// Servers are the plan's processes.
class Timeline {
 public:
  struct Trouble {
    std::string_view text;  // It completes "the server is ...".
    bool stops_it = false;  // The server can commit nothing.
  };
  using Link = std::pair<std::uint32_t, std::uint32_t>;  // from, to
  using Servers = std::vector<std::uint32_t>;

  explicit Timeline(const Plan& plan);
  void see(Time at, const Fact& fact);
  void finish(const Report& report);  // It adds the faults that only the plan describes.

  [[nodiscard]] std::optional<Trouble> trouble(std::uint32_t server, Time at) const;  // the worst
  [[nodiscard]] bool is_cut(std::uint32_t one, std::uint32_t other, Time at) const;   // in either direction
  [[nodiscard]] bool is_slow(std::uint32_t one, std::uint32_t other, Time at) const;
  [[nodiscard]] bool is_offline(std::uint32_t device, Time at) const;
  // Only the leader of the highest term counts, and only while it runs.
  [[nodiscard]] std::optional<std::uint32_t> leader(ShardId shard, Time at) const;
  [[nodiscard]] Servers replicas(ShardId shard, Time at) const;

  [[nodiscard]] const auto& troubles() const { return troubles_; }
  [[nodiscard]] const auto& links() const { return links_; }
  [[nodiscard]] const auto& leaders() const { return leaders_; }
  [[nodiscard]] const auto& all_replicas() const { return replicas_; }

 private:
  void set_replicas(Time at, ShardId shard);
  void see_leader(Time at, const LeadChanged& changed);
  void see_crash(Time at, std::uint32_t server);
  void add_item(const Item& item, const ItemOutcome& outcome, Time healed_at);

  const Plan& plan_;
  ClusterShape shape_;
  std::vector<std::vector<Period<Trouble>>> troubles_;  // by server
  std::map<Link, std::vector<Period<bool>>> links_;     // true: cut; false: slow
  std::map<ShardId, std::vector<Period<std::uint32_t>>> leaders_;
  std::map<ShardId, RaftTerm> terms_;
  std::map<ShardId, std::vector<Period<Servers>>> replicas_;
  std::map<std::uint32_t, std::vector<Period<bool>>> offline_;  // by device
};

}  // namespace chasqui::sim
