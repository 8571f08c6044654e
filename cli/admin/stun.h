// The STUN messages (RFC 8489) with which `chasqui doctor` allocates and releases a TURN relay (RFC 8656).
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace chasqui::cli::stun {

inline constexpr std::size_t header_bytes = 20;
inline constexpr std::size_t transaction_bytes = 12;

enum class Request : std::uint8_t { Allocate, Release };

struct Credentials {
  std::string username;
  std::string password;
  std::string realm = {};  // This and the nonce come from the first response. Until then, nothing is signed.
  std::string nonce = {};
};

struct Response {
  std::string transaction;
  unsigned error_code = 0;  // 0: success
  std::string realm = {};
  std::string nonce = {};
  std::string relayed_address = {};
};

[[nodiscard]] std::string encode(Request request, std::string_view transaction, const Credentials& credentials);
// The number of bytes that follow a message's header.
[[nodiscard]] std::size_t body_bytes(std::string_view header);
// Returns nullopt unless `message` is one whole response.
[[nodiscard]] std::optional<Response> decode(std::string_view message);

}  // namespace chasqui::cli::stun
