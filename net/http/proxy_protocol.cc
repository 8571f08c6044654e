#include "net/http/proxy_protocol.h"

#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/str_split.h"
#include "core/base/text.h"
#include "net/address.h"

namespace chasqui {
namespace {

constexpr std::string_view proxy_v1_signature = "PROXY ";
constexpr std::string_view proxy_v2_signature{"\r\n\r\n\0\r\nQUIT\n", 12};
constexpr ProxyHeader invalid_proxy_header{ProxyHeader::State::Invalid};

// "PROXY TCP4 SOURCE DESTINATION SOURCE_PORT DESTINATION_PORT\r\n"
ProxyHeader parse_proxy_v1(std::string_view bytes) {
  constexpr std::size_t line_bytes_max = 107;
  const std::size_t end = bytes.substr(0, line_bytes_max).find("\r\n");
  if (end == std::string_view::npos) return bytes.size() < line_bytes_max ? ProxyHeader{} : invalid_proxy_header;
  const std::vector<std::string> fields = absl::StrSplit(text(bytes.substr(0, end)), ' ');
  ProxyHeader header{ProxyHeader::State::Complete, end + 2};
  if (fields[1] == "UNKNOWN") return header;
  if (fields.size() != 6 || (fields[1] != "TCP4" && fields[1] != "TCP6")) return invalid_proxy_header;
  header.client = parse_address(fields[2]);
  return header.client ? header : invalid_proxy_header;
}

// The signature, version and command, family and transport, a 16-bit length, then the addresses and extensions.
ProxyHeader parse_proxy_v2(std::string_view bytes) {
  constexpr std::size_t fixed_bytes = 16;
  constexpr std::size_t local_command = 0x20;
  constexpr std::size_t proxy_command = 0x21;
  if (bytes.size() < fixed_bytes) return {};
  const auto byte = [&](std::size_t at) -> std::size_t { return static_cast<std::uint8_t>(bytes[at]); };
  const std::size_t length = (byte(14) << 8U) | byte(15);
  ProxyHeader header{ProxyHeader::State::Complete, fixed_bytes + length};
  if ((byte(12) != local_command && byte(12) != proxy_command) || header.bytes > proxy_header_bytes_max)
    return invalid_proxy_header;
  if (bytes.size() < header.bytes) return {};

  const std::size_t family = byte(13) >> 4U;  // 1: IPv4, 2: IPv6
  if (byte(12) == local_command || (family != 1 && family != 2)) return header;
  const std::size_t width = family == 1 ? 4 : 16;
  if (length < 2 * (width + 2)) return invalid_proxy_header;
  Address client{0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xFF, 0xFF};
  std::ranges::copy(bytes.substr(fixed_bytes, width), client.end() - width);
  header.client = client;
  return header;
}

}  // namespace

ProxyHeader parse_proxy_header(std::string_view bytes) {
  if (bytes.starts_with(proxy_v1_signature)) return parse_proxy_v1(bytes);
  if (bytes.starts_with(proxy_v2_signature)) return parse_proxy_v2(bytes);
  const bool may_become_one = proxy_v1_signature.starts_with(bytes) || proxy_v2_signature.starts_with(bytes);
  return may_become_one ? ProxyHeader{} : invalid_proxy_header;
}

}  // namespace chasqui
