#include "runtime/json_api/request_body.h"

#include <sodium.h>
#include <algorithm>
#include <utility>

#include "core/base/text.h"
#include "proto/api.pb.h"
#include "runtime/auth/common_passwords.h"
#include "runtime/auth/password_forms.h"
#include "runtime/formats/gzip.h"

namespace chasqui {
namespace {

// An incoming webhook shortens a long text, because monitoring tools drop an alert that is rejected.
void truncate_text(std::string& message, std::size_t bytes_max) {
  constexpr std::string_view notice = "\n[truncated]";
  if (message.size() <= std::max(bytes_max, notice.size())) return;
  message.erase(utf8_prefix(message, bytes_max - std::min(bytes_max, notice.size())).size()).append(notice);
}

// In these routes, the member "password" is the one to set.
bool sets_only_password(const api::Route& route) {
  return route.operation == api::Operation::sign_up || route.operation == api::Operation::reset_password;
}

}  // namespace

RequestBody::RequestBody(const api::Route& route, std::string target, std::string body, const Limits& limits)
    : route_(route), target_(std::move(target)), body_(std::move(body)), limits_(limits) {}

RequestBody::~RequestBody() {
  wipe();
}

void RequestBody::wipe() {
  sodium_memzero(body_.data(), body_.size());
  std::string().swap(body_);
}

absl::StatusOr<std::shared_ptr<const google::protobuf::Message>> RequestBody::parse() {
  if (route_.access == api::Access::Hook && outbound::is_gzip(body_)) {
    absl::StatusOr<std::string> plain = outbound::gunzip(body_, limits_.api_body_bytes_max);
    if (!plain.ok()) return plain.status();
    body_ = *std::move(plain);
  }
  auto message = api::parse_request(route_, target_, body_, &passwords_);
  wipe();
  if (!message.ok()) return message.status();
  if (route_.access == api::Access::Hook)
    truncate_text(*dynamic_cast<api::HookRequest&>(**message).mutable_text(), limits_.message_bytes_max);
  std::string fault = password_length_fault(passwords_.password.reveal(), sets_only_password(route_), limits_);
  if (fault.empty() && route_.operation == api::Operation::change_password)
    fault = password_length_fault(passwords_.new_password.reveal(), true, limits_);
  if (!fault.empty()) return absl::InvalidArgumentError(fault);
  return std::shared_ptr<const google::protobuf::Message>(*std::move(message));
}

bool RequestBody::has_common_password(std::string_view handle) const {
  return is_common_password(sets_only_password(route_) ? passwords_.password : passwords_.new_password, handle);
}

Secret RequestBody::take_password(PasswordWork::Kind kind) {
  const bool is_new = kind == PasswordWork::Kind::Hash && !sets_only_password(route_);
  return std::move(is_new ? passwords_.new_password : passwords_.password);
}

}  // namespace chasqui
