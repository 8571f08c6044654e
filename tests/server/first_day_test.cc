// What an operator meets on the first day: a configuration from another editor, certificates that are renewed, a disk
// that others need too, an end that is prompt.
#include <sys/stat.h>

#include <filesystem>
#include <fstream>
#include <memory>

#include "absl/strings/str_cat.h"
#include "net/testing/certificate.h"
#include "net/testing/raw_client.h"
#include "tests/harness/chasqui_world.h"

namespace chasqui::e2e {
namespace {

class FirstDay : public ::testing::Test {
 protected:
  [[nodiscard]] std::string path(const std::string& name) const { return folder.path() + "/" + name; }
  std::string write(const std::string& name, const std::string& content) const {
    std::ofstream(path(name), std::ios::trunc) << content;
    return path(name);
  }
  [[nodiscard]] Ran check(const std::string& config) const {
    return run({CHASQUI_BIN_DIR "/chasquid", "--config", config, "--check-config"});
  }

  bench::TemporaryFolder folder;
};

TEST_F(FirstDay, a_configuration_that_cannot_be_read_is_never_taken_for_an_empty_one) {
  const Ran of_folder = check(folder.path());
  EXPECT_EQ(of_folder.exit_code, 2);
  EXPECT_NE(of_folder.err.find("is a folder"), std::string::npos) << of_folder.err;
  const Ran missing = check(path("none.toml"));
  EXPECT_EQ(missing.exit_code, 2);
  EXPECT_NE(missing.err.find("none.toml"), std::string::npos) << missing.err;
  EXPECT_EQ(check(CHASQUI_BIN_DIR "/chasquid").exit_code, 2) << "a program is no configuration";
  const Ran empty = check(write("empty.toml", "\n"));
  EXPECT_EQ(empty.exit_code, 0);
  EXPECT_NE(empty.err.find("using the default configuration"), std::string::npos) << empty.err;
}

TEST_F(FirstDay, a_new_server_takes_little_of_the_disk) {
  bench::ServerProcess server{CHASQUI_BIN_DIR "/chasquid", path("data"), "bench"};
  ASSERT_TRUE(server.start().ok());
  std::uint64_t bytes = 0;
  std::uint64_t stores = 0;
  for (const auto& file : std::filesystem::recursive_directory_iterator(path("data"))) {
    if (file.path().filename() == "FORMAT") ++stores;
    struct stat info{};
    if (::lstat(file.path().c_str(), &info) == 0) bytes += static_cast<std::uint64_t>(info.st_blocks) * 512;
  }
  EXPECT_LT(bytes >> 20, 200 * stores) << "MiB";
}

// A server on a terminal, as it is when somebody tries it, with a certificate that its operator renews.
class FirstCertificate : public FirstDay {
 protected:
  void SetUp() override {
    ASSERT_TRUE(testing::make_certificate(folder.path()));
    write("chasquid.toml", absl::StrCat("[tls]\ncertificate = \"", path("cert.pem"), "\"\nkey = \"", path("key.pem"),
                                        "\"\n[log]\nformat = \"json\"\n"));
  }
  [[nodiscard]] std::unique_ptr<Program> start() const {
    return std::make_unique<Program>(
        std::vector<std::string>{CHASQUI_BIN_DIR "/chasquid", "--config", path("chasquid.toml"), "--data-dir",
                                 path("data"), "--listen", "127.0.0.1:0"},
        Program::Terminal::Yes);
  }
  // It answers, with whatever certificate.
  [[nodiscard]] bool serves() const {
    std::ifstream listen(path("data/listen"));
    std::string address;
    std::getline(listen, address);
    const auto port = static_cast<std::uint16_t>(std::stoi(address.substr(address.rfind(':') + 1)));
    return testing::RawClient(port).http("GET /healthz HTTP/1.1\r\nHost: a\r\n\r\n").find("https://") !=
           std::string::npos;
  }
};

TEST_F(FirstCertificate, a_key_with_a_pass_phrase_is_refused_at_the_start_and_nobody_is_asked) {
  ASSERT_TRUE(testing::make_certificate(folder.path(), {.pass_phrase = "secret"}));
  const auto server = start();
  EXPECT_EQ(server->wait(), 2);
  EXPECT_NE(server->out().find("has a passphrase"), std::string::npos) << server->out();
}

TEST_F(FirstCertificate, a_renewal_that_is_wrong_is_logged_and_the_server_serves_on) {
  const auto server = start();
  ASSERT_TRUE(server->sees("ready on"));
  const auto reload = [&](const char* words) {
    server->signal(SIGHUP);
    EXPECT_TRUE(server->sees("was not reloaded")) << words;
    EXPECT_TRUE(server->sees(words)) << server->out();
    EXPECT_TRUE(serves()) << words;
  };
  ASSERT_TRUE(testing::make_certificate(folder.path(), {.pass_phrase = "secret"}));
  reload("has a passphrase");
  ASSERT_TRUE(testing::make_certificate(folder.path(), {.from_s = -7200, .until_s = -3600}));
  reload("expired on");
  std::filesystem::copy(path("key.pem"), path("other.pem"));
  ASSERT_TRUE(testing::make_certificate(folder.path()));
  std::filesystem::rename(path("other.pem"), path("key.pem"));
  reload("does not match the certificate");
  std::filesystem::resize_file(path("cert.pem"), 100);
  reload("still being written");
  std::filesystem::remove(path("cert.pem"));
  reload("No such file");

  ASSERT_TRUE(testing::make_certificate(folder.path()));
  server->signal(SIGHUP);
  EXPECT_TRUE(server->sees("the certificate was reloaded"));
  EXPECT_TRUE(serves());
  server->signal(SIGTERM);
  EXPECT_EQ(server->wait(), 0);
}

}  // namespace
}  // namespace chasqui::e2e
