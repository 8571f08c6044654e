// Converts handwritten bodies in the shapes that monitoring and CI tools send.
#include "runtime/services/bots/slack_message.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <initializer_list>
#include <utility>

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

TEST(SlackMessage, a_list_of_the_wrong_type_is_repaired_or_refused) {
  for (const char* list : {R"("[{\"text\":\"real\"}]")", R"({"text":"real"})"}) {
    EXPECT_EQ(slack_text(absl::StrCat(R"({"text":"top","attachments":)", list, "}")).value_or("error"), "top\nreal");
    EXPECT_EQ(slack_text(absl::StrCat(R"({"blocks":)", list, "}")).value_or("error"), "real");
  }
  for (const char* empty : {"null", R"("")"})
    EXPECT_EQ(slack_text(absl::StrCat(R"({"text":"top","blocks":)", empty, "}")).value_or("error"), "top");
  EXPECT_THAT(slack_text(R"({"text":"top","attachments":"real"})").status().message(),
              ::testing::HasSubstr(R"("attachments" is not a list)"));
}

TEST(SlackMessage, a_list_in_a_string_gets_the_same_repairs_as_the_body) {
  for (const char* list : {R"("[{\"text\":\"a\nb\"}]")", R"("[{text: 'a\\nb'},]")", "\"{'text':'a\nb'} \""})
    EXPECT_EQ(slack_text(absl::StrCat(R"({"attachments":)", list, "}")).value_or("error"), "a\nb") << list;
  EXPECT_THAT(slack_text(R"({"blocks":"[1 2]"})").status().message(),
              ::testing::HasSubstr(R"("blocks" is not a list, and its string is not JSON at line 1, column 4)"));
  EXPECT_THAT(slack_text(R"({"blocks":"7"})").status().message(), ::testing::HasSubstr("send a JSON array"));
}

TEST(SlackMessage, links_mentions_and_entities_become_plain_text) {
  EXPECT_EQ(rendered("<https://a.invalid/?x&amp;y|a|b>, <https://b.invalid>"),
            "a|b (https://a.invalid/?x&y), https://b.invalid");
  EXPECT_EQ(rendered("<!here> <@U1> <@U1|ana> <#C1|ops> <!date^1^{date}|today>"), "@everyone @U1 @ana #ops today");
  EXPECT_EQ(rendered("<!channel>disk cc<@ana><@beto>_x <@ana>, *<@ana>* _<@ana>_"),
            "@everyone disk cc @ana @beto _x @ana, *@ana* _@ana_");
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
            "Top\nBefore\n🔴 [FIRING:1] Disk (https://a.invalid)\nFull\nUsed: 99.5\nCount: 3\nUntitled\n"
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
            "<!here>\n@everyone\nField\nGraph (https://a.invalid)\nContext\n- Done 🎉");
  EXPECT_EQ(slack_text(R"({"text":"Used","blocks":[{"type":"divider"}]})").value(), "Used");
}

TEST(SlackMessage, videos_and_dates_are_kept) {
  EXPECT_EQ(slack_text(R"({"blocks":[{"type":"video","title":{"type":"plain_text","text":"Demo"},
      "video_url":"https://a.invalid","description":{"type":"plain_text","text":"Short"}},
      {"type":"rich_text_list","elements":[{"elements":[{"type":"date","timestamp":86400}]},
       {"elements":[{"type":"date","timestamp":1,"fallback":"today"}]},
       {"elements":[{"type":"channel","channel_id":"C1"}]}]}]})")
                .value(),
            "Demo (https://a.invalid)\nShort\n- 1970-01-02 00:00 UTC\n- today\n- #C1");
}

TEST(SlackMessage, malformed_and_empty_bodies_are_refused) {
  for (const char* body : {"", "hello", "[]", "{", "{}", "payload=%", R"({"text":" "})", "--b", "--b\r\n\r\n{}",
                           R"({"blocks":[1,null],"attachments":"x"})"}) {
    EXPECT_TRUE(absl::IsInvalidArgument(slack_text(body).status())) << body;
  }
  EXPECT_FALSE(slack_text(R"({"blocks":)" + std::string(100'000, '[')).ok());
}

TEST(SlackMessage, mistakes_of_scripts_do_not_lose_the_alert) {
  for (const auto& [body, expected] : std::initializer_list<std::pair<const char*, const char*>>{
           {"{\"text\":\"a\nb\tc\"}", "a\nb\tc"},
           {"payload=%7B%22text%22%3A%22a%0Ab%22%7D", "a\nb"},
           {R"({"text":"\ud83d \ude00 \ud83d\ude00"})", "\xEF\xBF\xBD \xEF\xBF\xBD 😀"},
           {"{\"text\":\"caf\xE9 \xF0\x9F\"}", "café \xEF\xBF\xBD"},
           {R"({'text': 'it\'s "down"'})", R"(it's "down")"},
           {R"({text: "C:\Users", "tags": [1,],})", R"(C:\Users)"},
           {"--b\r\nContent-Disposition: form-data; name=\"file\"; filename=\"payload\"\r\n\r\nx\r\n"
            "--b\r\nContent-Disposition: form-data; name=\"payload\"\r\n\r\n{\"text\":\"a+b\"}\r\n--b--\r\n",
            "a+b"},
       }) {
    EXPECT_EQ(slack_text(body).value_or("error"), expected) << body;
  }
}

TEST(SlackMessage, an_error_names_the_position_in_the_senders_text) {
  const auto error = [](const char* body) { return std::string(slack_text(body).status().message()); };
  EXPECT_THAT(error("{'text': 'a\nb' 'c'}"),
              ::testing::StartsWith("the body is not JSON at line 2, column 4: expected"));
  EXPECT_THAT(error("payload=%7B%22a%22+1"), ::testing::HasSubstr(R"("payload" is not JSON at line 1, column 6)"));
  EXPECT_THAT(error(R"(payload={"a":"&" 1})"), ::testing::HasSubstr("line 1, column 10"));
}

TEST(SlackMessage, a_link_ends_before_the_text_that_follows_it) {
  EXPECT_EQ(rendered("[<https://a.invalid/r|r>:<https://a.invalid/m|main>] pushed"),
            "[r (https://a.invalid/r) :main (https://a.invalid/m)] pushed");
  EXPECT_EQ(rendered("see<https://a.invalid>'s log"), "see https://a.invalid 's log");
  EXPECT_EQ(rendered("*<https://a.invalid|a>*:b, *<https://b.invalid|b>*."),
            "*a (https://a.invalid)* :b, *b (https://b.invalid)*.");
  EXPECT_EQ(rendered("<https://a.invalid/a b).|c>"), "c (https://a.invalid/a%20b%29%2E)");
}

TEST(SlackMessage, emoji_codes_are_replaced_except_in_addresses_and_code) {
  EXPECT_EQ(rendered(":white_check_mark::x:Done :point_up::skin-tone-2:"), "✅❌Done \u261D\U0001F3FB");
  for (const char* literal :
       {":no_such_emoji:", "00:ab:cd:01", "fe80::a:1", "https://a.invalid/:x:/", "`:x:`", "``` ` :x: ```", ":", "::"}) {
    EXPECT_EQ(rendered(literal), literal);
  }
  EXPECT_EQ(rendered("` :x:"), "` ❌");
}

TEST(SlackMessage, a_colour_becomes_the_closest_circle) {
  for (const auto& [colour, expected] : std::initializer_list<std::pair<const char*, const char*>>{{"good", "🟢 a"},
                                                                                                   {"warning", "🟡 a"},
                                                                                                   {"#D63232", "🔴 a"},
                                                                                                   {"#e01e5a", "🔴 a"},
                                                                                                   {"36a64f", "🟢 a"},
                                                                                                   {"#f80", "🟠 a"},
                                                                                                   {"#439FE0", "🔵 a"},
                                                                                                   {"#ccc", "⚪ a"},
                                                                                                   {"#12345g", "a"},
                                                                                                   {"", "a"}}) {
    const std::string body = absl::StrCat(R"({"attachments":[{"text":"a","color":")", colour, R"("}]})");
    EXPECT_EQ(slack_text(body).value(), expected) << colour;
  }
}

TEST(SlackMessage, a_table_keeps_its_rows_and_empty_cells) {
  EXPECT_EQ(slack_text(R"({"blocks":[{"type":"table","rows":[
      [{"type":"raw_text","text":"<!here> :x:"},null,{"type":"raw_number","value":99}],
      [{"type":"rich_text","elements":[{"type":"rich_text_section","elements":[{"type":"text","text":"a\nb"}]}]}]]}]})")
                .value(),
            "<!here> :x: |  | 99\na b");
}

TEST(SlackMessage, only_a_broadcast_mentions_everyone) {
  for (const auto& [body, expected] : std::initializer_list<std::pair<const char*, bool>>{
           {R"({"text":"<!channel> down"})", true},
           {R"({"text":"down","mentions_everyone":true})", true},
           {R"({"attachments":[{"fields":[{"value":"<!here|here>"}]}]})", true},
           {R"({"blocks":[{"type":"rich_text_section","elements":[{"type":"broadcast","range":"channel"}]}]})", true},
           {R"({"text":"<!channel> down","mentions_everyone":false})", false},
           {R"({"text":"&lt;!channel&gt; <!subteam^S1|ops>"})", false},
           {R"({"blocks":[{"type":"plain_text","text":"<!channel>"}]})", false},
       }) {
    bool mentions_everyone = !expected;
    ASSERT_TRUE(slack_text(body, &mentions_everyone).ok()) << body;
    EXPECT_EQ(mentions_everyone, expected) << body;
  }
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
  for (const char c : {'<', '>', '&', ':', '`'}) {
    const std::string markup(500'000, c);
    EXPECT_TRUE(rendered(markup) == markup) << c;
  }
}

}  // namespace chasqui::outbound::slack_message_test
