#include "runtime/config/cluster_config.h"

#include <gtest/gtest.h>

#include <string>

#include "absl/strings/str_cat.h"
#include "runtime/config/cluster_plan.h"

namespace chasqui::cluster_config_test {
namespace {

constexpr const char* three = R"(
[node]
id = 2
[cluster]
id = "home"
peers = [{node = 1, address = "127.0.0.1:7401"}, {node = 2, address = "127.0.0.1:7402"},
         {node = 3, address = "127.0.0.1:7403"}]
)";

absl::StatusOr<Config> parsed(const std::string& toml) {
  absl::StatusOr<Config> config = parse_config(toml, "chasquid.toml");
  if (config.ok()) {
    if (absl::Status status = check_config(*config); !status.ok()) {
      return status;
    }
  }
  return config;
}
std::string refused(const std::string& toml) {
  const auto config = parsed(toml);
  return config.ok() ? "" : std::string(config.status().message());
}
bool says(const std::string& message, const std::string& what) {
  return message.find(what) != std::string::npos;
}

TEST(ClusterConfig, three_processes_agree_on_their_members) {
  const auto config = parsed(three);
  ASSERT_TRUE(config.ok()) << config.status();
  const ClusterPlan plan = plan_cluster(*config, 2);
  EXPECT_EQ(plan.process, ProcessId(2));
  EXPECT_EQ(plan.nodes, (std::vector<NodeId>{NodeId(2), NodeId(4098)}));
  EXPECT_EQ(
      plan.members,
      (std::vector<Member>{
          {NodeId(1), 1}, {NodeId(4097), 1}, {NodeId(2), 2}, {NodeId(4098), 2}, {NodeId(3), 3}, {NodeId(4099), 3}}));
  EXPECT_EQ(endpoint_text(*plan.listen_peers), "127.0.0.1:7402");
  ASSERT_EQ(plan.others.size(), 2U);
  EXPECT_EQ(plan.others[1].endpoint.port, "7403");
  Config other = *config;
  other.node_id = 3;
  std::swap(other.peers[0], other.peers[2]);
  EXPECT_EQ(plan_cluster(other, 2).members, plan.members) << "in whatever order they are written";
  EXPECT_EQ(plan_cluster(other, 2).cluster, plan.cluster);
}

// Of as many processes as there are words: what each says of its zone.
std::string in_zones(const std::vector<std::string>& zones) {
  std::string toml = "[cluster]\nid = \"home\"\npeers = [";
  for (std::size_t i = zones.size(); i > 0; i--) {
    absl::StrAppend(&toml, "{node = ", i, ", address = \"127.0.0.1:740", i, "\"",
                    zones[i - 1].empty() ? "" : ", zone = ", zones[i - 1], "},");
  }
  return toml + "]";
}

TEST(ClusterConfig, of_zones_counts_who_shares_one) {
  const auto config = parsed(in_zones({"'lima'", "'cusco'", "'lima'", "'piura'"}));
  ASSERT_TRUE(config.ok()) << config.status();
  const ClusterPlan plan = plan_cluster(*config, 1);
  EXPECT_EQ(plan.zones, "1,3;2;4");
  EXPECT_EQ(plan.members,
            (std::vector<Member>{{NodeId(1), 1, 0}, {NodeId(2), 2, 1}, {NodeId(3), 3, 0}, {NodeId(4), 4, 2}}));
  EXPECT_EQ(plan_cluster(*parsed(in_zones({"'a'", "'b'", "'a'", "'c'"})), 1).zones, plan.zones);
  EXPECT_EQ(plan_cluster(*parsed(in_zones({"'a'", "'a'", "'a'"})), 1).zones, "");
  EXPECT_EQ(parse_config("cluster.peers = " + peers_text(config->peers), "chasquid.toml")->peers, config->peers);
}

TEST(ClusterConfig, zones_that_would_not_help_or_may_be_mistyped_are_refused) {
  EXPECT_TRUE(says(refused(in_zones({"'a'", "'a'", "'b'"})), "has 2 zones"));
  EXPECT_TRUE(says(refused(in_zones({"'a'", "", "'b'", "'c'"})), "gives node 2 no zone"));
  EXPECT_TRUE(says(refused(in_zones({"'a'", "'b'", "'c'", ""})), "gives node 4 no zone"));
  for (const char* odd : {"'Lima'", "'lima '", "''", "1"}) {
    EXPECT_TRUE(says(refused(in_zones({"'lima'", odd, "'b'", "'c'"})), "node 2 an invalid zone")) << odd;
  }
}

TEST(ClusterConfig, without_a_cluster_one_node_stands_alone) {
  const ClusterPlan plan = plan_cluster(*parsed(""), 1);
  EXPECT_FALSE(plan.cluster);
  EXPECT_TRUE(plan.members.empty());
  EXPECT_TRUE(plan.others.empty());
  EXPECT_EQ(plan.nodes, std::vector<NodeId>{NodeId(1)});
  EXPECT_TRUE(plan_cluster(*parsed("cluster.id = \"home\""), 1).members.empty()) << "one process under a name";
}

TEST(ClusterConfig, a_standalone_server_can_have_several_core_nodes) {
  const ClusterPlan plan = plan_cluster(*parsed("cluster.nodes_per_process = 2"), 2);
  EXPECT_FALSE(plan.cluster);
  EXPECT_FALSE(plan.listen_peers);
  EXPECT_EQ(plan.nodes, (std::vector<NodeId>{NodeId(1), NodeId(4097)}));
  EXPECT_TRUE(says(refused("node.id = 5000\ncluster.nodes_per_process = 2"), "from 1 to 4095"));
}

TEST(ClusterConfig, two_processes_are_refused_with_the_reason) {
  const std::string message = refused(R"(
[cluster]
id = "home"
peers = [{node = 1, address = "127.0.0.1:7401"}, {node = 2, address = "127.0.0.1:7402"}])");
  EXPECT_TRUE(says(message, "2 nodes")) << message;
  EXPECT_TRUE(says(message, "one node, or three or more")) << message;
}

TEST(ClusterConfig, what_does_not_go_together_is_refused) {
  const auto with = [](const std::string& line) { return std::string(three) + line; };
  EXPECT_TRUE(says(refused("[cluster]\nlisten_peers = \"127.0.0.1:7400\""), "no cluster.id"));
  EXPECT_TRUE(says(refused("[cluster]\nid = \"Home\""), "1 to 63"));
  EXPECT_TRUE(says(refused(with("key = \"a\"")), "must be set together"));
  EXPECT_TRUE(says(refused(R"(
[node]
id = 4
[cluster]
id = "home"
peers = [{node = 1, address = "a:1"}, {node = 2, address = "b:1"}, {node = 3, address = "c:1"}])"),
                   "does not include this node (node.id = 4)"));
  EXPECT_TRUE(says(refused(R"(
[cluster]
id = "home"
peers = [{node = 1, address = "a:1"}, {node = 2, address = "b:1"}, {node = 2, address = "c:1"}])"),
                   "lists node 2 or its address twice"));
  EXPECT_TRUE(says(refused(R"(
[cluster]
id = "home"
peers = [{node = 1, address = "one.example:1"}, {node = 2, address = "b:1"}, {node = 3, address = "c:1"}])"),
                   "set cluster.listen_peers"));
  EXPECT_TRUE(says(refused("[cluster]\nid = \"home\"\npeers = [{node = 1}]"), "must be a list of"));
  EXPECT_TRUE(says(refused("[cluster]\nid = \"home\"\npeers = [{node = 0, address = \"a:1\"}]"), "from 1 to 4095"));
  EXPECT_TRUE(says(refused("[cluster]\nid = \"home\"\npeers = [{node = 1, address = \"a\"}]"), "has no port"));
}

TEST(ClusterConfig, peers_on_other_machines_need_certificates) {
  Config config = *parsed(three);
  EXPECT_TRUE(check_peer_exposure(config).ok());
  config.peers[0].address = "10.0.0.1:7400";
  EXPECT_TRUE(says(std::string(check_peer_exposure(config).message()), "init-certs"));
  config.peer_certificate = config.peer_key = config.peer_ca = "a";
  EXPECT_TRUE(check_peer_exposure(config).ok());
  Config everywhere = *parsed(three);
  everywhere.listen_peers = "0.0.0.0:7400";
  EXPECT_FALSE(check_peer_exposure(everywhere).ok());
}

TEST(ClusterConfig, a_clusters_id_is_its_name_or_sixteen_bytes) {
  EXPECT_EQ(cluster_id_bytes("home").size(), 16U);
  EXPECT_NE(cluster_id_bytes("home"), cluster_id_bytes("office"));
  EXPECT_EQ(cluster_id_bytes("000102030405060708090a0b0c0d0e0f")[15], '\x0f');
}

}  // namespace
}  // namespace chasqui::cluster_config_test
