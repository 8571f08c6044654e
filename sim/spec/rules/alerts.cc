// The rules for push subscriptions, do-not-disturb and quiet hours.
#include <algorithm>
#include <string>

#include "absl/strings/numbers.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_split.h"
#include "sim/spec/notifications.h"
#include "sim/spec/rules/rules.h"

namespace chasqui::sim::spec {
namespace {

constexpr std::string_view weekdays = "montuewedthufrisatsun";

void describe_quiet(const Step& step, api::QuietStatus& out) {
  const client::Quiet& quiet = step.caller().quiet;
  const auto clock_time = [](std::uint32_t minute) { return absl::StrFormat("%02d:%02d", minute / 60, minute % 60); };
  out.set_version(quiet.version());
  out.set_is_quiet(is_quiet(step.state, step.caller()));
  out.set_is_on(quiet.until_ms() > step.state.now_ms);
  if (quiet.until_ms() % indefinitely_ms != 0) out.set_until_ms(quiet.until_ms());
  for (const client::QuietPeriod& period : quiet.periods()) {
    out.set_time_zone(quiet.time_zone());
    out.set_utc_offset_s(utc_offset_s);
    api::QuietPeriod& shown = *out.add_periods();
    shown.set_start(clock_time(period.start_minute()));
    shown.set_end(clock_time(period.end_minute()));
    for (std::size_t day = 0; day < 7; ++day) {
      if ((period.days() >> day & 1U) != 0) shown.add_days(std::string(weekdays.substr(3 * day, 3)));
    }
  }
}

void set_quiet(Step& step, client::Quiet hours, std::int64_t until_ms, api::QuietStatus& expected) {
  step.accept();
  hours.set_version(step.caller().quiet.version() + 1);
  hours.set_until_ms(until_ms);
  client::ServerFrame frame;
  *frame.mutable_quiet() = step.caller().quiet = hours;
  expect_frame(step.state, step.caller_id(), frame);
  describe_quiet(step, expected);
}

std::uint32_t minute_of_day(Step& step, const std::string& typed) {
  const std::pair<std::string, std::string> parts = absl::StrSplit(typed, ':');
  std::uint32_t hour = 0;
  std::uint32_t minute = 0;
  const bool has_form = parts.first.size() <= 2 && parts.second.size() == 2 && !typed.starts_with('+');
  step.refuse_if(!has_form || !absl::SimpleAtoi(parts.first, &hour) || !absl::SimpleAtoi(parts.second, &minute),
                 client::INVALID_ARGUMENT);
  step.refuse_if(hour > 23 || minute > 59, client::INVALID_ARGUMENT);
  return 60 * hour + minute;
}

void require_push(Step& step) {
  step.stop_if(!step.state.policy.push, client::PERMISSION_DENIED);
}

}  // namespace

void http::get_do_not_disturb(Step& step, const api::Empty&, api::QuietStatus& expected) {
  describe_quiet(step, expected);
}

void http::set_do_not_disturb(Step& step, const api::DoNotDisturbRequest& request, api::QuietStatus& expected) {
  step.refuse_if(request.has_for_s() && request.has_until_ms(), client::INVALID_ARGUMENT);
  step.refuse_if(request.has_until_ms() && request.until_ms() <= step.state.now_ms, client::INVALID_ARGUMENT);
  const std::int64_t until_ms =
      request.has_for_s() ? step.state.now_ms + std::int64_t{1'000} * request.for_s() : request.until_ms();
  set_quiet(step, step.caller().quiet, until_ms == 0 ? indefinitely_ms : until_ms, expected);
}

void http::end_do_not_disturb(Step& step, const api::Empty&, api::QuietStatus& expected) {
  set_quiet(step, step.caller().quiet, 0, expected);
}

void http::set_quiet_hours(Step& step, const api::QuietHoursRequest& request, api::QuietStatus& expected) {
  step.refuse_if(request.time_zone() != "America/Lima", client::INVALID_ARGUMENT);
  client::Quiet hours;
  hours.set_time_zone(request.time_zone());
  hours.set_utc_offset_s(utc_offset_s);
  for (const api::QuietPeriod& given : request.periods()) {
    client::QuietPeriod& period = *hours.add_periods();
    period.set_start_minute(minute_of_day(step, given.start()));
    period.set_end_minute(minute_of_day(step, given.end()));
    if (given.days().empty()) period.set_days(127);
    for (const std::string& day : given.days()) {
      step.stop_if(weekdays.find(day) == std::string_view::npos, client::INVALID_ARGUMENT);
      period.set_days(period.days() | 1U << weekdays.find(day) / 3);
    }
  }
  set_quiet(step, hours, step.caller().quiet.until_ms(), expected);
}

void http::delete_quiet_hours(Step& step, const api::Empty&, api::QuietStatus& expected) {
  set_quiet(step, {}, step.caller().quiet.until_ms(), expected);
}

void http::get_push(Step& step, const api::Empty&, api::PushStatus& expected) {
  require_push(step);
  expected.set_public_key(any_text);
  expected.set_is_subscribed(step.login->push.has_value());
  if (step.login->push) expected.set_previews(step.login->push->previews());
}

void http::set_push(Step& step, const api::SetPushRequest& request, api::Empty&) {
  require_push(step);
  api::SetPushRequest subscription = request;
  subscription.set_endpoint(trimmed(request.endpoint()));
  subscription.set_previews(request.previews());
  subscription.set_generic_text(request.generic_text());
  if (!request.has_origin()) subscription.set_origin(base_url);
  step.refuse_if(!subscription.endpoint().starts_with("https:"), client::INVALID_ARGUMENT);
  step.accept();
  if (!step.login->push || !difference(subscription, *step.login->push).empty())
    step.login->subscribed_ms = step.state.now_ms;
  step.login->push = subscription;
}

void http::delete_push(Step& step, const api::Empty&, api::Empty&) {
  step.accept();
  step.login->push.reset();
}

void http::test_push(Step& step, const api::Empty&, api::PushResult& expected) {
  require_push(step);
  step.refuse_if(!step.login->push, client::FAILED_PRECONDITION);
  step.accept();
  expect_push(step.state, *step.login).set_is_test(true);
  expected.set_outcome(step.login->push ? api::PushResult::ACCEPTED : api::PushResult::GONE);
}

// I51 checks how an active device postpones notifications.
void frames::attention(Step& step, const client::ClientFrame& frame, client::ServerFrame& expected) {
  step.assume(!frame.attention().is_active());
  step.accept();
  // A sweep publishes the cutoff, so it may be as old as the pause between two sweeps.
  const std::int64_t period_ms = std::int64_t{1'000} * step.state.retention.period_s();
  const std::int64_t cutoff_ms = step.state.now_ms - period_ms;
  const std::int64_t published_ms =
      std::clamp(step.actual(expected).pong().erase_before_ms(), cutoff_ms - period_ms / 10, cutoff_ms);
  expected.mutable_pong()->set_erase_before_ms(step.state.retention.erase_on_clients() ? published_ms : 0);
}

}  // namespace chasqui::sim::spec
