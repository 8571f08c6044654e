// The rules for searching messages.
#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/str_split.h"
#include "sim/model/search.h"
#include "sim/spec/reading.h"
#include "sim/spec/rules/rules.h"
#include "sim/spec/sending.h"

namespace chasqui::sim::spec {
namespace {

// Newest first.
std::vector<Seq> matching_messages(const Step& step, const ConversationId& id, const client::Search& search) {
  const State& state = step.state;
  std::vector<Seq> found;
  for (Seq seq = state.model.head(id); seq.value() > search.after_seq(); seq = Seq(seq.value() - 1)) {
    const Model::Event& event = *state.model.event(id, seq);
    if ((search.before_seq() == 0 || seq.value() < search.before_seq()) && is_message(event) &&
        is_visible(state, id, seq, step.caller_id()) &&
        is_search_match(search, step.caller_id(), event, payload_of(state, id, seq),
                        edited_payload(state, id, seq, step.caller_id())))
      found.push_back(seq);
  }
  return found;
}

}  // namespace

void frames::search(Step& step, const client::ClientFrame& frame, client::ServerFrame& expected) {
  const ConversationId id = conversation_in(step, frame.search().conversation());
  require_reader(step, id);
  step.accept();
  const client::SearchPage& actual = step.actual(expected).search();
  client::SearchPage& page = *expected.mutable_search();
  page.set_conversation(id.str());
  page.set_next_before_seq(actual.next_before_seq());  // I77 checks that it makes progress.
  for (const Seq seq : matching_messages(step, id, frame.search())) {
    if (seq.value() < actual.next_before_seq()) break;
    client::SearchMatch& match = *page.add_matches();
    *match.mutable_message() = protocol_event(step.state, id, seq, step.caller_id());
    if (const Seq edit(match.message().edited_by()); is_visible(step.state, id, edit, step.caller_id()))
      *match.mutable_edit() = protocol_event(step.state, id, edit, step.caller_id());
  }
  page.set_history_epoch(actual.history_epoch());
}

void http::search_messages(Step& step, const api::MessageSearchRequest& request, api::MessageSearchPage& expected) {
  client::Search search;
  for (const auto word : absl::StrSplit(request.q(), ' ', absl::SkipEmpty()))
    search.add_terms()->set_text(std::string(word));
  if (request.has_has()) search.set_has(static_cast<client::Search::Has>(request.has()));
  search.set_since_ms(request.since_ms());
  search.set_until_ms(request.until_ms());
  step.refuse_if(search.ByteSizeLong() == 0 && !request.has_from(), client::INVALID_ARGUMENT);
  if (request.has_from()) search.set_sender(step.user_or_deleted(request.from()).id.value());
  std::vector<ConversationId> searched;
  if (request.has_conversation()) {
    searched.push_back(step.conversation(request.conversation()));
    require_reader(step, searched.front());
  }
  step.accept();
  for (const auto& [id, conversation] : step.state.model.conversations()) {
    if (!request.has_conversation() && step.state.model.has_part(id, step.caller_id())) searched.push_back(id);
  }
  for (const ConversationId& id : searched) {
    for (const Seq seq : matching_messages(step, id, search)) {
      if (!step.caller().hides(id, seq.value()))
        *expected.add_items() = http_event(step.state, id, seq, step.caller_id());
    }
  }
  expected.set_is_complete(true);
}

}  // namespace chasqui::sim::spec
