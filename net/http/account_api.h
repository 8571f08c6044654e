// The JSON of POST /v1/accounts, /v1/login, /v1/password and /v1/deletion.
//
//   {"handle": "ana", "password": "...", "device_name": "laptop", "secret_hash": "<64 hex digits>"}
//   -> 201 or 200 {"user": "<decimal>", "device": 1, "handle": "ana"}
//
// A login may say "ends_device": 3, which is logged out for it.
//
//   {"handle": "ana", "password": "...", "new_password": "...", "keeps_device": 1}  -> 200, likewise, with device 0
//   {"handle": "ana", "password": "...", "is_trial": false}  -> 200, likewise: the account is deleted, or (a trial) the
//                                                               password is right
//
// keeps_device, if it is there: all other devices are logged out.
//
// `user` is a string, since JavaScript's numbers end at 53 bits. secret_hash: BLAKE2b-256 of the 32-byte secret that
// the device has drawn; the secret itself never leaves it here. Unknown members are ignored.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "net/secret.h"

namespace chasqui {

enum class AccountWish : std::uint8_t { Create, Login, ChangePassword, Delete };

struct AccountRequest {
  AccountWish wish{};
  std::string handle;
  Secret password;
  Secret new_password = {};        // of ChangePassword
  std::string device_name = {};    // of Create and Login
  std::string secret_hash = {};    // 32 bytes; likewise
  std::uint32_t ends_device = 0;   // of Login
  std::uint32_t keeps_device = 0;  // of ChangePassword
  bool is_trial = false;           // of Delete
  std::string invitation = {};     // of Create
  std::string totp = {};           // of the others
};

// Which one is answered at this path, if any.
[[nodiscard]] std::optional<AccountWish> account_wish_at(std::string_view path);

struct AccountAnswer {
  std::uint32_t code = 0;  // of google.rpc.Code; 0: done
  std::string message;
  std::uint32_t retry_after_ms = 0;
  std::uint64_t user = 0;
  std::uint64_t device = 0;
  std::string handle;
  std::string details = {};  // a serialized client.ErrorDetails, or empty
};

// Wipes `body`, whatever comes of it. InvalidArgument says which member is wrong.
[[nodiscard]] absl::StatusOr<AccountRequest> parse_account_request(AccountWish wish, std::string& body);
[[nodiscard]] std::string account_answer_json(const AccountAnswer& answer);

// "application/json", alone or with charset=utf-8.
[[nodiscard]] bool is_json(std::string_view content_type);

[[nodiscard]] std::string to_hex(std::string_view bytes);

}  // namespace chasqui
