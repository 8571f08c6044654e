#include "net/http/web_files.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <string>
#include <vector>

namespace chasqui::web_files_test {
namespace {

constexpr std::array<WebFile, 2> files{{
    {"/", "text/html", "1a", "default-src 'self'", false, "a page, in full", "a page, gz", "a page, br"},
    {"/app.1b.js", "text/javascript", "1b", "default-src 'none'", true, "code", "", ""},
}};

std::string field(const HttpResponse& response, std::string_view name) {
  const auto found =
      std::ranges::find(response.fields, name, [](const auto& one) -> std::string_view { return one.first; });
  return found == response.fields.end() ? "" : found->second;
}

TEST(WebFiles, each_browser_gets_the_smallest_form_that_it_reads) {
  const auto body = [](std::string_view accepted) {
    return std::string(answer_web_file(files, "/", accepted, "")->lasting_body);
  };
  EXPECT_EQ(body("gzip, deflate, br, zstd"), "a page, br");
  EXPECT_EQ(body("gzip, deflate"), "a page, gz");
  EXPECT_EQ(body("GZIP;q=0.5, br;q=0"), "a page, gz");
  EXPECT_EQ(body("*"), "a page, br");
  EXPECT_EQ(body("*;q=0"), "a page, in full");
  EXPECT_EQ(body("br; q=x"), "a page, in full");
  EXPECT_EQ(body(""), "a page, in full");
  EXPECT_EQ(field(*answer_web_file(files, "/", "br", ""), "Content-Encoding"), "br");
  EXPECT_EQ(field(*answer_web_file(files, "/app.1b.js", "br", ""), "Content-Encoding"), "");
}

TEST(WebFiles, who_has_a_file_is_not_sent_it_again) {
  const auto first = answer_web_file(files, "/", "br", "");
  EXPECT_EQ(first->caching, "no-cache");
  const std::string tag = field(*first, "ETag");
  EXPECT_EQ(answer_web_file(files, "/", "br", "\"other\", W/" + tag)->status, 304U);
  EXPECT_TRUE(answer_web_file(files, "/", "br", tag)->lasting_body.empty());
  EXPECT_EQ(answer_web_file(files, "/", "gzip", tag)->status, 200U) << "other bytes have another tag";
  EXPECT_NE(answer_web_file(files, "/app.1b.js", "", "")->caching.find("immutable"), std::string::npos);
}

TEST(WebFiles, what_is_not_there_is_nobodys) {
  EXPECT_FALSE(answer_web_file(files, "/app.js", "br", "").has_value());
  EXPECT_FALSE(answer_web_file(files, "//", "br", "").has_value());
}

TEST(OwnPage, only_an_address_in_figures_says_that_a_page_is_our_own) {
  EXPECT_TRUE(is_own_page("http://127.0.0.1:8080", "127.0.0.1:8080", false));
  EXPECT_TRUE(is_own_page("http://localhost:8080", "localhost:8080", false));
  EXPECT_TRUE(is_own_page("https://[2001:db8::1]", "[2001:db8::1]", true));
  EXPECT_FALSE(is_own_page("http://rebound.example:8080", "rebound.example:8080", false));
  EXPECT_FALSE(is_own_page("http://127.0.0.1.example", "127.0.0.1.example", false));
  EXPECT_FALSE(is_own_page("http://127.0.0.1:8081", "127.0.0.1:8080", false));
  EXPECT_FALSE(is_own_page("http://192.0.2.1", "192.0.2.1", true))
      << "in plain text anybody on the way can be that page";
  EXPECT_FALSE(is_own_page("null", "", false));
  EXPECT_FALSE(is_own_page("http://", "", false));
}

TEST(WebFiles, a_page_may_go_on_at_the_other_addresses_of_the_cluster) {
  const std::string policy = "default-src 'none'; img-src 'self' blob:; connect-src 'self'; worker-src 'self'";
  EXPECT_EQ(policy_with(policy, {}), policy);
  EXPECT_EQ(policy_with(policy, {"https://a.example", "http://127.0.0.1:8081"}),
            "default-src 'none'; img-src 'self' https://a.example http://127.0.0.1:8081 blob:; connect-src 'self' "
            "https://a.example http://127.0.0.1:8081 wss://a.example ws://127.0.0.1:8081; worker-src 'self'");
}

TEST(OwnPage, who_opens_it_by_a_name_that_is_not_known_is_told_what_to_do) {
  EXPECT_EQ(why_no_page("127.0.0.1:8080"), "");
  EXPECT_NE(why_no_page("other.example.org").find("public = [\"https://other.example.org\"]"), std::string::npos);
}

}  // namespace
}  // namespace chasqui::web_files_test
