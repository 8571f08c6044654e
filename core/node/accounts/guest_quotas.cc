#include "core/node/accounts/guest_quotas.h"

namespace chasqui {

std::optional<gateway::RateRefusal> GuestQuotas::take(MonoTime now, UserId application,
                                                      const peer::ApiQuery::Quota& use) {
  using gateway::Rate;
  if (use.upload_mib() == 0) {
    return gateway::take_tokens(
        now, sign_ups_.at(application), LimitId::signup_application_burst,
        Rate::per_token_ms(limits_.signup_application_burst, limits_.signup_application_refill_ms),
        "new users of this application");
  }
  const Rate own_rate = Rate::per_token_ms(limits_.upload_guest_burst_mib, limits_.upload_guest_refill_ms);
  gateway::Bucket own = guest_uploads_.at(UserId(use.guest()));  // A copy, so that a refused upload costs nothing.
  if (auto refusal =
          gateway::take_tokens(now, own, LimitId::upload_guest_burst_mib, own_rate, "MiB uploaded", use.upload_mib()))
    return refusal;
  const Rate rate = Rate::per_token_ms(limits_.upload_application_burst_mib, limits_.upload_application_refill_ms);
  auto refusal = gateway::take_tokens(now, uploads_.at(application), LimitId::upload_application_burst_mib, rate,
                                      "MiB uploaded by this application's users", use.upload_mib());
  if (!refusal) guest_uploads_.at(UserId(use.guest())) = own;
  return refusal;
}

Outcome GuestQuotas::charge(MonoTime now, UserId application, const peer::ApiQuery::Quota& use, Outputs& out) {
  const std::optional<gateway::RateRefusal> refusal = take(now, application, use);
  if (!refusal) return CommandTaken{};
  out.emplace_back(limit_reached(refusal->limit));
  return gateway::Refusal{refusal->upload_code(), refusal->message, refusal->retry_after_ms, OutboxSeq()};
}

void GuestQuotas::check_invariants() const {
  sign_ups_.check_invariants();
  uploads_.check_invariants();
  guest_uploads_.check_invariants();
}

}  // namespace chasqui
