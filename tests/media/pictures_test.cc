// Pictures and films between people: what they say of the place where they were taken stays with who took them.
#include <filesystem>
#include <fstream>
#include <iterator>
#include <string>
#include <vector>

#include "absl/strings/escaping.h"
#include "tests/harness/chasqui_world.h"

namespace chasqui::e2e {
namespace pictures_test {

using namespace std::string_literals;

class Pictures : public ChasquiWorld {
 protected:
  void SetUp() override {
    ChasquiWorld::SetUp();
    for (const char* who : {"ana", "beto"}) register_user(who);
    std::filesystem::create_directory(path("saved"));
  }
  [[nodiscard]] std::string path(const std::string& name) const { return folder.path() + "/" + name; }
  void write(const std::string& name, const std::string& bytes) const {
    std::ofstream(path(name), std::ios::binary) << bytes;
  }
  // What beto has of it, from the message `seq`.
  [[nodiscard]] std::string received(const std::string& name, int seq) const {
    std::filesystem::remove(path("saved/" + name));
    const Ran got = chasqui("beto", {"save", "ana", std::to_string(seq), "-o", path("saved")});
    EXPECT_EQ(got.exit_code, 0) << got.err;
    std::ifstream file(path("saved/" + name), std::ios::binary);
    return {std::istreambuf_iterator<char>(file), std::istreambuf_iterator<char>()};
  }
};

const std::string jpeg_begin = "\xFF\xD8";
const std::string jpeg_place =
    "\xFF\xE1\0\x13"
    "Exif\0\0GPS: Lima\0\0"s;
const std::string jpeg_pixels = "\xFF\xDA\0\4..pixels\xFF\xD9"s;

TEST_F(Pictures, go_without_their_place_unless_it_is_asked_for) {
  const std::string whole = jpeg_begin + jpeg_place + jpeg_pixels;
  write("llama.jpg", whole);
  ASSERT_EQ(chasqui("ana", {"send", "beto", "--file", path("llama.jpg")}).exit_code, 0);
  EXPECT_EQ(received("llama.jpg", 1), jpeg_begin + jpeg_pixels);
  ASSERT_EQ(chasqui("ana", {"send", "beto", "--unchanged", "--file", path("llama.jpg")}).exit_code, 0);
  EXPECT_EQ(received("llama.jpg", 2), whole);
  const Ran chat = chasqui("ana", {"chat", "beto"}, "/file --unchanged " + path("llama.jpg") + "\n");
  ASSERT_EQ(chat.exit_code, 0) << chat.err;
  EXPECT_EQ(received("llama.jpg", 3), whole);
}

TEST_F(Pictures, whose_place_cannot_be_taken_out_wait_for_a_word) {
  write("broken.jpg", jpeg_begin + jpeg_place + "noise");
  const Ran refused = chasqui("ana", {"send", "beto", "--file", path("broken.jpg"), "look"});
  EXPECT_EQ(refused.exit_code, 1);
  EXPECT_NE(refused.err.find("--unchanged"), std::string::npos) << refused.err;
  EXPECT_EQ(chasqui("ana", {"send", "beto", "--file", path("broken.jpg"), "--unchanged", "look"}).exit_code, 0);
}

constexpr const char* vips = "/usr/bin/vips";
constexpr const char* ffmpeg = "/usr/bin/ffmpeg";

TEST_F(Pictures, say_how_large_they_are_and_show_themselves_small) {
  if (::access(vips, X_OK) != 0) GTEST_SKIP() << "libvips-tools is not installed";
  ASSERT_EQ(run({vips, "grey", path("grey.png"), "600", "400", "--uchar"}).exit_code, 0);
  ASSERT_EQ(chasqui("ana", {"send", "beto", "--file", path("grey.png")}).exit_code, 0);
  const boost::json::value file = objects(inbox("beto", 1)).at(0).at("files").at(0);
  EXPECT_EQ(file.at("width"), 600);
  EXPECT_EQ(file.at("height"), 400);
  EXPECT_TRUE(file.at("preview").as_string().starts_with("UklG")) << "WebP in base64";

  // What libvips copies into what it makes.
  ASSERT_EQ(run({vips, "copy", path("grey.png"), path("grey.jpg")}).exit_code, 0);
  std::ifstream made(path("grey.jpg"), std::ios::binary);
  const std::string grey{std::istreambuf_iterator<char>(made), std::istreambuf_iterator<char>()};
  const std::string camera = "Exif\0\0MM\0*\0\0\0\x08\0\1\1\x0F\0\2\0\0\0\4Cam\0\0\0\0\0"s;
  write("camera.jpg", jpeg_begin + "\xFF\xE1\0"s + static_cast<char>(camera.size() + 2) + camera + grey.substr(2));
  ASSERT_EQ(chasqui("ana", {"send", "beto", "--file", path("camera.jpg")}).exit_code, 0);
  const boost::json::value told = objects(inbox("beto", 1)).at(0).at("files").at(0);
  std::string preview;
  ASSERT_TRUE(absl::Base64Unescape(told.at("preview").as_string().c_str(), &preview));
  EXPECT_EQ(preview.find("Cam"), std::string::npos);

  // Hard to make small: together they have room for 32 KiB, and the server counts.
  ASSERT_EQ(run({vips, "gaussnoise", path("noise.v"), "600", "400"}).exit_code, 0);
  ASSERT_EQ(run({vips, "cast", path("noise.v"), path("noise.jpg"), "uchar"}).exit_code, 0);
  std::vector<std::string> words{"send", "beto"};
  for (int i = 0; i < 10; ++i) words.insert(words.end(), {"--file", path("noise.jpg")});
  const Ran sent = chasqui("ana", words);
  EXPECT_EQ(sent.exit_code, 0) << sent.err;
}

TEST_F(Pictures, of_films_are_shown_too) {
  if (::access(vips, X_OK) != 0 || ::access(ffmpeg, X_OK) != 0) GTEST_SKIP() << "ffmpeg is not installed";
  const Ran made = run({ffmpeg, "-v", "error", "-f", "lavfi", "-i", "testsrc=d=2:s=320x240", "-metadata",
                        "location=-12.0464-077.0428/", path("film.mp4")});
  ASSERT_EQ(made.exit_code, 0) << made.err;
  ASSERT_EQ(chasqui("ana", {"send", "beto", "--file", path("film.mp4")}).exit_code, 0);
  const boost::json::value file = objects(inbox("beto", 1)).at(0).at("files").at(0);
  EXPECT_EQ(file.at("width"), 320);
  EXPECT_EQ(file.at("duration_ms"), 2'000);
  EXPECT_TRUE(file.as_object().contains("preview"));
  EXPECT_EQ(received("film.mp4", 1).find("12.0464"), std::string::npos);
}

}  // namespace pictures_test
}  // namespace chasqui::e2e
