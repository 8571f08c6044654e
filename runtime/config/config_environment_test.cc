#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "absl/strings/ascii.h"
#include "absl/strings/str_replace.h"
#include "runtime/config/config_environment.h"
#include "runtime/config/config_keys.h"

namespace chasqui::config_environment_test {
namespace {

absl::StatusOr<Config> with(std::vector<const char*> entries, Config config = {}) {
  entries.push_back(nullptr);
  const auto environment = ConfigEnvironment::read(entries.data());
  absl::Status status = environment.ok() ? environment->apply(config) : environment.status();
  if (status.ok()) status = environment->normalize(config);
  if (!status.ok()) return status;
  return config;
}

TEST(ConfigEnvironment, every_key_has_a_variable_that_accepts_its_default) {
  for (const KeyRow& row : config_key_rows()) {
    const std::string name = absl::AsciiStrToUpper(absl::StrReplaceAll(std::string(row.path), {{".", "_"}}));
    const std::string entry = "CHASQUID_" + name + "=" + row.show(Config());
    const std::vector<const char*> entries{entry.c_str(), "CHASQUID_PORT=1", nullptr};
    EXPECT_THAT(ConfigEnvironment::read(entries.data())->unknown_names(), ::testing::ElementsAre("CHASQUID_PORT"));
    EXPECT_EQ(row.show(with({entry.c_str()}).value()), row.show(Config()));
  }
}

TEST(ConfigEnvironment, values_are_read_as_people_write_them) {
  const Config config =
      with({"CHASQUID_NODE_ID= 2\r", "CHASQUID_INSECURE=True", "CHASQUID_CLUSTER_ID=2026", "HOME=/home/chat",
            "CHASQUID_DATA_DIR=\"~/a=b\"", "CHASQUID_HTTP_PUBLIC=HTTPS://Chat.Example.org:443/, http://b:8080,",
            "CHASQUID_LIMITS_DEVICES_MAX=20", "CHASQUID_CLUSTER_PEERS=[{node = 2, address = \"b:1\"}]"})
          .value();
  EXPECT_EQ(config.node_id, 2U);
  EXPECT_TRUE(config.insecure);
  EXPECT_EQ(config.cluster_id, "2026");
  EXPECT_EQ(config.data_dir, "/home/chat/a=b");
  EXPECT_THAT(config.http_public, ::testing::ElementsAre("https://chat.example.org", "http://b:8080"));
  EXPECT_EQ(config.limits.devices_max, 20U);
  EXPECT_THAT(config.peers, ::testing::ElementsAre(PeerEntry{2, "b:1"}));
}

TEST(ConfigEnvironment, a_package_can_change_the_defaults_of_registration_and_trust) {
  const std::vector<const char*> entries{"CHASQUID_DEFAULT_REGISTRATION=invite", "CHASQUID_DEFAULT_TRUST=organization",
                                         "CHASQUID_DEFAULT_CONFINE_APPLICATIONS=true", nullptr};
  const Config config = ConfigEnvironment::read(entries.data())->defaults().value();
  EXPECT_EQ(config.registration, "invite");
  EXPECT_EQ(config.trust, "organization");
  EXPECT_EQ(Config().trust, "public");
  EXPECT_TRUE(config.confine_applications);
  EXPECT_FALSE(Config().confine_applications);
}

TEST(ConfigEnvironment, errors_name_the_variable) {
  for (const std::string entry :
       {"CHASQUID_NODE_ID=two", "CHASQUID_NODE_ID=", "CHASQUID_INSECURE=maybe", "CHASQUID_HTTP_PUBLIC=[\"a",
        "CHASQUID_LIMITS_DEVICES_MAX=0", "CHASQUID_LISTEN_FILE=/nonexistent"}) {
    EXPECT_THAT(with({entry.c_str()}).status().ToString(), ::testing::HasSubstr(entry.substr(0, entry.find('='))));
  }
  EXPECT_FALSE(with({"CHASQUID_DATA_DIR=~/chat"}).ok());
  EXPECT_FALSE(with({"CHASQUID_DATA_DIR=~other/chat", "HOME=/home/chat"}).ok());
}

}  // namespace
}  // namespace chasqui::config_environment_test
