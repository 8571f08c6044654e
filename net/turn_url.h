// The URL of a TURN server (RFC 7065), such as turn:turn.example.org:3478?transport=tcp.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"

namespace chasqui::net {

struct TurnUrl {
  enum class Transport : std::uint8_t { Udp, Tcp, Tls };

  // Ignores case, surrounding whitespace and a "//" after the scheme.
  [[nodiscard]] static absl::StatusOr<TurnUrl> parse(std::string_view typed);
  // The form that browsers accept.
  [[nodiscard]] std::string text() const;

  std::string host;  // An IPv6 address has no brackets.
  std::uint16_t port = 0;
  Transport transport = Transport::Udp;
};

}  // namespace chasqui::net
