// Checks what a notification shows and opens.
#include "runtime/json_api/push_payload.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <boost/json.hpp>

namespace chasqui::push_payload_test {

using ::testing::HasSubstr;

std::string payload_of(const api::PushMessage& message) {
  return push_payload(message, "Nuevo", "https://chat.invalid");
}

TEST(PushPayload, describes_the_newest_chat_with_as_much_as_is_known) {
  api::PushMessage message;
  message.set_unread(7);
  message.set_is_test(true);
  EXPECT_THAT(payload_of(message), HasSubstr(R"({"web_push":8030,"mutable":true,"app_badge":7,"notification":{)"));
  EXPECT_THAT(payload_of(message), HasSubstr(R"("tag":"test","navigate":"https://chat.invalid/")"));
  api::PushMessage::Chat& chat = *message.add_chats();
  chat.set_conversation("\x01\xAB");
  chat.set_seq(5);
  EXPECT_THAT(payload_of(message), HasSubstr(R"("tag":"01ab","navigate":"https://chat.invalid/#chat=01ab/5")"));
  EXPECT_THAT(payload_of(message), HasSubstr(R"("title":"Chasqui","body":"Nuevo")"));
  chat.set_sender("Ana");
  chat.set_text("Hi");
  EXPECT_THAT(payload_of(message), HasSubstr(R"("title":"Ana","body":"Hi")"));
  chat.set_title("Team");
  EXPECT_THAT(payload_of(message), HasSubstr(R"("title":"Team","body":"Ana: Hi")"));
}

TEST(PushPayload, chats_that_do_not_fit_are_counted_instead) {
  api::PushMessage message;
  message.set_more(2);
  for (std::uint64_t seq = 5; seq > 0; --seq) {
    api::PushMessage::Chat& chat = *message.add_chats();
    chat.set_seq(seq);
    chat.set_text(std::string(150, '\x01'));  // Each takes six bytes in JSON.
  }
  const std::string payload = payload_of(message);
  EXPECT_LE(payload.size(), 3993U);
  const boost::json::value data = boost::json::parse(payload).at("notification").at("data");
  EXPECT_EQ(data.at("chats").as_array().size(), 2U);
  EXPECT_EQ(data.at("chats").at(0).at("seq"), 5);
  EXPECT_EQ(data.at("more"), 5);
}

TEST(PushPayload, a_click_opens_only_a_public_url_if_any_is_configured) {
  const std::vector<std::string> origins{"https://a.invalid", "https://b.invalid"};
  EXPECT_EQ(click_origin("https://B.invalid/", origins).value(), "https://b.invalid");
  EXPECT_EQ(click_origin("https://c.invalid", origins).value(), "https://a.invalid");
  EXPECT_EQ(click_origin("", origins).value(), "https://a.invalid");
  EXPECT_EQ(click_origin("http://c.invalid:8080", {}).value(), "http://c.invalid:8080");
  EXPECT_TRUE(absl::IsInvalidArgument(click_origin("javascript:f()", {}).status()));
}

}  // namespace chasqui::push_payload_test
