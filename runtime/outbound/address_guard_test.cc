// Checks the guard's address ranges as a pure function. Nothing here opens a socket.
#include "runtime/outbound/address_guard.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <vector>

namespace chasqui::outbound::address_guard_test {

Address ip(const char* literal) {
  return parse_ip(literal).value();
}

TEST(AddressGuard, special_purpose_ipv4_is_refused_in_every_wrapping) {
  for (const char* literal :
       {"0.0.0.0",        "0.255.255.255",   "10.0.0.0",      "10.255.255.255", "100.64.0.0",      "100.127.255.255",
        "127.0.0.1",      "127.255.255.255", "168.63.129.16", "169.254.0.0",    "169.254.255.255", "172.16.0.0",
        "172.31.255.255", "192.0.0.255",     "192.0.2.1",     "192.88.99.1",    "192.168.255.255", "198.18.0.0",
        "198.19.255.255", "198.51.100.1",    "203.0.113.1",   "224.0.0.0",      "240.0.0.1",       "255.255.255.255"}) {
    for (const std::string prefix : {"", "::ffff:", "64:ff9b::"}) {
      EXPECT_FALSE(is_allowed_address(parse_ip(prefix + literal).value())) << prefix << literal;
    }
  }
}

TEST(AddressGuard, ipv6_outside_global_unicast_and_tunnels_are_refused) {
  for (const char* literal :
       {"::", "::1", "::11.0.0.1", "64:ff9b:1::1", "100::1", "1fff::1", "2001::1", "2001:1ff::1", "2001:db8::1",
        "2002:b00:1::", "3fff::1", "4000::", "fc00::1", "fd00::1", "fe80::1", "fec0::1", "ff02::1"}) {
    EXPECT_FALSE(is_allowed_address(ip(literal))) << literal;
  }
}

TEST(AddressGuard, the_public_neighbours_of_refused_ranges_are_allowed) {
  for (const char* literal :
       {"1.0.0.0", "9.255.255.255", "11.0.0.0", "100.63.255.255", "100.128.0.0", "126.255.255.255", "128.0.0.0",
        "169.255.0.0", "172.15.255.255", "172.32.0.0", "192.0.1.0", "192.169.0.0", "198.17.255.255", "198.20.0.0",
        "223.255.255.255", "64:ff9b::11.0.0.1", "2001:200::", "2001:db9::", "2003::"}) {
    EXPECT_TRUE(is_allowed_address(ip(literal))) << literal;
  }
}

TEST(AddressGuard, public_addresses_of_the_cluster_are_refused) {
  const std::vector<Address> cluster = {ip("11.0.0.1"), ip("2003::1")};
  for (const char* literal : {"11.0.0.1", "64:ff9b::11.0.0.1", "2003::1"}) {
    EXPECT_FALSE(is_allowed_address(ip(literal), cluster)) << literal;
  }
  EXPECT_TRUE(is_allowed_address(ip("11.0.0.2"), cluster));
}

}  // namespace chasqui::outbound::address_guard_test
