// Searches for the highest rate within one set of connected devices.
//
// The rate rises or falls by a factor of 1.5 until one rate has passed and another has failed. Bisection then narrows
// the gap. A rate fails only if it fails twice, because one stall of a shared machine can decide the p99 of a step.
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cmath>
#include <cstdio>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "bench/harness/figures.h"
#include "bench/realistic/kernel_counters.h"
#include "bench/realistic/measurement.h"
#include "runtime/base/status_macros.h"

namespace chasqui::bench::realistic {
namespace {

struct Step {
  std::size_t rate = 0;
  bool has_passed = false;
  double accepted_p99_ms = 0;
  double delivered_p99_ms = 0;
  double lag_p99_ms = 0;
  double server_cores = 0;
  double generator_cores = 0;
  // The mean number of threads that waited for a CPU, and of cores that the hypervisor withheld. NaN if unknown.
  double server_waiting = 0;
  double generator_waiting = 0;
  double stolen_cores = 0;

  [[nodiscard]] double p99_ms() const { return std::max(accepted_p99_ms, delivered_p99_ms); }
  // A latency includes the generator's delay twice: when it sends and when it receives.
  [[nodiscard]] bool is_limited_by_generator(const Load& load) const {
    return generator_cores >= 0.9 || lag_p99_ms > static_cast<double>(load.lag_ms_max) || lag_p99_ms >= p99_ms() / 4;
  }
  [[nodiscard]] const char* limit(const Load& load) const {
    if (server_waiting + generator_waiting + stolen_cores >= (server_cores + generator_cores) / 4) return "machine";
    return is_limited_by_generator(load) ? "generator" : "server";
  }
};

absl::StatusOr<Step> run_step(const Load& load, std::size_t rate, std::chrono::seconds warm_up, Servers& servers,
                              Devices& devices, Traffic& traffic) {
  using Clock = Traffic::Clock;
  const auto from = Clock::now() + Traffic::lead_time + warm_up;
  const auto until = from + std::chrono::seconds(load.step_s);
  const std::uint64_t refusals_before = devices.frames().refused_sends;
  traffic.latencies() = {};
  traffic.set_rate(rate);
  traffic.start(from, until);
  devices.io().run_until(from);
  const std::uint64_t server_us = servers.cpu_us();
  const std::uint64_t generator_us = own_cpu_us();
  const double server_wait_us = cpu_wait_us(servers).value_or(NAN);
  const double generator_wait_us = cpu_wait_us(::getpid()).value_or(NAN);
  const double machine_stolen_us = stolen_us().value_or(NAN);
  // A backlog of half a second ends the step early. If it kept growing, devices would time out and reconnect.
  bool is_overloaded = false;
  while (!is_overloaded && Clock::now() < until) {
    devices.io().run_until(std::min(until, Clock::now() + std::chrono::milliseconds(250)));
    is_overloaded = traffic.unaccepted() > rate / 2;
  }
  const double elapsed_us = std::chrono::duration<double, std::micro>(Clock::now() - from).count();
  Step step{.rate = rate,
            .server_cores = static_cast<double>(servers.cpu_us() - server_us) / elapsed_us,
            .generator_cores = static_cast<double>(own_cpu_us() - generator_us) / elapsed_us,
            .server_waiting = (cpu_wait_us(servers).value_or(NAN) - server_wait_us) / elapsed_us,
            .generator_waiting = (cpu_wait_us(::getpid()).value_or(NAN) - generator_wait_us) / elapsed_us,
            .stolen_cores = (stolen_us().value_or(NAN) - machine_stolen_us) / elapsed_us};
  CHASQUI_TRY(traffic.drain());

  Traffic::Latencies& latencies = traffic.latencies();
  step.accepted_p99_ms = percentile(latencies.accepted, 990);
  step.delivered_p99_ms = percentile(latencies.delivered, 990);
  step.lag_p99_ms = percentile(latencies.sent, 990);
  const std::uint64_t refusals = devices.frames().refused_sends - refusals_before;
  step.has_passed = !is_overloaded && refusals == 0 && !latencies.accepted.empty() &&
                    step.p99_ms() < static_cast<double>(load.p99_ms_max);
  std::fprintf(stderr,
               "%6zu/s %s: p99 %.1f ms accepted, %.1f ms delivered, %.1f ms generator lag; %zu refused; "
               "cores: server %.2f, generator %.2f, stolen %.2f; waiting for a CPU: server %.2f, generator %.2f\n",
               rate, step.has_passed ? "passed" : "failed", step.accepted_p99_ms, step.delivered_p99_ms,
               step.lag_p99_ms, static_cast<std::size_t>(refusals), step.server_cores, step.generator_cores,
               step.stolen_cores, step.server_waiting, step.generator_waiting);
  return step;
}

// Returns nullopt when the search is over. At least one of the steps exists.
std::optional<std::size_t> next_rate(const Load& load, const std::optional<Step>& passed,
                                     const std::optional<Step>& failed) {
  if (!failed) {
    if (passed->rate >= load.messages_per_s_max) return std::nullopt;
    return std::min(passed->rate * 3 / 2, load.messages_per_s_max);
  }
  if (!passed) {
    if (failed->rate <= messages_per_s_min) return std::nullopt;
    return std::max<std::size_t>(failed->rate * 2 / 3, messages_per_s_min);
  }
  if (failed->rate <= passed->rate * 106 / 100 + 1) return std::nullopt;
  return static_cast<std::size_t>(whole(std::sqrt(static_cast<double>(passed->rate * failed->rate))));
}

}  // namespace

absl::StatusOr<Measurement> find_highest_rate(const Load& load, Servers& servers, Devices& devices, Traffic& traffic) {
  std::optional<Step> passed;  // the highest rate that passed
  std::optional<Step> failed;  // the lowest rate that failed
  std::chrono::seconds warm_up(load.warm_up_s);
  for (std::optional rate = std::min(load.traffic.messages_per_s, load.messages_per_s_max); rate;
       rate = next_rate(load, passed, failed)) {
    Step step;
    for (int attempt = 0; attempt < 2 && !step.has_passed; ++attempt) {
      CHASQUI_ASSIGN(result, run_step(load, *rate, warm_up, servers, devices, traffic));
      step = result;
      warm_up = std::min(warm_up, std::chrono::seconds(1));  // the caches are warm now
    }
    (step.has_passed ? passed : failed) = step;
  }
  CHASQUI_TRY(traffic.finish());

  const auto of = [](const std::optional<Step>& step, auto Step::* member) {
    return step && !std::isnan((*step).*member) ? boost::json::value((*step).*member) : boost::json::value();
  };
  Measurement measurement{{{"highest_rate_per_s", of(passed, &Step::rate)},
                           {"accepted_p99_ms", of(passed, &Step::accepted_p99_ms)},
                           {"delivered_p99_ms", of(passed, &Step::delivered_p99_ms)},
                           {"generator_lag_p99_ms", of(passed, &Step::lag_p99_ms)},
                           {"server_cores", of(passed, &Step::server_cores)},
                           {"generator_cores", of(passed, &Step::generator_cores)},
                           {"lowest_failed_rate_per_s", of(failed, &Step::rate)},
                           {"server_waiting_at_failure", of(failed, &Step::server_waiting)},
                           {"generator_waiting_at_failure", of(failed, &Step::generator_waiting)},
                           {"stolen_cores_at_failure", of(failed, &Step::stolen_cores)},
                           {"limited_by", failed ? failed->limit(load) : "max-rate"}},
                          absl::OkStatus()};
  if (!passed) {
    measurement.pace = absl::AbortedError(absl::StrCat("even ", failed->rate, " messages/s missed a p99 of ",
                                                       load.p99_ms_max, " ms: raise --max-p99 or use an idle machine"));
  }
  return measurement;
}

}  // namespace chasqui::bench::realistic
