// Validates and applies what the application asks of a call.
#include "absl/strings/str_cat.h"
#include "core/base/bounds.h"
#include "core/client/calls.h"

namespace chasqui::client {

absl::Status Calls::command(const Context& context, const CallCommand& command) {
  const auto conversation = ConversationId::parse(command.conversation());
  if (!conversation || conversation->is_group() || conversation->is_with_oneself() ||
      !conversation->has_direct_member(context.user))
    return absl::InvalidArgumentError("a call needs a direct conversation with another user");
  if (command.action() == CallCommand::START) return start(context, *conversation, command.has_video());
  if (command.action() == CallCommand::RESUME) return resume(context, *conversation, command.state());
  if (command.action() == CallCommand::RECALL) {
    check(context, *conversation, Seq(command.id()));
    return absl::OkStatus();
  }
  Call* call = find(*conversation, command.id());
  if (call != nullptr && !call->is_hidden() && call->state.phase() != CallState::ENDED)
    return change(context, *call, command);
  return command.action() == CallCommand::ANSWER ? absl::FailedPreconditionError("this call has already ended")
                                                 : absl::OkStatus();
}

absl::Status Calls::start(const Context& context, const ConversationId& conversation, bool has_video) {
  if (engaged() != nullptr) return absl::FailedPreconditionError("this device is already in a call: end it first");
  if (!context.is_connected) return absl::UnavailableError("a call needs a connection to the server: try again later");
  if (context.is_blocked(conversation))
    return absl::FailedPreconditionError("you have blocked this user: unblock them first");
  Call& call = track(conversation, random_.next_64() | outgoing_id_bit);
  call.state.set_is_outgoing(true);
  call.state.set_has_video(has_video);
  enter(call, CallState::CALLING, context.now + call_ring_time);
  advance(context);
  if (call.state.phase() != CallState::CALLING) {  // the other user was already calling, so no invitation is needed
    call.owes_end = false;
    return absl::OkStatus();
  }
  CallInfo& invitation = *append(conversation, call.state.id()).mutable_call();
  invitation.set_id(call.state.id());
  invitation.set_has_video(has_video);
  invitation.set_dialed_ms(context.server_time.ms);
  return absl::OkStatus();
}

absl::Status Calls::resume(const Context& context, const ConversationId& conversation, const CallState& state) {
  if (state.phase() != CallState::ACTIVE || state.seq() == 0 || state.peer_device() == 0)
    return absl::InvalidArgumentError("only an active call can be resumed");
  if (find_by_seq(conversation, Seq(state.seq())) != nullptr) return absl::OkStatus();
  if (engaged() != nullptr) return absl::FailedPreconditionError("this device is already in another call");
  Call& call = track(conversation, state.id());
  call.state = state;
  const DeviceId peer(state.peer_device());
  call.record = CallRecord{.seq = Seq(state.seq()),
                           .caller = state.is_outgoing() ? context.user : conversation.other_than(context.user),
                           .caller_device = state.is_outgoing() ? context.device : peer,
                           .answer_device = state.is_outgoing() ? peer : context.device,
                           .answer_seq = Seq(state.seq()),
                           .answered_ms = state.answered_ms()};
  call.alive_ms = context.server_time.ms;
  enter(call, CallState::ACTIVE, context.now + call_silence_max);
  return absl::OkStatus();
}

absl::Status Calls::change(const Context& context, Call& call, const CallCommand& command) {
  const bool is_ringing = call.state.phase() == CallState::RINGING;
  const CallCommand::Action action = command.action();
  if (action == CallCommand::ANSWER) {
    if (!is_ringing) return absl::FailedPreconditionError("this call is not ringing any more");
    answer(context, call);
  } else if (action == CallCommand::HANG_UP) {
    const CallInfo::Outcome unanswered = call.state.is_outgoing() ? CallInfo::MISSED : CallInfo::DECLINED;
    hang_up(context, call, call.is_active() ? CallInfo::COMPLETED : unanswered);
  } else if (action == CallCommand::FAIL) {
    hang_up(context, call, CallInfo::FAILED);
  } else if (action == CallCommand::KEEP_ALIVE && call.is_active()) {
    call.alive_ms = context.server_time.ms;
    call.deadline = context.now + call_silence_max;
  } else if (action == CallCommand::SIGNAL) {
    if (is_ringing) return absl::FailedPreconditionError("answer the call before you send a signal");
    if (command.data().size() > bounds::call_signal_bytes_max) {
      return absl::InvalidArgumentError(absl::StrCat("a signal can have at most ", bounds::call_signal_bytes_max,
                                                     " bytes, but this one has ", command.data().size()));
    }
    call.channel.set(command.data(), context.now, context.server_time);
  }
  return absl::OkStatus();
}

}  // namespace chasqui::client
