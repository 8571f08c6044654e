// A server is upgraded and goes back: what its data directory says to the versions before and after.
#include <gtest/gtest.h>

#include <fstream>
#include <sstream>
#include <string>

#include "absl/strings/str_cat.h"
#include "core/base/levels.h"
#include "tests/harness/program.h"
#include "tests/harness/server_process.h"

namespace chasqui::upgrade_test {
namespace {

const std::string chasquid = CHASQUI_BIN_DIR "/chasquid";

class Upgrade : public ::testing::Test {
 protected:
  [[nodiscard]] std::string format() const {
    std::ostringstream all;
    all << std::ifstream(format_file).rdbuf();
    return all.str();
  }

  bench::TemporaryFolder folder;
  const std::string format_file = folder.path() + "/data/store/FORMAT";
  bench::ServerProcess server{chasquid, folder.path() + "/data", "default"};
};

TEST_F(Upgrade, a_server_that_has_led_leaves_a_store_that_older_versions_refuse) {
  for (int start = 0; start < 2; start++) {
    ASSERT_TRUE(server.start().ok());
    const absl::Status stopped = server.stop();
    EXPECT_TRUE(stopped.ok()) << stopped;
    EXPECT_EQ(format().find(absl::StrCat("chasqui store\nversion ", levels::newest, "\n")), 0U) << format();
  }
}

TEST_F(Upgrade, a_store_of_a_newer_version_is_refused_with_what_to_do) {
  ASSERT_TRUE(server.start().ok());
  ASSERT_TRUE(server.stop().ok());
  std::ofstream(format_file) << "chasqui store\nversion " << levels::newest + 1 << "\nwhatever stands there then\n";
  const e2e::Ran refused = e2e::run({chasquid, "--data-dir", folder.path() + "/data", "--listen", "127.0.0.1:0"});
  EXPECT_EQ(refused.exit_code, 1);
  EXPECT_NE(refused.err.find("created by a newer Chasqui"), std::string::npos) << refused.err;
  EXPECT_NE(refused.err.find("upgrade, or use another --data-dir"), std::string::npos) << refused.err;
}

}  // namespace
}  // namespace chasqui::upgrade_test
