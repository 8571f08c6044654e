// A minimal durable MQTT broker, which shows what the sockets and the disk syncs of a load cost by themselves.
//
// Each turn of its event loop reads the ready sockets, writes all new QoS 1 messages to a log with one synchronous
// write, and only then acknowledges and forwards them. The log is a preallocated ring that is never read. The broker
// has no history, recovery, authentication, wildcards or retransmission, and queues for offline clients in memory.
#pragma once

#include <cstdint>
#include <string>

namespace chasqui::bench::peers {

// Serves 127.0.0.1:`port` until the process is killed. The file `log_path` must not exist.
[[noreturn]] void run_broker(std::uint16_t port, const std::string& log_path);

}  // namespace chasqui::bench::peers
