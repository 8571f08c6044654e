#include "core/client/refusals.h"

#include <gtest/gtest.h>

#include "core/base/bounds.h"

namespace chasqui::client {
namespace {

About about(About::Kind kind, std::uint64_t seq = 3) {
  About about;
  about.set_kind(kind);
  about.set_seq(seq);
  return about;
}

HistoryPage page_of(const Event& event) {
  HistoryPage page;
  *page.add_events() = event;
  page.mutable_events(0)->set_seq(3);
  return page;
}

TEST(Refusals, who_asks_for_what_cannot_be_is_told_why) {
  const HistoryPage nothing;
  EXPECT_EQ(refusal_words(NOT_FOUND, about(About::EDIT), &nothing), "there is no message 3 in this conversation");
  EXPECT_EQ(refusal_words(PERMISSION_DENIED, about(About::EDIT)),
            "message 3 was sent by another user: only your own messages can be edited");
  Event deleted;
  deleted.set_erased_by(4);
  const HistoryPage erased = page_of(deleted);
  for (const About::Kind kind : {About::EDIT, About::DELETION, About::REACTION, About::PIN, About::VOTE}) {
    EXPECT_EQ(refusal_words(FAILED_PRECONDITION, about(kind), &erased), "message 3 was deleted");
  }
  Event edit;
  *edit.mutable_about() = about(About::EDIT, 1);
  const HistoryPage edited = page_of(edit);
  EXPECT_EQ(refusal_words(NOT_FOUND, about(About::REPLY), &edited),
            "message 3 is an edit: only a message can be replied to");
}

TEST(Refusals, an_edit_that_comes_too_late_is_told_from_one_too_many) {
  Event event;
  const HistoryPage late = page_of(event);
  EXPECT_EQ(refusal_words(FAILED_PRECONDITION, about(About::EDIT), &late),
            "message 3 is older than 15 minutes and can no longer be edited: send a new message");
  event.set_edits(bounds::edits_per_message_max);
  const HistoryPage worn = page_of(event);
  EXPECT_EQ(refusal_words(FAILED_PRECONDITION, about(About::EDIT), &worn),
            "message 3 was edited 64 times, which is the limit: send a new message");
}

TEST(Refusals, a_pin_too_many_is_told_from_one_that_is_there) {
  HistoryPage page = page_of(Event());
  EXPECT_EQ(refusal_words(FAILED_PRECONDITION, about(About::PIN), &page),
            "3 messages are pinned, which is the limit: unpin one first");
  page.add_pins(3);
  EXPECT_EQ(refusal_words(FAILED_PRECONDITION, about(About::PIN), &page), "message 3 is already pinned");
}

TEST(Refusals, no_words_of_the_protocol_reach_a_person) {
  EXPECT_TRUE(
      is_for_programs("the message was refused when it came, and its number is taken (NOT_FOUND): change it and "
                      "send it under number 7"));
  EXPECT_FALSE(is_for_programs("a poll must have 2 to 12 options, but this one has 1"));
  for (int kind = About::REPLY; kind <= About::VOTE; ++kind) {
    for (int code = 1; code <= 16; ++code) {
      const std::string words = refusal_words(static_cast<Code>(code), about(static_cast<About::Kind>(kind)));
      EXPECT_FALSE(words.empty());
      EXPECT_EQ(words.find("number"), std::string::npos) << words;
    }
  }
}

}  // namespace
}  // namespace chasqui::client
