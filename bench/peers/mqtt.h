// The packets of MQTT 3.1.1 that the generator and the minimal broker exchange.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "bench/peers/loop.h"

namespace chasqui::bench::peers::mqtt {

// The first byte of a packet, which includes its flags.
enum class Type : std::uint8_t {
  Connect = 0x10,
  ConnectAck = 0x20,
  PublishQos0 = 0x30,
  PublishQos1 = 0x32,
  PublishAck = 0x40,
  Subscribe = 0x82,
  SubscribeAck = 0x90,
  Ping = 0xc0,
  Pong = 0xd0,
  Disconnect = 0xe0,
};

inline std::string encode_number(std::size_t value) {
  return {static_cast<char>(value >> 8), static_cast<char>(value)};
}

inline std::string encode_string(std::string_view text) {
  return encode_number(text.size()).append(text);
}

inline std::string encode(Type type, std::string_view body = {}) {
  std::string bytes(1, static_cast<char>(type));
  std::size_t size = body.size();
  for (; size >= 128; size /= 128) bytes += static_cast<char>(size % 128 + 128);
  bytes += static_cast<char>(size);
  return bytes.append(body);
}

// `sequence` counts the sender's QoS 1 packets, and determines the packet ID.
inline std::string encode_qos1(std::string_view topic, std::size_t sequence, std::string_view payload) {
  return encode(Type::PublishQos1, encode_string(topic).append(encode_number(sequence % 65'535 + 1)).append(payload));
}

struct Packet {
  Type type;
  std::size_t size;       // including the header
  std::string_view body;  // the part that has not been taken yet

  std::string_view take(std::size_t count) {
    if (count > body.size()) fail("received a truncated MQTT packet");
    const std::string_view taken = body.substr(0, count);
    body.remove_prefix(count);
    return taken;
  }

  std::string_view take_string() {
    const std::string_view length = take(2);
    return take(std::size_t{static_cast<std::uint8_t>(length[0])} * 256 + static_cast<std::uint8_t>(length[1]));
  }
};

// Returns the first packet of `input`, or nullopt if it is incomplete.
inline std::optional<Packet> decode(std::string_view input) {
  std::size_t body_size = 0;
  for (std::size_t i = 1; i < input.size(); ++i) {
    if (i > 4) fail("received an MQTT packet with an invalid length");
    const auto byte = static_cast<std::uint8_t>(input[i]);
    body_size += std::size_t{byte % 128U} << (7 * (i - 1));
    if (byte >= 128) continue;
    if (input.size() < i + 1 + body_size) break;
    return Packet{static_cast<Type>(input[0]), i + 1 + body_size, input.substr(i + 1, body_size)};
  }
  return std::nullopt;
}

}  // namespace chasqui::bench::peers::mqtt
