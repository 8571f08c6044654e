#include "cli/home/edits.h"

#include <gtest/gtest.h>

#include <string>

namespace chasqui::cli {
namespace {

client::Event said(std::uint64_t seq, const std::string& words, client::About::Kind kind = client::About::NOTHING,
                   std::uint64_t about = 0) {
  client::Event event;
  event.set_seq(seq);
  client::Payload payload;
  payload.set_text(words);
  if (kind != client::About::NOTHING) {
    payload.mutable_about()->set_kind(kind);
    payload.mutable_about()->set_seq(about);
    *event.mutable_about() = payload.about();
  }
  event.set_payload(payload.SerializeAsString());
  return event;
}

client::Payload payload_of(const client::Event& event) {
  client::Payload payload;
  EXPECT_TRUE(payload.ParseFromString(event.payload()));
  return payload;
}

TEST(Edits, a_message_says_what_its_last_edit_says) {
  std::vector<client::Event> events{said(1, "the code is 1234"), said(2, "the code is 99", client::About::EDIT, 1),
                                    said(3, "other"), said(4, "it comes by post", client::About::EDIT, 1)};
  take_edits(events);
  EXPECT_EQ(payload_of(events[0]).text(), "it comes by post");
  EXPECT_EQ(events[0].edited_by(), 4U);
  EXPECT_EQ(payload_of(events[2]).text(), "other");
  EXPECT_EQ(payload_of(events[1]).text(), "the code is 99") << "an edit is an event like any other";
}

TEST(Edits, an_answer_stays_an_answer_and_a_forward_a_forward) {
  client::Event message = said(3, "yes", client::About::REPLY, 1);
  client::Payload payload = payload_of(message);
  payload.set_forwards(2);
  message.set_payload(payload.SerializeAsString());
  const client::Payload now = payload_of(edited(message, said(4, "no", client::About::EDIT, 3)));
  EXPECT_EQ(now.text(), "no");
  EXPECT_EQ(now.about().kind(), client::About::REPLY);
  EXPECT_EQ(now.about().seq(), 1U);
  EXPECT_EQ(now.forwards(), 2U);
}

TEST(Edits, what_was_erased_says_nothing_again) {
  client::Event erased = said(1, "x");
  erased.clear_payload();
  erased.set_erased_by(3);
  EXPECT_EQ(edited(erased, said(2, "y", client::About::EDIT, 1)).payload(), "");
  client::Event gone = said(2, "y", client::About::EDIT, 1);
  gone.clear_payload();
  EXPECT_EQ(payload_of(edited(said(1, "x"), gone)).text(), "x");
  EXPECT_EQ(payload_of(edited(said(1, "x"), said(2, "y", client::About::EDIT, 7))).text(), "x");
}

}  // namespace
}  // namespace chasqui::cli
