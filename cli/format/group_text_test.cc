#include "cli/format/group_text.h"

#include <gtest/gtest.h>

#include <string>

#include "absl/strings/ascii.h"

namespace chasqui::cli::group_text_test {
namespace {

TEST(InviteLink, is_found_in_what_people_paste) {
  const std::string link = link_text({ConversationId::group(UserId(1), 2), std::string(16, '\xab')});
  const std::string url = "https://chat.example.org/#join=" + link;
  for (const std::string& pasted :
       {link, " " + link + "\n", "<" + link + ">", absl::AsciiStrToUpper(link), url, "(" + url + ").",
        "Join us: " + url + ". See you!", "https://chat.example.org/%23join%3D" + link})
    EXPECT_EQ(unwrap_link(pasted), link) << pasted;
  EXPECT_EQ(unwrap_link(url.substr(0, url.size() - 1)), std::nullopt);
  EXPECT_EQ(unwrap_link("Sunday Football."), "Sunday Football.");
}

}  // namespace
}  // namespace chasqui::cli::group_text_test
