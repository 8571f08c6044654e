// Helpers for the account routes, whose handlers are in core/api/accounts/accounts.cc.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace chasqui {

// The result of creating an account for the admin socket's `provision`.
struct AccountAnswer {
  std::uint32_t code = 0;  // of google.rpc.Code; 0: done
  std::string message;
  std::uint32_t retry_after_ms = 0;
  std::uint64_t user = 0;
  std::uint64_t device = 0;
  std::string handle;
  std::string details = {};  // a serialized client.ErrorDetails, or empty
};

// "application/json", alone or with charset=utf-8.
[[nodiscard]] bool is_json(std::string_view content_type);

[[nodiscard]] std::string to_hex(std::string_view bytes);

}  // namespace chasqui
