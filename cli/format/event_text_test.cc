#include "cli/format/event_text.h"

#include <gtest/gtest.h>

#include <string>

namespace chasqui::cli {
namespace {

client::Event event_with(std::string payload) {
  client::Event event;
  event.set_seq(1);
  event.set_payload(std::move(payload));
  return event;
}

TEST(EventText, what_a_newer_client_has_sent_is_said_to_be_unknown) {
  const std::string field_999 = "\xba\x3e\x04hola";
  const client::Event event = event_with(field_999);
  EXPECT_EQ(shown_text(event, "\n", {}), "[of a kind that this version does not know]");
  EXPECT_EQ(event_object({}, event, "ana", {}).at("kind").as_string(), "unknown");
}

TEST(EventText, a_text_is_shown_as_it_is_on_one_line_or_more) {
  client::Payload payload;
  payload.set_text("one\ntwo");
  EXPECT_EQ(shown_text(event_with(payload.SerializeAsString()), " / ", {}), "one / two");
}

}  // namespace
}  // namespace chasqui::cli
