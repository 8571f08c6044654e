// The loads of bench_realistic, bench_throughput and bench_group, for an MQTT or XMPP server.
//
// Each prints "start" and "stop" around its measured period, verifies all deliveries, and returns its results.
#pragma once

#include <cstddef>

#include "bench/harness/report.h"
#include "bench/peers/client.h"
#include "bench/realistic/population.h"

namespace chasqui::bench::peers {

struct LoadOptions {
  ClientOptions client;
  std::size_t messages_per_s = 0;
  std::size_t warm_up_s = 0;
  std::size_t seconds = 0;
};

// The traffic of bench/realistic/traffic.h, except that nobody subscribes to presence. Each online recipient sends a
// delivery receipt and a read marker to the sender only, even in a group.
[[nodiscard]] Report run_realistic(LoadOptions options, const realistic::Population& population,
                                   std::size_t group_percent);

struct UniformChats {
  std::size_t count = 0;
  std::size_t members = 0;  // Both members of a pair send direct messages. In a group, only the first member sends.
  std::size_t window = 0;
};

// Chats of one size, with all members online. If `messages_per_s` is 0, each sender keeps `window` messages in flight,
// and a message is in flight until it has been accepted and has reached everybody. Otherwise, the senders take turns
// at even intervals. As in bench_group, latency counts from the actual send.
[[nodiscard]] Report run_uniform(const LoadOptions& options, const UniformChats& chats);

}  // namespace chasqui::bench::peers
