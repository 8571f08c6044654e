// Formats the lines and the latency summary of a soak run.
#include "bench/soak/timeline.h"

#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <fstream>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "bench/harness/figures.h"
#include "bench/realistic/kernel_counters.h"

namespace chasqui::bench::soak {
namespace {

double in_mib(std::uint64_t bytes) {
  return static_cast<double>(bytes) / (1024 * 1024);
}

double own_rss_mib() {
  std::uint64_t size = 0;
  std::uint64_t pages = 0;
  std::ifstream("/proc/self/statm") >> size >> pages;
  return in_mib(pages * static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE)));
}

}  // namespace

Timeline::Timeline(std::FILE* output, Servers& servers, const Devices& devices, realistic::Traffic& traffic)
    : output_(output), servers_(servers), devices_(devices), traffic_(traffic), first_(totals()), previous_(first_) {
  std::fputs(
      "                         lost |  accepted ms  deliv. |      server |            store MiB  tables |"
      "            generator |\n"
      "minute  msgs/s refused  conn. |    p50    p99    p99 |   MiB cores |   size pending   read compact |"
      "   MiB cores lag p99 | events\n",
      output_);
  std::fflush(output_);
}

Timeline::Totals Timeline::totals() const {
  return {.time = Caretaker::Clock::now(),
          .accepted = traffic_.counts().accepted,
          .refused = devices_.frames().refused_sends,
          .lost_connections = traffic_.counts().lost_connections,
          .server_cpu_us = servers_.cpu_us(),
          .generator_cpu_us = own_cpu_us(),
          .disk_bytes_read = realistic::io_counter(servers_, "read_bytes:").value_or(0)};
}

void Timeline::print_line(const Caretaker::Status& status) {
  const Totals current = totals();
  const Totals previous = std::exchange(previous_, current);
  // The counters of a server that has exited are 0.
  const auto growth = [&](std::uint64_t Totals::* counter) {
    return static_cast<double>(std::max(current.*counter, previous.*counter) - previous.*counter);
  };
  const double elapsed_s = std::chrono::duration<double>(current.time - previous.time).count();
  realistic::Traffic::Latencies latencies = std::exchange(traffic_.latencies(), {});
  accepted_p99_ms_.push_back(percentile(latencies.accepted, 990));
  delivered_p99_ms_.push_back(percentile(latencies.delivered, 990));
  const std::string pending =
      status.compaction_pending_bytes ? absl::StrCat(whole(in_mib(*status.compaction_pending_bytes))) : "-";
  const std::uint64_t compacted = status.tables_compacted - std::exchange(tables_compacted_, status.tables_compacted);
  const auto printed = static_cast<std::ptrdiff_t>(std::exchange(events_printed_, status.events.size()));
  const std::string events = absl::StrJoin(status.events.begin() + printed, status.events.end(), ", ");

  std::fprintf(output_, "%6.1f %7.0f %7.0f %6.0f | %6.1f %6.1f %6.1f | %5.0f %5.2f | ",
               std::chrono::duration<double>(current.time - first_.time).count() / 60,
               growth(&Totals::accepted) / elapsed_s, growth(&Totals::refused), growth(&Totals::lost_connections),
               percentile(latencies.accepted, 500), accepted_p99_ms_.back(), delivered_p99_ms_.back(),
               status.rss_mib.empty() ? 0 : status.rss_mib.back(), growth(&Totals::server_cpu_us) / 1e6 / elapsed_s);
  std::fprintf(output_, "%6.0f %7s %6.0f %7zu | %5.0f %5.2f %7.1f | %s\n", in_mib(status.table_bytes), pending.c_str(),
               growth(&Totals::disk_bytes_read) / (1024 * 1024), static_cast<std::size_t>(compacted), own_rss_mib(),
               growth(&Totals::generator_cpu_us) / 1e6 / elapsed_s, percentile(latencies.sent, 990), events.c_str());
  std::fflush(output_);
}

void Timeline::add_summary(Report& report) {
  report.insert({{"minutes", std::chrono::duration<double>(previous_.time - first_.time).count() / 60},
                 {"accepted_p99_median_minute_ms", percentile(accepted_p99_ms_, 500)},
                 {"accepted_p99_worst_minute_ms", percentile(accepted_p99_ms_, 1000)},
                 {"delivered_p99_median_minute_ms", percentile(delivered_p99_ms_, 500)},
                 {"delivered_p99_worst_minute_ms", percentile(delivered_p99_ms_, 1000)}});
}

}  // namespace chasqui::bench::soak
