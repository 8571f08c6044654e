#include "runtime/services/push/push_sender.h"

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "core/api/push/app_tokens.h"
#include "net/clock.h"
#include "runtime/base/status_macros.h"
#include "runtime/outbound/url.h"
#include "runtime/services/push/app_push.h"
#include "runtime/services/push/push_payload.h"
#include "runtime/services/push/push_response.h"

namespace chasqui {
namespace {

constexpr std::size_t kPushJobsMax = 8192;

absl::Status push_overload() {
  return absl::ResourceExhaustedError(
      absl::StrCat(kPushJobsMax, " push notifications are already pending: try again later"));
}

// A push about a ringing call expires with it, unless it has other news too.
std::uint32_t lifetime_s(const api::PushMessage& message) {
  const bool is_only_call = message.chats_size() == 1 && message.more() == 0 && message.chats(0).has_rings_s();
  return is_only_call ? message.chats(0).rings_s() : 86'400;
}

}  // namespace

// Its steps run one after another, on the threads of the worker and of the HTTP sender.
struct PushSender::Attempt {
  api::ExternalRequest::Push push;
  Done done;
  bool is_for_guest = false;
  std::string contact = {};   // The VAPID subject of the latest request.
  bool is_shortened = false;  // The service has refused the full push as too large.
};

PushSender::PushSender(outbound::HttpSender& http, std::string contact, std::vector<std::string> origins,
                       std::vector<PushApp> apps)
    : http_(http),
      contact_(std::move(contact)),
      origins_(std::move(origins)),
      apps_(std::move(apps)),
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

void PushSender::check(api::SetPushRequest subscription, const Done& done, bool is_for_guest) {
  const bool is_queued = worker_.submit([this, subscription = std::move(subscription), done, is_for_guest] {
    if (api::is_app_endpoint(subscription.endpoint())) {
      absl::Status status = find_app_target(apps_, subscription).status();
      status.Update(click_origin(subscription.origin(), origins_).status());
      return status.ok() ? done(api::ExternalResponse()) : done(status);
    }
    absl::Status status = http_.check_url(subscription.endpoint(), is_for_guest);
    if (!status.ok()) return done(absl::InvalidArgumentError(absl::StrCat("endpoint: ", status.message())));
    status = outbound::parse_subscription_keys(subscription.keys().p256dh(), subscription.keys().auth()).status();
    status.Update(click_origin(subscription.origin(), origins_).status());
    if (!status.ok()) return done(status);
    done(api::ExternalResponse());
  });
  if (!is_queued) done(push_overload());
}

void PushSender::send(api::ExternalRequest::Push push, const Done& done, bool is_for_guest) {
  submit(std::make_shared<Attempt>(Attempt{std::move(push), done, is_for_guest}));
}

void PushSender::submit(const std::shared_ptr<Attempt>& attempt) {
  const bool is_queued = worker_.submit([this, attempt] {
    if (api::is_app_endpoint(attempt->push.subscription().endpoint())) return send_to_app(attempt);
    auto request = build_request(*attempt);
    if (!request.ok()) return finish(*attempt, request.status());
    const bool can_shorten = !attempt->is_shortened &&
                             request->body->size() > outbound::kPushPaddingStepBytes + outbound::kPushOverheadBytes;
    http_.send(*std::move(request), [this, attempt, can_shorten](const absl::StatusOr<outbound::Response>& sent) {
      if (!sent.ok() || sent->status != 413 || !can_shorten) return finish(*attempt, sent);
      // The core would pause the device, and then send the same chats again.
      attempt->is_shortened = true;
      submit(attempt);
    });
  });
  if (!is_queued) finish(*attempt, push_overload());
}

void PushSender::finish(const Attempt& attempt, const absl::StatusOr<outbound::Response>& sent) {
  respond(attempt, push_response(sent, attempt.contact));
}

void PushSender::respond(const Attempt& attempt, api::ExternalResponse response) {
  ++attempts_.at(static_cast<std::size_t>(response.push().outcome()));
  attempt.done(std::move(response));
}

void PushSender::send_to_app(const std::shared_ptr<Attempt>& attempt) {
  const absl::StatusOr<AppTarget> target = find_app_target(apps_, attempt->push.subscription());
  if (!target.ok()) return fail_for_app(*attempt, nullptr, target.status());
  const PushApp& app = *target->app;
  const std::string origin = click_origin(attempt->push.subscription().origin(), origins_).value_or("");
  auto push =
      compose_app_push(*target, attempt->push, origin,
                       attempt->is_shortened ? outbound::kPushPaddingStepBytes : outbound::kPushPlaintextBytesMax);
  if (!push.ok()) return fail_for_app(*attempt, &app, push.status());
  push->lifetime_s = lifetime_s(attempt->push.message());
  const std::int64_t now_s = now().wall.ms / 1'000;
  const auto authorized = [this, attempt, &app, request = app.service->request(*push, now_s)](
                              const absl::StatusOr<std::string>& authorization) {
    if (!authorization.ok()) return fail_for_app(*attempt, &app, authorization.status());
    outbound::Request signed_request = request;
    signed_request.headers.emplace_back("Authorization", *authorization);
    signed_request.lane = outbound::Lane::Push;  // It is not trusted, because that would rule out HTTP/2.
    http_.send(std::move(signed_request), [this, attempt, &app](const absl::StatusOr<outbound::Response>& sent) {
      sent.ok() ? on_app_response(attempt, app, *sent) : fail_for_app(*attempt, &app, sent.status());
    });
  };
  app.service->authorize(http_, now_s, authorized);
}

void PushSender::on_app_response(const std::shared_ptr<Attempt>& attempt, const PushApp& app,
                                 const outbound::Response& sent) {
  using enum AppVerdict::Kind;
  const AppVerdict verdict = app.service->judge(sent, now().wall.ms / 1'000);
  if (verdict.kind == TooLarge && !std::exchange(attempt->is_shortened, true)) return submit(attempt);
  api::ExternalResponse response = app_push_response(app, sent, verdict);
  record(&app, verdict.kind == Failed || verdict.kind == TooLarge ? absl::UnavailableError(response.push().error())
                                                                  : absl::OkStatus());
  respond(*attempt, std::move(response));
}

// The operator can mend each of these causes, so the push is retried.
void PushSender::fail_for_app(const Attempt& attempt, const PushApp* app, const absl::Status& why) {
  record(app, why);
  finish(attempt, absl::UnavailableError(why.message()));
}

void PushSender::record(const PushApp* app, const absl::Status& outcome) {
  const std::size_t part = app == nullptr ? apps_.size() : static_cast<std::size_t>(app - apps_.data());
  if (health_ != nullptr) health_->record(Dependency::AppPush, outcome, now().mono, part);
}

boost::json::object PushSender::attempts() const {
  boost::json::object counts;
  for (std::size_t i = 0; i < attempts_.size(); ++i) {
    counts[absl::AsciiStrToLower(api::PushResult::Outcome_Name(static_cast<int>(i)))] = attempts_[i].load();
  }
  return counts;
}

absl::StatusOr<outbound::Request> PushSender::build_request(Attempt& attempt) {
  const api::ExternalRequest::Push& push = attempt.push;
  const api::SetPushRequest& subscription = push.subscription();
  CHASQUI_ASSIGN(endpoint, outbound::parse_url(subscription.endpoint()));
  CHASQUI_ASSIGN(keys, outbound::parse_subscription_keys(subscription.keys().p256dh(), subscription.keys().auth()));
  CHASQUI_ASSIGN(origin, click_origin(subscription.origin(), origins_));
  const std::string payload =
      push_payload(push.message(), subscription.generic_text(), origin,
                   attempt.is_shortened ? outbound::kPushPaddingStepBytes : outbound::kPushPlaintextBytesMax);
  CHASQUI_ASSIGN(body, outbound::encrypt_push(payload, keys));
  attempt.contact = contact_.empty() ? origin : contact_;
  CHASQUI_ASSIGN(authorization, tokens_.authorization({push.private_key(), push.public_key()}, endpoint.origin,
                                                      attempt.contact, now().wall.ms / 1'000));
  outbound::Request request;
  request.url = subscription.endpoint();
  // There is no Topic header, because some services throttle or reject messages that have one.
  request.headers = {{"Authorization", std::move(authorization)},
                     {"Content-Encoding", "aes128gcm"},
                     {"Content-Type", "application/octet-stream"},
                     {"TTL", std::to_string(lifetime_s(push.message()))},
                     {"Urgency", "high"}};
  request.body = std::move(body);
  request.is_for_guest = attempt.is_for_guest;
  request.lane = outbound::Lane::Push;
  return request;
}

}  // namespace chasqui
