#include "core/shard/totp.h"

#include <algorithm>
#include <array>
#include <bit>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/digest.h"
#include "core/shard/records.h"
#include "core/wire/big_endian.h"

namespace chasqui::shard {
namespace {

constexpr std::size_t sha1_block_bytes = 64;

// FIPS 180-4. Authenticator apps require SHA-1, and libsodium does not provide it.
std::string sha1(std::string message) {
  const std::uint64_t bits = message.size() * 8;
  message.push_back('\x80');
  while (message.size() % sha1_block_bytes != sha1_block_bytes - 8) message.push_back('\0');
  message += big_endian_64(bits);
  CHASQUI_ASSERT(message.size() % sha1_block_bytes == 0, "the padded message consists of whole blocks");
  std::array<std::uint32_t, 5> hash{0x67452301, 0xEFCDAB89, 0x98BADCFE, 0x10325476, 0xC3D2E1F0};
  for (std::string_view rest = message; !rest.empty(); rest.remove_prefix(sha1_block_bytes)) {
    std::array<std::uint32_t, 80> w{};
    std::array<std::uint32_t, 5> working = hash;
    for (std::size_t t = 0; t < w.size(); ++t) {
      w[t] = t < 16 ? wire::read_u32(rest.substr(4 * t)) : std::rotl(w[t - 3] ^ w[t - 8] ^ w[t - 14] ^ w[t - 16], 1);
      const auto [a, b, c, d, e] = working;
      const std::array<std::uint32_t, 4> rounds{((b & c) ^ (~b & d)) + 0x5A827999, (b ^ c ^ d) + 0x6ED9EBA1,
                                                ((b & c) ^ (b & d) ^ (c & d)) + 0x8F1BBCDC, (b ^ c ^ d) + 0xCA62C1D6};
      working = {std::rotl(a, 5) + rounds[t / 20] + e + w[t], a, std::rotl(b, 30), c, d};
    }
    for (std::size_t i = 0; i < hash.size(); ++i) hash[i] += working[i];
  }
  std::string digest;
  for (const std::uint32_t word : hash) wire::append_u32(word, digest);
  return digest;
}

std::string hmac_pad(std::string_view key, char pad) {
  std::string block(key);
  block.resize(sha1_block_bytes);
  for (char& byte : block) byte = static_cast<char>(byte ^ pad);
  return block;
}

}  // namespace

std::string hmac_sha1(std::string_view key, std::string_view message) {
  const std::string block = key.size() > sha1_block_bytes ? sha1(std::string(key)) : std::string(key);
  return sha1(hmac_pad(block, 0x5C) + sha1(hmac_pad(block, 0x36).append(message)));
}

std::string totp_code(std::string_view secret, std::uint64_t step) {
  const std::string mac = hmac_sha1(secret, big_endian_64(step));
  const std::uint32_t number = wire::read_u32(mac.substr(static_cast<std::uint8_t>(mac.back()) & 0xFU)) & 0x7FFF'FFFF;
  return absl::StrCat(absl::Dec(number % 1'000'000, absl::kZeroPad6));
}

std::string totp_code_hash(std::string_view typed) {
  std::string code(typed);
  std::erase_if(code, [](unsigned char c) { return !absl::ascii_isalnum(c); });
  return std::string(view(blake2b_256("totp", absl::AsciiStrToLower(code))));
}

bool is_recovery_code(std::string_view typed) {
  constexpr std::ptrdiff_t totp_digits = 6;
  return std::ranges::count_if(typed, [](unsigned char c) { return absl::ascii_isalnum(c); }) > totp_digits;
}

}  // namespace chasqui::shard
