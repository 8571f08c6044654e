#include "cli/admin/stun.h"

#include <arpa/inet.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <array>

#include "core/base/check.h"

namespace chasqui::cli::stun {
namespace {

constexpr std::string_view magic_cookie = "\x21\x12\xA4\x42";
constexpr std::size_t integrity_bytes = 20;

enum Attribute : std::uint8_t {
  Username = 0x06,
  MessageIntegrity = 0x08,
  ErrorCode = 0x09,
  Lifetime = 0x0D,
  Realm = 0x14,
  Nonce = 0x15,
  XorRelayedAddress = 0x16,
  RequestedTransport = 0x19,
};

unsigned byte_at(std::string_view bytes, std::size_t at) {
  return static_cast<unsigned char>(bytes.at(at));
}

unsigned u16_at(std::string_view bytes, std::size_t at) {
  return byte_at(bytes, at) << 8U | byte_at(bytes, at + 1);
}

std::string u16_bytes(std::size_t value) {
  return {static_cast<char>(value >> 8U), static_cast<char>(value)};
}

void append_attribute(Attribute type, const std::string& value, std::string& body) {
  body += u16_bytes(type) + u16_bytes(value.size()) + value;
  body.resize((body.size() + 3) / 4 * 4);
}

std::string integrity_of(const std::string& message, const Credentials& credentials) {
  const std::string identity = credentials.username + ":" + credentials.realm + ":" + credentials.password;
  std::array<unsigned char, 16> key{};
  EVP_Digest(identity.data(), identity.size(), key.data(), nullptr, EVP_md5(), nullptr);
  const std::basic_string<unsigned char> signed_bytes(message.begin(), message.end());
  std::array<unsigned char, integrity_bytes> mac{};
  HMAC(EVP_sha1(), key.data(), key.size(), signed_bytes.data(), signed_bytes.size(), mac.data(), nullptr);
  return {mac.begin(), mac.end()};
}

// The address is masked with the cookie and the transaction ID, which follow the first four bytes of the message.
std::string unmasked_address(std::string_view value, std::string_view message) {
  if (value.size() != 8 && value.size() != 20) return "";
  std::array<unsigned char, 16> address{};
  for (std::size_t i = 4; i < value.size(); ++i)
    address.at(i - 4) = static_cast<unsigned char>(byte_at(value, i) ^ byte_at(message, i));
  std::array<char, INET6_ADDRSTRLEN> text{};
  return ::inet_ntop(value.size() == 8 ? AF_INET : AF_INET6, address.data(), text.data(), text.size());
}

}  // namespace

std::string encode(Request request, std::string_view transaction, const Credentials& credentials) {
  CHASQUI_ASSERT(transaction.size() == transaction_bytes, "the header has a fixed size");
  const bool allocates = request == Request::Allocate;
  const auto header = [&](std::size_t length) {
    return (u16_bytes(allocates ? 3 : 4) + u16_bytes(length)).append(magic_cookie).append(transaction);
  };
  std::string body;
  append_attribute(allocates ? RequestedTransport : Lifetime, {allocates ? char{IPPROTO_UDP} : '\0', 0, 0, 0}, body);
  if (credentials.nonce.empty()) return header(body.size()) + body;
  append_attribute(Username, credentials.username, body);
  append_attribute(Realm, credentials.realm, body);
  append_attribute(Nonce, credentials.nonce, body);
  append_attribute(MessageIntegrity, integrity_of(header(body.size() + 4 + integrity_bytes) + body, credentials), body);
  return header(body.size()) + body;
}

std::size_t body_bytes(std::string_view header) {
  return u16_at(header, 2);
}

std::optional<Response> decode(std::string_view message) {
  if (message.size() < header_bytes || message.substr(4, 4) != magic_cookie ||
      message.size() != header_bytes + body_bytes(message) || (u16_at(message, 0) & 0x0100U) == 0)
    return std::nullopt;
  Response response{std::string(message.substr(8, transaction_bytes))};
  for (std::size_t at = header_bytes; at < message.size();) {
    if (message.size() - at < 4 || message.size() - at - 4 < u16_at(message, at + 2)) return std::nullopt;
    const unsigned type = u16_at(message, at);
    const std::string_view value = message.substr(at + 4, u16_at(message, at + 2));
    if (type == ErrorCode && value.size() >= 4)
      response.error_code = ((byte_at(value, 2) & 7U) * 100) + byte_at(value, 3);
    if (type == Realm) response.realm = value;
    if (type == Nonce) response.nonce = value;
    if (type == XorRelayedAddress) response.relayed_address = unmasked_address(value, message);
    at += 4 + ((value.size() + 3) / 4 * 4);
  }
  const bool is_error = (u16_at(message, 0) & 0x0010U) != 0;
  return is_error == (response.error_code != 0) ? std::optional(response) : std::nullopt;
}

}  // namespace chasqui::cli::stun
