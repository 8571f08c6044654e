// Prints a line for each interval of a soak run. It takes the traffic's latencies, so they do not accumulate.
#pragma once

#include <cstdint>
#include <cstdio>
#include <vector>

#include "bench/harness/devices.h"
#include "bench/harness/report.h"
#include "bench/realistic/traffic.h"
#include "bench/soak/caretaker.h"

namespace chasqui::bench::soak {

class Timeline {
 public:
  // Prints the heading and begins the first interval. All references must outlive it.
  Timeline(std::FILE* output, Servers& servers, const Devices& devices, realistic::Traffic& traffic);

  void print_line(const Caretaker::Status& status);
  // Requires at least one line.
  void add_summary(Report& report);

 private:
  struct Totals {
    Caretaker::Clock::time_point time;
    std::uint64_t accepted = 0;
    std::uint64_t refused = 0;
    std::uint64_t lost_connections = 0;
    std::uint64_t server_cpu_us = 0;
    std::uint64_t generator_cpu_us = 0;
    std::uint64_t disk_bytes_read = 0;
  };
  [[nodiscard]] Totals totals() const;

  std::FILE* output_;
  Servers& servers_;
  const Devices& devices_;
  realistic::Traffic& traffic_;
  const Totals first_;
  Totals previous_;
  std::uint64_t tables_compacted_ = 0;
  std::size_t events_printed_ = 0;
  std::vector<double> accepted_p99_ms_;  // by line
  std::vector<double> delivered_p99_ms_;
};

}  // namespace chasqui::bench::soak
