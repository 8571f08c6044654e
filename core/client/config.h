// What an owner passes to Client::open().
#pragma once

#include <cstdint>
#include <string>

#include "core/base/ids.h"
#include "core/base/now.h"

namespace chasqui::client {

struct Credentials {
  UserId user;
  DeviceId device;
  std::string secret;  // 32 bytes
  std::string handle;  // for display
};

struct Config {
  std::string program = "chasqui";          // told in Hello
  Duration retry_base = milliseconds(500);  // of reconnects: full jitter, doubled up to the cap
  Duration retry_cap = seconds(30);
  Duration ack_linger = milliseconds(20);         // that an ack waits for a frame to ride on
  Duration group_ack_linger = milliseconds(200);  // the same, of what a group's member has got and not read yet
  // For a client that stays connected. In groups, it acknowledges deliveries less often, and lets the server defer the
  // responses (decisions/0017-acks-of-groups.md). It also pings at the interval that the server announces.
  bool is_quiet = false;
  Duration request_timeout = seconds(10);  // without an answer: the connection is given up
  bool asks_names = false;                 // NamesAsked for what names people; else nobody is meant
  bool fetch_events = true;                // false: only heads are followed (a load generator that just sends)
  bool takes_calls = false;                // Client::call() works, and invitations ring
  // If it is not 0, a conversation that is further behind gets its newest events first: at most so many, and a 16th
  // as many on a device with hundreds of conversations. The owner must then handle Outputs::skips and ::backfills.
  std::uint32_t recent_events = 0;
  // If false, the inbox fetches a placeholder for each event that retention has deleted, as before version 0.4.0.
  // The simulator tests the server's support of those versions with it. It requires `recent_events` to be 0.
  bool sparse_history = true;
};

}  // namespace chasqui::client
