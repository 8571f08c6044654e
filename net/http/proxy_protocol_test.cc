#include <gtest/gtest.h>

#include "absl/strings/escaping.h"
#include "net/address.h"
#include "net/http/proxy_protocol.h"

namespace chasqui::proxy_protocol_test {
namespace {

std::string version_2(const std::string& hex) {
  return absl::HexStringToBytes("0d0a0d0a000d0a515549540a" + hex);
}

void expect_header(const std::string& header, const char* client) {
  for (std::size_t size = 0; size < header.size(); ++size) {
    EXPECT_EQ(parse_proxy_header(header.substr(0, size)).state, ProxyHeader::State::Incomplete);
  }
  const ProxyHeader parsed = parse_proxy_header(header + "GET / HTTP/1.1\r\n");
  EXPECT_EQ(parsed.state, ProxyHeader::State::Complete);
  EXPECT_EQ(parsed.bytes, header.size());
  EXPECT_EQ(parsed.client, parse_address(client));
}

TEST(ProxyProtocol, both_versions_name_the_client) {
  expect_header("PROXY TCP4 192.0.2.7 10.0.0.1 4711 443\r\n", "192.0.2.7");
  expect_header("PROXY TCP6 2001:db8::7 ::1 4711 443\r\n", "2001:db8::7");
  expect_header(version_2("2111000cc00002070a000001126701bb"), "192.0.2.7");
  expect_header(version_2("21110010c00002070a000001126701bb04000100"), "192.0.2.7");  // with an extension
  expect_header(version_2("2121002420010db8000000000000000000000007" + std::string(40, '0')), "2001:db8::7");
}

TEST(ProxyProtocol, health_checks_name_no_client) {
  expect_header("PROXY UNKNOWN\r\n", "");
  expect_header(version_2("20000000"), "");
  expect_header(version_2("2011000cc00002070a000001126701bb"), "");
}

TEST(ProxyProtocol, anything_else_is_invalid) {
  for (const std::string& bytes : {std::string("POST /"), std::string("\x16\x03\x01"), std::string("PROXY \r\n"),
                                   std::string("PROXY TCP4 host 10.0.0.1 1 2\r\n"), "PROXY " + std::string(101, 'x'),
                                   version_2("31110000"), version_2("21110004c0000207"), version_2("2111ffff")}) {
    EXPECT_EQ(parse_proxy_header(bytes).state, ProxyHeader::State::Invalid) << bytes;
  }
}

}  // namespace
}  // namespace chasqui::proxy_protocol_test
