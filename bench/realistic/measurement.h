// The measurements of bench_realistic on running servers.
#pragma once

#include <cstddef>

#include "absl/status/statusor.h"
#include "bench/harness/report.h"
#include "bench/realistic/setup.h"
#include "bench/realistic/traffic.h"

namespace chasqui::bench::realistic {

struct Load : Setup {
  Traffic::Options traffic;
  std::size_t warm_up_s = 5;
  std::size_t seconds = 30;  // one keep-alive interval
  std::size_t lag_ms_max = 20;
  std::string profile;  // where count_work() saves its profile

  // Only the search for the highest rate uses the following members.
  std::size_t p99_ms_max = 50;
  std::size_t step_s = 10;
  std::size_t messages_per_s_max = 100'000;
};

constexpr int messages_per_s_min = 10;

struct Measurement {
  Report figures;
  absl::Status pace;  // why the figures are not valid, if the server or the generator was too slow
};

// These functions need connected devices and traffic that has not started. They finish the traffic, and fail if a
// message was lost or duplicated.

// A cost per message is all the work of all nodes in the measured period, divided by the messages accepted in it.
[[nodiscard]] absl::StatusOr<Measurement> measure_costs(const Load& load, Servers& servers, Devices& devices,
                                                        Traffic& traffic);

// Like measure_costs(), for servers under Callgrind.
[[nodiscard]] absl::StatusOr<Measurement> count_work(const Load& load, Servers& servers, Devices& devices,
                                                     Traffic& traffic);

// Searches, from the rate of `load.traffic`, for the highest rate at which no message is refused and the p99 latency
// both to ✓ and to the recipient is below the limit. Prints each step to stderr.
[[nodiscard]] absl::StatusOr<Measurement> find_highest_rate(const Load& load, Servers& servers, Devices& devices,
                                                            Traffic& traffic);

}  // namespace chasqui::bench::realistic
