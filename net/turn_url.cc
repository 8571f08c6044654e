#include "net/turn_url.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "core/base/text.h"

namespace chasqui::net {

absl::StatusOr<TurnUrl> TurnUrl::parse(std::string_view typed) {
  const std::string lower = absl::AsciiStrToLower(absl::StripAsciiWhitespace(chasqui::text(typed)));
  const auto invalid = [&lower](const char* why) {
    return absl::InvalidArgumentError(absl::StrCat("\"", absl::CHexEscape(lower.substr(0, 100)), "\" ", why,
                                                   ": write it like turn:turn.example.org:3478?transport=udp"));
  };
  absl::string_view rest = lower;
  const bool is_secure = absl::ConsumePrefix(&rest, "turns:");
  if (!is_secure && !absl::ConsumePrefix(&rest, "turn:")) return invalid("does not begin with turn: or turns:");
  absl::ConsumePrefix(&rest, "//");
  TurnUrl url{"", static_cast<std::uint16_t>(is_secure ? 5349 : 3478), is_secure ? Transport::Tls : Transport::Udp};
  if (absl::ConsumeSuffix(&rest, "?transport=tcp")) {
    if (!is_secure) url.transport = Transport::Tcp;
  } else if (absl::ConsumeSuffix(&rest, "?transport=udp") && is_secure) {
    return invalid("asks for DTLS, which browsers do not support");
  }
  const bool is_ipv6 = absl::ConsumePrefix(&rest, "[");
  url.host = std::string(rest.substr(0, rest.find_first_of(is_ipv6 ? "]" : ":?")));
  rest.remove_prefix(url.host.size());
  const auto is_allowed = [is_ipv6](unsigned char c) {
    return is_ipv6 ? absl::ascii_isxdigit(c) || c == ':' : absl::ascii_isalnum(c) || c == '.' || c == '-';
  };
  if (url.host.empty() || !std::ranges::all_of(url.host, is_allowed) ||
      (is_ipv6 && (!absl::ConsumePrefix(&rest, "]") || std::ranges::count(url.host, ':') < 2)))
    return invalid("has an invalid host");
  if (rest.empty()) return url;
  std::uint32_t port = 0;
  if (!absl::ConsumePrefix(&rest, ":") || !absl::SimpleAtoi(rest, &port) || port == 0 || port > UINT16_MAX)
    return invalid("has an invalid port or transport");
  url.port = static_cast<std::uint16_t>(port);
  return url;
}

std::string TurnUrl::text() const {
  return absl::StrCat(transport == Transport::Tls ? "turns:" : "turn:",
                      host.find(':') == std::string::npos ? host : absl::StrCat("[", host, "]"), ":", port,
                      transport == Transport::Udp ? "?transport=udp" : "?transport=tcp");
}

}  // namespace chasqui::net
