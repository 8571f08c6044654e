#include "core/gateway/request_rates.h"

#include <algorithm>
#include <array>

#include "absl/strings/str_cat.h"
#include "core/base/text.h"
#include "core/gateway/typed_content.h"

namespace chasqui::gateway {
namespace {

#define CHASQUI_LIMIT_NAME(name, normal, bench) #name,
constexpr auto limit_names = std::to_array<const char*>({CHASQUI_LIMITS(CHASQUI_LIMIT_NAME)});
#undef CHASQUI_LIMIT_NAME

}  // namespace

std::optional<RateRefusal> refuse_above_burst(LimitId limit, std::uint64_t burst, std::string_view what,
                                              std::uint64_t tokens) {
  if (tokens <= burst) return std::nullopt;
  return RateRefusal{limit, absl::StrCat("too many ", text(what), " in one request: it has ", tokens, ", but at most ",
                                         burst, " fit, so split it or ask the operator to raise limits.",
                                         limit_names.at(static_cast<std::size_t>(limit)))};
}

std::optional<RateRefusal> take_tokens(MonoTime now, Bucket& bucket, LimitId limit, Rate rate, std::string_view what,
                                       std::uint64_t tokens) {
  if (bucket.take(now, rate, tokens)) return std::nullopt;
  if (auto refusal = refuse_above_burst(limit, rate.burst, what, tokens)) return refusal;
  const std::uint32_t wait_ms = bucket.wait_ms(now, rate, tokens);
  return RateRefusal{limit,
                     absl::StrCat("too many ", text(what), ": the limit is a burst of ", rate.burst,
                                  ", so try again in ", (wait_ms + 999) / 1'000, " s"),
                     wait_ms};
}

RequestRates::RequestRates(const Limits& limits, const AccountPolicy& policy)
    : limits_(limits),
      policy_(policy),
      devices_(limits.rate_entries_max),
      lookups_(limits.rate_entries_max),
      trusted_lookups_(limits.rate_entries_max),
      group_creations_(limits.rate_entries_max),
      searches_(limits.rate_entries_max),
      counted_groups_(limits.rate_entries_max) {}

std::optional<RateRefusal> RequestRates::take_send(MonoTime now, const Requester& by, const client::Send& send) {
  DeviceBuckets& device = devices_.at({by.user, by.device});
  if (auto refusal = take_forward(now, device, send)) return refusal;
  const Rate rate = Rate::per_token_ms(limits_.send_device_burst, limits_.send_device_refill_ms);
  if (auto refusal = take_tokens(now, device.sends, LimitId::send_device_burst, rate, "messages")) return refusal;
  if (auto refusal = take_bytes(now, device, send.payload().size()); refusal && !refusal->is_final()) return refusal;
  if (!is_stranger_to(policy_, by.kind, AccountKind::Person)) return std::nullopt;
  return take_group_creation(now, by.user, send);  // last, because it may parse the payload
}

std::optional<RateRefusal> RequestRates::take_setting(MonoTime now, const Requester& by, std::uint64_t picture_bytes) {
  DeviceBuckets& device = devices_.at({by.user, by.device});
  const Rate rate = Rate::per_token_ms(limits_.setting_device_burst, limits_.setting_device_refill_ms);
  if (auto refusal = take_tokens(now, device.settings, LimitId::setting_device_burst, rate, "changes of settings"))
    return refusal;
  return take_bytes(now, device, picture_bytes);
}

std::optional<RateRefusal> RequestRates::take_lookup(MonoTime now, const Requester& by) {
  const bool is_rationed = are_lookups_rationed(by);
  return take_tokens(now, (is_rationed ? lookups_ : trusted_lookups_).at(by.user),
                     is_rationed ? LimitId::lookup_user_burst : LimitId::trusted_lookup_user_burst,
                     lookup_rate(is_rationed), "username lookups");
}

void RequestRates::refund_lookup(const Requester& by) {
  const bool is_rationed = are_lookups_rationed(by);
  (is_rationed ? lookups_ : trusted_lookups_).at(by.user).give_back(lookup_rate(is_rationed));
}

// The ration keeps strangers from guessing handles, which is pointless if the directory lists them to the requester.
bool RequestRates::are_lookups_rationed(const Requester& by) const {
  const bool sees_directory = policy_.directory && by.kind != AccountKind::Embedded;
  return !sees_directory && is_stranger_to(policy_, by.kind, AccountKind::Person);
}

Rate RequestRates::lookup_rate(bool is_rationed) const {
  const Rate rationed = Rate::per_token_ms(limits_.lookup_user_burst, limits_.lookup_user_refill_ms);
  if (is_rationed) return rationed;
  return Rate::per_token_ms(limits_.trusted_lookup_user_burst, limits_.trusted_lookup_user_refill_ms)
      .at_least(rationed);
}

// A message that has already been forwarded many times reaches only one further conversation at a time.
std::optional<RateRefusal> RequestRates::take_forward(MonoTime now, DeviceBuckets& device,
                                                      const client::Send& send) const {
  const std::uint32_t forwards = forwards_in(send.payload());
  if (forwards == 0) return std::nullopt;
  const bool is_viral = forwards > bounds::forwards_viral;
  const OutboxSeq number(send.outbox_seq());
  const bool is_counted = is_viral ? device.forward_targets.is_retry(now, send.conversation(), number)
                                   : device.forward_targets.contains(now, send.conversation());
  if (is_counted) return std::nullopt;
  const Rate rate = Rate::per_token_ms(limits_.forward_device_burst, limits_.forward_device_refill_ms);
  const std::uint64_t tokens = std::min(is_viral ? bounds::forwards_viral : 1, rate.burst);
  auto refusal = take_tokens(now, device.forwards, LimitId::forward_device_burst, rate, "forwards", tokens);
  if (!refusal) device.forward_targets.add(now, send.conversation(), is_viral ? number : OutboxSeq());
  return refusal;
}

std::optional<RateRefusal> RequestRates::take_bytes(MonoTime now, DeviceBuckets& device, std::uint64_t bytes) const {
  const std::uint64_t per_ms = std::max<std::uint64_t>(1, limits_.send_bytes_user_per_ms);
  const Rate rate{limits_.send_bytes_user_burst, 1'000'000 / per_ms};
  return take_tokens(now, device.bytes, LimitId::send_bytes_user_burst, rate, "bytes sent", bytes);
}

std::optional<RateRefusal> RequestRates::take_group_creation(MonoTime now, UserId user, const client::Send& send) {
  const auto conversation = ConversationId::parse(send.conversation());
  if (!conversation || !conversation->is_group_of(user)) return std::nullopt;
  client::Payload payload;
  if (!payload.ParseFromString(send.payload()) || !payload.change().has_create()) return std::nullopt;
  // An ID creates at most one group, however often its creation is retried.
  const Rate once = Rate::per_token_ms(1, 3'600'000);
  Bucket& counted = counted_groups_.at(*conversation);
  if (!counted.take(now, once)) return std::nullopt;
  const Rate rate = Rate::per_token_ms(limits_.group_create_user_burst, limits_.group_create_user_refill_ms);
  auto refusal = take_tokens(now, group_creations_.at(user), LimitId::group_create_user_burst, rate, "groups created");
  if (refusal) counted.give_back(once);
  return refusal;
}

std::optional<RateRefusal> RequestRates::take_search(MonoTime now, UserId user, std::uint64_t events) {
  const Rate rate = Rate::per_second(limits_.search_events_user_burst, limits_.search_events_user_per_s);
  return take_tokens(now, searches_.at(user), LimitId::search_events_user_burst, rate, "messages searched", events);
}

std::uint64_t RequestRates::entries_most() const {
  return std::max({devices_.size(), lookups_.size(), trusted_lookups_.size(), group_creations_.size(), searches_.size(),
                   counted_groups_.size()});
}

std::uint64_t RequestRates::memory_bytes() const {
  return devices_.size() * (sizeof(DeviceBuckets) + 96) +
         (lookups_.size() + trusted_lookups_.size() + group_creations_.size() + searches_.size() +
          counted_groups_.size()) *
             112;
}

void RequestRates::check_invariants() const {
  devices_.check_invariants();
  lookups_.check_invariants();
  trusted_lookups_.check_invariants();
  group_creations_.check_invariants();
  searches_.check_invariants();
  counted_groups_.check_invariants();
}

}  // namespace chasqui::gateway
