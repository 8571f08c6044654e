#include "sim/cli/marks.h"

#include <sys/wait.h>
#include <unistd.h>

#include <cstdio>
#include <deque>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sim/cli/worker.h"
#include "sim/coverage.h"
#include "sim/plan/marks.h"

namespace chasqui::sim {
namespace {

struct Reached {
  std::uint64_t seeds = 0;
  std::uint64_t times = 0;
  std::uint64_t first = 0;
};

// What is looked for, and where a report counts it.
struct Wanted {
  const char* what;
  std::span<const std::string_view> names;
  std::map<std::string, std::uint64_t> Report::* counts;
  std::string_view (*why_never)(std::string_view name);
};

// A child writes one number for each name.
[[noreturn]] void be_child(const Options& options, const Wanted& wanted, std::uint64_t seed, int pipe) {
  WorldOptions world = options.world_options();
  const Report report = World(draw_plan(seed, options.overrides), world).run();
  std::vector<std::uint64_t> times;
  const auto& counts = report.*wanted.counts;
  for (const std::string_view name : wanted.names) {
    const auto it = counts.find(std::string(name));
    times.push_back(it == counts.end() ? 0 : it->second);
  }
  const std::size_t bytes = times.size() * sizeof(std::uint64_t);
  ::_exit(::write(pipe, times.data(), bytes) == static_cast<ssize_t>(bytes) ? 0 : 3);
}

// 0: each has been reached, or there is a reason why not.
int run(const Options& options, const Wanted& wanted) {
  const std::size_t count = wanted.names.size();
  std::vector<Reached> reached(count);
  std::deque<std::pair<std::uint64_t, int>> running;
  std::uint64_t crashed = 0;
  const auto reap = [&] {
    const auto [seed, pipe] = running.front();
    running.pop_front();
    std::vector<std::uint64_t> times(count);
    const std::size_t bytes = count * sizeof(std::uint64_t);
    const bool whole = ::read(pipe, times.data(), bytes) == static_cast<ssize_t>(bytes);
    ::close(pipe);
    if (!whole) ++crashed;
    for (std::size_t i = 0; i < count && whole; ++i) {
      if (times[i] == 0) continue;
      if (reached[i].seeds++ == 0) reached[i].first = seed;
      reached[i].times += times[i];
    }
  };
  for (std::uint64_t seed = options.first_seed; seed <= options.last_seed; ++seed) {
    if (running.size() >= options.jobs) reap();
    int pipe[2];
    if (::pipe(pipe) != 0) return 3;
    const pid_t pid = fork_worker();
    if (pid < 0) return 3;
    if (pid == 0) be_child(options, wanted, seed, pipe[1]);
    ::close(pipe[1]);
    running.emplace_back(seed, pipe[0]);
  }
  while (!running.empty()) reap();
  while (::wait(nullptr) > 0) {
  }
  std::printf("%-34s %8s %10s  %s\n", wanted.what, "seeds", "times", "first");
  bool all = true;
  for (std::size_t i = 0; i < count; ++i) {
    const Reached& one = reached[i];
    const std::string why(wanted.why_never(wanted.names[i]));
    all = all && (one.seeds > 0 || !why.empty());
    std::printf("%-34s %8llu %10llu  ", std::string(wanted.names[i]).c_str(),
                static_cast<unsigned long long>(one.seeds), static_cast<unsigned long long>(one.times));
    if (one.seeds > 0) std::printf("--seed %llu\n", static_cast<unsigned long long>(one.first));
    if (one.seeds == 0) std::printf("never%s%s\n", why.empty() ? "" : ": ", why.c_str());
  }
  if (crashed > 0) std::printf("%llu seeds did not end\n", static_cast<unsigned long long>(crashed));
  return all && crashed == 0 ? 0 : 1;
}

}  // namespace

int run_marks(const Options& options) {
  return run(options, {"mark", options.overrides.changing ? marks_of_moves() : marks_without_moves(), &Report::marks,
                       why_unreached});
}

int run_answers(const Options& options) {
  return run(options,
             {"answer", known_answers(), &Report::answers, [](std::string_view) { return std::string_view(); }});
}

}  // namespace chasqui::sim
