#include "core/client/calls.h"

#include <algorithm>
#include <utility>

#include "core/base/bounds.h"
#include "core/base/check.h"
#include "core/wire/calls.h"

namespace chasqui::client {
namespace {

constexpr Duration call_check_again = seconds(1);

}  // namespace

Calls::Call& Calls::track(const ConversationId& conversation, std::uint64_t id) {
  if (calls_.size() == tracked_max) {
    const auto is_idle = [](const Call& call) { return call.is_hidden() || call.state.phase() == CallState::ENDED; };
    const auto oldest = std::ranges::find_if(calls_, is_idle);
    CHASQUI_ASSERT(oldest != calls_.end(), "at most two calls are in progress");
    calls_.erase(oldest);
  }
  Call& call = calls_.emplace_back(Call{conversation});
  call.state.set_conversation(conversation.str());
  call.state.set_id(id);
  return call;
}

Calls::Call* Calls::find(const ConversationId& conversation, std::uint64_t id) {
  const auto found = std::ranges::find_if(
      calls_, [&](const Call& call) { return call.conversation == conversation && call.state.id() == id; });
  return found == calls_.end() ? nullptr : &*found;
}

Calls::Call* Calls::find_by_seq(const ConversationId& conversation, Seq seq) {
  const auto found = std::ranges::find_if(
      calls_, [&](const Call& call) { return call.conversation == conversation && Seq(call.state.seq()) == seq; });
  return !seq || found == calls_.end() ? nullptr : &*found;
}

Calls::Call* Calls::engaged() {
  const auto found = std::ranges::find_if(calls_, &Call::is_engaged);
  return found == calls_.end() ? nullptr : &*found;
}

void Calls::answer(const Context& context, Call& call) {
  CHASQUI_ASSERT(engaged() == nullptr && !call.state.is_outgoing(), "a device answers only while it is free");
  enter(call, CallState::ANSWERING, context.now + call_silence_max);
  About& about = *append(call.conversation, call.state.id()).mutable_about();
  about.set_kind(About::CALL_ANSWER);
  about.set_seq(call.state.seq());
}

void Calls::hang_up(const Context& context, Call& call, CallInfo::Outcome outcome) {
  const std::int64_t until_ms = outcome == CallInfo::FAILED ? call.alive_ms : context.server_time.ms;
  const std::int64_t duration_ms = call.is_active() ? until_ms - call.state.answered_ms() : 0;
  call.owes_end = !call.record;
  if (call.record) append_end(call.conversation, call.record->seq, outcome, duration_ms);
  end(call, outcome);
}

// --------------------------------------------------------------------------------------------------------- inputs

void Calls::on_event(const Context& context, const ConversationId& conversation, const Event& event) {
  if (conversation.is_group() || conversation.is_with_oneself()) return;
  if (!event.has_about()) {
    if (event.time_ms() < context.server_time.ms - bounds::call_ring_ms && calls_.empty()) return;
    if (const auto record = CallRecord::of_invitation(event)) on_invitation(context, conversation, *record);
    return;
  }
  Call* call = find_by_seq(conversation, Seq(event.about().seq()));
  if (call == nullptr || !wire::is_call_step(event.about().kind())) return;
  if (call->is_hidden()) {
    calls_.remove_if([call](const Call& other) { return &other == call; });
    return;
  }
  on_step(context, *call, event);
}

void Calls::on_invitation(const Context& context, const ConversationId& conversation, const CallRecord& record) {
  const bool may_ring = context.server_time.ms < record.rings_until_ms;
  if (record.caller != context.user) {
    if (may_ring) check(context, conversation, record.seq);
    return;
  }
  Call* call = find(conversation, record.id);
  if (call == nullptr || call->record || !call->state.is_outgoing()) {
    if (may_ring) cancel_if_abandoned(context, conversation, record);
    return;
  }
  call->record = record;
  call->state.set_seq(record.seq.value());
  if (std::exchange(call->owes_end, false)) append_end(conversation, record.seq, call->state.outcome());
  if (call->state.phase() == CallState::CALLING) enter(*call, CallState::CALLING, call->deadline);
}

// If an earlier run of this device has dialled it, nobody is left to take the answer.
void Calls::cancel_if_abandoned(const Context& context, const ConversationId& conversation, const CallRecord& record) {
  if (record.caller_device == context.device && find(conversation, record.id) == nullptr)
    append_end(conversation, record.seq, CallInfo::MISSED);
}

void Calls::check(const Context& context, const ConversationId& conversation, Seq seq) {
  if (!seq || seq.value() >= outgoing_id_bit || find_by_seq(conversation, seq) != nullptr) return;
  Call& call = track(conversation, seq.value());
  call.state.set_seq(seq.value());
  call.deadline = context.now + call_ring_time;
  call.check_due = context.now;
}

void Calls::on_page(const Context& context, const ConversationId& conversation, const HistoryPage& page) {
  Call* call = page.events().empty() ? nullptr : find_by_seq(conversation, Seq(page.events(0).seq()));
  if (call == nullptr || !call->is_hidden() || (call->record && !call->is_from_stranger)) return;
  const auto record = CallRecord::of_invitation(page.events(0));
  const auto is_its_step = [call](const Event& event) {
    return wire::is_call_step(event.about().kind()) && event.about().seq() == call->state.seq();
  };
  call->check_due = MonoTime::never();
  call->checked_at = context.now;
  const bool may_miss_steps = context.skips_backlogs && page.events().rbegin()->seq() < page.head();
  const bool is_ringing = record && !may_miss_steps && context.server_time.ms < record->rings_until_ms &&
                          std::ranges::none_of(page.events(), is_its_step);
  if (is_ringing && record->caller == context.user) cancel_if_abandoned(context, conversation, *record);
  if (!is_ringing || record->caller == context.user || page.gate() == BLOCKED) {
    call->deadline = context.now;
    return;
  }
  call->record = record;
  call->is_from_stranger = page.gate() != OPEN;
  call->deadline =
      context.now + milliseconds(std::min(record->rings_until_ms - context.server_time.ms, bounds::call_ring_ms));
  call->state.set_has_video(record->has_video);
  call->state.set_peer_device(static_cast<std::uint32_t>(record->caller_device.value()));
}

void Calls::on_step(const Context& context, Call& call, const Event& step) {
  if (!call.record || call.record->is_over()) return;
  CallRecord& record = *call.record;
  record.apply(step);
  call.state.set_answer_device(static_cast<std::uint32_t>(record.answer_device.value()));
  call.state.set_answered_ms(record.answered_ms);
  if (record.is_over()) {
    call.state.set_is_final(true);
    return end(call, record.outcome);
  }
  if (call.is_active() || call.state.phase() == CallState::ENDED) return;
  if (!record.is_answered()) {
    const bool is_own = UserId(step.sender()) == context.user && DeviceId(step.device()) == context.device;
    if (is_own && call.state.phase() == CallState::ANSWERING) end(call, CallInfo::MISSED);  // the answer was too late
    return;
  }
  const bool is_here = call.state.phase() == CallState::ANSWERING && record.answer_device == context.device;
  if (!call.state.is_outgoing() && !is_here) return end(call, CallInfo::ANSWERED_ELSEWHERE);
  if (call.state.is_outgoing()) call.state.set_peer_device(call.state.answer_device());
  enter(call, CallState::ACTIVE, context.now + call_silence_max);
}

void Calls::on_signal(const Context& context, const ConversationId& conversation, const CallSignal& signal) {
  Call* call = find_by_seq(conversation, Seq(signal.call_seq()));
  if (call != nullptr && call->is_engaged() && call->state.peer_device() == signal.device()) {
    if (!signal.is_gone()) return call->channel.receive(signal, context.now);
    if (call->is_active()) hang_up(context, *call, CallInfo::FAILED);
    return;
  }
  // A call that is tracked ends through the log. So does one whose invitation has not come back yet.
  const auto is_in_conversation = [&](const Call& one) { return one.conversation == conversation && !one.record; };
  if (call != nullptr || signal.number() == 0 || std::ranges::any_of(calls_, is_in_conversation)) return;
  farewell_.emplace().set_conversation(conversation.str());
  farewell_->set_call_seq(signal.call_seq());
  farewell_->set_device(signal.device());
  farewell_->set_is_gone(true);
}

void Calls::on_connected(MonoTime now) {
  for (Call& call : calls_) call.channel.on_connected(now);
}

bool Calls::awaits_steps(const ConversationId& conversation) const {
  return std::ranges::any_of(
      calls_, [&](const Call& call) { return call.conversation == conversation && !call.state.is_final(); });
}

void Calls::rewind(const ConversationId& conversation, Seq last) {
  calls_.remove_if([&](Call& call) {
    const bool is_lost = call.conversation == conversation && Seq(call.state.seq()) > last;
    if (is_lost && !call.is_hidden() && call.state.phase() != CallState::ENDED) end(call, CallInfo::FAILED);
    return is_lost;
  });
}

// ----------------------------------------------------------------------------------------------- what follows from it

void Calls::advance(const Context& context) {
  for (Call& call : calls_) {
    if (call.is_hidden() || call.state.phase() == CallState::ENDED) continue;
    if (call.deadline <= context.now || context.is_blocked(call.conversation)) on_deadline(context, call);
  }
  calls_.remove_if([&](Call& call) {
    if (call.is_hidden() && call.deadline <= context.now) return true;
    const bool is_unanswered = call.record && (call.is_hidden() || call.state.phase() == CallState::RINGING);
    return is_unanswered && !present(context, call);
  });
  Call* call = engaged();
  if (call == nullptr || !call->is_active()) return;
  if (std::optional<std::string> data = call->channel.take_received()) {
    CallUpdate& update = updates_.emplace_back();
    update.set_conversation(call->conversation.str());
    update.set_id(call->state.id());
    update.set_signal(*std::move(data));
  }
}

void Calls::on_deadline(const Context& context, Call& call) {
  // Another device may still answer, so only the caller records a missed call.
  if (call.state.phase() == CallState::RINGING) return end(call, CallInfo::MISSED);
  if (call.is_active() && context.now < call.deadline) return hang_up(context, call, CallInfo::COMPLETED);  // a block
  hang_up(context, call, call.state.phase() == CallState::CALLING && call.record ? CallInfo::MISSED : CallInfo::FAILED);
}

bool Calls::present(const Context& context, Call& call) {
  if (context.is_blocked(call.conversation)) return false;
  Call* current = engaged();
  if (current != nullptr && current->conversation == call.conversation) {
    const Seq seq = call.record->seq;
    if (current->state.phase() == CallState::CALLING) {  // both have called, and the lower seq wins
      if (call.is_hidden() && current->record && current->record->seq < seq) return true;
      call.state.set_replaces(current->state.id());
      hang_up(context, *current, CallInfo::MERGED);
      answer(context, call);
      return true;
    }
    // The loser of such a pair ends by itself.
    if (call.is_hidden() && current->is_active() && seq < current->record->answer_seq) return true;
    if (current->state.peer_device() == call.state.peer_device() && seq > current->record->seq) {
      hang_up(context, *current, CallInfo::FAILED);  // that device has lost the call, and calls again
      current = nullptr;
    }
  }
  // The user may have accepted the request since the check, on any device. Only the server's response decides.
  if (call.is_hidden() && call.is_from_stranger && call.check_due == MonoTime::never() && context.is_request &&
      !context.is_request(call.conversation))
    call.check_due = std::max(context.now, call.checked_at + call_check_again);
  if (call.is_hidden() && (call.is_from_stranger || context.is_quiet)) return true;
  if (current != nullptr) {
    append_end(call.conversation, call.record->seq, CallInfo::BUSY);
    if (call.is_hidden()) return false;
    end(call, CallInfo::BUSY);
    return true;
  }
  const auto rings = [](const Call& other) { return other.state.phase() == CallState::RINGING; };
  if (std::ranges::none_of(calls_, rings)) enter(call, CallState::RINGING, call.deadline);
  return true;
}

void Calls::enter(Call& call, CallState::Phase phase, MonoTime deadline) {
  call.state.set_phase(phase);
  call.deadline = deadline;
  CallUpdate& update = updates_.emplace_back();
  update.set_conversation(call.conversation.str());
  update.set_id(call.state.id());
  *update.mutable_state() = call.state;
  call.check_due = MonoTime::never();
}

void Calls::end(Call& call, CallInfo::Outcome outcome) {
  call.state.set_outcome(outcome);
  call.channel = {};
  enter(call, CallState::ENDED, MonoTime::never());
}

Payload& Calls::append(const ConversationId& conversation, std::uint64_t id) {
  CallUpdate& update = updates_.emplace_back();
  update.set_conversation(conversation.str());
  update.set_id(id);
  return *update.mutable_send();
}

void Calls::append_end(const ConversationId& conversation, Seq seq, CallInfo::Outcome outcome,
                       std::int64_t duration_ms) {
  Payload& payload = append(conversation, 0);
  payload.mutable_about()->set_kind(About::CALL_END);
  payload.mutable_about()->set_seq(seq.value());
  payload.mutable_call()->set_outcome(outcome);
  payload.mutable_call()->set_duration_s(
      static_cast<std::uint32_t>(std::clamp<std::int64_t>(duration_ms / 1'000, 0, INT32_MAX)));
}

std::vector<ClientFrame> Calls::take_frames(MonoTime now) {
  std::vector<ClientFrame> frames;
  if (farewell_) *frames.emplace_back().mutable_call_signal() = *std::exchange(farewell_, std::nullopt);
  for (Call& call : calls_) {
    if (call.check_due <= now) {
      call.check_due = now + call_check_again;
      History& history = *frames.emplace_back().mutable_history();
      history.set_conversation(call.conversation.str());
      history.set_after_seq(call.state.seq() - 1);
      history.set_limit(200);
      history.set_with_gate(true);
    }
    std::optional<CallSignal> signal = call.is_active() ? call.channel.next_frame(now) : std::nullopt;
    if (!signal) continue;
    signal->set_conversation(call.conversation.str());
    signal->set_call_seq(call.state.seq());
    signal->set_device(call.state.peer_device());
    *frames.emplace_back().mutable_call_signal() = *std::move(signal);
  }
  return frames;
}

std::vector<CallUpdate> Calls::take_updates() {
  return std::exchange(updates_, {});
}

MonoTime Calls::next_deadline(bool is_connected) const {
  MonoTime next = MonoTime::never();
  for (const Call& call : calls_) {
    next = earlier(next, call.deadline);
    if (is_connected) next = earlier(next, call.is_active() ? call.channel.next_deadline() : call.check_due);
  }
  return next;
}

void Calls::check_invariants() const {
  const auto is_in_progress = [](const Call& call) {
    return call.is_engaged() || call.state.phase() == CallState::RINGING;
  };
  CHASQUI_ASSERT(calls_.size() <= tracked_max, "the oldest call is forgotten");
  CHASQUI_ASSERT(std::ranges::count_if(calls_, is_in_progress) <= 1, "a device rings or talks in one call at a time");
  for (const Call& call : calls_) {
    CHASQUI_ASSERT((call.state.phase() == CallState::ENDED) == (call.deadline == MonoTime::never()),
                   "no phase lasts for ever");
    CHASQUI_ASSERT(call.is_hidden() || call.check_due == MonoTime::never(), "only a hidden call polls the server");
    CHASQUI_ASSERT(!call.is_active() || (call.record->is_answered() && !call.record->is_over()),
                   "a call is active only while the log says so");
    call.channel.check_invariants();
  }
}

}  // namespace chasqui::client
