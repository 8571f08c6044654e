#include "core/api/call.h"

#include <algorithm>
#include <iterator>

#include "absl/strings/str_cat.h"
#include "core/base/address.h"
#include "core/base/check.h"
#include "core/shard/access.h"

namespace chasqui::api {

Call::Suspension Call::suspend(Wait next) {
  CHASQUI_ASSERT(std::holds_alternative<std::monostate>(wait), "each suspension is awaited before the next one begins");
  wait = std::move(next);
  return Suspension(*this);
}

Call::Suspension Call::fail(client::Error error) {
  return suspend(std::move(error));
}

Call::Suspension Call::fail(client::Code code, std::string message) {
  return fail(shard::Refused{code, std::move(message), {}});
}

Call::Suspension Call::fail(const shard::Refused& refused) {
  client::Error error;
  error.set_code(refused.code);
  error.set_message(refused.message);
  error.set_retry_after_ms(refused.retry_after_ms);
  (void)error.mutable_details()->ParseFromString(refused.details);
  return fail(std::move(error));
}

Call::Suspension Call::fail(const absl::Status& status) {
  CHASQUI_ASSERT(!status.ok(), "a call fails only with an error");
  return fail(static_cast<client::Code>(status.code()), std::string(status.message()));
}

Call::Suspension Call::fail_at_limit(LimitId limit, std::string message, std::uint32_t retry_after_ms) {
  context.limits_reached.push_back(limit);
  shard::Refused refused{client::RESOURCE_EXHAUSTED, std::move(message), {}};
  refused.retry_after_ms = retry_after_ms;
  return fail(refused);
}

Task<std::vector<Result>> Call::try_ask_all(std::vector<Query> queries, std::int64_t timeout_ms) {
  constexpr std::size_t concurrent_max = 256;
  std::vector<Result> all;
  while (all.size() < queries.size()) {
    const std::size_t end = std::min(queries.size(), all.size() + concurrent_max);
    Queries batch{{}, timeout_ms > 0 ? milliseconds(timeout_ms) : limit_ms(limits().deadline_ms_max)};
    for (std::size_t i = all.size(); i < end; ++i) batch.list.push_back(std::move(queries[i]));
    co_await suspend(std::move(batch));
    CHASQUI_ASSERT(all.size() + results.size() == end, "each query of a batch has one result");
    std::ranges::move(results, std::back_inserter(all));
  }
  co_return all;
}

Task<std::vector<Result>> Call::ask_all(std::vector<Query> queries) {
  std::vector<Result> all = co_await try_ask_all(std::move(queries));
  const auto failed = std::ranges::find_if_not(all, &Result::ok);
  if (failed != all.end()) co_await fail(failed->frame.error());
  co_return all;
}

Call::Suspension Call::dispatch(Query query) {
  Queries one{{}, limit_ms(limits().deadline_ms_max)};
  one.list.push_back(std::move(query));
  return suspend(std::move(one));
}

Task<Result> Call::try_ask(Query query) {
  co_await dispatch(std::move(query));
  CHASQUI_ASSERT(results.size() == 1, "one query has one result");
  co_return std::move(results.front());
}

Task<Result> Call::ask(Query query) {
  co_await dispatch(std::move(query));
  CHASQUI_ASSERT(results.size() == 1, "one query has one result");
  Result& result = results.front();
  if (!result.ok()) co_await fail(result.frame.error());
  co_return std::move(result);
}

Task<Result> Call::ask_until(Query query, MonoTime until) {
  Queries one{{}, until - now().mono, true};
  one.list.push_back(std::move(query));
  co_await suspend(std::move(one));
  CHASQUI_ASSERT(results.size() == 1, "one query has one result");
  co_return std::move(results.front());
}

Call::Suspension Call::sleep(std::int64_t ms) {
  CHASQUI_ASSERT(ms >= 0, "a sleep does not end in the past");
  return suspend(Sleep{now().mono + milliseconds(ms), false});
}

Call::Suspension Call::sleep_until_woken(MonoTime at_most) {
  return suspend(Sleep{at_most, true});
}

gateway::Bucket& Call::bucket(LimitId limit, const std::string& key) {
  return context.rates.at(absl::StrCat(static_cast<int>(limit), " ", key));
}

gateway::Requester Call::requester() const {
  CHASQUI_ASSERT(caller.id && input.token, "only a request with a valid token is counted against a device");
  return {caller.id, input.token.value_or(DeviceProof()).device, shard::account_kind(caller.row)};
}

Task<> Call::enforce(std::optional<gateway::RateRefusal> refusal) {
  if (!refusal) co_return;
  context.limits_reached.push_back(refusal->limit);
  shard::Refused refused{refusal->code(), refusal->message, {}};
  refused.retry_after_ms = refusal->retry_after_ms;
  co_await fail(refused);
}

Task<> Call::charge(LimitId limit, const std::string& key, gateway::Rate rate, const char* what) {
  return enforce(gateway::take_tokens(now().mono, bucket(limit, key), limit, rate, what));
}

Task<> Call::charge_per_address(LimitId limit, gateway::Rate rate, const char* what) {
  const std::string address(input.address.begin(), input.address.end());
  if (!is_loopback(input.address)) co_await charge(limit, address, rate, what);
}

void Call::refund(LimitId limit, const std::string& key, gateway::Rate rate) {
  bucket(limit, key).give_back(rate);
}

Task<> Call::throttle(LimitId limit, const std::string& key, gateway::Rate rate) {
  while (!bucket(limit, key).take(now().mono, rate)) {
    context.limits_reached.push_back(limit);
    co_await sleep(bucket(limit, key).wait_ms(now().mono, rate));
  }
}

Task<> Call::stop_if_abandoned() {
  if (is_abandoned) co_await fail(client::CANCELLED, "the client has stopped waiting for the response");
}

Task<PasswordHashed> Call::password_work(PasswordWork::Kind kind, std::string credential) {
  PasswordWork work{input.call, kind, std::move(credential)};
  co_await suspend(std::move(work));
  CHASQUI_ASSERT(password_result.call == input.call, "a request receives the result of its own password");
  co_return password_result;
}

Call::Suspension Call::external_work(std::string request) {
  external_response.reset();
  return suspend(ExternalWork{0, std::move(request)});
}

}  // namespace chasqui::api
