// Three core nodes with in-memory stores, driven in virtual time, with the thread CPU time of each step measured.
//
// Steps, syncs and reads take no virtual time, and a peer frame takes 1 ms. Unlike testing::Nodes, this driver retains
// no logs or frames, so the heap holds only the nodes and their stores.
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <utility>

#include "core/node.h"
#include "core/testing/mem_store.h"

namespace chasqui::bench::sessions {

class TimedCluster {
 public:
  static constexpr std::size_t size = 3;  // the nodes are numbered from 0

  struct Costs {
    std::array<std::int64_t, size> cpu_ns{};
    std::int64_t longest_step_ns = 0;
    std::size_t longest_step_node = 0;
    const char* longest_step_input = "none";
    std::size_t peer_bytes = 0;
    std::size_t range_reads = 0;
    std::size_t reads_in_flight_max = 0;  // of one node
    Duration virtual_time;
  };

  // `on_output` receives the outputs that the driver does not execute, such as those for clients.
  TimedCluster(ShardCount shards, const Limits& limits, std::function<void(const Output&)> on_output);

  void post(std::size_t node, Input input) { inputs_.emplace_back(node, std::move(input)); }
  void run_millisecond();
  // Stops the node and notifies the others, as when its process is killed.
  void kill(std::size_t node);

  [[nodiscard]] const Node& node(std::size_t node) const { return *machines_[node].node; }
  [[nodiscard]] Store& store(std::size_t node) { return machines_[node].store; }
  // Returns the costs since the previous call.
  Costs take_costs() { return std::exchange(costs_, {}); }

 private:
  struct Machine {
    testing::MemStore store;
    std::unique_ptr<Node> node;  // null after kill()
    std::size_t reads_in_flight = 0;
  };
  using Inputs = std::deque<std::pair<std::size_t, Input>>;

  void step(std::size_t node, Input input);
  void execute(std::size_t node, Output& output);
  void read_rows(std::size_t node, const Read& read);

  std::function<void(const Output&)> on_output_;
  std::int64_t clock_cost_ns_;  // subtracted from each step
  std::array<Machine, size> machines_;
  Now now_{MonoTime{1'000'000'000}, WallTime{1'700'000'000'000}};
  Inputs inputs_;
  Inputs frames_;  // they arrive in the next millisecond
  Outputs outputs_;
  Costs costs_;
};

}  // namespace chasqui::bench::sessions
