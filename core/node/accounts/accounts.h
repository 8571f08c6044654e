// What HTTP asks: accounts and logins. The password itself never comes here: its owner hashes or verifies it when told.
#pragma once

#include <cstdint>
#include <string>
#include <variant>

#include "core/base/hash_index.h"
#include "core/base/random.h"
#include "core/gateway/gateway.h"
#include "core/node/api/scheduler.h"
#include "core/node/service.h"

namespace chasqui {

class Accounts {
 public:
  Accounts(Service& node, TaskScheduler& tasks, Random& random, std::size_t rate_entries_max)
      : node_(node),
        tasks_(tasks),
        random_(random),
        registrations_(rate_entries_max),
        logins_(rate_entries_max),
        login_failures_(rate_entries_max) {}

  void asked(Now now, HttpCall& in, Outputs& out);
  void hashed(Now now, PasswordHashed& in, Outputs& out);
  void abandoned(CallId id);

  [[nodiscard]] std::size_t calls() const { return calls_.size(); }
  [[nodiscard]] std::uint64_t memory_bytes() const { return calls_.size() * sizeof(Call); }
  [[nodiscard]] std::size_t rate_entries_most() const {
    return std::max({registrations_.size(), logins_.size(), login_failures_.size()});
  }
  void check_invariants() const;

 private:
  struct Call {
    Address address{};
    decltype(HttpCall::body) body;
    std::string handle;  // folded
    UserId user;
    bool is_taken = false;   // the handle was, before it was asked for
    DeviceId made_before{};  // by the same call, so that only its password is still to be checked
    bool is_guess = false;   // counted as one, until its password is found to be right
    bool is_hashed = false;  // just now: it is being found out
    bool is_proven = false;  // the password was right, and what it allows is under way
    std::string invitation;
    std::string totp;
    std::uint64_t verified_credential = 0;  // see log.AddDevice
    bool needs_totp = false;                // until the code has been accepted
    bool is_suspended = false;
  };

  // The answer comes to answered(). `is_question`: nothing was to be stored.
  void ask(Now now, CallId id, ShardId shard, AskedOfShard what, Outputs& out);
  void answered(Now now, CallId id, bool is_question, Outcome& what, Outputs& out);
  void ask_credential(Now now, CallId id, const Call& call, Outputs& out);
  void handle_found(Now now, CallId id, Call& call, UserId owner, Outputs& out);
  void propose_account(Now now, CallId id, Call& call, std::string credential, Outputs& out);
  void propose_device(Now now, CallId id, Call& call, Outputs& out);
  void answer_proven(CallId id, const Call& call, Outputs& out);
  void change_password(Now now, CallId id, const Call& call, std::string credential, Outputs& out);
  void delete_account(Now now, CallId id, const Call& call, Outputs& out);
  void answer_call(CallId id, HttpAnswer answer, Outputs& out);
  void refuse_call(CallId id, client::Code code, std::string message, Outputs& out, std::uint32_t retry_after_ms = 0,
                   std::string details = {});
  [[nodiscard]] gateway::Rate failure_rate() const;

  // admission.cc: the checks of the account policy, invitations and TOTP.
  [[nodiscard]] std::optional<shard::Refused> refuse_by_policy(const Call& call) const;
  void admit_registration(CallId id, const Call& call, Outputs& out);
  void check_second_factor(Now now, CallId id, Call& call, Outputs& out);
  void refuse_call(CallId id, const shard::Refused& refused, Outputs& out);

  void authenticated(Now now, CallId id, Call& call, Outputs& out);
  [[nodiscard]] const router::Router& router() const { return node_.router(); }

  Service& node_;
  TaskScheduler& tasks_;
  Random& random_;
  HashIndex<CallId, Call> calls_;
  gateway::BucketTable<Address> registrations_;
  gateway::BucketTable<Address> logins_;
  gateway::BucketTable<std::string> login_failures_;  // by handle and address
};

}  // namespace chasqui
