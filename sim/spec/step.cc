#include "sim/spec/step.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "core/base/digest.h"
#include "sim/spec/guests.h"

namespace chasqui::sim::spec {

std::string trimmed(const std::string& text) {
  return std::string(absl::StripAsciiWhitespace(text));
}

std::string hash_of(const std::string& secret) {
  return std::string(view(blake2b_256(secret)));
}

std::string hex(const std::string& bytes) {
  return absl::BytesToHexString(bytes);
}

void Step::accept() const {
  if (response_ == nullptr) throw Stop();
  const client::Error& error = response_->error;
  if (refusals.empty() && error.code() == client::OK) return;
  std::string expected;
  for (const Refusal& refusal : refusals) {
    const bool has_reason = refusal.reason == Reason::UNSPECIFIED || refusal.reason == error.details().reason();
    if (refusal.code == error.code() && has_reason && !error.message().empty()) throw Stop();
    absl::StrAppend(&expected, expected.empty() ? "" : " or ", client::Code_Name(refusal.code));
    if (refusal.reason != Reason::UNSPECIFIED) absl::StrAppend(&expected, "/", Reason::Reason_Name(refusal.reason));
  }
  throw Mismatch{absl::StrCat("the result is ", error.code() == client::OK ? "OK " : text_of(error), "instead of ",
                              expected.empty() ? "OK" : expected)};
}

std::string Step::handle(const std::string& typed) {
  std::string folded = absl::AsciiStrToLower(trimmed(typed));
  if (folded.starts_with('@')) folded.erase(0, 1);
  stop_if(folded.size() < 3 || folded.find_first_of(" !") != std::string::npos, client::INVALID_ARGUMENT);
  return folded;
}

std::string Step::display_name(const std::string& typed) {
  refuse_if(std::ranges::any_of(trimmed(typed), absl::ascii_iscntrl), client::INVALID_ARGUMENT);
  return trimmed(typed);
}

void Step::stop_if_hidden(UserId user) {
  stop_if(!may_know_of(state, caller_id(), user), client::NOT_FOUND);
}

Account& Step::user_or_deleted(const std::string& name) {
  if (std::uint64_t id = 0; name.starts_with("id:")) {
    stop_if(!absl::SimpleAtoi(name.substr(3), &id), client::INVALID_ARGUMENT);
    stop_if_hidden(UserId(id));
    return state.accounts.at(UserId(id));
  }
  const std::string folded = handle(name);
  const auto found =
      std::ranges::find_if(state.accounts, [&](const auto& one) { return one.second.handle() == folded; });
  stop_if(found == state.accounts.end(), client::NOT_FOUND);
  stop_if_hidden(found->first);
  return found->second;
}

Account& Step::user(const std::string& name) {
  Account& account = user_or_deleted(name);
  stop_if(account.is_deleted, client::NOT_FOUND, Reason::ACCOUNT_DELETED);
  return account;
}

ConversationId Step::conversation(const std::string& name, UserId self) {
  const auto id = ConversationId::from_hex(absl::AsciiStrToLower(trimmed(name)));
  if (id && id->has_direct_member(caller_id())) stop_if_hidden(id->other_than(caller_id()));
  return id ? *id : ConversationId::direct(self ? self : caller_id(), user(name).id);
}

ConversationId Step::group(const std::string& name) {
  const ConversationId id = ConversationId::from_hex(absl::AsciiStrToLower(trimmed(name))).value_or(ConversationId());
  stop_if(!id.is_group(), client::INVALID_ARGUMENT);
  return id;
}

// Without a token or the admin socket, a user acts on their own account.
void Step::audit(const char* action, const std::string& target, const std::string& detail) const {
  api::AuditEntry& entry = state.audit.emplace_back();
  entry.set_id(any_text);
  entry.set_time_ms(state.now_ms);
  entry.set_action(action);
  entry.set_target(target);
  entry.set_detail(detail);
  entry.set_category(api::ADMINISTRATION);
  if (is_operator) return;
  entry.set_actor(login == nullptr ? target : caller().handle());
  entry.set_network("192.0.2.0/24");
}

void Step::log_access(const char* action, const Account& account, const std::string& detail) const {
  audit(action, account.handle(), detail);
  state.audit.back().set_category(api::ACCESS);
}

}  // namespace chasqui::sim::spec
