// The rules for reading a conversation, and for its receipts.
#include <string>

#include "sim/invariants/told_event.h"
#include "sim/spec/accounts.h"
#include "sim/spec/reading.h"
#include "sim/spec/rules/rules.h"
#include "sim/spec/sending.h"

namespace chasqui::sim::spec {
namespace {

// An edit is hidden with its message.
bool is_hidden(const Step& step, const ConversationId& id, Seq seq) {
  const Model::Event& event = *step.state.model.event(id, seq);
  return step.caller().hides(id, (event.about_kind == client::About::EDIT ? event.about : seq).value());
}

// Returns each user's last reaction or vote.
std::map<UserId, client::Payload> last_remarks(Step& step, const api::TallyRequest& request, client::About::Kind kind) {
  const ConversationId id = step.conversation(request.conversation());
  const Model::Event& message = require_event(step, id, request.seq());
  step.refuse_if(!is_message(message) || message.erased, client::NOT_FOUND);
  step.refuse_if(kind == client::About::VOTE && message.poll_options == 0, client::FAILED_PRECONDITION);
  step.accept();
  std::map<UserId, client::Payload> remarks;
  for (Seq seq(request.seq()); seq <= step.state.model.head(id); seq = seq.next()) {
    const client::Payload& payload = payload_of(step.state, id, seq);
    if (payload.about().kind() == kind && payload.about().seq() == request.seq() &&
        is_visible(step.state, id, seq, step.caller_id()))
      remarks[step.state.model.event(id, seq)->sender] = payload;
  }
  return remarks;
}

void count_in(api::Total& total, UserId user) {
  total.add_users()->set_id(user.value());
  total.set_count(static_cast<std::uint32_t>(total.users_size()));
}

client::ReceiptsOf receipts(Step& step, const ConversationId& id, Seq seq) {
  const Model& model = step.state.model;
  require_reader(step, id);
  if (id.is_group()) require_member(step, id);
  step.stop_if(seq > model.head(id), client::NOT_FOUND);
  const bool is_forgotten = !id.is_group() && model.is_deleted(id, seq);  // including that it was withheld
  step.refuse_if(!is_visible(step.state, id, seq, step.caller_id()) && !is_forgotten, client::PERMISSION_DENIED);
  step.accept();
  client::ReceiptsOf all;
  all.set_conversation(id.str());
  all.set_seq(seq.value());
  for (const auto& [user, account] : step.state.accounts) {
    const bool is_recipient = id.is_group() ? model.group(id)->is_member(user) && model.group(id)->sees(user, seq)
                                            : id.has_direct_member(user);
    if (!is_recipient || user == step.caller_id()) continue;
    const Model::Marks marks = visible_marks(step.state, id, user, step.caller());
    client::MemberReceipt& member = *all.add_members();
    member.set_user(user.value());
    member.set_delivered(marks.delivered >= seq);
    member.set_is_passive(id.is_group() && step.state.accounts.at(user).is_passive());
    member.set_read(marks.read >= seq);
  }
  return all;
}

}  // namespace

void http::get_message(Step& step, const api::MessageRequest& request, api::Event& expected) {
  const ConversationId id = step.conversation(request.conversation());
  require_event(step, id, request.seq());
  step.refuse_if(is_hidden(step, id, Seq(request.seq())), client::NOT_FOUND);
  step.accept();
  expected = http_event(step.state, id, Seq(request.seq()), step.caller_id());
}

void http::list_messages(Step& step, const api::HistoryRequest& request, api::EventPage& expected) {
  step.refuse_if(request.has_after() && request.has_before(), client::INVALID_ARGUMENT);
  const ConversationId id = step.conversation(request.conversation());
  require_reader(step, id);
  step.accept();
  for (Seq seq(request.after() + 1); seq <= step.state.model.head(id) && seq != Seq(request.before());
       seq = seq.next()) {
    if (is_visible(step.state, id, seq, step.caller_id()) && !step.state.model.is_deleted(id, seq) &&
        !is_hidden(step, id, seq))
      *expected.add_items() = http_event(step.state, id, seq, step.caller_id());
  }
  if (!request.has_after()) std::reverse(expected.mutable_items()->begin(), expected.mutable_items()->end());
}

// I31 checks where a page begins and ends.
void frames::history(Step& step, const client::ClientFrame& frame, client::ServerFrame& expected) {
  const ConversationId id = conversation_in(step, frame.history().conversation());
  const Model& model = step.state.model;
  require_reader(step, id);
  step.assume(!frame.history().with_gate() || model.head(id));
  step.accept();
  client::HistoryPage& page = *expected.mutable_history();
  page.set_conversation(id.str());
  page.set_head((id.is_group() ? last_visible(step.state, id, step.caller_id()) : model.head(id)).value());
  page.set_floor(std::min(model.floor(id).value(), page.head()));
  *page.mutable_hidden() = step.actual(expected).history().hidden();
  for (const client::Event& event : step.actual(expected).history().events()) {
    require(model.event(id, Seq(event.seq())) != nullptr, "the page has an event that nobody has sent");
    const bool is_below_floor = Seq(event.seq()) <= model.floor(id);
    if (is_below_floor && event.withheld() && event.digest().empty() && !frame.history().sparse()) {
      client::Event rounded = event;  // The model has only the time at which a step began.
      const std::int64_t began_ms = model.event(id, Seq(event.seq()))->time.ms;
      if (event.time_ms() >= began_ms && event.time_ms() < began_ms + 1'000) rounded.set_time_ms(began_ms);
      const std::string fault = fault_of_stand_in(model, id, step.caller_id(), rounded, frame.history().newest());
      require(fault.empty(), "event ", event.seq(), ": ", fault);
      *page.add_events() = event;
      continue;
    }
    require(!model.is_deleted(id, Seq(event.seq())), "the page has an event that retention has deleted");
    *page.add_events() = protocol_event(step.state, id, Seq(event.seq()), step.caller_id());
    if (is_below_floor) page.mutable_events()->rbegin()->clear_link();
  }
  if (frame.history().with_gate()) page.set_gate(gate_of(step.state, step.caller(), id));
  if (page.head() == 0 || (id.is_group() && !model.group(id)->is_member(step.caller_id()))) return;
  for (const std::uint64_t pin : visible_pins(step.state, id, step.caller_id())) page.add_pins(pin);
  page.set_timer_s(model.conversation(id)->timer_s);
}

void http::get_conversation(Step& step, const api::ConversationRequest& request, api::ConversationState& expected) {
  const ConversationId id = step.conversation(request.conversation());
  require_reader(step, id);
  if (id.is_group()) require_member(step, id);
  step.accept();
  expected.set_id(id.str());
  expected.set_is_group(id.is_group());
  for (const std::uint64_t pin : visible_pins(step.state, id, step.caller_id())) expected.add_pins(pin);
  if (step.state.model.head(id)) expected.set_timer_s(step.state.model.conversation(id)->timer_s);
}

void http::count_reactions(Step& step, const api::TallyRequest& request, api::Tally& expected) {
  std::map<std::string, api::Total> totals;
  for (const auto& [user, remark] : last_remarks(step, request, client::About::REACTION))
    remark.has_text() ? count_in(totals[remark.text()], user) : expected.add_withdrawn()->set_id(user.value());
  for (std::size_t count = step.state.accounts.size(); count > 0; --count) {
    for (const auto& [reaction, total] : totals) {
      if (total.count() == count) (*expected.add_totals() = total).set_text(reaction);
    }
  }
}

void http::count_votes(Step& step, const api::TallyRequest& request, api::Tally& expected) {
  const auto remarks = last_remarks(step, request, client::About::VOTE);
  for (const std::string& option :
       payload_of(step.state, step.conversation(request.conversation()), Seq(request.seq())).poll().options())
    expected.add_totals()->set_text(option);
  for (const auto& [user, remark] : remarks) {
    for (const std::uint32_t vote : remark.votes()) count_in(*expected.mutable_totals(static_cast<int>(vote)), user);
    if (remark.votes().empty()) expected.add_withdrawn()->set_id(user.value());
  }
}

void http::get_receipts(Step& step, const api::MessageRequest& request, api::Receipts& expected) {
  const client::ReceiptsOf all = receipts(step, step.conversation(request.conversation()), Seq(request.seq()));
  for (const client::MemberReceipt& member : all.members()) {
    api::Receipt& receipt = *expected.add_members();
    receipt.mutable_user()->set_id(member.user());
    receipt.set_is_delivered(member.delivered());
    receipt.set_is_read(member.read());
    if (member.is_passive()) receipt.set_is_passive(true);
  }
}

void frames::receipts_of(Step& step, const client::ClientFrame& frame, client::ServerFrame& expected) {
  *expected.mutable_receipts_of() =
      receipts(step, conversation_in(step, frame.ask_receipts().conversation()), Seq(frame.ask_receipts().seq()));
}

void frames::marks(Step& step, const client::ClientFrame& frame, client::ServerFrame& expected) {
  std::set<ConversationId> ids;
  for (const std::string& bytes : frame.marks().conversations())
    step.assume(bytes.size() == 16 && ids.insert(conversation_in(step, bytes)).second);
  step.accept();
  client::MarksPage& page = *expected.mutable_marks();
  for (const ConversationId& id : ids) {
    client::PassiveMembers passive;
    passive.set_conversation(id.str());
    for (const auto& [user, account] : step.state.accounts) {
      if (!is_member(step.state, id, user) || !is_member(step.state, id, step.caller_id())) continue;
      if (id.is_group() && account.is_passive()) passive.add_users(user.value());
      const Model::Marks marks = visible_marks(step.state, id, user, step.caller());
      if (!marks.delivered) continue;
      client::Receipt& receipt = *page.add_receipts();
      receipt.set_conversation(id.str());
      receipt.set_user(user.value());
      receipt.set_delivered_seq(marks.delivered.value());
      receipt.set_read_seq(marks.read.value());
    }
    if (!passive.users().empty()) *page.add_passive() = passive;
  }
  drop_if(*step.actual(expected).mutable_marks()->mutable_receipts(),
          [](const client::Receipt& one) { return one.delivered_seq() == 0; });
}

void frames::ack(Step& step, const client::ClientFrame& frame, client::ServerFrame& expected) {
  const ConversationId id = ConversationId::parse(frame.ack().conversation()).value_or(ConversationId());
  // Any other Ack has no response.
  step.assume(step.state.model.head(id) && step.state.model.has_part(id, step.caller_id()));
  // The server may batch an Ack until after the login has expired.
  const std::int64_t expires_ms = expiry_ms(step.state, *step.login);
  step.assume(expires_ms == 0 || expires_ms > step.state.now_ms + step_ms);
  step.accept();
  commit(step.state, LoggedMark{id, step.caller_id(), Seq(frame.ack().delivered_seq()), Seq(frame.ack().read_seq()),
                                !step.caller().privacy.read_receipts()});
  const Model::Marks marks = step.state.model.marks(id, step.caller_id());
  expected.mutable_acked()->set_conversation(id.str());
  expected.mutable_acked()->set_delivered_seq(marks.delivered.value());
  expected.mutable_acked()->set_read_seq(marks.read.value());
}

}  // namespace chasqui::sim::spec
