// Files that are written while there is no server go out with the texts around them: in their order, once, whole.
#include <filesystem>
#include <fstream>
#include <iterator>
#include <string>

#include "absl/strings/str_cat.h"
#include "tests/harness/chasqui_world.h"

namespace chasqui::e2e::uploads_test {
namespace {

namespace fs = std::filesystem;

std::string some_bytes(std::size_t count) {
  std::uint32_t seed = 7;
  std::string bytes(count, '\0');
  for (char& byte : bytes) byte = static_cast<char>((seed = seed * 1'664'525 + 1'013'904'223) >> 24);
  return bytes;
}

class UploadsOffline : public ChasquiWorld {
 protected:
  // So slow that a test can come between.
  UploadsOffline()
      : ChasquiWorld(absl::StrCat("listen = \"127.0.0.1:", bench::free_port(),
                                  "\"\n[limits]\nexchange_read_bytes_per_s = 4000000\n")) {}
  void SetUp() override {
    ChasquiWorld::SetUp();
    for (const char* who : {"ana", "beto"}) register_user(who);
    fs::create_directory(folder.path() + "/saved");
  }
  [[nodiscard]] std::string path(const std::string& name) const { return folder.path() + "/" + name; }
  void write(const std::string& name, const std::string& bytes) const {
    std::ofstream(path(name), std::ios::binary) << bytes;
  }
  [[nodiscard]] std::string saved(const std::string& name) const {
    std::ifstream file(path("saved/" + name), std::ios::binary);
    return {std::istreambuf_iterator<char>(file), std::istreambuf_iterator<char>()};
  }
  // The first megabyte of a file is at the server.
  [[nodiscard]] bool begins_to_come() const {
    for (int i = 0; i < 3'000; ++i) {
      std::error_code ignored;
      for (const auto& entry : fs::directory_iterator(path("data/uploads"), ignored)) {
        if (entry.path().extension() == ".part" && entry.file_size(ignored) > 1'000'000) return true;
      }
      ::usleep(20'000);
    }
    return false;
  }
  // What beto has got, in order.
  [[nodiscard]] std::vector<std::string> got(std::size_t count) const {
    std::vector<std::string> all;
    for (const auto& message : objects(inbox("beto", count))) {
      all.emplace_back(message.contains("caption") ? message.at("caption").as_string().c_str()
                                                   : message.at("text").as_string().c_str());
    }
    return all;
  }
};

TEST_F(UploadsOffline, a_picture_and_what_is_written_below_it_in_a_tunnel_arrive_in_order_and_once) {
  const std::string film = some_bytes(6'000'000);
  write("the film", film);
  write("note", "bring bread\n");
  Program ana(words("ana", {"chat", "beto"}));
  ASSERT_TRUE(ana.sees("online as @ana"));
  server.kill_9();
  ASSERT_TRUE(ana.sees("offline"));
  ana.type(
      absl::StrCat("before\n/file '", path("the film"), "' look\nbelow it\n/file ", path("note"), " and this\nlast\n"));
  ASSERT_TRUE(ana.sees("ana: last  …")) << ana.out();
  ana.signal(SIGKILL);
  ana.wait();

  // The program that goes on is killed as well, and so is the server, while the film is under way.
  ASSERT_TRUE(server.start().ok());
  Program again(words("ana", {"chat", "beto"}));
  ASSERT_TRUE(again.sees("earlier messages are still queued")) << again.out() << again.err();
  ASSERT_TRUE(again.sees("queued: below it")) << again.out() << again.err();
  ASSERT_TRUE(begins_to_come());
  again.signal(SIGKILL);
  again.wait();
  server.kill_9();
  ASSERT_TRUE(server.start().ok());

  const Ran rest = chasqui("ana", {"chat", "beto"}, "even later\n");
  ASSERT_EQ(rest.exit_code, 0) << rest.out << rest.err;
  EXPECT_EQ(got(6), (std::vector<std::string>{"before", "look", "below it", "and this", "last", "even later"}));
  ASSERT_EQ(chasqui("beto", {"save", "ana", "2", "-o", path("saved")}).exit_code, 0);
  ASSERT_EQ(chasqui("beto", {"save", "ana", "4", "-o", path("saved")}).exit_code, 0);
  EXPECT_EQ(saved("the film"), film);
  EXPECT_EQ(saved("note"), "bring bread\n");
}

TEST_F(UploadsOffline, a_file_that_is_gone_is_told_and_one_can_be_given_up) {
  write("gone", "soon");
  write("film", some_bytes(20'000'000));
  Program ana(words("ana", {"chat", "beto"}));
  ASSERT_TRUE(ana.sees("online as @ana"));
  server.kill_9();
  ASSERT_TRUE(ana.sees("offline"));
  ana.type(absl::StrCat("/file ", path("gone"), "\n/file ", path("film"), "\nbelow\n"));
  ASSERT_TRUE(ana.sees("ana: below  …")) << ana.out();
  fs::remove(path("gone"));
  ASSERT_TRUE(server.start().ok());
  ASSERT_TRUE(ana.sees("refused: ")) << ana.out();
  ASSERT_TRUE(ana.sees("No such file")) << ana.out();
  ana.type("/cancel\n");
  ASSERT_TRUE(ana.sees("not sent: [file film")) << ana.out();
  ASSERT_TRUE(ana.sees("ana: below  ✓")) << ana.out();
  EXPECT_EQ(got(1), std::vector<std::string>{"below"});
}

TEST_F(UploadsOffline, send_keeps_nothing_without_a_server_as_with_a_text) {
  write("note", "bring bread\n");
  server.kill_9();
  const Ran text = chasqui("ana", {"--timeout", "1", "send", "beto", "hi"});
  const Ran file = chasqui("ana", {"--timeout", "1", "send", "beto", "--file", path("note")});
  EXPECT_EQ(file.exit_code, 3);
  EXPECT_EQ(file.exit_code, text.exit_code);
  EXPECT_NE(file.err.find("nothing was queued"), std::string::npos) << file.err;
}

// What was begun and not waited for is brought by who comes next.
TEST_F(UploadsOffline, a_send_that_is_broken_off_is_kept_and_goes_out_with_the_next_command) {
  const std::string film = some_bytes(8'000'000);
  write("film", film);
  Program sending(words("ana", {"send", "beto", "--file", path("film"), "at last"}));
  ASSERT_TRUE(begins_to_come());
  sending.signal(SIGKILL);
  sending.wait();
  const Ran next = chasqui("ana", {"inbox"});
  EXPECT_EQ(next.exit_code, 0);
  EXPECT_NE(next.err.find("pending upload of film"), std::string::npos) << next.err;
  EXPECT_EQ(got(1), std::vector<std::string>{"at last"});
  ASSERT_EQ(chasqui("beto", {"save", "ana", "1", "-o", path("saved")}).exit_code, 0);
  EXPECT_EQ(saved("film"), film);
}

}  // namespace
}  // namespace chasqui::e2e::uploads_test
