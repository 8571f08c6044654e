// Checks the lookup of the cluster's own addresses, using only loopback literals.
#include "runtime/outbound/cluster_addresses.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <thread>
#include "runtime/outbound/address_guard.h"

namespace chasqui::outbound::cluster_addresses_test {

TEST(ClusterAddresses, addresses_follow_the_membership) {
  ClusterAddresses cluster;
  const auto addresses_of = [&](const std::vector<std::string>& peers) {
    while (!cluster.refresh(peers)) std::this_thread::yield();
    return cluster.addresses();
  };
  EXPECT_THAT(addresses_of({"127.0.0.2:7000", "[::1]:7000"}),
              ::testing::UnorderedElementsAre(*parse_ip("127.0.0.2"), *parse_ip("::1")));
  EXPECT_THAT(addresses_of({"127.0.0.3:7000"}), ::testing::ElementsAre(*parse_ip("127.0.0.3")));
  EXPECT_TRUE(addresses_of({}).empty());
}

TEST(ClusterAddresses, this_machine_recognizes_its_own_address) {
  EXPECT_TRUE(is_local_address(*parse_ip("127.0.0.1")));
}

}  // namespace chasqui::outbound::cluster_addresses_test
