// What tus 1.0 demands of uploads beyond what our own clients use.
#include <ctime>
#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "tests/harness/chasqui_world.h"

namespace chasqui::e2e {
namespace tus_test {

class Tus : public ChasquiWorld {
 protected:
  using Words = std::vector<std::string>;

  void SetUp() override {
    ChasquiWorld::SetUp();
    for (const char* who : {"ana", "beto"}) register_user(who);
    ASSERT_EQ(chasqui("ana", {"send", "beto", "hello"}).exit_code, 0);
    const auto message = objects(chasqui("ana", {"history", "beto", "--json"}).out).back();
    absl::Base64Escape(message.at("conversation").as_string().c_str(), &conversation);
  }
  // The answer's head and body. `fields`: of the request.
  [[nodiscard]] std::string ask(const std::string& who, const std::string& target, const Words& fields,
                                const Words& more = {}) const {
    std::ifstream file(home(who) + "/credentials.json");
    const boost::json::value me = boost::json::parse(std::string(std::istreambuf_iterator<char>(file), {}));
    const auto word = [&](const char* name) { return std::string(me.at(name).as_string()); };
    Words words{"/usr/bin/curl", "-s", "-i", "-H",
                absl::StrCat("Authorization: Bearer ", word("user"), ".", word("device"), ".", word("secret"))};
    for (const std::string& field : fields) words.insert(words.end(), {"-H", field});
    words.insert(words.end(), more.begin(), more.end());
    words.push_back(server.endpoint().url() + target);
    return run(words).out;
  }
  [[nodiscard]] static std::string field(const std::string& answer, const std::string& name) {
    const std::size_t at = answer.find("\r\n" + name + ": ");
    if (at == std::string::npos) return "";
    const std::size_t from = at + name.size() + 4;
    return answer.substr(from, answer.find("\r\n", from) - from);
  }
  [[nodiscard]] static bool is(const std::string& answer, int status) {
    return answer.starts_with(absl::StrCat("HTTP/1.1 ", status, " "));
  }
  [[nodiscard]] std::string begin(std::size_t bytes) const {
    return ask("ana", "/v1/uploads",
               {absl::StrCat("Upload-Length: ", bytes), "Upload-Metadata: conversation " + conversation},
               {"-X", "POST"});
  }
  [[nodiscard]] std::string bring(const std::string& upload, const std::string& bytes, Words fields = {}) const {
    fields.insert(fields.end(), {"Content-Type: application/offset+octet-stream", "Upload-Offset: 0"});
    return ask("ana", upload, fields, {"-X", "PATCH", "--data-binary", bytes});
  }
  [[nodiscard]] std::string offset_of(const std::string& upload) const {
    return field(ask("ana", upload, {}, {"--head"}), "Upload-Offset");
  }

  std::string conversation;  // in base64
};

TEST_F(Tus, who_asks_is_told_what_is_spoken_here) {
  const std::string spoken = ask("ana", "/v1/uploads", {}, {"-X", "OPTIONS"});
  EXPECT_TRUE(is(spoken, 204)) << spoken;
  EXPECT_EQ(field(spoken, "Tus-Version"), "1.0.0");
  EXPECT_EQ(field(spoken, "Tus-Extension"), "creation,termination,checksum,expiration");
  EXPECT_EQ(field(spoken, "Tus-Checksum-Algorithm"), "sha1");
  const std::string older = ask("ana", "/v1/uploads", {"Tus-Resumable: 0.2.2", "Upload-Length: 5"}, {"-X", "POST"});
  EXPECT_TRUE(is(older, 412)) << older;
  EXPECT_EQ(field(older, "Tus-Version"), "1.0.0");
}

TEST_F(Tus, an_upload_says_until_when_it_is_kept) {
  const auto hours_left = [](const std::string& answer) {
    std::tm until{};
    const bool is_date =
        ::strptime(field(answer, "Upload-Expires").c_str(), "%a, %d %b %Y %H:%M:%S GMT", &until) != nullptr;
    return is_date ? (::timegm(&until) - std::time(nullptr) + 1'800) / 3'600 : -1;
  };
  const std::string begun = begin(10);
  ASSERT_TRUE(is(begun, 201)) << begun;
  EXPECT_EQ(hours_left(begun), 24) << begun;
  const std::string upload = field(begun, "Location");
  EXPECT_EQ(hours_left(bring(upload, "hello")), 24);
  EXPECT_EQ(offset_of(upload), "5");
}

TEST_F(Tus, bytes_that_came_damaged_are_not_kept) {
  const std::string upload = field(begin(5), "Location");
  const std::string sum = "Upload-Checksum: sha1 qvTGHdzF6KLavt4PO0gs2a6pQ00=";  // of "hello"
  EXPECT_TRUE(is(bring(upload, "jello", {sum}), 460));
  EXPECT_EQ(offset_of(upload), "0");
  EXPECT_TRUE(is(bring(upload, "hello", {"Upload-Checksum: md5 XUFAKrxLKna5cZ2REBfFkg=="}), 400));
  const std::string whole = bring(upload, "hello", {sum});
  EXPECT_TRUE(is(whole, 204)) << whole;
  EXPECT_EQ(field(whole, "Chasqui-Blob").size(), 64U);
}

TEST_F(Tus, an_upload_is_its_owners_who_may_give_it_up) {
  const std::string upload = field(begin(10), "Location");
  EXPECT_TRUE(is(ask("beto", upload, {}, {"--head"}), 404));
  EXPECT_TRUE(is(ask("beto", upload, {}, {"-X", "DELETE"}), 404));
  EXPECT_EQ(offset_of(upload), "0");
  EXPECT_TRUE(is(ask("ana", upload, {}, {"-X", "DELETE"}), 204));
  EXPECT_TRUE(is(ask("ana", upload, {}, {"--head"}), 404));
}

// For who is behind a proxy that knows neither PATCH nor DELETE. Elsewhere such a field would get by other guards.
TEST_F(Tus, a_method_may_be_named_in_a_field_for_uploads_alone) {
  const std::string upload = field(begin(10), "Location");
  const Words as_patch{"X-HTTP-Method-Override: PATCH", "Content-Type: application/offset+octet-stream",
                       "Upload-Offset: 0"};
  EXPECT_TRUE(is(ask("ana", upload, as_patch, {"-X", "POST", "--data-binary", "hello"}), 204));
  EXPECT_EQ(offset_of(upload), "5");
  const Words as_delete{"X-HTTP-Method-Override: DELETE"};
  EXPECT_TRUE(is(ask("ana", upload, as_delete, {"-X", "POST"}), 204));
  EXPECT_TRUE(is(ask("ana", upload, {}, {"--head"}), 404));

  std::ofstream(folder.path() + "/note") << "bring bread\n";
  ASSERT_EQ(chasqui("ana", {"send", "beto", "--file", folder.path() + "/note"}).exit_code, 0);
  const auto message = objects(chasqui("ana", {"history", "beto", "--json"}).out).back();
  const std::string file = absl::StrCat("/v1/files/", message.at("conversation").as_string().c_str(), "/2/",
                                        message.at("files").at(0).at("hash").as_string().c_str());
  const std::string link = ask("ana", file, {"X-HTTP-Method-Override: GET"}, {"-X", "POST"});
  EXPECT_TRUE(is(link, 201)) << link;
  EXPECT_EQ(link.find("bring bread"), std::string::npos);
}

}  // namespace tus_test
}  // namespace chasqui::e2e
