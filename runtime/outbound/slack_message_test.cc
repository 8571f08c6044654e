// Converts handwritten bodies in the shapes that monitoring and CI tools send.
#include "runtime/outbound/slack_message.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "absl/strings/str_cat.h"

namespace chasqui::outbound::slack_message_test {

std::string rendered(const std::string& markup) {
  return slack_text(absl::StrCat(R"({"text":")", markup, R"("})")).value();
}

TEST(SlackMessage, json_and_forms_are_recognized_by_their_content) {
  for (const char* body :
       {R"({"text":"C++ & ñ"})", "\xEF\xBB\xBF {\"text\":\"C++ & ñ\"}\r\n", R"(payload={"text":"C++ & ñ"})",
        "a=1&payload=%7B%22text%22%3A%22C%2B%2b+%26%20%C3%B1%22%7D&b=2"}) {
    EXPECT_EQ(slack_text(body).value_or("error"), "C++ & ñ") << body;
  }
}

TEST(SlackMessage, links_mentions_and_entities_become_plain_text) {
  EXPECT_EQ(rendered("<https://a.invalid/?x&amp;y|a|b>, <https://b.invalid>"),
            "a|b (https://a.invalid/?x&y), https://b.invalid");
  EXPECT_EQ(rendered("<!here> <@U1> <@U1|ana> <#C1|ops> <!date^1^{date}|today>"), "@here @U1 @ana #ops today");
  EXPECT_EQ(rendered("&lt;!here&gt; &amp;lt;"), "<!here> &lt;");
  for (const char* literal : {"a < b | c > d", "vector<int>", "<>", "<<", ">", "<img src=https://a.invalid>"}) {
    EXPECT_EQ(rendered(literal), literal);
  }
}

TEST(SlackMessage, an_alert_shows_every_part_of_its_attachment) {
  EXPECT_EQ(slack_text(R"({"channel":"#ops","text":"Top","attachments":[{"pretext":"Before","title":"[FIRING:1] Disk",
      "title_link":"https://a.invalid","text":"Full\n","fallback":"Unused","color":"danger","footer":"Monitor",
      "fields":[{"title":"Used","value":99.5},{"title":"Count","value":3},{"value":"Untitled"}],
      "actions":[{"type":"button","text":"Runbook","url":"https://b.invalid"}]},
      {"title":"","text":null,"fallback":"Fallback"}]})")
                .value(),
            "Top\nBefore\n[FIRING:1] Disk (https://a.invalid)\nFull\nUsed: 99.5\nCount: 3\nUntitled\n"
            "Runbook (https://b.invalid)\nMonitor\nFallback");
}

TEST(SlackMessage, blocks_replace_the_text_unless_they_are_empty) {
  EXPECT_EQ(slack_text(R"({"text":"Unused","blocks":[{"type":"header","text":{"type":"plain_text","text":"<!here>"}},
      {"type":"section","text":{"type":"mrkdwn","text":"<!here>"},"fields":[{"type":"mrkdwn","text":"Field"}],
       "accessory":{"type":"image","alt_text":"Graph","image_url":"https://a.invalid"}},
      {"type":"context","elements":[{"type":"mrkdwn","text":"Context"}]},
      {"type":"rich_text","elements":[{"type":"rich_text_list","elements":[{"type":"rich_text_section",
       "elements":[{"type":"text","text":"Done "},{"type":"emoji","name":"tada"}]}]}]}]})")
                .value(),
            "<!here>\n@here\nField\nGraph (https://a.invalid)\nContext\n- Done :tada:");
  EXPECT_EQ(slack_text(R"({"text":"Used","blocks":[{"type":"divider"}]})").value(), "Used");
}

TEST(SlackMessage, malformed_and_empty_bodies_are_refused) {
  for (const char* body : {"", "hello", "[]", "{", "{}", "payload=%", R"({"text":" "})", "{\"text\":\"\xFF\"}",
                           R"({"text":"\ud800"})", R"({"blocks":[1,null],"attachments":"x"})"}) {
    EXPECT_TRUE(absl::IsInvalidArgument(slack_text(body).status())) << body;
  }
  EXPECT_FALSE(slack_text(R"({"blocks":)" + std::string(100'000, '[')).ok());
}

TEST(SlackMessage, nul_characters_are_dropped) {
  EXPECT_EQ(rendered(R"(a\u0000b)"), "ab");
}

TEST(SlackMessage, the_number_of_values_is_limited) {
  std::string body = R"({"text":"Hello","attachments":[{})";
  for (int values = 4; values < 10'000; ++values) body += ",{}";
  EXPECT_EQ(slack_text(body + "]}").value(), "Hello");
  EXPECT_THAT(slack_text(body + ",{}]}").status().ToString(), ::testing::HasSubstr("10001 JSON values"));
}

TEST(SlackMessage, a_body_full_of_unmatched_markup_is_preserved) {
  for (const char c : {'<', '>', '&'}) {
    const std::string markup(500'000, c);
    EXPECT_TRUE(rendered(markup) == markup) << c;
  }
}

}  // namespace chasqui::outbound::slack_message_test
