#include "sim/cli/trials.h"

#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "sim/cli/worker.h"

namespace chasqui::sim {
namespace {

constexpr std::uint64_t scenario_seeds_max = 10'000;

struct TrialWorker {
  std::size_t number = 0;  // of its trial
  int result = -1;         // a file in memory
};

scenario::Trial collect(const TrialWorker& worker, const scenario::Scenario& played, std::uint64_t seed, int status) {
  std::string line(static_cast<std::size_t>(std::max<off_t>(::lseek(worker.result, 0, SEEK_END), 0)), '\0');
  const bool is_read = ::pread(worker.result, line.data(), line.size(), 0) == std::ssize(line);
  ::close(worker.result);
  if (std::optional<scenario::Trial> trial = scenario::decode_trial(line); is_read && trial) return *std::move(trial);
  scenario::Trial crashed{.seed = seed};
  crashed.steps.assign(played.steps.size(), {ItemOutcome::State::Unfinished, 0, "the simulator crashed"});
  crashed.violation = absl::StrCat("crashed: the simulator ended with ", WIFSIGNALED(status) ? "signal " : "status ",
                                   WIFSIGNALED(status) ? WTERMSIG(status) : WEXITSTATUS(status));
  return crashed;
}

}  // namespace

std::vector<std::uint64_t> seeds_of(const Options& options, std::uint32_t usual_count) {
  const std::uint64_t first = options.has_seeds ? options.first_seed : 1;
  const std::uint64_t others = options.has_seeds ? options.last_seed - options.first_seed : usual_count - 1;
  std::vector<std::uint64_t> seeds;
  for (std::uint64_t i = 0; i <= std::min(others, scenario_seeds_max - 1); ++i) seeds.push_back(first + i);
  if (others >= scenario_seeds_max)
    std::fprintf(stderr, "warning: only the first %zu seeds are played\n", seeds.size());
  return seeds;
}

bool play_all(const Options& options, const std::vector<scenario::Scenario>& scenarios,
              const std::vector<std::uint64_t>& seeds,
              const std::function<void(std::size_t, const std::vector<scenario::Trial>&)>& done) {
  const auto cores = static_cast<std::size_t>(std::max(1L, ::sysconf(_SC_NPROCESSORS_ONLN)));
  const std::size_t jobs = options.has_jobs ? options.jobs : cores;
  const std::size_t count = scenarios.size() * seeds.size();
  std::map<pid_t, TrialWorker> running;
  std::map<std::size_t, scenario::Trial> early;
  std::vector<scenario::Trial> trials;  // of the scenario that is reported next
  for (std::size_t started = 0, reported = 0; reported < count;) {
    if (started < count && running.size() < jobs) {
      std::fflush(stdout);
      const int result = ::memfd_create("trial", 0);
      const pid_t pid = result < 0 ? -1 : fork_worker();
      if (pid < 0) return std::perror("chasqui-sim: cannot start a worker"), false;
      if (pid == 0) {
        const std::string line = encode(
            scenario::play(scenarios[started / seeds.size()], seeds[started % seeds.size()], options.world_options()));
        ::_exit(::write(result, line.data(), line.size()) == std::ssize(line) ? 0 : 3);
      }
      running[pid] = {started++, result};
      continue;
    }
    int status = 0;
    const pid_t pid = ::wait(&status);
    if (pid < 0 && errno != EINTR) return std::perror("chasqui-sim: cannot wait for a worker"), false;
    const auto worker = running.extract(pid);
    if (worker.empty()) continue;
    const std::size_t number = worker.mapped().number;
    early[number] = collect(worker.mapped(), scenarios[number / seeds.size()], seeds[number % seeds.size()], status);
    for (auto next = early.extract(reported); !next.empty(); next = early.extract(++reported)) {
      trials.push_back(std::move(next.mapped()));
      if (trials.size() == seeds.size()) done(reported / seeds.size(), std::exchange(trials, {}));
    }
  }
  return true;
}

}  // namespace chasqui::sim
