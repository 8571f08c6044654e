// What the operator of a server asks it: metrics, why a message is not there, whether it still turns.
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/un.h>

#include <chrono>

#include "net/testing/raw_client.h"
#include "tests/harness/chasqui_world.h"

namespace chasqui::e2e {
namespace {

class Operator : public ChasquiWorld {
 protected:
  Operator() : ChasquiWorld("listen = \"127.0.0.1:0\"\n[metrics]\nlisten = \"127.0.0.1:0\"\n") {}

  [[nodiscard]] std::string file(const std::string& name) const {
    std::ifstream in(folder.path() + "/data/" + name);
    return {std::istreambuf_iterator<char>(in), {}};
  }
  [[nodiscard]] Ran why(const std::vector<std::string>& about) const {
    std::vector<std::string> all{CHASQUI_BIN_DIR "/chasquid", "admin", "--data-dir", folder.path() + "/data", "why"};
    all.insert(all.end(), about.begin(), about.end());
    return run(all);
  }
  void ana_writes_to_beto() const {
    register_user("ana");
    register_user("beto");
    for (const char* text : {"hola", "are you there?"}) {
      const Ran sent = chasqui("ana", {"send", "beto", text});
      ASSERT_EQ(sent.exit_code, 0) << sent.err;
    }
  }
};

TEST_F(Operator, prometheus_is_told_what_the_documentation_promises) {
  ASSERT_NO_FATAL_FAILURE(ana_writes_to_beto());
  testing::RawClient client(static_cast<std::uint16_t>(std::stoi(file("metrics"))));
  client.send("GET /metrics HTTP/1.0\r\n\r\n");
  EXPECT_TRUE(client.sees_end());
  const std::string answer = client.in();
  int accepted = 0;  // by all threads
  const std::string series = "chasqui_accepted_seconds_count{";
  for (std::size_t at = answer.find(series); at != std::string::npos; at = answer.find(series, at + 1))
    accepted += std::stoi(answer.substr(answer.find(' ', at)));
  EXPECT_EQ(accepted, 2) << answer;
  EXPECT_NE(answer.find("chasqui_ready{node=\"1\"} 1\n"), std::string::npos);
  EXPECT_NE(answer.find("chasqui_shards_without_leader{node=\"1\"} 0\n"), std::string::npos);
  std::ifstream documentation(CHASQUI_SOURCE_DIR "/docs/reference/metrics.md");
  int documented = 0;
  for (std::string line; std::getline(documentation, line);) {
    if (!line.starts_with("| `chasqui_")) continue;
    const bool is_absent_here = line.starts_with("| `chasqui_peer") || line.starts_with("| `chasqui_object_store");
    if (is_absent_here || line.starts_with("| `chasqui_backup_")) continue;  // backup.outage checks those
    // The deployment tests check these, which need a certificate or a peer.
    if (line.starts_with("| `chasqui_certificate_") || line.starts_with("| `chasqui_setting_differs")) continue;
    const std::string name = line.substr(3, line.find('`', 3) - 3);
    EXPECT_NE(answer.find("\n# TYPE " + name + " "), std::string::npos) << name;
    ++documented;
  }
  EXPECT_GT(documented, 10);
}

TEST_F(Operator, hears_where_a_message_is_and_what_it_waits_for) {
  ASSERT_NO_FATAL_FAILURE(ana_writes_to_beto());
  const Ran waits = why({"ana/beto"});
  EXPECT_EQ(waits.exit_code, 0) << waits.out;
  EXPECT_NE(waits.out.find("message 2 of "), std::string::npos) << waits.out;
  EXPECT_NE(waits.out.find("from ana's device 1"), std::string::npos) << waits.out;
  EXPECT_NE(waits.out.find("all of the log is at node 1; led by node 1"), std::string::npos) << waits.out;
  EXPECT_NE(waits.out.find("beto is not connected; devices 1 ("), std::string::npos) << waits.out;
  (void)inbox("beto", 2);
  std::string told;
  for (int i = 0; i < 50 && told.find("beto has ") == std::string::npos; ++i) {  // marks linger a little
    ::usleep(100'000);
    told = why({"@Beto/ana", "1"}).out;
  }
  EXPECT_NE(told.find("beto has "), std::string::npos) << told;
  EXPECT_EQ(chasqui("beto", {"block", "ana"}).exit_code, 0);
  EXPECT_EQ(chasqui("ana", {"send", "beto", "hello?"}).exit_code, 0);
  EXPECT_NE(why({"ana/beto"}).out.find("beto is never told of it"), std::string::npos);
  for (const auto& [about, answer] : std::vector<std::pair<std::vector<std::string>, std::string>>{
           {{"ana/nobody"}, "knows no user named nobody"},
           {{"ana/beto", "9"}, "there is no message 9: the last one is 3"},
           {{"ana"}, "usage: why CONVERSATION [SEQ]"},
           {{"ana/beto", "x"}, "usage: why CONVERSATION [SEQ]"}}) {
    const Ran refused = why(about);
    EXPECT_EQ(refused.exit_code, 1);
    EXPECT_NE(refused.out.find(answer), std::string::npos) << refused.out;
  }
}

TEST(Watchdog, hears_of_a_server_as_long_as_it_turns) {
  const bench::TemporaryFolder folder;
  const std::string path = folder.path() + "/notify";
  const int listener = ::socket(AF_UNIX, SOCK_DGRAM, 0);
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  path.copy(address.sun_path, sizeof address.sun_path - 1);
  ASSERT_EQ(::bind(listener, reinterpret_cast<const sockaddr*>(&address), sizeof address), 0);
  const timeval second{1, 0};
  ::setsockopt(listener, SOL_SOCKET, SO_RCVTIMEO, &second, sizeof second);
  const auto next = [&] {
    for (;;) {
      char text[256];
      const ssize_t size = ::recv(listener, text, sizeof text, 0);
      std::string message(text, size < 0 ? 0 : static_cast<std::size_t>(size));
      if (!message.starts_with("STATUS=")) return message;
    }
  };
  ::setenv("NOTIFY_SOCKET", path.c_str(), 1);
  ::setenv("WATCHDOG_USEC", "300000", 1);
  bench::ServerProcess server(CHASQUI_BIN_DIR "/chasquid", folder.path() + "/data", "default");
  const absl::Status started = server.start();
  ::unsetenv("NOTIFY_SOCKET");
  ::unsetenv("WATCHDOG_USEC");
  ASSERT_TRUE(started.ok()) << started;
  std::vector<std::string> heard;
  for (int i = 0; i < 8; ++i) heard.push_back(next());
  EXPECT_EQ(std::count(heard.begin(), heard.end(), "READY=1"), 1);
  EXPECT_EQ(std::count(heard.begin(), heard.end(), "WATCHDOG=1"), 7);
  ::kill(server.pid(), SIGSTOP);
  while (!next().empty()) {
  }
  ::kill(server.pid(), SIGCONT);
  EXPECT_EQ(next(), "WATCHDOG=1");
  ::close(listener);
}

}  // namespace
}  // namespace chasqui::e2e
