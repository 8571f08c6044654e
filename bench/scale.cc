// What one node costs, by the size of its cluster (docs/internals/simulator_reference.md, Thousands of nodes).
//
// At rest or under a load that is the same for each node: frames that a node takes, and CPU of the whole simulation by
// node, in ten seconds after all have settled. Alone: CPU of a node that is given the inputs of those seconds again,
// with no other in the processor's caches. The sizes take turns in that, so that a slow minute of the machine is slow
// for all. At its start: one node alone is made, takes its first step, and hears from a neighbour who leads every
// shard.
#include <malloc.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <cstdio>
#include <ctime>
#include <limits>
#include <map>
#include <utility>
#include <vector>

#include "core/node.h"
#include "proto/peer.pb.h"
#include "sim/cluster_shape.h"
#include "sim/disk/sim_store.h"
#include "sim/draw.h"
#include "sim/plan/plan_draw.h"
#include "sim/world.h"

namespace chasqui::sim {
namespace {

constexpr Time settled_at = 15 * second;
constexpr Time measured_for = 10 * second;
constexpr std::uint32_t recorded_nodes_max = 30;
constexpr int idle_runs_alone = 20;
constexpr int loaded_runs_alone = 3;

double cpu_seconds() {
  return static_cast<double>(std::clock()) / CLOCKS_PER_SEC;
}

struct Recording {
  NodeConfig config;
  Seed seed{};
  std::vector<std::pair<Now, Input>> inputs;
  std::size_t settling = 0;  // so many of them came before settled_at
  double least_cpu_seconds = std::numeric_limits<double>::max();
};

struct Each {  // node and second
  double frames = 0;
  double cpu_us = 0;
  std::map<std::uint32_t, Recording> recordings;
};

double cpu_seconds_alone(Recording recording) {
  SimStore store;
  Node node(recording.config, store, {}, recording.seed);
  double begun = 0;
  Outputs outputs;
  for (std::size_t i = 0; i < recording.inputs.size(); ++i) {
    if (i == recording.settling) begun = cpu_seconds();
    outputs.clear();
    node.step(recording.inputs[i].first, std::move(recording.inputs[i].second), outputs);
  }
  const double cpu = cpu_seconds() - begun;
  CHASQUI_ASSERT(node.ready(), "it is in its cluster again");
  return cpu;
}

void run_alone(Each& each) {
  for (auto& [node, recording] : each.recordings) {
    recording.least_cpu_seconds = std::min(recording.least_cpu_seconds, cpu_seconds_alone(recording));
  }
}

// The mean of the nodes, each with the least of its runs.
double alone_us(const Each& each) {
  double sum = 0;
  for (const auto& [node, recording] : each.recordings) sum += recording.least_cpu_seconds;
  return sum / static_cast<double>(each.recordings.size()) * 1e6 * second / measured_for;
}

Each measure_run(const Plan& plan) {
  std::uint64_t frames = 0;
  double begun = 0;
  double ended = 0;
  WorldOptions options;
  options.until = settled_at + measured_for;
  options.on_event = [&](const Event& event) {
    if (event.at < settled_at) return;
    if (begun == 0) begun = cpu_seconds();
    if (event.at >= options.until) ended = cpu_seconds();
  };
  std::map<std::uint32_t, Recording> recordings;
  options.on_node = [&](std::uint32_t node, const NodeConfig& config, const Seed& seed) {
    if (node % std::max(plan.nodes / recorded_nodes_max, 1U) == 0) recordings[node] = {config, seed, {}, 0};
  };
  options.on_input = [&](std::uint32_t node, Now now, const Input& input) {
    if (begun != 0 && std::holds_alternative<PeerFrame>(input)) ++frames;
    const auto found = recordings.find(node);
    if (found == recordings.end()) return;
    found->second.inputs.emplace_back(now, input);
    if (begun == 0) ++found->second.settling;
  };
  const Report report = World(plan, options).run();
  CHASQUI_ASSERT(report.accepted >= report.sent * 95 / 100, "the cluster keeps up with its load");
  const double node_seconds = plan.nodes * static_cast<double>(measured_for) / second;
  return {static_cast<double>(frames) / node_seconds, (ended - begun) * 1e6 / node_seconds, std::move(recordings)};
}

void print_start(const Plan& plan) {
  NodeConfig config;
  config.members = members_of(plan);
  config.shards = {plan.shards};
  peer::PeerFrame frame;
  for (std::uint32_t shard = 0; shard < plan.shards; ++shard) {
    frame.mutable_leader_news()->add_shards(shard);
    frame.mutable_leader_news()->add_terms(2);
    frame.mutable_leader_news()->add_nodes(2 + shard % (plan.nodes - 1));
  }
  const std::string news = frame.SerializeAsString();
  const auto heap_bytes = [] { return static_cast<double>(::mallinfo2().uordblks + ::mallinfo2().hblkhd); };
  SimStore store;
  const double bytes = heap_bytes();
  const double cpu = cpu_seconds();
  Node node(config, store, {}, Seed{});
  for (Input& input :
       std::vector<Input>{Tick{}, PeerReachable{NodeId(2), levels::newest}, PeerFrame{NodeId(2), news}}) {
    Outputs outputs;
    node.step({}, std::move(input), outputs);
  }
  const double cpu_ms = (cpu_seconds() - cpu) * 1e3;  // before the heap is counted, which walks through it
  std::printf(" %12.1f %10.0f\n", cpu_ms, (heap_bytes() - bytes) / 1e3);
}

struct Load {
  std::uint32_t sessions_each = 0;
  std::uint32_t messages_each_per_s = 10;
};

// Everyone has one device, and writes to two random people. The conversations exist before the measurement begins.
void add_load(Plan& plan, const Load& load) {
  constexpr Time first_messages_at = 8 * second;
  Dice dice(plan.seed, Concern::About, 0);
  plan.people = plan.nodes * load.sessions_each;
  const auto anyone = [&] { return static_cast<std::uint32_t>(dice.roll(0, plan.people - 1)); };
  const auto add_send = [&](Time from, Time to, std::uint32_t device, std::uint32_t contact) {
    const auto at = from + static_cast<Time>(dice.roll(0, static_cast<std::uint64_t>(to - from)));
    plan.items.push_back({.at = at, .kind = ItemKind::Send, .subject = device, .object = contact, .size = 100});
  };
  plan.owners.clear();
  plan.contacts.clear();
  for (std::uint32_t person = 0; person < plan.people; ++person) {
    plan.owners.push_back(person);
    plan.contacts.push_back({anyone(), anyone()});
    for (const std::uint32_t contact : {0U, 1U}) add_send(first_messages_at, settled_at - 2 * second, person, contact);
  }
  const std::uint64_t messages = std::uint64_t{plan.nodes} * load.messages_each_per_s * (measured_for / second);
  for (std::uint64_t i = 0; i < messages; ++i) add_send(settled_at, settled_at + measured_for, anyone(), i % 2);
  std::ranges::stable_sort(plan.items, {}, &Item::at);
}

int run(int argc, char** argv) {
  std::vector<std::uint32_t> sizes{10, 100, 1'000};
  std::uint32_t shards_each = 1;
  std::uint32_t devices = 0;
  std::uint32_t threads = 1;
  Load load;
  CLI::App app("What one node costs, by the size of its cluster.");
  app.add_option("--nodes", sizes, "of each cluster")->check(CLI::Range(10, 4'000));
  app.add_option("--shards-each", shards_each, "shards for each node")->check(CLI::Range(1, 16));
  app.add_option("--devices", devices, "that chat; default: nobody")->check(CLI::Range(2, 100'000));
  app.add_option("--sessions-each", load.sessions_each,
                 "connected devices for each node, which chat at a constant rate")
      ->check(CLI::Range(1, 1'000))
      ->excludes("--devices");
  app.add_option("--rate-each", load.messages_each_per_s, "their messages per second for each node")
      ->capture_default_str()
      ->needs("--sessions-each");
  app.add_option("--threads", threads, "nodes in each process")->check(CLI::Range(1, 64));
  CLI11_PARSE(app, argc, argv);
  std::vector<std::pair<Plan, Each>> measured;
  for (const std::uint32_t nodes : sizes) {
    Plan plan = draw_plan(1, {.nodes = nodes,
                              .shards = nodes * shards_each,
                              .devices = devices,
                              .seconds = 30,
                              .plan_class = PlanClass::Calm});
    plan.knobs = {.cluster = 1, .per_process = threads};
    plan.zones.clear();
    if (devices == 0) {  // two people, who say nothing
      plan.items.clear();
      plan.people = 2;
      plan.owners = {0, 1};
      plan.contacts = {{1}, {0}};
    }
    if (load.sessions_each > 0) {
      plan.limits = {};
      add_load(plan, load);
    }
    measured.emplace_back(plan, measure_run(plan));
  }
  for (int round = 0; round < (load.sessions_each > 0 ? loaded_runs_alone : idle_runs_alone); ++round) {
    for (auto& [plan, each] : measured) run_alone(each);
  }
  std::printf(" nodes  shards  frames/s  CPU us/s  alone us/s  start CPU ms  memory kB\n");
  for (const auto& [plan, each] : measured) {
    std::printf("%6u %7u %9.1f %9.0f %11.1f", plan.nodes, plan.shards, each.frames, each.cpu_us, alone_us(each));
    print_start(plan);
  }
  return 0;
}

}  // namespace
}  // namespace chasqui::sim

int main(int argc, char** argv) {
  return chasqui::sim::run(argc, argv);
}
