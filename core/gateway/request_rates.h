// The rate limits that a node applies to a device or a user, whether a request arrives by WebSocket or by HTTP.
//
// The buckets outlive sessions, so a reconnection does not refill them. They are in memory, and each of the tables has
// at most rate_entries_max entries. A request that is refused may already have been counted against another limit.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "core/base/bounds.h"
#include "core/base/ids.h"
#include "core/base/trust.h"
#include "core/gateway/bucket.h"
#include "core/gateway/forward_targets.h"
#include "proto/client.pb.h"

namespace chasqui::gateway {

// Why a request exceeds a rate limit.
struct RateRefusal {
  LimitId limit;
  std::string message;
  std::uint32_t retry_after_ms = 0;  // 0: the request needs more than a full bucket, so waiting does not help

  [[nodiscard]] bool is_final() const { return retry_after_ms == 0; }
  [[nodiscard]] client::Code code() const { return is_final() ? client::INVALID_ARGUMENT : client::RESOURCE_EXHAUSTED; }
  // A file that can never fit is too large, like one above blob_bytes_max.
  [[nodiscard]] client::Code upload_code() const {
    return is_final() ? client::OUT_OF_RANGE : client::RESOURCE_EXHAUSTED;
  }
};

// The final refusal of a request that needs more `tokens` than `burst`; otherwise nullopt.
[[nodiscard]] std::optional<RateRefusal> refuse_above_burst(LimitId limit, std::uint64_t burst, std::string_view what,
                                                            std::uint64_t tokens);

// Takes tokens from `bucket`, or returns the refusal. `what` is a plural noun for the things that are counted.
[[nodiscard]] std::optional<RateRefusal> take_tokens(MonoTime now, Bucket& bucket, LimitId limit, Rate rate,
                                                     std::string_view what, std::uint64_t tokens = 1);

struct Requester {
  UserId user;
  DeviceId device;  // a bot's token and an incoming webhook are devices too
  AccountKind kind = AccountKind::Person;
};

class RequestRates {
 public:
  RequestRates(const Limits& limits, const AccountPolicy& policy);

  // Each of these counts one request, or returns the refusal. take_send() lets a message pass that is larger than
  // send_bytes_user_burst: the conversation's leader refuses it in the log, so that it consumes its outbox number.
  [[nodiscard]] std::optional<RateRefusal> take_send(MonoTime now, const Requester& by, const client::Send& send);
  [[nodiscard]] std::optional<RateRefusal> take_setting(MonoTime now, const Requester& by, std::uint64_t picture_bytes);
  [[nodiscard]] std::optional<RateRefusal> take_lookup(MonoTime now, const Requester& by);
  [[nodiscard]] std::optional<RateRefusal> take_search(MonoTime now, UserId user, std::uint64_t events);
  // Undoes a successful take_lookup().
  void refund_lookup(const Requester& by);

  [[nodiscard]] std::uint64_t entries_most() const;  // of one table
  [[nodiscard]] std::uint64_t memory_bytes() const;
  void check_invariants() const;

 private:
  struct DeviceBuckets {
    Bucket sends;
    Bucket bytes;
    Bucket settings;
    Bucket forwards;
    ForwardTargets forward_targets;
  };

  std::optional<RateRefusal> take_forward(MonoTime now, DeviceBuckets& device, const client::Send& send) const;
  std::optional<RateRefusal> take_bytes(MonoTime now, DeviceBuckets& device, std::uint64_t bytes) const;
  std::optional<RateRefusal> take_group_creation(MonoTime now, UserId user, const client::Send& send);
  [[nodiscard]] bool are_lookups_rationed(const Requester& by) const;
  [[nodiscard]] Rate lookup_rate(bool is_rationed) const;

  const Limits& limits_;
  const AccountPolicy& policy_;
  BucketTable<std::pair<UserId, DeviceId>, DeviceBuckets> devices_;
  BucketTable<UserId> lookups_;
  BucketTable<UserId> trusted_lookups_;
  BucketTable<UserId> group_creations_;
  BucketTable<UserId> searches_;
  BucketTable<ConversationId> counted_groups_;  // each has one token, which is taken when its creation is counted
};

}  // namespace chasqui::gateway
