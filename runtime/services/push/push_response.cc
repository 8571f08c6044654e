#include "runtime/services/push/push_response.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "runtime/formats/encoding.h"
#include "runtime/services/push/vapid.h"

namespace chasqui {
namespace {

constexpr std::uint32_t kThrottledPushDelayMs = 10'000;
constexpr std::size_t kPushReasonBytesMax = 40;
constexpr std::size_t kPushQuoteBytesMax = 100;

// Microsoft's service throttles with 406.
bool is_push_throttled(unsigned status) {
  return status == 406 || status == 429;
}

// Returns the outcome for an HTTP status, and the advice for its error message.
std::pair<api::PushResult::Outcome, std::string> classify_push_status(unsigned status, const std::string& contact) {
  using Result = api::PushResult;
  if (status / 100 == 2) return {Result::ACCEPTED, ""};
  if (status == 404 || status == 410) return {Result::GONE, "the subscription has ended, so subscribe again"};
  if (status == 408 || is_push_throttled(status) || status >= 500) return {Result::RETRY, "try again later"};
  if (status / 100 == 3) return {Result::REJECTED, "redirects are not followed, so subscribe with the final URL"};
  if (status == 413) return {Result::REJECTED, "even a short push is too large for it, so use another service"};
  if (status == 403 && !outbound::is_public_vapid_contact(contact)) {
    return {
        Result::REJECTED,
        absl::StrCat("the server's contact is ", outbound::quote_value(contact, kPushQuoteBytesMax),
                     ", but Apple requires a public one, so set push.contact to a public mailto: or https:// address")};
  }
  return {Result::REJECTED, "subscribe again, or check the server's clock and push.contact"};
}

// Returns Microsoft's description, Apple's reason or Mozilla's error number in parentheses, or an empty string.
std::string push_refusal_reason(const outbound::Response& response) {
  if (!response.wns_error.empty())
    return absl::StrCat(" (", outbound::quote_value(response.wns_error, kPushQuoteBytesMax), ")");
  const auto body = outbound::parse_object(response.body);
  if (!body) return "";
  const std::string reason = outbound::string_member(*body, "reason");
  if (!reason.empty() && reason.size() <= kPushReasonBytesMax && std::ranges::all_of(reason, absl::ascii_isalpha))
    return absl::StrCat(" (", reason, ")");
  const std::int64_t* number = outbound::member(*body, "errno").if_int64();
  return number != nullptr ? absl::StrCat(" (errno ", *number, ")") : "";
}

}  // namespace

api::ExternalResponse push_response(const absl::StatusOr<outbound::Response>& sent, const std::string& contact) {
  api::ExternalResponse response;
  api::PushResult& result = *response.mutable_push();
  if (!sent.ok()) {
    result.set_outcome(absl::IsInvalidArgument(sent.status()) ? api::PushResult::REJECTED : api::PushResult::RETRY);
    result.set_error(std::string(sent.status().message()));
    return response;
  }
  const auto [outcome, advice] = classify_push_status(sent->status, contact);
  result.set_outcome(outcome);
  result.set_status(sent->status);
  if (outcome == api::PushResult::ACCEPTED) return response;
  result.set_error(
      absl::StrCat("the push service responded with HTTP ", sent->status, push_refusal_reason(*sent), ": ", advice));
  const bool needs_default_delay = is_push_throttled(sent->status) && sent->retry_after_ms == 0;
  response.set_retry_after_ms(needs_default_delay ? kThrottledPushDelayMs : sent->retry_after_ms);
  return response;
}

}  // namespace chasqui
