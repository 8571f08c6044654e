#include "runtime/json_api/push_sender.h"

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "net/clock.h"
#include "runtime/base/status_macros.h"
#include "runtime/json_api/push_payload.h"
#include "runtime/outbound/url.h"

namespace chasqui {
namespace {

constexpr std::size_t kPushJobsMax = 8192;
constexpr std::uint32_t kThrottledPushDelayMs = 10'000;

absl::Status push_overload() {
  return absl::ResourceExhaustedError(
      absl::StrCat(kPushJobsMax, " push notifications are already pending: try again later"));
}

// Returns the outcome for an HTTP status, and the advice for its error message.
std::pair<api::PushResult::Outcome, const char*> classify_push_status(unsigned status) {
  using Result = api::PushResult;
  if (status / 100 == 2) return {Result::ACCEPTED, ""};
  if (status == 404 || status == 410) return {Result::GONE, "the subscription has ended, so subscribe again"};
  if (status == 408 || status == 429 || status >= 500) return {Result::RETRY, "try again later"};
  if (status / 100 == 3) return {Result::REJECTED, "redirects are not followed, so subscribe with the final URL"};
  return {Result::REJECTED, "subscribe again, or check the server's clock and push.contact"};
}

api::ExternalResponse push_response(const absl::StatusOr<outbound::Response>& sent) {
  api::ExternalResponse response;
  api::PushResult& result = *response.mutable_push();
  if (!sent.ok()) {
    result.set_outcome(absl::IsInvalidArgument(sent.status()) ? api::PushResult::REJECTED : api::PushResult::RETRY);
    result.set_error(std::string(sent.status().message()));
    return response;
  }
  const auto [outcome, advice] = classify_push_status(sent->status);
  result.set_outcome(outcome);
  result.set_status(sent->status);
  if (outcome == api::PushResult::ACCEPTED) return response;
  result.set_error(absl::StrCat("the push service responded with HTTP ", sent->status, ": ", advice));
  response.set_retry_after_ms(sent->status == 429 && sent->retry_after_ms == 0 ? kThrottledPushDelayMs
                                                                               : sent->retry_after_ms);
  return response;
}

}  // namespace

PushSender::PushSender(outbound::HttpSender& http, std::string contact, std::vector<std::string> origins)
    : http_(http),
      contact_(contact.empty() && !origins.empty() ? origins.front() : std::move(contact)),
      origins_(std::move(origins)),
      worker_(1, kPushJobsMax) {}

void PushSender::generate_key(const Done& done) {
  const bool is_queued = worker_.submit([done] {
    const auto key = outbound::generate_key_pair();
    if (!key.ok()) return done(key.status());
    api::ExternalResponse response;
    response.set_private_key(key->private_key);
    response.set_public_key(key->public_key);
    done(std::move(response));
  });
  if (!is_queued) done(push_overload());
}

void PushSender::check(api::SetPushRequest subscription, const Done& done) {
  const bool is_queued = worker_.submit([this, subscription = std::move(subscription), done] {
    absl::Status status = http_.check_url(subscription.endpoint());
    if (!status.ok()) return done(absl::InvalidArgumentError(absl::StrCat("endpoint: ", status.message())));
    status = outbound::parse_subscription_keys(subscription.keys().p256dh(), subscription.keys().auth()).status();
    status.Update(click_origin(subscription.origin(), origins_).status());
    if (!status.ok()) return done(status);
    done(api::ExternalResponse());
  });
  if (!is_queued) done(push_overload());
}

void PushSender::send(api::ExternalRequest::Push push, const Done& done) {
  const auto finish = [this, done](const absl::StatusOr<outbound::Response>& sent) {
    api::ExternalResponse response = push_response(sent);
    ++attempts_.at(static_cast<std::size_t>(response.push().outcome()));
    done(std::move(response));
  };
  const bool is_queued = worker_.submit([this, push = std::move(push), finish] {
    auto request = build_request(push);
    if (!request.ok()) return finish(request.status());
    http_.send(*std::move(request), finish);
  });
  if (!is_queued) finish(push_overload());
}

boost::json::object PushSender::attempts() const {
  boost::json::object counts;
  for (std::size_t i = 0; i < attempts_.size(); ++i) {
    counts[absl::AsciiStrToLower(api::PushResult::Outcome_Name(static_cast<int>(i)))] = attempts_[i].load();
  }
  return counts;
}

absl::StatusOr<outbound::Request> PushSender::build_request(const api::ExternalRequest::Push& push) {
  const api::SetPushRequest& subscription = push.subscription();
  CHASQUI_ASSIGN(endpoint, outbound::parse_url(subscription.endpoint()));
  CHASQUI_ASSIGN(keys, outbound::parse_subscription_keys(subscription.keys().p256dh(), subscription.keys().auth()));
  CHASQUI_ASSIGN(origin, click_origin(subscription.origin(), origins_));
  CHASQUI_ASSIGN(body, outbound::encrypt_push(push_payload(push.message(), subscription.generic_text(), origin), keys));
  CHASQUI_ASSIGN(authorization, tokens_.authorization({push.private_key(), push.public_key()}, endpoint.origin,
                                                      contact_.empty() ? origin : contact_, now().wall.ms / 1'000));
  outbound::Request request;
  request.url = subscription.endpoint();
  // There is no Topic header, because some services throttle or reject messages that have one.
  request.headers = {{"Authorization", std::move(authorization)},
                     {"Content-Encoding", "aes128gcm"},
                     {"Content-Type", "application/octet-stream"},
                     {"TTL", "86400"},
                     {"Urgency", "high"}};
  request.body = std::move(body);
  request.lane = outbound::Lane::Push;
  return request;
}

}  // namespace chasqui
