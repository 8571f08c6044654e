// The routes of do-not-disturb and quiet hours, and the question whether they apply.
#include "core/api/push/quiet.h"

#include <algorithm>
#include <array>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "core/api/commit.h"
#include "core/api/handlers.h"
#include "core/api/rows.h"
#include "core/api/users.h"
#include "core/base/check.h"
#include "core/base/levels.h"
#include "core/wire/quiet.h"

namespace chasqui::api {
namespace {

constexpr std::array<std::string_view, 7> weekday_names{"mon", "tue", "wed", "thu", "fri", "sat", "sun"};

// Accepts H:MM and HH:MM.
std::optional<std::uint32_t> parse_minute_of_day(const std::string& typed) {
  if (typed.size() < 4 || typed.size() > 5 || typed[typed.size() - 3] != ':') return std::nullopt;
  const std::string digits = typed.substr(0, typed.size() - 3) + typed.substr(typed.size() - 2);
  std::uint32_t number = 0;
  if (!std::ranges::all_of(digits, absl::ascii_isdigit) || !absl::SimpleAtoi(digits, &number)) return std::nullopt;
  if (number / 100 >= 24 || number % 100 >= 60) return std::nullopt;
  return number / 100 * 60 + number % 100;
}

std::string format_minute_of_day(std::uint32_t minute) {
  return absl::StrCat(absl::Dec(minute / 60, absl::kZeroPad2), ":", absl::Dec(minute % 60, absl::kZeroPad2));
}

absl::Status parse_quiet_period(const QuietPeriod& given, client::QuietPeriod& period) {
  const std::optional<std::uint32_t> start = parse_minute_of_day(given.start());
  const std::optional<std::uint32_t> end = parse_minute_of_day(given.end());
  if (!start || !end) {
    return absl::InvalidArgumentError(absl::StrCat("the ", start ? "end" : "start",
                                                   " of a period is not a time of day: pass one from 00:00 to 23:59"));
  }
  period.set_start_minute(*start);
  period.set_end_minute(*end);
  period.set_days(given.days().empty() ? wire::all_weekdays : 0);
  for (const std::string& name : given.days()) {
    const auto day = std::ranges::find(weekday_names, std::string_view(name)) - weekday_names.begin();
    if (day == std::ssize(weekday_names))
      return absl::InvalidArgumentError("a period has an unknown day: pass mon, tue, wed, thu, fri, sat or sun");
    period.set_days(period.days() | (1U << day));
  }
  return absl::OkStatus();
}

ExternalRequest zone_offsets_request(const std::string& time_zone, const std::vector<std::int64_t>& times_ms) {
  ExternalRequest work;
  work.mutable_zone_offsets()->set_time_zone(time_zone);
  work.mutable_zone_offsets()->mutable_times_ms()->Add(times_ms.begin(), times_ms.end());
  return work;
}

Task<> describe_quiet(Call& call, const client::Quiet& quiet, QuietStatus& response) {
  const bool is_quiet = co_await is_quiet_now(call, quiet);
  response.set_is_quiet(is_quiet);
  response.set_is_on(call.now().wall.ms < quiet.until_ms());
  if (quiet.until_ms() != 0 && quiet.until_ms() != wire::quiet_indefinitely_ms) response.set_until_ms(quiet.until_ms());
  response.set_version(quiet.version());
  if (quiet.periods().empty()) co_return;
  response.set_time_zone(quiet.time_zone());
  response.set_utc_offset_s(quiet.utc_offset_s());
  for (const client::QuietPeriod& period : quiet.periods()) {
    QuietPeriod& out = *response.add_periods();
    for (std::size_t day = 0; day < weekday_names.size(); ++day) {
      if (((period.days() >> day) & 1U) != 0) out.add_days(std::string(weekday_names[day]));
    }
    out.set_start(format_minute_of_day(period.start_minute()));
    out.set_end(format_minute_of_day(period.end_minute()));
  }
}

// Replaces either the end of do-not-disturb or the quiet hours. The other part stays, even if it changes concurrently.
enum class QuietPart : std::uint8_t { Until, Hours };
Task<> change_quiet(Call& call, QuietPart part, client::Quiet wanted, QuietStatus& response) {
  constexpr int attempts_max = 8;
  if (call.context.level < levels::alerts)
    co_await call.fail(client::UNAVAILABLE, "do-not-disturb needs feature level 13: finish the upgrade of all nodes");
  co_await charge_setting(call);
  client::Quiet stored = quiet_of(call.caller.row);
  for (int attempt = 1;; ++attempt) {
    client::Quiet next = part == QuietPart::Hours ? wanted : stored;
    next.set_until_ms(part == QuietPart::Until ? wanted.until_ms() : stored.until_ms());
    next.set_version(stored.version() + 1);
    CHASQUI_ASSERT(wire::is_well_formed(next), "a request is validated before it is proposed");
    Query query(shard_of(call.caller.id, call.shards()));
    log::SetQuiet& command = *query.body.mutable_command()->mutable_set_quiet();
    command.set_user(call.caller.id.value());
    command.set_quiet(next.SerializeAsString());
    const Result result = co_await commit(call, std::move(query));
    if (result.ok()) {
      co_await describe_quiet(call, next, response);
      co_return;
    }
    if (result.code() != client::ABORTED || attempt == attempts_max) co_await call.fail(result.frame.error());
    const StoredAccount account = co_await find_account(call, call.caller.id);
    stored = quiet_of(account.row);
  }
}

}  // namespace

client::Quiet quiet_of(const state::Account& account) {
  return decode<client::Quiet>(account.quiet());
}

Task<std::vector<bool>> quiet_at(Call& call, const client::Quiet& quiet, const std::vector<std::int64_t>& times_ms) {
  std::vector<std::int32_t> offsets_s(times_ms.size(), quiet.utc_offset_s());
  if (!quiet.periods().empty()) {
    const ExternalRequest work = zone_offsets_request(quiet.time_zone(), times_ms);
    const ExternalResponse found = co_await try_external(call, work);
    if (std::cmp_equal(found.utc_offsets_s_size(), times_ms.size()))
      offsets_s.assign(found.utc_offsets_s().begin(), found.utc_offsets_s().end());
  }
  std::vector<bool> results(times_ms.size());
  for (std::size_t i = 0; i < times_ms.size(); ++i) results[i] = wire::is_quiet_at(quiet, times_ms[i], offsets_s[i]);
  co_return results;
}

Task<bool> is_quiet_now(Call& call, const client::Quiet& quiet) {
  const std::vector<std::int64_t> times_ms(1, call.now().wall.ms);
  const std::vector<bool> results = co_await quiet_at(call, quiet, times_ms);
  co_return results.front();
}

Task<> get_do_not_disturb(Call& call, const Empty&, QuietStatus& response) {
  const client::Quiet quiet = quiet_of(call.caller.row);
  co_await describe_quiet(call, quiet, response);
}

Task<> set_do_not_disturb(Call& call, const DoNotDisturbRequest& request, QuietStatus& response) {
  const std::int64_t now_ms = call.now().wall.ms;
  if (request.has_for_s() && request.has_until_ms()) co_await call.invalid("pass either for_s or until_ms, not both");
  if (request.has_until_ms() && request.until_ms() <= now_ms) {
    co_await call.invalid(absl::StrCat("until_ms is ", request.until_ms(), ", but the server's time is already ",
                                       now_ms, ": pass a later time in milliseconds"));
  }
  std::int64_t until_ms = request.has_until_ms() ? request.until_ms() : wire::quiet_indefinitely_ms;
  if (request.has_for_s()) until_ms = now_ms + std::int64_t{1'000} * request.for_s();
  client::Quiet wanted;
  wanted.set_until_ms(std::clamp<std::int64_t>(until_ms, 0, wire::quiet_indefinitely_ms));
  co_await change_quiet(call, QuietPart::Until, std::move(wanted), response);
}

Task<> end_do_not_disturb(Call& call, const Empty&, QuietStatus& response) {
  return change_quiet(call, QuietPart::Until, client::Quiet(), response);
}

Task<> set_quiet_hours(Call& call, const QuietHoursRequest& request, QuietStatus& response) {
  client::Quiet wanted;
  for (const QuietPeriod& period : request.periods()) {
    const absl::Status status = parse_quiet_period(period, *wanted.add_periods());
    if (!status.ok()) co_await call.fail(status);
  }
  co_await check_size(call, "time_zone", request.time_zone(), wire::time_zone_bytes_max);
  if (request.time_zone().empty()) co_await call.invalid("time_zone is empty: pass an IANA name such as America/Lima");
  const std::vector<std::int64_t> times_ms(1, call.now().wall.ms);
  const ExternalRequest work = zone_offsets_request(request.time_zone(), times_ms);
  const ExternalResponse found = co_await external(call, work);
  if (found.utc_offsets_s().empty()) co_await call.fail(client::UNAVAILABLE, "the time zone cannot be read: try again");
  wanted.set_time_zone(request.time_zone());
  wanted.set_utc_offset_s(found.utc_offsets_s(0));
  co_await change_quiet(call, QuietPart::Hours, std::move(wanted), response);
}

Task<> delete_quiet_hours(Call& call, const Empty&, QuietStatus& response) {
  return change_quiet(call, QuietPart::Hours, client::Quiet(), response);
}

}  // namespace chasqui::api
