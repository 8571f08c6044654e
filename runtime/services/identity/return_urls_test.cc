#include "runtime/services/identity/return_urls.h"

#include <gtest/gtest.h>

namespace chasqui::outbound::return_urls_test {
namespace {

TEST(ReturnUrls, an_app_has_its_own_scheme_or_a_verified_link) {
  EXPECT_TRUE(check_return_urls({"org.example.chat:/sso", "chat://sso", "https://app.example.org/sso"}).ok());
}

TEST(ReturnUrls, a_url_that_would_leak_the_code_or_break_the_header_is_refused) {
  for (const char* url : {"", ":/", "/sso", "//example.org", "example.org/sso", "http://example.org/", "HTTP://a/",
                          "javascript:/x", "chat://sso?a=1", "chat://sso#a", "chat://*", " chat://a", "chat://a\r\nb"})
    EXPECT_TRUE(absl::IsInvalidArgument(check_return_urls({"chat://sso", url}))) << url;
}

}  // namespace
}  // namespace chasqui::outbound::return_urls_test
