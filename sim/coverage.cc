#include "sim/coverage.h"

#include "absl/strings/str_cat.h"
#include "core/describe.h"

namespace chasqui::sim {

void Coverage::see(const Fact& fact) {
  if (const auto* taken = fact.get_if<FrameTaken>()) {
    open_[{taken->node, taken->session, taken->frame->request_id()}] = taken->frame->body_case();
  } else if (const auto* left = fact.get_if<FrameLeft>()) {
    if (left->frame->request_id() == 0) return;
    const auto asked = open_.find({left->node, left->session, left->frame->request_id()});
    if (asked == open_.end()) return;
    const client::Code code = left->frame->has_error() ? left->frame->error().code() : client::OK;
    ++answered_[{asked->second, code}];
    open_.erase(asked);
  } else if (const auto* over = fact.get_if<SessionOver>()) {
    open_.erase(open_.lower_bound({over->node, over->session, 0}),
                open_.lower_bound({over->node, over->session.next(), 0}));
  } else if (const auto* crashed = fact.get_if<NodeCrashed>()) {
    open_.erase(open_.lower_bound({crashed->node, SessionId(), 0}),
                open_.lower_bound({crashed->node + 1, SessionId(), 0}));
  }
}

std::map<std::string, std::uint64_t> Coverage::answers() const {
  const google::protobuf::OneofDescriptor* body = client::ClientFrame::descriptor()->FindOneofByName("body");
  std::map<std::string, std::uint64_t> all;
  for (const auto& [answer, times] : answered_) {
    const auto* field = body->containing_type()->FindFieldByNumber(answer.first);
    all[absl::StrCat(field == nullptr ? "nothing" : field->name(), " ", std::string(name(answer.second)))] = times;
  }
  return all;
}

std::span<const std::string_view> known_answers() {
  static constexpr std::string_view all[] = {
      "ack OK",
      "add_device OK",
      "ask_devices OK",
      "ask_hidden OK",
      "ask_receipts NOT_FOUND",
      "ask_receipts OK",
      "ask_receipts PERMISSION_DENIED",
      "attention OK",
      "change_chat OK",
      "describe_group OK",
      "describe_group PERMISSION_DENIED",
      "end_device OK",
      "get_settings OK",
      "hello OK",
      "hello UNAUTHENTICATED",
      "hello UNAVAILABLE",
      "hide NOT_FOUND",
      "hide OK",
      "history INVALID_ARGUMENT",
      "history OK",
      "history PERMISSION_DENIED",
      "history UNAVAILABLE",
      "logout OK",
      "lookup INVALID_ARGUMENT",
      "lookup NOT_FOUND",
      "lookup OK",
      "lookup UNAVAILABLE",
      "marks INVALID_ARGUMENT",
      "marks OK",
      "marks UNAVAILABLE",
      "name_device NOT_FOUND",
      "name_device OK",
      "nothing UNIMPLEMENTED",
      "ping OK",
      "ping UNAVAILABLE",
      "renew_device OK",
      "search OK",
      "search PERMISSION_DENIED",
      "send ABORTED",
      "send ALREADY_EXISTS",
      "send FAILED_PRECONDITION",
      "send INVALID_ARGUMENT",
      "send NOT_FOUND",
      "send OK",
      "send OUT_OF_RANGE",
      "send PERMISSION_DENIED",
      "send RESOURCE_EXHAUSTED",
      "send UNAVAILABLE",
      "set_gate OK",
      "set_privacy OK",
      "set_privacy RESOURCE_EXHAUSTED",
      "set_privacy UNAVAILABLE",
      "set_profile INVALID_ARGUMENT",
      "set_profile OK",
      "set_setting INVALID_ARGUMENT",
      "set_setting OK",
      "sync OK",
      "sync UNAVAILABLE",
      "watch OK",
  };
  return all;
}

}  // namespace chasqui::sim
