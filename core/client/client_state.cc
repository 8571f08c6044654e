// What the application says of itself and asks of others: what is hidden, who is watched, typing, privacy, profile,
// gates, marks; and how its questions wait for a session.
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/bounds.h"
#include "core/client/client_impl.h"
#include "core/wire/chat_settings.h"

namespace chasqui::client {
namespace {

constexpr std::uint64_t calls_max = 64;               // of the application, waiting or unanswered
constexpr std::size_t request_bytes_max = 65 * 1024;  // the server closes a connection that sends an oversized frame

}  // namespace

absl::Status ClientImpl::hide(Now now, const ConversationId& conversation, Seq first, Seq last, Outputs& out) {
  if (!first || first > last || last > inbox_.taken(conversation)) {
    return absl::OutOfRangeError(absl::StrCat("there is no message ", last.value(),
                                              " in this conversation: the last is ",
                                              inbox_.taken(conversation).value()));
  }
  absl::Status status = hidden_.hide(conversation, first.value(), last.value());
  hidden_.take_changes(out.chat_changes);
  if (status.ok()) pump(now, out);
  return status;
}

absl::Status ClientImpl::change_chat(Now now, const ChangeChat& change, Outputs& out) {
  if (const char* fault = wire::change_fault(change)) return absl::InvalidArgumentError(fault);
  const ConversationId conversation = ConversationId::parse(change.conversation()).value_or(ConversationId());
  const std::uint64_t last = inbox_.taken(conversation).value();
  if (last == 0 && !is_invitation(conversation))
    return absl::NotFoundError("this chat has no messages yet: send one first");
  const std::uint64_t highest =
      std::max(change.deleted_seq(), change.star().empty() ? 0 : std::ranges::max(change.star()));
  if (highest > last) {
    return absl::OutOfRangeError(
        absl::StrCat("there is no message ", highest, " in this conversation: the last is ", last));
  }
  absl::Status status = hidden_.change(conversation, change);
  hidden_.take_changes(out.chat_changes);
  if (status.ok()) pump(now, out);
  return status;
}

void ClientImpl::watch(Now now, std::vector<UserId> users, Outputs& out) {
  watching_.watch(std::move(users), now.mono);
  pump(now, out);
}

void ClientImpl::type(Now now, const ConversationId& conversation, bool is_over, Outputs& out) {
  if (!is_connected()) return;
  if (auto typing = watching_.type(conversation, is_over, now.mono)) {
    *frame(requests_.id_alone()).mutable_typing() = *std::move(typing);
  }
  pump(now, out);
}

bool ClientImpl::on_typing(const Typing& typing, Outputs& out) {
  const std::optional<ConversationId> conversation = ConversationId::parse(typing.conversation());
  if (!conversation || !is_valid(UserId(typing.user()))) return false;
  out.happenings.emplace_back(TypingHeard{*conversation, UserId(typing.user()), typing.is_over()});
  return true;
}

bool ClientImpl::on_partial_text(MonoTime now, const PartialText& update, Outputs& out) {
  const std::optional<ConversationId> conversation = ConversationId::parse(update.conversation());
  if (!conversation || !is_valid(UserId(update.user()))) return false;
  std::string text = partial_texts_.join(now, update);
  const Seq after(update.after_seq());
  // An event has overtaken this update, and may be the finished answer.
  if (!update.is_over() && after < inbox_.taken(*conversation)) return true;
  out.happenings.emplace_back(
      TypingHeard{*conversation, UserId(update.user()), update.is_over(), std::move(text), after});
  return true;
}

std::uint64_t ClientImpl::look_up(Now now, std::string handle, Outputs& out) {
  ClientFrame asked;
  asked.mutable_lookup()->set_handle(std::move(handle));
  return ask(now, Asked::Lookup, {}, std::move(asked), out);
}

std::uint64_t ClientImpl::look_up(Now now, UserId user, Outputs& out) {
  ClientFrame asked;
  asked.mutable_lookup()->set_user(user.value());
  return ask(now, Asked::Lookup, {}, std::move(asked), out);
}

std::uint64_t ClientImpl::look_up_with_picture(Now now, UserId user, Outputs& out) {
  ClientFrame asked;
  asked.mutable_lookup()->set_user(user.value());
  asked.mutable_lookup()->set_picture(true);
  return ask(now, Asked::Lookup, {}, std::move(asked), out);
}

std::uint64_t ClientImpl::ask_receipts(Now now, const ConversationId& conversation, Seq seq, Outputs& out) {
  ClientFrame asked;
  asked.mutable_ask_receipts()->set_conversation(conversation.str());
  asked.mutable_ask_receipts()->set_seq(seq.value());
  return ask(now, Asked::Receipts, conversation, std::move(asked), out);
}

std::uint64_t ClientImpl::ask_marks(Now now, const ConversationId& conversation, Outputs& out) {
  ClientFrame asked;
  asked.mutable_marks()->add_conversations(conversation.str());
  asked.mutable_marks()->add_own_seqs(receipts_.own(conversation).value());
  return ask(now, Asked::MarksOf, conversation, std::move(asked), out);
}

std::uint64_t ClientImpl::request(Now now, const ClientFrame& frame, Outputs& out) {
  const bool is_stateful = frame.has_hello() || frame.has_send() || frame.has_ack() || frame.has_renew_device() ||
                           frame.has_logout() || frame.has_hide() || frame.has_watch() || frame.has_typing();
  std::string fault;
  if (frame.body_case() == ClientFrame::BODY_NOT_SET) {
    fault = "the request is empty: set one member of ClientFrame.body";
  } else if (is_stateful) {
    fault = "this request changes the state of the client: use its own method or command";
  } else if (frame.ByteSizeLong() > request_bytes_max) {
    fault = absl::StrCat("the request has ", frame.ByteSizeLong(), " bytes: send at most ", request_bytes_max);
  } else {
    return ask(now, Asked::Generic, {}, frame, out);
  }
  out.responses.push_back({++last_call_, absl::InvalidArgumentError(fault), {}});
  return last_call_;
}

std::uint64_t ClientImpl::set_privacy(Now now, const SetPrivacy& settings, Outputs& out) {
  ClientFrame asked;
  *asked.mutable_set_privacy() = settings;
  return ask(now, Asked::Privacy, {}, std::move(asked), out);
}

std::uint64_t ClientImpl::set_profile(Now now, const SetProfile& profile, Outputs& out) {
  ClientFrame asked;
  *asked.mutable_set_profile() = profile;
  return ask(now, Asked::SetProfile, {}, std::move(asked), out);
}

std::uint64_t ClientImpl::ask_devices(Now now, Outputs& out) {
  ClientFrame asked;
  asked.mutable_ask_devices();
  return ask(now, Asked::Devices, {}, std::move(asked), out);
}

std::uint64_t ClientImpl::name_device(Now now, DeviceId device, const std::string& name, Outputs& out) {
  ClientFrame asked;
  asked.mutable_name_device()->set_device(static_cast<std::uint32_t>(device.value()));
  asked.mutable_name_device()->set_name(name);
  return ask(now, Asked::ChangeDevice, {}, std::move(asked), out);
}

std::uint64_t ClientImpl::end_device(Now now, DeviceId device, Outputs& out) {
  ClientFrame asked;
  asked.mutable_end_device()->set_device(static_cast<std::uint32_t>(device.value()));
  return ask(now, Asked::ChangeDevice, {}, std::move(asked), out);
}

std::uint64_t ClientImpl::add_device(Now now, const std::string& secret_hash, const std::string& name, Outputs& out) {
  ClientFrame asked;
  asked.mutable_add_device()->set_secret_hash(secret_hash);
  asked.mutable_add_device()->set_name(name);
  return ask(now, Asked::ChangeDevice, {}, std::move(asked), out);
}

void ClientImpl::take_new_secret(Now now, Outputs& out) {
  identity_.begin_renewal(now.mono);
  pump(now, out);
}

std::uint64_t ClientImpl::set_gate(Now now, UserId user, Gate gate, Outputs& out) {
  ClientFrame asked;
  asked.mutable_set_gate()->set_user(user.value());
  asked.mutable_set_gate()->set_gate(gate);
  return ask(now, Asked::SetGate, {}, std::move(asked), out);
}

// Of what is not there yet it is news only if it is unusual.
void ClientImpl::note_gate(const ConversationId& conversation, const Gates::Standing& standing, Version version,
                           Outputs& out) {
  if (!Gate_IsValid(standing.gate)) return;  // of a later protocol
  if (gates_.note(conversation, standing, version)) {
    out.happenings.emplace_back(GateMoved{conversation, standing.gate, standing.is_invitation});
  }
}

std::uint64_t ClientImpl::ask(Now now, Asked asked, const ConversationId& conversation, ClientFrame frame,
                              Outputs& out) {
  Call call{++last_call_, asked, conversation, std::move(frame)};
  const std::uint64_t id = call.id;
  const auto too_many_requests = [](std::size_t limit) {
    return absl::ResourceExhaustedError(absl::StrCat(limit, " requests are already pending: try again later"));
  };
  if (link_.state() == Link::State::Ended) {
    refuse(call, absl::UnavailableError("the session has ended"), out);
  } else if (call.frame.has_set_setting() || call.frame.has_get_settings()) {
    if (!settings_.add(id, call.frame)) refuse(call, too_many_requests(SettingsSync::requests_max), out);
  } else if (calls_.size() + requests_.count(Asked::Lookup) + requests_.count(Asked::History) +
                 requests_.count(Asked::Describe) + requests_.count(Asked::Receipts) + requests_.count(Asked::MarksOf) +
                 requests_.count(Asked::Generic) >=
             calls_max) {
    refuse(call, too_many_requests(calls_max), out);
  } else {
    calls_.push_back(std::move(call));
  }
  pump(now, out);
  return id;
}

void ClientImpl::refuse(const Call& call, const absl::Status& status, Outputs& out) {
  if (call.asked == Asked::Generic) out.responses.push_back({call.id, status, {}});
  if (call.asked == Asked::Lookup) out.happenings.emplace_back(LookupDone{call.id, status, {}});
  if (call.asked == Asked::Describe) out.happenings.emplace_back(GroupDescribed{call.id, status, {}});
  if (call.asked == Asked::History) out.happenings.emplace_back(HistoryDone{call.id, status, {}});
  if (call.asked == Asked::Privacy) out.happenings.emplace_back(PrivacyDone{call.id, status, {}});
  if (call.asked == Asked::SetProfile) out.happenings.emplace_back(ProfileDone{call.id, status, {}});
  if (call.asked == Asked::Devices) out.happenings.emplace_back(DevicesDone{call.id, status, {}});
  if (call.asked == Asked::ChangeDevice) out.happenings.emplace_back(DeviceDone{call.id, status, {}});
  if (call.asked == Asked::SetGate) out.happenings.emplace_back(GateDone{call.id, status, {}});
  if (call.asked == Asked::MarksOf) out.happenings.emplace_back(MarksDone{call.id, status, {}});
  if (call.asked == Asked::Receipts) out.happenings.emplace_back(ReceiptsDone{call.id, status, {}});
}

void ClientImpl::request_history(MonoTime now, Asked asked, const Fetch& fetch) {
  History& history = *frame(request(now, asked, fetch.conversation)).mutable_history();
  history.set_conversation(fetch.conversation.str());
  history.set_after_seq(fetch.after.value());
  history.set_limit(fetch.limit);
  history.set_newest(fetch.newest);
  history.set_sparse(!fetch.compares_links && config_.sparse_history);
}

}  // namespace chasqui::client
