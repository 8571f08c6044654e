// Reads the input as a PROXY header, as X-Forwarded-For, and as an entry of http.trusted_proxies.
#include <cstddef>
#include <cstdint>
#include <string>

#include "core/base/check.h"
#include "net/http/proxy_protocol.h"
#include "net/http/trusted_proxies.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using chasqui::parse_proxy_header;
  using State = chasqui::ProxyHeader::State;
  const std::string bytes(data, data + size);
  const chasqui::ProxyHeader header = parse_proxy_header(bytes);
  CHASQUI_ASSERT(header.state != State::Incomplete || size < chasqui::proxy_header_bytes_max, "a header is bounded");
  if (header.state == State::Complete) {
    CHASQUI_ASSERT(parse_proxy_header(bytes.substr(0, header.bytes)).client == header.client,
                   "later bytes do not matter");
    CHASQUI_ASSERT(parse_proxy_header(bytes.substr(0, header.bytes - 1)).state == State::Incomplete,
                   "its length is exact");
  }

  const chasqui::Address proxy{};
  const auto proxies = chasqui::TrustedProxies::parse({"::"});
  CHASQUI_ASSERT(proxies->client_of(proxy, bytes + ", 192.0.2.7") == proxies->client_of(proxy, "192.0.2.7"),
                 "a client cannot override the address that the proxy appends");
  CHASQUI_ASSERT(!chasqui::is_loopback(chasqui::without_loopback_exemption(proxies->client_of(proxy, bytes))),
                 "a forwarded address is never exempt");
  chasqui::TrustedProxies::parse({bytes}).IgnoreError();
  return 0;
}
