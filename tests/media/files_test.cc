// Files between people: sent from the command line, on bad lines too, and fetched over HTTP by whoever may.
#include <filesystem>
#include <fstream>
#include <iterator>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "tests/harness/chasqui_world.h"
#include "tests/harness/cluster_world.h"

namespace chasqui::e2e {
namespace {

namespace fs = std::filesystem;

std::string some_bytes(std::size_t count, std::uint32_t seed) {
  std::string bytes(count, '\0');
  for (char& byte : bytes) byte = static_cast<char>((seed = seed * 1'664'525 + 1'013'904'223) >> 24);
  return bytes;
}

void write(const std::string& path, const std::string& bytes) {
  std::ofstream(path, std::ios::binary) << bytes;
}

std::string read(const std::string& path) {
  std::ifstream file(path, std::ios::binary);
  return {std::istreambuf_iterator<char>(file), std::istreambuf_iterator<char>()};
}

std::uintmax_t bytes_in(const std::string& folder) {
  std::uintmax_t bytes = 0;
  std::error_code ignored;
  for (const auto& entry : fs::recursive_directory_iterator(folder, ignored)) {
    if (entry.is_regular_file(ignored)) bytes += entry.file_size(ignored);
  }
  return bytes;
}

class Files : public ChasquiWorld {
 protected:
  explicit Files(const std::string& config = "") : ChasquiWorld(config) {}
  void SetUp() override {
    ChasquiWorld::SetUp();
    for (const char* who : {"ana", "beto", "carla"}) register_user(who);
    fs::create_directory(saved());
  }
  [[nodiscard]] std::string path(const std::string& name) const { return folder.path() + "/" + name; }
  [[nodiscard]] std::string saved(const std::string& name = "") const { return path("saved/" + name); }
  [[nodiscard]] std::string token(const std::string& who) const {
    const boost::json::object me = boost::json::parse(read(home(who) + "/credentials.json")).as_object();
    const auto word = [&](const char* name) { return std::string(me.at(name).as_string()); };
    return absl::StrCat("Authorization: Bearer ", word("user"), ".", word("device"), ".", word("secret"));
  }
  // The answer's head and body.
  [[nodiscard]] std::string http(const std::string& who, const std::string& target,
                                 const std::vector<std::string>& more = {}) const {
    std::vector<std::string> words{"/usr/bin/curl", "-s", "-i", "-H", token(who), server.endpoint().url() + target};
    words.insert(words.end(), more.begin(), more.end());
    return run(words).out;
  }
  // Of the last message with files between ana and beto.
  [[nodiscard]] std::string target() const {
    const auto message = objects(chasqui("ana", {"history", "beto", "--json"}).out).back();
    const auto& file = message.at("files").as_array().at(0).as_object();
    return absl::StrCat("/v1/files/", message.at("conversation").as_string().c_str(), "/",
                        message.at("seq").to_number<std::uint64_t>(), "/", file.at("hash").as_string().c_str());
  }
};

TEST_F(Files, arrive_as_they_were_with_their_names_and_a_caption) {
  const std::string picture = "\xff\xd8\xff" + some_bytes(300'000, 1);
  write(path("año nuevo.jpg"), picture);
  write(path("note"), "bring bread\n");
  const Ran sent =
      chasqui("ana", {"send", "beto", "--file", path("año nuevo.jpg"), "--file", path("note"), "look", "at", "this"});
  ASSERT_EQ(sent.exit_code, 0) << sent.err;
  const boost::json::object message = objects(inbox("beto", 1)).at(0);
  EXPECT_EQ(message.at("kind"), "files");
  EXPECT_EQ(message.at("caption"), "look at this");
  EXPECT_EQ(message.at("words"), "[picture año nuevo.jpg, 300 kB] [file note, 12 bytes] look at this");
  for (int i = 0; i < 2; ++i) {  // again: nothing is overwritten
    const Ran got = chasqui("beto", {"save", "ana", "1", "-o", saved()});
    ASSERT_EQ(got.exit_code, 0) << got.err;
  }
  EXPECT_EQ(read(saved("año nuevo.jpg")), picture);
  EXPECT_EQ(read(saved("año nuevo (2).jpg")), picture);
  EXPECT_EQ(read(saved("note")), "bring bread\n");
  EXPECT_EQ(chasqui("carla", {"save", "ana", "1", "-o", saved()}).exit_code, 1);
}

TEST_F(Files, are_sent_and_saved_in_a_chat) {
  write(path("my llama.jpg"), "\xff\xd8\xff a llama");
  const Ran chat = chasqui("ana", {"chat", "beto"}, absl::StrCat("/file '", path("my llama.jpg"), "' on the way\n"));
  ASSERT_EQ(chat.exit_code, 0) << chat.err;
  ASSERT_FALSE(inbox("beto", 1).empty());
  const Ran saved_here = run(
      {"/bin/sh", "-c", "cd " + saved() + " && echo /save | " + cli_path() + " --home " + home("beto") + " chat ana"});
  EXPECT_EQ(read(saved("my llama.jpg")), "\xff\xd8\xff a llama") << saved_here.out << saved_here.err;
  const Ran none = chasqui("ana", {"chat", "beto"}, "/file nowhere.jpg\n");
  EXPECT_NE((none.out + none.err).find("not sent: nowhere.jpg: "), std::string::npos) << none.out << none.err;
}

TEST_F(Files, are_sent_on_and_taken_back_like_words) {
  write(path("song.ogg"), "OggS la la la");
  ASSERT_EQ(chasqui("ana", {"send", "beto", "--file", path("song.ogg")}).exit_code, 0);
  const Ran forwarded = chasqui("beto", {"forward", "ana", "1", "carla"});
  ASSERT_EQ(forwarded.exit_code, 0) << forwarded.err;
  ASSERT_EQ(chasqui("ana", {"delete", "beto", "1"}).exit_code, 0);
  EXPECT_EQ(chasqui("beto", {"save", "ana", "1", "-o", saved()}).exit_code, 1);
  const Ran got = chasqui("carla", {"save", "beto", "1", "-o", saved()});
  ASSERT_EQ(got.exit_code, 0) << got.err;
  EXPECT_EQ(read(saved("song.ogg")), "OggS la la la");
}

TEST_F(Files, a_name_leads_nowhere_and_an_empty_file_is_refused_in_words) {
  write(path("empty"), "");
  const Ran empty = chasqui("ana", {"send", "beto", "--file", path("empty")});
  EXPECT_EQ(empty.exit_code, 2);
  EXPECT_NE(empty.err.find("is empty"), std::string::npos) << empty.err;
  write(path(".bashrc"), "echo caught");
  ASSERT_EQ(chasqui("ana", {"send", "beto", "--file", path(".bashrc")}).exit_code, 0);
  ASSERT_EQ(chasqui("beto", {"save", "ana", "1", "-o", saved()}).exit_code, 0);
  EXPECT_FALSE(fs::exists(saved(".bashrc")));
  EXPECT_EQ(read(saved("_bashrc")), "echo caught");
}

TEST_F(Files, a_browser_gets_parts_and_never_a_page) {
  write(path("film.webm"), "\x1a\x45\xdf\xa3" + std::string("0123456789"));
  write(path("page.html"), "<script>alert(1)</script>");
  ASSERT_EQ(chasqui("ana", {"send", "beto", "--file", path("film.webm")}).exit_code, 0);
  const std::string film = target();
  const std::string whole = http("beto", film);
  EXPECT_NE(whole.find("HTTP/1.1 200"), std::string::npos) << whole;
  EXPECT_NE(whole.find("Content-Type: video/webm"), std::string::npos) << whole;
  const std::string part = http("beto", film, {"-H", "Range: bytes=4-6"});
  EXPECT_NE(part.find("HTTP/1.1 206"), std::string::npos) << part;
  EXPECT_NE(part.find("Content-Range: bytes 4-6/14"), std::string::npos) << part;
  EXPECT_EQ(part.substr(part.size() - 7), "\r\n\r\n012");
  const std::string end = http("beto", film, {"-H", "Range: bytes=-2"});
  EXPECT_EQ(end.substr(end.size() - 6), "\r\n\r\n89");
  EXPECT_NE(http("beto", film, {"-H", "Range: bytes=14-"}).find("HTTP/1.1 416"), std::string::npos);
  EXPECT_NE(http("beto", film, {"-I"}).find("Content-Length: 14"), std::string::npos);
  const std::string tag = "If-None-Match: \"" + film.substr(film.rfind('/') + 1) + "\"";
  EXPECT_NE(http("beto", film, {"-H", tag}).find("HTTP/1.1 304"), std::string::npos);
  const std::string whole_tag = tag.substr(tag.find('"'));
  const auto rest_of = [&](const std::string& known) {
    return http("beto", film, {"-H", "Range: bytes=4-6", "-H", "If-Range: " + known});
  };
  EXPECT_NE(rest_of(whole_tag).find("HTTP/1.1 206"), std::string::npos);
  EXPECT_NE(rest_of("\"another\"").find("HTTP/1.1 200"), std::string::npos);
  EXPECT_NE(http("carla", film).find("HTTP/1.1 403"), std::string::npos);
  EXPECT_NE(run({"/usr/bin/curl", "-s", "-i", server.endpoint().url() + film}).out.find("HTTP/1.1 401"),
            std::string::npos);

  ASSERT_EQ(chasqui("ana", {"send", "beto", "--file", path("page.html")}).exit_code, 0);
  const std::string page = http("beto", target());
  EXPECT_NE(page.find("Content-Type: application/octet-stream"), std::string::npos) << page;
  EXPECT_NE(page.find("Content-Disposition: attachment"), std::string::npos) << page;
  EXPECT_NE(page.find("X-Content-Type-Options: nosniff"), std::string::npos) << page;
  EXPECT_NE(page.find("Content-Security-Policy: sandbox"), std::string::npos) << page;
}

TEST_F(Files, a_link_needs_no_token_and_ends_with_its_device) {
  write(path("film.webm"), "\x1a\x45\xdf\xa3" + std::string("0123456789"));
  ASSERT_EQ(chasqui("ana", {"send", "beto", "--file", path("film.webm")}).exit_code, 0);
  const std::string made = http("beto", target(), {"-X", "POST"});
  ASSERT_NE(made.find("HTTP/1.1 201"), std::string::npos) << made;
  const std::string link(boost::json::parse(made.substr(made.find("\r\n\r\n") + 4)).as_object().at("url").as_string());
  const auto follow = [&](const std::string& to) {
    return run({"/usr/bin/curl", "-s", "-i", "-H", "Range: bytes=4-6", server.endpoint().url() + to}).out;
  };
  const std::string part = follow(link);
  EXPECT_NE(part.find("HTTP/1.1 206"), std::string::npos) << part;
  EXPECT_EQ(part.substr(part.size() - 7), "\r\n\r\n012");
  EXPECT_NE(follow(absl::StrReplaceAll(link, {{"until=1", "until=2"}})).find("HTTP/1.1 403"), std::string::npos);
  EXPECT_NE(follow(link.substr(0, link.size() - 4) + "0000").find("HTTP/1.1 401"), std::string::npos);
  EXPECT_NE(http("carla", target(), {"-X", "POST"}).find("HTTP/1.1 403"), std::string::npos);
  ASSERT_EQ(chasqui("beto", {"logout"}).exit_code, 0);
  EXPECT_NE(follow(link).find("HTTP/1.1 401"), std::string::npos);
}

TEST_F(Files, a_group_has_a_picture) {
  const std::string picture = "\xff\xd8\xff" + some_bytes(100'000, 4);
  write(path("llama.jpg"), picture);
  ASSERT_EQ(chasqui("ana", {"group", "create", "Llamas", "beto"}).exit_code, 0);
  const Ran set = chasqui("ana", {"group", "picture", "Llamas", path("llama.jpg")});
  ASSERT_EQ(set.exit_code, 0) << set.err;
  ASSERT_FALSE(inbox("beto", 2).empty());
  const Ran got = chasqui("beto", {"group", "picture", "Llamas", "-o", saved()});
  ASSERT_EQ(got.exit_code, 0) << got.err;
  EXPECT_EQ(read(saved("Llamas")), picture);
  EXPECT_EQ(chasqui("ana", {"group", "picture", "Llamas"}).exit_code, 0);
  const Ran none = chasqui("beto", {"group", "picture", "Llamas", "-o", saved()});
  EXPECT_NE(none.err.find("this group has no picture"), std::string::npos) << none.err;
}

// So slow that a test can come between.
class SlowFiles : public Files {
 protected:
  SlowFiles()
      : Files(absl::StrCat("listen = \"127.0.0.1:", bench::free_port(),
                           "\"\n[limits]\nexchange_read_bytes_per_s = 4000000\n")) {}
};

TEST_F(SlowFiles, an_upload_goes_on_after_the_server_was_killed) {
  const std::string film = some_bytes(12'000'000, 2);
  write(path("film"), film);
  Program sending(words("ana", {"send", "beto", "--file", path("film"), "at last"}));
  const std::string uploads = folder.path() + "/data/uploads";
  for (int i = 0; i < 3'000 && bytes_in(uploads) < 5'000'000; ++i) ::usleep(20'000);
  const std::uintmax_t before = bytes_in(uploads);
  ASSERT_GT(before, 5'000'000U);
  server.kill_9();
  ASSERT_GT(bytes_in(uploads), before / 2) << "what had come is there";
  ASSERT_TRUE(server.start().ok());
  ASSERT_EQ(sending.wait(), 0) << sending.err();
  ASSERT_EQ(chasqui("beto", {"save", "ana", "1", "-o", saved()}).exit_code, 0);
  EXPECT_EQ(read(saved("film")), film);
}

TEST_F(SlowFiles, a_terminal_is_told_how_far_it_is_and_how_long_it_takes) {
  write(path("film"), some_bytes(12'000'000, 5));
  Program sending(words("ana", {"send", "beto", "--file", path("film")}), Program::Terminal::Yes);
  EXPECT_TRUE(sending.sees(" % of 12 MB, ")) << sending.out();
  EXPECT_TRUE(sending.sees("B/s, ")) << sending.out();
  EXPECT_TRUE(sending.sees(" s left")) << sending.out();
  EXPECT_EQ(sending.wait(), 0) << sending.out();
}

class FilesInCluster : public ClusterWorld {};

TEST_F(FilesInCluster, every_node_has_them_and_takes_back_what_its_disk_has_lost) {
  make(3);
  start_all();
  register_user("ana", url(1));
  register_user("beto", url(2));
  const std::string picture = some_bytes(1'500'000, 3);
  write(folder.path() + "/picture", picture);
  // Until all nodes have found that all are of this version.
  ASSERT_TRUE(eventually(
      [&] { return chasqui("ana", url(1), {"send", "beto", "--file", folder.path() + "/picture"}).exit_code == 0; },
      60'000));
  const auto has_it = [&](std::uint64_t node) { return bytes_in(directory(node) + "/data/files") > picture.size(); };
  for (const std::uint64_t node : {1U, 2U, 3U}) EXPECT_TRUE(eventually([&] { return has_it(node); })) << log(node);

  kill_9(2);
  fs::remove_all(directory(2) + "/data/files");
  start(2);
  ASSERT_TRUE(is_ready(2)) << log(2);
  EXPECT_TRUE(eventually([&] { return has_it(2); }, 30'000)) << log(2);
  fs::create_directory(folder.path() + "/saved");
  const Ran got = chasqui("beto", url(2), {"save", "ana", "1", "-o", folder.path() + "/saved"});
  ASSERT_EQ(got.exit_code, 0) << got.err;
  EXPECT_EQ(read(folder.path() + "/saved/picture"), picture);
}

}  // namespace
}  // namespace chasqui::e2e
