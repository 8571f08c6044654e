// `chasqui profile`: the name and the picture that people show, and where others are told of them.
#include <filesystem>
#include <fstream>
#include <iterator>
#include <string>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "tests/harness/chasqui_world.h"

namespace chasqui::e2e {
namespace profile_test {

using namespace std::string_literals;

class Profiles : public ChasquiWorld {
 protected:
  void SetUp() override {
    ChasquiWorld::SetUp();
    for (const char* who : {"ana", "beto"}) register_user(who);
    std::filesystem::create_directory(path("saved"));
  }
  [[nodiscard]] std::string path(const std::string& name) const { return folder.path() + "/" + name; }
  [[nodiscard]] std::string bytes_of(const std::string& file) const {
    std::ifstream stream(file, std::ios::binary);
    return {std::istreambuf_iterator<char>(stream), std::istreambuf_iterator<char>()};
  }
  boost::json::object profile(const std::string& who, std::vector<std::string> arguments) {
    arguments.insert(arguments.begin(), {"--json", "profile"});
    const Ran ran = chasqui(who, arguments);
    EXPECT_EQ(ran.exit_code, 0) << ran.err;
    const auto all = objects(ran.out);
    return all.empty() ? boost::json::object() : all[0];
  }
  static std::string text_at(const boost::json::object& object, const char* member) {
    const boost::json::value* value = object.if_contains(member);
    return value == nullptr ? "" : std::string(value->as_string().c_str());
  }
};

TEST_F(Profiles, a_name_stands_beside_the_handle_where_somebody_is_introduced) {
  EXPECT_EQ(profile("ana", {}), (boost::json::object{{"user", "ana"}}));
  EXPECT_EQ(chasqui("ana", {"profile"}).out, "ana shows neither name nor picture\n");
  // Typed on another keyboard, and pasted with blanks around it.
  EXPECT_EQ(text_at(profile("ana", {"--name", "  Ana Mari\u0301a\u00a0"}), "name"), "Ana Mar\u00eda");
  EXPECT_EQ(text_at(profile("beto", {"@Ana"}), "name"), "Ana Mar\u00eda");
  EXPECT_EQ(chasqui("beto", {"profile", "ana"}).out, "Ana Mar\u00eda (ana)\n");

  ASSERT_EQ(chasqui("ana", {"send", "beto", "hola"}).exit_code, 0);
  std::string requests;
  for (int i = 0; i < 50 && !absl::StrContains(requests, "wrote to you"); ++i) {
    requests = chasqui("beto", {"requests"}).out;
    ::usleep(100'000);
  }
  EXPECT_EQ(requests, "Ana Mar\u00eda (ana) wrote to you: chasqui accept, block or reply\n");
  const Ran inbox_of_people = chasqui("beto", {"inbox"});
  EXPECT_NE(inbox_of_people.out.find("Ana Mar\u00eda (ana): hola"), std::string::npos) << inbox_of_people.out;
  const Ran chat = chasqui("beto", {"chat", "ana"}, "hola, Ana\n");
  EXPECT_NE(chat.out.find("-- Ana Mar\u00eda (ana)\n"), std::string::npos) << chat.out;

  // He has answered: she is no stranger any more.
  ASSERT_EQ(chasqui("ana", {"send", "beto", "what is new?"}).exit_code, 0);
  const std::string known = inbox("beto", 1);
  EXPECT_EQ(objects(known).back().at("from").as_string(), "ana");
  EXPECT_FALSE(objects(known).back().contains("from_name"));

  EXPECT_FALSE(profile("ana", {"--name", ""}).contains("name"));
  EXPECT_EQ(profile("beto", {"ana"}), (boost::json::object{{"user", "ana"}}));
}

TEST_F(Profiles, who_may_not_see_them_sees_the_handle) {
  (void)profile("ana", {"--name", "Ana Mar\u00eda"});
  const Ran contacts = chasqui("ana", {"privacy", "--profile", "contacts", "--json"});
  EXPECT_EQ(text_at(objects(contacts.out).at(0), "profile"), "contacts") << contacts.err;
  EXPECT_EQ(profile("beto", {"ana"}), (boost::json::object{{"user", "ana"}}));
  ASSERT_EQ(chasqui("ana", {"accept", "beto"}).exit_code, 0);
  EXPECT_EQ(text_at(profile("beto", {"ana"}), "name"), "Ana Mar\u00eda");
  ASSERT_EQ(chasqui("ana", {"privacy", "--profile", "everyone"}).exit_code, 0);
  ASSERT_EQ(chasqui("ana", {"block", "beto"}).exit_code, 0);
  EXPECT_EQ(profile("beto", {"ana"}), (boost::json::object{{"user", "ana"}}));
}

TEST_F(Profiles, what_is_no_name_or_no_picture_is_refused_and_changes_nothing) {
  (void)profile("ana", {"--name", "Ana"});
  std::ofstream(path("notes.txt")) << "no picture";
  const Ran text = chasqui("ana", {"profile", "--picture", path("notes.txt"), "--name", "Another"});
  EXPECT_EQ(text.exit_code, 1);
  const Ran two_lines = chasqui("ana", {"profile", "--name", "Ana\nMar\u00eda"});
  EXPECT_EQ(two_lines.exit_code, 1);
  EXPECT_NE(two_lines.err.find("one line"), std::string::npos) << two_lines.err;
  const Ran long_name = chasqui("ana", {"profile", "--name", std::string(65, 'a')});
  EXPECT_NE(long_name.err.find("at most 64 characters"), std::string::npos) << long_name.err;
  EXPECT_EQ(chasqui("ana", {"profile", "beto", "--name", "Beto"}).exit_code, 2) << "another's is not one's to set";
  EXPECT_EQ(chasqui("ana", {"profile", "nobody.at.all"}).exit_code, 1);
  EXPECT_EQ(chasqui("ana", {"profile", "-o", path("saved")}).exit_code, 1) << "there is none";
  EXPECT_EQ(text_at(profile("beto", {"ana"}), "name"), "Ana");
}

constexpr const char* vips = "/usr/bin/vips";

// How large it is, by libvips.
std::string measure(const std::string& file) {
  return run({"/usr/bin/vipsheader", "-f", "width", file}).out + run({"/usr/bin/vipsheader", "-f", "height", file}).out;
}

TEST_F(Profiles, a_picture_is_made_small_upright_and_says_nothing_of_its_camera) {
  if (::access(vips, X_OK) != 0) GTEST_SKIP() << "libvips-tools is not installed";
  ASSERT_EQ(run({vips, "grey", path("grey.png"), "600", "300", "--uchar"}).exit_code, 0);
  ASSERT_EQ(run({vips, "copy", path("grey.png"), path("grey.jpg")}).exit_code, 0);
  // Turned by a right angle (orientation 6), and with a camera's name.
  const std::string camera = "Exif\0\0MM\0*\0\0\0\x08\0\2\1\x0F\0\2\0\0\0\4Cam\0\1\x12\0\3\0\0\0\1\0\6\0\0\0\0\0\0"s;
  const std::string grey = bytes_of(path("grey.jpg"));
  std::ofstream(path("me.jpg"), std::ios::binary)
      << "\xFF\xD8\xFF\xE1\0"s << static_cast<char>(camera.size() + 2) << camera << grey.substr(2);
  const boost::json::object set = profile("ana", {"--picture", path("me.jpg"), "--name", "Ana"});
  EXPECT_EQ(text_at(set, "picture").size(), 64U) << "its hash";

  const boost::json::object saved = profile("beto", {"ana", "-o", path("saved")});
  EXPECT_EQ(text_at(saved, "picture"), text_at(set, "picture"));
  EXPECT_EQ(text_at(saved, "path"), path("saved") + "/ana.webp");
  const std::string small = bytes_of(path("saved/ana.webp"));
  EXPECT_EQ(small.substr(8, 4), "WEBP");
  EXPECT_LE(small.size(), 32U * 1'024);
  EXPECT_EQ(small.find("Cam"), std::string::npos);
  EXPECT_EQ(measure(path("saved/ana.webp")), "128\n256\n");
  EXPECT_EQ(chasqui("beto", {"profile", "ana"}).out, "Ana (ana), with a picture\n");

  EXPECT_FALSE(profile("ana", {"--no-picture"}).contains("picture"));
  EXPECT_FALSE(profile("beto", {"ana"}).contains("picture"));
}

TEST_F(Profiles, outlive_the_server) {
  (void)profile("ana", {"--name", "Ana"});
  ASSERT_TRUE(server.stop().ok());
  ASSERT_TRUE(server.start().ok());
  EXPECT_EQ(text_at(profile("beto", {"ana"}), "name"), "Ana");
}

}  // namespace profile_test
}  // namespace chasqui::e2e
