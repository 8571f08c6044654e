#include "sim/invariants/i68_calls.h"

#include <algorithm>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

namespace chasqui::sim {

using client::CallState;

void CallAgreement::see(Time at, const Fact& fact) {
  if (fact.is<BackupRestored>() || fact.is<RunContinued>()) is_restored_ = true;
  if (const auto* left = fact.get_if<FrameLeft>(); left != nullptr && left->frame->has_call_signal()) {
    const auto conversation = ConversationId::parse(left->frame->call_signal().conversation());
    check(conversation && !conversation->is_group() && conversation->has_direct_member(left->user), at,
          [&] { return absl::StrCat("user ", left->user.value(), " got a signal of other people's call"); });
  }
  const auto* observed = fact.get_if<CallObserved>();
  if (observed == nullptr || observed->update->has_send()) return;
  ids_[observed->device].emplace(observed->user, observed->id);
  const client::CallUpdate& update = *observed->update;
  Local& local = local_[{observed->device, observed->incarnation, update.conversation(), update.id()}];
  update.has_state() ? check_state(at, *observed, local) : check_signal(at, *observed, local);
}

void CallAgreement::check_state(Time at, const CallObserved& fact, Local& local) {
  const CallState& state = fact.update->state();
  const auto violation = [&](const char* what) {
    return [&, what] { return absl::StrCat("device ", fact.device, " ", what, ": ", state.ShortDebugString()); };
  };
  const CallState::Phase before = local.state.phase();
  if (before != CallState::UNSPECIFIED && before != CallState::ENDED) {
    const Time limit = (before == CallState::CALLING || before == CallState::RINGING ? 46 : 31) * second;
    check(at - local.since <= limit, at, violation("has stayed too long in the phase before this one"));
  }
  if (before != state.phase()) local = {{}, at};
  local.state = state;
  if (is_restored_ || state.seq() == 0) return;
  if (model_ != nullptr && state.phase() == CallState::RINGING) {
    // A user who has ever set a gate may have opened it for a moment.
    const ConversationId id = ConversationId::parse(state.conversation()).value_or(ConversationId());
    const Model::Conversation* chat = model_->conversation(id);
    const bool is_open = chat != nullptr && chat->gates.contains(fact.user) && chat->gates.at(fact.user).is_open();
    check(is_open || model_->accounts().stances().contains({fact.user, id.other_than(fact.user)}), at,
          violation("rings for a stranger"));
  }
  Agreed& agreed = agreed_[{state.conversation(), state.seq()}];
  if (state.phase() == CallState::ACTIVE) {
    const auto answerer = state.is_outgoing() ? state.peer_device() : static_cast<std::uint32_t>(fact.id.value());
    if (agreed.answer_device == 0) agreed.answer_device = answerer;
    check(agreed.answer_device == answerer, at, violation("is in a call that another device has answered"));
  }
  if (state.is_final() && fact.sees_all_steps) {
    if (agreed.outcome == client::CallInfo::UNSPECIFIED) agreed.outcome = state.outcome();
    check(agreed.outcome == state.outcome(), at, violation("disagrees with another device about the outcome"));
  }
}

bool CallAgreement::is_same_device(UserId user, DeviceId one, DeviceId other) const {
  const auto had_both = [&](const auto& device) {
    return device.second.contains({user, one}) && device.second.contains({user, other});
  };
  return one == other || std::ranges::any_of(ids_, had_both);
}

void CallAgreement::check_signal(Time at, const CallObserved& fact, Local& local) {
  std::uint64_t user = 0;
  std::uint32_t device = 0;
  std::uint64_t number = 0;
  const std::vector<absl::string_view> words = absl::StrSplit(fact.update->signal(), ' ');
  const bool is_well_formed = words.size() == 3 && absl::SimpleAtoi(words[0], &user) &&
                              absl::SimpleAtoi(words[1], &device) && absl::SimpleAtoi(words[2], &number);
  const auto conversation = ConversationId::parse(fact.update->conversation());
  const bool is_from_peer = is_well_formed && conversation && conversation->other_than(fact.user) == UserId(user) &&
                            is_same_device(UserId(user), DeviceId(device), DeviceId(local.state.peer_device()));
  check(local.state.phase() == CallState::ACTIVE && is_from_peer && number > local.signal, at, [&] {
    return absl::StrCat("device ", fact.device, " got the signal \"", fact.update->signal(), "\" after number ",
                        local.signal, ": ", local.state.ShortDebugString());
  });
  local.signal = number;
  local.since = at;
}

}  // namespace chasqui::sim
