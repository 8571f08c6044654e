// Steps the nodes of bench_sessions and executes their outputs.
#include "bench/sessions/timed_cluster.h"

#include <algorithm>
#include <ctime>
#include <vector>

namespace chasqui::bench::sessions {
namespace {

std::int64_t thread_cpu_ns() {
  timespec time{};
  ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
  return time.tv_sec * 1'000'000'000 + time.tv_nsec;
}

// Reading this clock is a system call. The shortest interval between two readings is a lower bound on its cost.
std::int64_t clock_cost_ns() {
  std::int64_t shortest_ns = seconds(1).ns;
  for (int i = 0; i < 1000; ++i) {
    const std::int64_t start_ns = thread_cpu_ns();
    shortest_ns = std::min(shortest_ns, thread_cpu_ns() - start_ns);
  }
  return shortest_ns;
}

const char* kind_of(const Input& input) {
  if (std::holds_alternative<Tick>(input)) return "Tick";
  if (std::holds_alternative<SessionOpened>(input)) return "SessionOpened";
  if (std::holds_alternative<SessionFrame>(input)) return "SessionFrame";
  if (std::holds_alternative<SessionWritable>(input)) return "SessionWritable";
  if (std::holds_alternative<PeerFrame>(input)) return "PeerFrame";
  if (std::holds_alternative<PeerUnreachable>(input)) return "PeerUnreachable";
  if (std::holds_alternative<LogAppended>(input)) return "LogAppended";
  if (std::holds_alternative<ReadDone>(input)) return "ReadDone";
  return "another input";
}

}  // namespace

TimedCluster::TimedCluster(ShardCount shards, const Limits& limits, std::function<void(const Output&)> on_output)
    : on_output_(std::move(on_output)), clock_cost_ns_(clock_cost_ns()) {
  NodeConfig config;
  config.shards = shards;
  config.limits = limits;
  config.is_new_store = true;
  for (std::size_t id = 1; id <= size; ++id) config.members.push_back({NodeId(id), id});
  for (std::size_t node = 0; node < size; ++node) {
    config.node = NodeId(node + 1);
    const Seed seed{static_cast<std::uint8_t>(node + 1)};
    machines_[node].node = std::make_unique<Node>(config, machines_[node].store, std::vector<ReplicaImage>(), seed);
    for (std::size_t other = 0; other < size; ++other) {
      if (other != node) post(other, PeerReachable{config.node, config.level});
    }
  }
}

void TimedCluster::run_millisecond() {
  now_.mono = now_.mono + milliseconds(1);
  ++now_.wall.ms;
  costs_.virtual_time.ns += milliseconds(1).ns;
  for (auto& [node, frame] : frames_) post(node, std::move(frame));
  frames_.clear();
  while (true) {
    // Due timers go first, so that their work is not attributed to an unrelated input.
    for (std::size_t node = 0; node < size; ++node) {
      while (machines_[node].node && machines_[node].node->next_deadline() <= now_.mono) step(node, Tick{});
    }
    if (inputs_.empty()) return;
    for (auto& [node, input] : std::exchange(inputs_, {})) step(node, std::move(input));
  }
}

void TimedCluster::kill(std::size_t node) {
  machines_[node].node.reset();
  for (std::size_t other = 0; other < size; ++other) {
    frames_.emplace_back(other, PeerUnreachable{NodeId(node + 1), true});
  }
}

void TimedCluster::step(std::size_t node, Input input) {
  Machine& machine = machines_[node];
  if (!machine.node) return;
  if (std::holds_alternative<ReadDone>(input)) --machine.reads_in_flight;
  const char* kind = kind_of(input);
  const std::int64_t start_ns = thread_cpu_ns();
  machine.node->step(now_, std::move(input), outputs_);
  const std::int64_t spent_ns = thread_cpu_ns() - start_ns - clock_cost_ns_;
  costs_.cpu_ns[node] += spent_ns;
  if (spent_ns > costs_.longest_step_ns) {
    costs_.longest_step_ns = spent_ns;
    costs_.longest_step_node = node;
    costs_.longest_step_input = kind;
  }
  for (Output& output : outputs_) execute(node, output);
  outputs_.clear();
}

void TimedCluster::execute(std::size_t node, Output& output) {
  if (auto* send = std::get_if<PeerSend>(&output)) {
    costs_.peer_bytes += send->bytes.size();
    frames_.emplace_back(send->to.value() - 1, PeerFrame{NodeId(node + 1), std::move(send->bytes)});
  } else if (const auto* append = std::get_if<LogAppend>(&output)) {
    post(node, LogAppended{append->id});
  } else if (const auto* read = std::get_if<Read>(&output)) {
    read_rows(node, *read);
  } else if (const auto* keep = std::get_if<KeepClusterMap>(&output)) {
    post(node, ClusterMapKept{keep->version});
  } else if (const auto* refuse = std::get_if<RefuseOlder>(&output)) {
    if (refuse->at == RefuseOlder::At::Store) post(node, OlderRefused{refuse->level});
  } else {
    on_output_(output);
  }
}

void TimedCluster::read_rows(std::size_t node, const Read& read) {
  Machine& machine = machines_[node];
  ReadDone done{read.read, {}};
  for (const RangeRead& range : read.ranges) done.results.push_back(machine.store.read(range));
  post(node, std::move(done));
  costs_.range_reads += read.ranges.size();
  costs_.reads_in_flight_max = std::max(costs_.reads_in_flight_max, ++machine.reads_in_flight);
}

}  // namespace chasqui::bench::sessions
