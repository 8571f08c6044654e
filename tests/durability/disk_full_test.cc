// A disk that fills (R17), for real: a tmpfs of 512 MiB. Needs the right to mount; without it the test
// is skipped and says so.
#include <fcntl.h>
#include <gtest/gtest.h>
#include <sys/mount.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <string>
#include <thread>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "tests/harness/program.h"
#include "tests/harness/raw_session.h"
#include "tests/harness/server_process.h"

namespace chasqui {
namespace {

using e2e::RawSession;

class DiskFull : public ::testing::Test {
 protected:
  void SetUp() override {
    if (mount("tmpfs", folder.path().c_str(), "tmpfs", 0, "size=512m,mode=0700") != 0) {
      GTEST_SKIP() << "cannot mount a tmpfs (" << std::strerror(errno) << "): run as root to try a full disk";
    }
    is_mounted = true;
  }
  void TearDown() override {
    server.kill_9();
    if (is_mounted) {
      umount2(folder.path().c_str(), MNT_DETACH);
    }
  }
  [[nodiscard]] std::uint64_t free_bytes() const {
    struct statvfs disk{};
    return statvfs(folder.path().c_str(), &disk) == 0 ? disk.f_bavail * disk.f_frsize : 0;
  }
  // Somebody else's file, so that so much is left.
  void leave_free(std::uint64_t bytes) const {
    const int fd = open((folder.path() + "/filler").c_str(), O_CREAT | O_WRONLY, 0600);
    ASSERT_GE(fd, 0);
    ASSERT_EQ(posix_fallocate(fd, 0, static_cast<off_t>(free_bytes() - bytes)), 0);
    close(fd);
  }
  [[nodiscard]] std::uint16_t port() const { return static_cast<std::uint16_t>(std::stoi(server.endpoint().port)); }

  bench::TemporaryFolder folder;
  bench::ServerProcess server{CHASQUI_BIN_DIR "/chasquid", folder.path() + "/data", "bench"};
  bool is_mounted = false;
};

TEST_F(DiskFull, sends_are_refused_in_time_reads_go_on_and_room_heals_it) {
  const absl::Status started = server.start();
  ASSERT_TRUE(started.ok()) << started;
  const auto users = server.provision(2, "user");
  ASSERT_TRUE(users.ok()) << users.status();
  const ConversationId conversation = ConversationId::direct((*users)[0].user, (*users)[1].user);
  auto session = std::make_unique<RawSession>(port(), (*users)[0]);
  ASSERT_TRUE(session->hello().has_value());
  leave_free(std::uint64_t{100} << 20);

  // Until it refuses: then with the code that says "later", and long before the disk is full.
  std::uint64_t accepted = 0;
  std::optional<client::ServerFrame> refusal;
  for (std::uint64_t n = 1; n <= 4'000 && !refusal; n++) {
    const auto answer = session->send_text(conversation, n, 60'000);
    ASSERT_TRUE(answer.has_value()) << "after " << accepted;
    const bool is_busy = answer->error().message().find("disk") == std::string::npos;  // for a moment, under load
    if (answer->has_accepted()) {
      accepted = n;
    } else if (is_busy) {
      n--;
      usleep(100'000);
    } else {
      refusal = answer;
    }
  }
  ASSERT_TRUE(refusal.has_value()) << "the disk took everything";
  EXPECT_EQ(refusal->error().code(), client::RESOURCE_EXHAUSTED) << refusal->DebugString();
  EXPECT_FALSE(refusal->error().message().empty());
  EXPECT_GT(accepted, 100U);
  EXPECT_GT(free_bytes(), std::uint64_t{5} << 20);

  // Reads go on.
  const auto head = [&](RawSession& from) -> std::uint64_t {
    client::ClientFrame frame;
    frame.mutable_history()->set_conversation(conversation.str());
    frame.mutable_history()->set_after_seq(accepted - 1);
    const auto answer = from.ask(frame);
    return answer.has_value() && answer->has_history() ? answer->history().head() : 0;
  };
  EXPECT_EQ(head(*session), accepted);

  // Room comes: the same number is taken now, unaided.
  ASSERT_EQ(unlink((folder.path() + "/filler").c_str()), 0);
  bool is_healed = false;
  for (int i = 0; i < 100 && !is_healed; i++) {
    const auto answer = session->send_text(conversation, accepted + 1, 60'000);
    ASSERT_TRUE(answer.has_value());
    is_healed = answer->has_accepted();
    if (!is_healed) {
      std::this_thread::sleep_for(std::chrono::milliseconds(100));
    }
  }
  EXPECT_TRUE(is_healed) << "still refused 10 s after there was room";

  // And nothing accepted is lost by a crash.
  server.kill_9();
  const absl::Status again = server.start();
  ASSERT_TRUE(again.ok()) << again;
  session = std::make_unique<RawSession>(port(), (*users)[0]);
  ASSERT_TRUE(session->hello().has_value());
  EXPECT_EQ(head(*session), accepted + 1);
}

// Two that would each fit are both let in: so the room is looked at again as their bytes come.
TEST_F(DiskFull, files_leave_the_room_that_messages_need) {
  const absl::Status started = server.start();
  ASSERT_TRUE(started.ok()) << started;
  const auto users = server.provision(2, "user");
  ASSERT_TRUE(users.ok()) << users.status();
  const client::Credentials& ana = (*users)[0];
  const ConversationId conversation = ConversationId::direct(ana.user, (*users)[1].user);
  std::string named;
  absl::Base64Escape(conversation.hex(), &named);
  const auto ask = [&](const std::string& target, std::vector<std::string> words) {
    words.insert(words.begin(), {"/usr/bin/curl", "-s", "-i", "-H",
                                 absl::StrCat("Authorization: Bearer ", ana.user.value(), ".", ana.device.value(), ".",
                                              absl::BytesToHexString(ana.secret))});
    words.push_back(server.endpoint().url() + target);
    return e2e::run(words).out;
  };
  const auto begin = [&](std::uint64_t mib) {
    return ask("/v1/uploads", {"-X", "POST", "-H", absl::StrCat("Upload-Length: ", mib << 20), "-H",
                               "Upload-Metadata: conversation " + named});
  };
  const auto location = [](const std::string& answer) {
    const std::size_t at = answer.find("/v1/uploads/");
    return at == std::string::npos ? "" : answer.substr(at, answer.find("\r\n", at) - at);
  };
  const bench::TemporaryFolder elsewhere;
  const std::string film = elsewhere.path() + "/film";
  std::ofstream(film).close();
  std::filesystem::resize_file(film, 40 << 20);
  const auto bring = [&](const std::string& upload) {
    return ask(upload, {"-X", "PATCH", "-T", film, "-H", "Expect:", "-H", "Upload-Offset: 0", "-H",
                        "Content-Type: application/offset+octet-stream"});
  };

  leave_free(std::uint64_t{100} << 20);
  EXPECT_NE(begin(80).find("HTTP/1.1 429"), std::string::npos) << "it cannot fit";
  const std::string one = location(begin(40));
  const std::string other = location(begin(40));
  EXPECT_NE(bring(one).find("HTTP/1.1 204"), std::string::npos);
  EXPECT_NE(bring(other).find("HTTP/1.1 429"), std::string::npos);
  EXPECT_GT(free_bytes(), std::uint64_t{45} << 20);

  RawSession session(port(), ana);
  ASSERT_TRUE(session.hello().has_value());
  for (std::uint64_t n = 1; n <= 20; ++n) {
    const auto answer = session.send_text(conversation, n, 60'000);
    ASSERT_TRUE(answer.has_value() && answer->has_accepted()) << n;
  }
  EXPECT_NE(ask(other, {"-X", "DELETE"}).find("HTTP/1.1 204"), std::string::npos) << "which makes room";
}

}  // namespace
}  // namespace chasqui
