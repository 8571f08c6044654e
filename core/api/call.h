// One running API request or background job.
//
// A handler is a coroutine that awaits the functions of its Call. Each records what the handler waits for and suspends
// it. The node (core/node/api/scheduler.h) does the work, stores the result and resumes the handler. A call that has
// failed is destroyed instead, so handlers do not propagate errors.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "core/api/account_queries.h"
#include "core/api/active_devices.h"
#include "core/api/failed_logins.h"
#include "core/api/senders.h"
#include "core/api/task.h"
#include "core/base/random.h"
#include "core/gateway/bucket.h"
#include "core/gateway/request_rates.h"
#include "core/io.h"
#include "core/node.h"
#include "core/shard/apply.h"
#include "core/wire/cells.h"
#include "proto/client.pb.h"
#include "proto/peer.pb.h"
#include "proto/state.pb.h"

namespace chasqui::api {

class Call;
using CallBody = std::function<Task<>(Call&)>;

// What all calls on a node share.
struct Context {
  const NodeConfig& config;
  Random& random;
  gateway::RequestRates& request_rates;     // the limits that WebSocket requests count against too
  gateway::BucketTable<std::string> rates;  // the limits that only HTTP requests can reach
  gateway::BucketTable<std::string> guesses{config.limits.rate_entries_max};  // see passwords.h
  Senders senders{config.limits};
  Now now{};
  WallTime erasure_time{};             // see ClockGuard
  std::uint32_t level = 0;             // see Service::agreed_level()
  const wire::Cells* cells = nullptr;  // of the cluster map in force, so they can change while a task is suspended
  std::uint32_t region = 0;            // of this node
  WallTime last_id_time{};             // of the last record ID
  std::uint16_t last_id_sequence = 0;
  int listings = 0;  // the running calls of list_range()
  std::vector<LimitId> limits_reached = {};
  // Starts a job for work that is already stored. If it is running, only a job of the whole shard is woken. Returns
  // false if too many jobs are running.
  std::function<bool(ShardId, const shard::JobKey&)> start_job = {};
  // Runs a task concurrently with the call. When it ends, `done` learns whether it has succeeded, and the call is
  // woken. It is cancelled when the call ends, so it may refer to the variables of the call's outermost task.
  std::function<void(Call&, const CallBody&, std::function<void(bool)> done)> start_child = {};
  // Counts a request against polls_max instead of calls_max from now on. Returns false if that limit is reached.
  std::function<bool(Call&)> admit_poll = {};
  MonoTime next_push{};                             // the earliest time at which another push attempt may begin
  std::map<ShardId, ActiveDevices> attention = {};  // A former leader has missed reports, so it forgets its own.
  // For each shard that is led here and enforces retention, what its job last found for client.Pong.erase_before_ms.
  std::map<ShardId, std::int64_t> client_cutoffs_ms = {};
  FailedLogins failed_logins{config.limits.failed_login_entries_max};
};

struct Query {
  explicit Query(ShardId to) : shard(to) {}

  ShardId shard;
  peer::ApiQuery body;
  std::optional<AccountQuery> account;  // in place of `body`
};

struct Result {
  [[nodiscard]] bool ok() const { return !frame.has_error(); }
  [[nodiscard]] client::Code code() const { return frame.error().code(); }

  client::ServerFrame frame;
  peer::ApiRows rows;
  UserId user;      // of an OwnerOf, a CreateAccount or an AddDevice
  DeviceId device;  // of a CreateAccount or an AddDevice
  Credential credential;
};

struct StoredAccount {
  UserId id;
  state::Account row;
};

class Call {
 public:
  struct Queries {
    std::vector<Query> list;
    Duration timeout;
    bool ends_if_abandoned = false;
  };
  struct Sleep {
    MonoTime until;
    bool is_wakeable = false;
  };
  // monostate: the call has succeeded. client::Error: it has failed.
  using Wait = std::variant<std::monostate, client::Error, Queries, Sleep, PasswordWork, ExternalWork>;
  using Recovery = Task<> (*)(Call& call, client::Error failure);

  class [[nodiscard]] Suspension : public std::suspend_always {
   public:
    explicit Suspension(Call& call) : call_(&call) {}
    void await_suspend(std::coroutine_handle<> frame) const { call_->resume_at = frame; }

   private:
    Call* call_;
  };

  explicit Call(Context& shared) : context(shared) {}

  [[nodiscard]] Now now() const { return context.now; }
  [[nodiscard]] const Limits& limits() const { return context.config.limits; }
  [[nodiscard]] const AccountPolicy& policy() const { return context.config.accounts; }
  [[nodiscard]] ShardCount shards() const { return context.config.shards; }
  [[nodiscard]] const wire::Cells& cells() const { return *context.cells; }
  [[nodiscard]] Random& random() const { return context.random; }
  [[nodiscard]] bool is_bot() const { return caller.row.security().is_bot(); }
  // The authenticated caller, as `context.request_rates` identifies it.
  [[nodiscard]] gateway::Requester requester() const;

  // Awaiting one of these never returns.
  Suspension fail(client::Error error);
  Suspension fail(client::Code code, std::string message);
  Suspension fail(const shard::Refused& refused);
  Suspension fail(const absl::Status& status);
  Suspension fail_at_limit(LimitId limit, std::string message, std::uint32_t retry_after_ms);  // RESOURCE_EXHAUSTED
  Suspension invalid(std::string message) { return fail(client::INVALID_ARGUMENT, std::move(message)); }

  // Runs the queries concurrently at their shards' leaders. A query is repeated after a leader change, so it must be
  // idempotent. The functions without "try" fail the call if a query fails. Timeout 0 means deadline_ms_max.
  Task<std::vector<Result>> try_ask_all(std::vector<Query> queries, std::int64_t timeout_ms = 0);
  Task<std::vector<Result>> ask_all(std::vector<Query> queries);
  Task<Result> try_ask(Query query);
  Task<Result> ask(Query query);
  // For a query that may get no response. It fails at `until`, and as soon as the request is abandoned.
  Task<Result> ask_until(Query query, MonoTime until);

  Suspension sleep(std::int64_t ms);
  Suspension sleep_until_woken(MonoTime at_most);

  // Fails the call if there is a refusal.
  Task<> enforce(std::optional<gateway::RateRefusal> refusal);
  // Takes a token from the bucket `key` of a limit, or fails the call with RESOURCE_EXHAUSTED.
  Task<> charge(LimitId limit, const std::string& key, gateway::Rate rate, const char* what);
  // Charges the bucket of the caller's IP address, unless that is a loopback address.
  Task<> charge_per_address(LimitId limit, gateway::Rate rate, const char* what);
  void refund(LimitId limit, const std::string& key, gateway::Rate rate);
  // Takes one token, and waits for it if necessary.
  Task<> throttle(LimitId limit, const std::string& key, gateway::Rate rate);

  // Fails the call with CANCELLED if it serves an account route whose client has disconnected.
  Task<> stop_if_abandoned();

  // Hashes or verifies the request's password, which the node's owner holds. Handlers use passwords.h.
  Task<PasswordHashed> password_work(PasswordWork::Kind kind, std::string credential);
  Suspension external_work(std::string request);

  Context& context;
  ApiCall input;
  StoredAccount caller;  // the ID is 0 for an anonymous caller and for the operator
  state::Device token;
  UserId confined_to;           // the caller's application, if that is confined
  bool is_counted = false;      // against the sender's address
  bool is_stranger = false;     // see ApiAnswer::is_to_stranger
  Recovery recovery = nullptr;  // if set, it replaces the handler once when the call fails
  // If the call lists the rows of all cells: how many added cells it has taken into account.
  std::optional<std::uint32_t> listed_cells;

  // Between the handler and the scheduler.
  std::uint64_t task_id = 0;
  Wait wait;
  std::coroutine_handle<> resume_at;
  bool is_abandoned = false;
  std::vector<Result> results;
  PasswordHashed password_result;
  std::optional<std::string> external_response;  // nullopt: it timed out
  std::shared_ptr<google::protobuf::Message> response;

 private:
  Suspension suspend(Wait next);
  Suspension dispatch(Query query);
  [[nodiscard]] gateway::Bucket& bucket(LimitId limit, const std::string& key);
};

}  // namespace chasqui::api
