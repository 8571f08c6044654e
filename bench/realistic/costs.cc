// Measures the costs and latencies of a message at one rate.
#include <algorithm>
#include <chrono>
#include <cstdio>
#include <initializer_list>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "bench/harness/callgrind.h"
#include "bench/harness/figures.h"
#include "bench/realistic/kernel_counters.h"
#include "bench/realistic/measurement.h"
#include "bench/realistic/system_calls.h"
#include "runtime/base/status_macros.h"

namespace chasqui::bench::realistic {
namespace {

struct Counter {
  const char* name;
  std::optional<std::uint64_t> value;
};

struct Snapshot {
  std::size_t accepted = 0;
  std::vector<Counter> counters;
  SystemCalls::Counts calls;
};

// `system_calls` is null if they cannot be counted.
absl::StatusOr<Snapshot> take_snapshot(Servers& servers, const Devices& devices, const Traffic& traffic,
                                       const SystemCalls* system_calls) {
  Snapshot snapshot;
  std::optional<std::uint64_t> all_calls;
  if (system_calls != nullptr) {
    CHASQUI_ASSIGN(calls, system_calls->read());
    snapshot.calls = std::move(calls);
    all_calls = 0;
    for (const auto& [name, count] : snapshot.calls) *all_calls += count;
  }
  const auto calls_of = [&](std::initializer_list<const char*> names) -> std::optional<std::uint64_t> {
    if (system_calls == nullptr) return std::nullopt;
    std::uint64_t sum = 0;
    for (const char* name : names) sum += snapshot.calls[name];
    return sum;
  };
  const auto stat = [&](const char* name) {
    const std::int64_t value = servers.stat(name);  // older builds lack these counters
    return value < 0 ? Counter{name, std::nullopt} : Counter{name, static_cast<std::uint64_t>(value)};
  };
  const Traffic::Counts& counts = traffic.counts();
  snapshot.accepted = counts.accepted;
  snapshot.counters = {{"deliveries", counts.deliveries},
                       {"receipts", counts.receipts},
                       {"typing_notices", counts.typing},
                       {"generator_cpu_us", own_cpu_us()},
                       {"server_cpu_us", servers.cpu_us()},
                       {"disk_bytes_written", io_counter(servers, "write_bytes:")},
                       {"disk_bytes_read", io_counter(servers, "read_bytes:")},
                       {"network_bytes", loopback_bytes()},
                       stat("log_entries"),
                       stat("rows_written"),
                       stat("row_lookups"),
                       {"frames_from_clients", devices.frames().from_clients},
                       {"frames_to_clients", devices.frames().to_clients},
                       {"websocket_messages_out", devices.frames().websocket_messages_to_clients},
                       {"thread_sleeps", thread_sleeps(servers)},
                       {"syncs", calls_of({"fdatasync", "fsync"})},
                       {"socket_writes", calls_of({"sendmsg", "sendmmsg", "sendto"})},
                       {"system_calls", all_calls}};
  return snapshot;
}

void add_costs(const Snapshot& before, const Snapshot& after, Report& figures) {
  const auto messages = static_cast<double>(after.accepted - before.accepted);
  for (std::size_t i = 0; i < before.counters.size(); ++i) {
    boost::json::value& figure = figures[absl::StrCat(before.counters[i].name, "_per_message")];
    const std::optional<std::uint64_t>& first = before.counters[i].value;
    const std::optional<std::uint64_t>& last = after.counters[i].value;
    // A sum over threads decreases if one of them exits.
    if (messages > 0 && first && last && *last >= *first) figure = static_cast<double>(*last - *first) / messages;
  }
  boost::json::value& by_name = figures["system_calls_by_name"];
  if (messages == 0 || after.calls.empty()) return;
  std::vector<std::pair<double, std::string>> calls;
  for (const auto& [name, count] : after.calls) {
    const auto earlier = before.calls.find(name);
    const std::uint64_t made = count - (earlier == before.calls.end() ? 0 : earlier->second);
    calls.emplace_back(static_cast<double>(made) / messages, name);
  }
  std::ranges::sort(calls, std::greater<>());
  Report& named = by_name.emplace_object();
  for (const auto& [per_message, name] : calls) {
    if (per_message >= 0.005) named[name] = per_message;
  }
}

void add_latencies(const char* name, std::vector<double>& latencies, Report& figures) {
  for (const unsigned percent : {50U, 99U}) {
    boost::json::value& figure = figures[absl::StrCat(name, "_p", percent, "_ms")];
    if (!latencies.empty()) figure = percentile(latencies, 10 * percent);
  }
}

// Fails if the measured load was not the requested one.
absl::Status check_pace(const Load& load, Traffic::Latencies& latencies, std::size_t accepted) {
  const double lag_ms = percentile(latencies.sent, 990);
  if (lag_ms > static_cast<double>(load.lag_ms_max)) {
    return absl::AbortedError(absl::StrCat("the generator fell behind by ", whole(lag_ms),
                                           " ms at p99, above --max-lag ", load.lag_ms_max,
                                           ": lower --rate or use an idle machine"));
  }
  if (accepted == 0 || accepted < latencies.sent.size() * 95 / 100) {
    return absl::AbortedError(absl::StrCat("the server accepted only ", accepted, " of ", latencies.sent.size(),
                                           " messages in the measured period: lower --rate"));
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<Measurement> measure_costs(const Load& load, Servers& servers, Devices& devices, Traffic& traffic) {
  const auto attached = SystemCalls::attach(servers);
  const SystemCalls* system_calls = attached.ok() ? attached->get() : nullptr;
  if (system_calls == nullptr) {
    std::fprintf(stderr,
                 "System calls, syncs and socket writes are not measured: %s. Run as root on a kernel with BPF.\n",
                 std::string(attached.status().message()).c_str());
  }
  const auto from = Traffic::Clock::now() + Traffic::lead_time + std::chrono::seconds(load.warm_up_s);
  const auto until = from + std::chrono::seconds(load.seconds);
  traffic.start(from, until);
  devices.io().run_until(from);
  CHASQUI_ASSIGN(before, take_snapshot(servers, devices, traffic, system_calls));
  devices.io().run_until(until);
  CHASQUI_ASSIGN(after, take_snapshot(servers, devices, traffic, system_calls));
  const std::size_t accepted = after.accepted - before.accepted;
  Report figures{{"server_rss_mib", servers.rss_kib() / 1024}, {"accepted_per_s", accepted / load.seconds}};
  CHASQUI_TRY(traffic.finish());

  add_costs(before, after, figures);
  Traffic::Latencies& latencies = traffic.latencies();
  add_latencies("accepted", latencies.accepted, figures);
  add_latencies("delivered", latencies.delivered, figures);
  add_latencies("receipt", latencies.receipt, figures);
  figures["generator_lag_p99_ms"] = percentile(latencies.sent, 990);
  figures["receipts_missing"] = traffic.receipts_missing();
  figures["sends_retried"] = devices.frames().refused_sends;
  return Measurement{std::move(figures), check_pace(load, latencies, accepted)};
}

// The counted period contains whole messages, from the typing notice to the last read receipt.
absl::StatusOr<Measurement> count_work(const Load& load, Servers& servers, Devices& devices, Traffic& traffic) {
  const auto run = [&](std::size_t seconds) {
    const absl::Status status = traffic.run_messages(seconds * load.traffic.messages_per_s);
    devices.io().run_for(std::chrono::milliseconds(1'500));
    return status;
  };
  CHASQUI_TRY(callgrind::instrument(servers, true));
  CHASQUI_TRY(run(load.warm_up_s));
  CHASQUI_TRY(callgrind::reset(servers));
  const Traffic::Counts before = traffic.counts();
  traffic.latencies() = {};
  CHASQUI_TRY(run(load.seconds));
  CHASQUI_ASSIGN(counted, callgrind::collect(servers, load.profile));
  CHASQUI_TRY(callgrind::instrument(servers, false));

  const auto messages = static_cast<double>(traffic.counts().accepted - before.accepted);
  Measurement measurement{
      {{"deliveries_per_message", static_cast<double>(traffic.counts().deliveries - before.deliveries) / messages},
       {"instructions_per_message", static_cast<double>(counted.instructions) / messages},
       {"allocations_per_message", static_cast<double>(counted.allocations) / messages}},
      absl::OkStatus()};
  // A server with a backlog merges work, which lowers its counts.
  if (const double median_ms = percentile(traffic.latencies().accepted, 500); median_ms > 100) {
    measurement.pace = absl::AbortedError(absl::StrCat("under Callgrind, a message was accepted after ",
                                                       whole(median_ms), " ms at the median: lower --rate"));
  }
  CHASQUI_TRY(traffic.finish());
  return measurement;
}

}  // namespace chasqui::bench::realistic
