// bench_sessions: the memory and CPU that the core needs for many idle sessions, without sockets or disks.
//
// All sessions are on one of three core nodes (sessions/timed_cluster.h). They log in evenly over 30 s and then send a
// Ping every 30 s, as core/client does. After an idle period, another node fails, and the sessions of its shards are
// registered with the new leaders. The limits are the defaults, except for the two in limits_for().
#include <jemalloc/jemalloc.h>

#include <CLI/App.hpp>
#include <CLI/Config.hpp>
#include <CLI/Formatter.hpp>
#include <cstdio>
#include <functional>
#include <numeric>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "bench/harness/figures.h"
#include "bench/harness/report.h"
#include "bench/sessions/timed_cluster.h"
#include "core/base/keys.h"
#include "core/testing/club.h"
#include "runtime/base/status_macros.h"

namespace chasqui::bench::sessions {
namespace {

constexpr std::size_t ping_interval_ms = 30'000;
constexpr std::size_t session_node = 0;
constexpr std::size_t other_survivor = 1;
constexpr std::size_t failing_node = 2;

double heap_bytes() {
  const auto counter = [](const char* name) {
    std::uint64_t bytes = 0;
    std::size_t size = sizeof bytes;
    ::mallctl(name, &bytes, &size, nullptr, 0);
    return static_cast<double>(bytes);
  };
  return counter("thread.allocated") - counter("thread.deallocated");
}

Limits limits_for(std::size_t sessions) {
  Limits limits;
  limits.hello_per_second += sessions * 1000 / ping_interval_ms;
  limits.connection_address_burst += sessions;  // they share one IP address
  return limits;
}

// The offset gives the ID the encoded size of a random one.
UserId user_of(std::size_t session) {
  return UserId((std::uint64_t{1} << 52) + session);
}

class Run {
 public:
  Run(std::size_t sessions, ShardCount shards, Report& report)
      : sessions_(sessions),
        shards_(shards),
        report_(report),
        cluster_(shards, limits_for(sessions), [this](const Output& output) { on_output(output); }) {}

  absl::Status measure() {
    CHASQUI_TRY(create_accounts());
    cluster_.take_costs();
    // A login in the hour of the account's creation writes no row, so the stores do not grow.
    const double before_bytes = heap_bytes();
    has_clients_ = true;
    CHASQUI_TRY(run_until([this] { return logins_ == sessions_; }, "all sessions to log in"));
    report_["memory_bytes_per_session"] = whole((heap_bytes() - before_bytes) / static_cast<double>(sessions_));
    end_phase("login", "us_per_session", 1e3 * static_cast<double>(sessions_));
    CHASQUI_TRY(run_until([this] { return pongs_ >= sessions_; }, "a Pong in each session"));
    end_phase("idle", "ms_per_s", 1e3 * ping_interval_ms);
    return fail_over();
  }

 private:
  // Creates one account and copies its rows, which is much faster than replicating each account.
  // The copies are missing from the shards' checksums, so these stores would not pass a scrub.
  absl::Status create_accounts() {
    run_ms(15'000);  // the feature level rises and the leaders settle
    const ProvisionCall call{"user", "phone", std::string(view(blake2b_256(secret_)))};
    cluster_.post(session_node, HttpCall{CallId(1), {}, call});
    run_ms(5'000);  // the rows reach the stores
    const ShardId home = shard_of(original_.user, shards_);
    const auto account = cluster_.store(session_node).get(keys::account(home, original_.user));
    const auto device = cluster_.store(session_node).get(keys::device(home, original_.user, original_.device));
    if (!account || !device) return absl::InternalError("the first account was not created: " + original_.message);
    for (std::size_t session = 0; session < sessions_; ++session) {
      const UserId user = user_of(session);
      WriteBatch rows;
      rows.put(keys::account(shard_of(user, shards_), user), *account);
      rows.put(keys::device(shard_of(user, shards_), user, original_.device), *device);
      for (std::size_t node = 0; node < TimedCluster::size; ++node) cluster_.store(node).write(rows);
    }
    return absl::OkStatus();
  }

  [[nodiscard]] bool is_registered(std::size_t session, std::size_t node) const {
    return !cluster_.node(node).nodes_of(user_of(session)).empty();
  }

  absl::Status fail_over() {
    std::vector<std::size_t> affected;
    for (std::size_t session = 0; session < sessions_; ++session) {
      if (is_registered(session, failing_node)) affected.push_back(session);
    }
    if (affected.size() < 2)
      return absl::FailedPreconditionError("the failing node leads too few users: raise --sessions");
    report_["failover_shards"] = cluster_.node(failing_node).shards_led();
    report_["failover_sessions"] = affected.size();
    cluster_.kill(failing_node);
    std::size_t next = 0;
    const auto are_all_registered = [&] {
      while (next < sessions_ && (is_registered(next, session_node) || is_registered(next, other_survivor))) ++next;
      return next == sessions_;
    };
    CHASQUI_TRY(run_until(are_all_registered, "all sessions to be registered again"));
    run_ms(10);  // the last leader checks its sessions and confirms the registration
    end_phase("failover", "ms", 1e6);
    // A registration that hit a limit is repeated within three renewals, which shows as reads in this phase.
    constexpr std::size_t after_ms = 15'000;
    run_ms(after_ms);
    end_phase("afterwards", "ms_per_s", 1e3 * after_ms);
    return deliver(affected.front(), affected.back());
  }

  absl::Status deliver(std::size_t from, std::size_t to) {
    recipient_ = SessionId(to + 1);
    send(from, testing::text_frame(1, ConversationId::direct(user_of(from), user_of(to)), "hola"));
    return run_until([this] { return is_delivered_; }, "a message to be delivered after the failover");
  }

  void end_phase(const std::string& phase, const char* cpu_unit, double ns_per_unit) {
    const TimedCluster::Costs costs = cluster_.take_costs();
    report_[phase + "_virtual_ms"] = costs.virtual_time.ns / 1'000'000;
    report_[absl::StrCat(phase, "_total_cpu_", cpu_unit)] =
        static_cast<double>(std::reduce(costs.cpu_ns.begin(), costs.cpu_ns.end())) / ns_per_unit;
    report_[absl::StrCat(phase, "_session_node_cpu_", cpu_unit)] =
        static_cast<double>(costs.cpu_ns[session_node]) / ns_per_unit;
    report_[phase + "_longest_step_ms"] = static_cast<double>(costs.longest_step_ns) / 1e6;
    report_[phase + "_longest_step_input"] = absl::StrCat(
        costs.longest_step_input, costs.longest_step_node == session_node ? " on the session node" : " on a peer");
    report_[phase + "_peer_bytes"] = costs.peer_bytes;
    report_[phase + "_range_reads"] = costs.range_reads;
    report_[phase + "_reads_in_flight_max"] = costs.reads_in_flight_max;
  }

  absl::Status run_until(const std::function<bool()>& is_done, const char* goal) {
    for (std::size_t ms = 0; failure_.ok() && !is_done(); ++ms) {
      if (ms == 120'000) return absl::DeadlineExceededError(absl::StrCat("waited 120 virtual seconds for ", goal));
      run_ms(1);
    }
    return failure_;
  }

  void run_ms(std::size_t ms) {
    for (; ms > 0; --ms) {
      if (has_clients_) ++client_ms_;
      while (turns_ < client_ms_ * sessions_ / ping_interval_ms) take_turn(turns_++);
      cluster_.run_millisecond();
    }
  }

  // A session logs in on its first turn, and sends a Ping on each later one.
  void take_turn(std::size_t turn) {
    if (turn < sessions_) {
      cluster_.post(session_node, SessionOpened{SessionId(turn + 1)});
      return send(turn, testing::hello_of({user_of(turn), original_.device, secret_, ""}, Version(), 1));
    }
    client::ClientFrame frame;
    frame.set_request_id(1 + turn / sessions_);
    frame.mutable_ping();
    send(turn % sessions_, std::move(frame));
  }

  void send(std::size_t session, client::ClientFrame frame) {
    client::ClientMessage message;
    *message.add_frames() = std::move(frame);
    cluster_.post(session_node, SessionFrame{SessionId(session + 1), message.SerializeAsString()});
  }

  void on_output(const Output& output) {
    if (const auto* sent = std::get_if<SessionSend>(&output)) {
      receive(*sent);
    } else if (const auto* close = std::get_if<SessionClose>(&output)) {
      failure_.Update(absl::AbortedError("a session was closed: " + close->reason));
    } else if (const auto* answer = std::get_if<HttpAnswer>(&output)) {
      original_ = *answer;
    }
  }

  void receive(const SessionSend& sent) {
    cluster_.post(session_node, SessionWritable{sent.session, sent.bytes.size()});
    client::ServerMessage message;
    if (!message.ParseFromString(sent.bytes))
      failure_.Update(absl::DataLossError("a session received a malformed frame"));
    for (const client::ServerFrame& frame : message.frames()) {
      if (frame.has_hello()) ++logins_;
      if (frame.has_pong()) ++pongs_;
      if (frame.has_push() && sent.session == recipient_) is_delivered_ = true;
      if (frame.has_error()) failure_.Update(absl::AbortedError("a request was refused: " + frame.error().message()));
    }
  }

  std::size_t sessions_;
  ShardCount shards_;
  Report& report_;
  TimedCluster cluster_;
  std::string secret_ = std::string(bounds::secret_bytes, 's');
  HttpAnswer original_;  // the account that all others are copied from
  bool has_clients_ = false;
  std::size_t client_ms_ = 0;
  std::size_t turns_ = 0;
  std::size_t logins_ = 0;
  std::size_t pongs_ = 0;
  SessionId recipient_;
  bool is_delivered_ = false;
  absl::Status failure_;
};

absl::Status run(const std::vector<std::size_t>& counts, ShardCount shards, bool json) {
  for (const std::size_t sessions : counts) {
    Report report{{"bench", "sessions"},
                  {"machine", machine()},
                  {"load_average", load_average()},
                  {"limits", "default"},
                  {"hello_per_second", limits_for(sessions).hello_per_second},
                  {"connection_address_burst", limits_for(sessions).connection_address_burst},
                  {"shards", shards.value},
                  {"sessions", sessions}};
    absl::Status status = Run(sessions, shards, report).measure();
    report["valid"] = status.ok();
    print_report(report, json);
    if (!status.ok()) return status;
    if (!json) std::puts("");
  }
  return absl::OkStatus();
}

}  // namespace
}  // namespace chasqui::bench::sessions

int main(int argc, char** argv) {
  std::vector<std::size_t> sessions{10'000, 100'000, 1'000'000};
  chasqui::ShardCount shards{64};
  bool json = false;
  CLI::App app("Measure the core's memory and CPU for many idle sessions and a change of leaders");
  app.option_defaults()->always_capture_default();
  app.add_option("--sessions", sessions, "Sessions; one run for each number")->check(CLI::Range(100, 4'000'000));
  app.add_option("--shards", shards.value, "Shards")->check(CLI::Range(3, 65'536));
  app.add_flag("--json", json, "Print one JSON object per run");
  CLI11_PARSE(app, argc, argv);
  const absl::Status status = chasqui::bench::sessions::run(sessions, shards, json);
  if (!status.ok()) std::fprintf(stderr, "bench_sessions: %s\n", std::string(status.message()).c_str());
  return status.ok() ? 0 : 1;
}
