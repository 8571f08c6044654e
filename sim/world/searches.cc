#include "sim/world/searches.h"

#include "absl/strings/str_cat.h"
#include "sim/world/parts.h"

namespace chasqui::sim {

client::ClientFrame drawn_search(const Model& model, const ConversationId& conversation, std::uint64_t bits) {
  Dice dice(bits, Concern::Asks, 0);
  const std::uint64_t head = model.head(conversation).value();
  const auto some_event = [&] {
    const Model::Event* event = model.event(conversation, Seq(dice.roll(0, head)));
    return event != nullptr ? *event : Model::Event();
  };
  client::ClientFrame frame;
  client::Search& search = *frame.mutable_search();
  search.set_conversation(conversation.str());
  if (dice.chance(300'000)) search.add_terms()->set_text(dice.chance(800'000) ? "MESSAGE" : "Which");
  if (dice.chance(600'000)) {
    // An edit has another number than its message, so a digit tells their texts apart.
    client::SearchTerm& term = *search.add_terms();
    term.set_text(absl::StrCat(dice.roll(0, 9)));
    if (dice.chance(300'000)) term.add_users(some_event().sender.value());
  }
  if (dice.chance(200'000)) search.set_sender(some_event().sender.value());
  if (dice.chance(150'000)) search.set_has(static_cast<client::Search::Has>(dice.roll(1, client::Search::Has_MAX)));
  if (dice.chance(150'000)) search.set_since_ms(some_event().time.ms);
  if (dice.chance(150'000)) search.set_until_ms(some_event().time.ms);
  if (dice.chance(300'000)) search.set_before_seq(dice.roll(1, head + 2));
  if (dice.chance(150'000)) search.set_after_seq(dice.roll(0, head));
  if (dice.chance(300'000)) search.set_limit(static_cast<std::uint32_t>(dice.roll(1, 5)));
  if (dice.chance(150'000)) {
    search.mutable_about()->set_from(dice.roll(0, head / 2));
    search.mutable_about()->set_to(dice.roll(head / 2, head));
  }
  return frame;
}

}  // namespace chasqui::sim
