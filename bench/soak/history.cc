// Writes the history one chat after another in the order of the store's keys, which keeps compactions cheap.
#include "bench/soak/history.h"

#include <algorithm>
#include <cstdio>
#include <random>
#include <string>
#include <string_view>
#include <utility>

#include "bench/harness/devices.h"
#include "runtime/base/status_macros.h"

namespace chasqui::bench::soak {
namespace {

constexpr std::size_t history_text_bytes = 16'000;

// LZ4 removes only repetitions, so it cannot compress random letters.
std::string random_text(std::mt19937_64& random) {
  constexpr std::string_view letters = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
  std::string text(history_text_bytes, ' ');
  std::uint64_t bits = 0;
  for (std::size_t i = 0; i < text.size(); ++i) {
    bits = i % 8 == 0 ? random() : bits >> 8U;
    text[i] = letters[bits % letters.size()];
  }
  return text;
}

ConversationId own_chat(UserId user) {
  return ConversationId::direct(user, user);
}

}  // namespace

absl::Status write_history(Servers& servers, std::uint64_t bytes) {
  constexpr std::uint64_t in_flight_max = 128;
  constexpr std::uint64_t messages_per_gib = (std::uint64_t{1} << 30U) / history_text_bytes;
  const std::uint64_t messages = bytes / history_text_bytes + 1;
  const std::uint64_t chats = std::min<std::uint64_t>(messages / 256 + 1, 2000);
  CHASQUI_TRY(reserve_descriptors(chats));
  CHASQUI_ASSIGN(users, servers.provision(chats, "history"));
  std::ranges::sort(users, {}, [shards = ShardCount{static_cast<std::uint32_t>(servers.shards())}](const auto& user) {
    return std::pair(shard_of(own_chat(user.user), shards), own_chat(user.user));
  });
  Devices devices;
  for (const client::Credentials& user : users) devices.add(servers, user);
  CHASQUI_TRY(devices.connect());

  std::uint64_t accepted = 0;
  devices.set_listener([&](std::size_t, const client::Happening& happening) {
    if (!std::holds_alternative<client::SendAccepted>(happening)) return;
    if (++accepted % messages_per_gib == 0) {
      std::fprintf(stderr, "  %zu GiB of history\n", static_cast<std::size_t>(accepted / messages_per_gib));
    }
  });
  std::mt19937_64 random;
  std::uint64_t sent = 0;
  const auto send_more = [&] {
    for (; sent < messages && sent < accepted + in_flight_max; ++sent) {
      const std::size_t device = sent * chats / messages;
      devices[device].send(own_chat(devices.user(device)), random_text(random));
    }
    return messages - accepted;
  };
  return devices.wait(send_more, "messages of the history were not accepted");
}

}  // namespace chasqui::bench::soak
