#include <gtest/gtest.h>

#include "net/address.h"
#include "net/http/trusted_proxies.h"

namespace chasqui::trusted_proxies_test {
namespace {

Address address(const char* text) {
  return parse_address(text).value_or(Address{});
}

std::string client(const char* peer, const char* header) {
  const auto proxies = TrustedProxies::parse({"10.0.0.9/23", " 2001:DB8:1::/48 ", "127.0.0.1"});
  return address_text(proxies->client_of(address(peer), header));
}

TEST(TrustedProxies, the_client_is_the_rightmost_untrusted_address) {
  EXPECT_EQ(client("10.0.0.1", "192.0.2.7"), "192.0.2.7");
  EXPECT_EQ(client("10.0.0.1", "198.51.100.1, 192.0.2.7,10.0.1.255"), "192.0.2.7");
  EXPECT_EQ(client("2001:db8:1:ffff::1", "10.0.0.2, 192.0.2.7:4711"), "192.0.2.7");
  EXPECT_EQ(client("::ffff:127.0.0.1", "[2001:db8:2::7]:4711"), "2001:db8:2::7");
  EXPECT_EQ(client("10.0.0.1", "10.0.0.3, 10.0.0.2"), "10.0.0.3");
}

TEST(TrustedProxies, claims_of_other_peers_are_ignored) {
  for (const char* peer : {"10.0.2.0", "127.0.0.2", "2001:db8:2::1"}) EXPECT_EQ(client(peer, "192.0.2.7"), peer);
}

TEST(TrustedProxies, nothing_left_of_a_malformed_entry_is_believed) {
  for (const char* header : {"", "192.0.2.7, unknown", "192.0.2.7,", "192.0.2.7, [", "192.0.2.7, fe80::1%eth0"}) {
    EXPECT_EQ(client("10.0.0.1", header), "10.0.0.1") << header;
  }
}

TEST(TrustedProxies, invalid_entries_are_rejected) {
  for (const char* entry :
       {"", "proxy.example.org", "10.0.0.0/33", "10.0.0.0/", "::/129", "10.0.0.0/-1", "10.0.0.1:80"}) {
    EXPECT_FALSE(TrustedProxies::parse({entry}).ok()) << entry;
  }
}

TEST(TrustedProxies, forwarded_addresses_are_never_loopback) {
  for (const char* text : {"127.0.0.1", "127.9.9.9", "::1"})
    EXPECT_FALSE(is_loopback(without_loopback_exemption(address(text))));
  EXPECT_NE(without_loopback_exemption(address("127.0.0.5")), without_loopback_exemption(address("127.0.0.6")));
  EXPECT_EQ(without_loopback_exemption(address("192.0.2.7")), address("192.0.2.7"));
}

}  // namespace
}  // namespace chasqui::trusted_proxies_test
