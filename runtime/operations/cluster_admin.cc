// The dispatch of ClusterAdmin, and its operations for verification, the clock, statistics and backups.
#include "runtime/operations/cluster_admin.h"

#include <boost/json.hpp>
#include <memory>
#include <utility>

#include "core/base/check.h"
#include "net/clock.h"
#include "runtime/cluster/bucket_warnings.h"
#include "runtime/formats/json_codec.h"
#include "runtime/operations/diagnostic_bundle.h"
#include "runtime/telemetry/process_metrics.h"

namespace chasqui {
namespace {

template <class Response>
std::function<void(absl::StatusOr<Response>)> as_api_answer(CallId call,
                                                            const std::function<void(const ApiAnswer&)>& done) {
  return [call, done](absl::StatusOr<Response> result) {
    ApiAnswer answer;
    answer.call = call;
    answer.code = static_cast<std::uint32_t>(result.status().code());
    answer.message = std::string(result.status().message());
    if (result.ok()) {
      CHASQUI_ASSERT(result->IsInitialized(), "a response has its required fields");
      answer.response = std::make_shared<const Response>(*std::move(result));
    }
    done(answer);
  };
}

api::VerificationProblem verification_problem(const VerificationStatus::Problem& problem) {
  using enum VerificationStatus::Problem::Kind;
  using Described = api::VerificationProblem;
  Described described;
  const auto of_shard = [&](Described::Kind kind) {
    described.set_kind(kind);
    described.set_shard(problem.shard.value());
  };
  const auto of_replica = [&](Described::Kind kind) {
    of_shard(kind);
    described.set_process(process_of(problem.node).value());
  };
  const auto of_store = [&](Described::Kind kind) {
    described.set_kind(kind);
    described.set_process(process_of(problem.node).value());
    described.set_store(place_of(problem.node) + 1);
  };
  switch (problem.kind) {
    case DamagedReplica: of_replica(Described::DAMAGED_REPLICA); break;
    case UnverifiedReplica: of_replica(Described::UNVERIFIED_REPLICA); break;
    case SharedGap: of_shard(Described::SHARED_GAP); break;
    case UnavailableShard: of_shard(Described::UNAVAILABLE_SHARD); break;
    case DamagedStore: of_store(Described::DAMAGED_STORE); break;
    case BadFiles: of_store(Described::BAD_FILES); break;
    case UncheckedDisk: of_store(Described::UNCHECKED_DISK); break;
  }
  if (problem.kind == SharedGap || problem.kind == BadFiles) described.set_count(problem.count);
  return described;
}

}  // namespace

void ClusterAdmin::serve(const ApiCall& call, const std::function<void(const ApiAnswer&)>& done) {
  const auto operation = static_cast<api::Operation>(call.operation);
  CHASQUI_ASSERT(call.is_operator && api::is_cluster_operation(operation) && call.request,
                 "only the admin socket submits cluster operations, after it has parsed them");
  // NOLINTBEGIN(bugprone-macro-parentheses): the arguments are names and types
#define CHASQUI_API_ROUTE(name, method, path, access, Request, Response, ...) \
  if (operation == api::Operation::name)                                      \
    return name(dynamic_cast<const api::Request&>(*call.request), as_api_answer<api::Response>(call.call, done));
  // NOLINTEND(bugprone-macro-parentheses)
  CHASQUI_CLUSTER_ROUTES(CHASQUI_API_ROUTE)
#undef CHASQUI_API_ROUTE
}

void ClusterAdmin::report_health(const std::function<void(const std::string&, const std::string&)>& done) {
  get_cluster({}, [this, done](const absl::StatusOr<api::ClusterStatus>& status) {
    CHASQUI_ASSERT(status.ok(), "the status is available in any state of the cluster");
    const std::string cluster = boost::json::serialize(api::to_json(*status));
    owner_.sum_stats([done, cluster](const std::string& stats) { done(cluster, stats); });
  });
}

void ClusterAdmin::get_stats(const api::Empty& /*request*/, const Respond<api::JsonObject>& respond) {
  owner_.sum_stats([respond](const std::string& json_text) {
    api::JsonObject stats;
    stats.set_text(json_text);
    respond(stats);
  });
}

void ClusterAdmin::get_bundle(const api::Empty& request, const Respond<api::JsonObject>& respond) {
  get_cluster(request, [this, respond](const absl::StatusOr<api::ClusterStatus>& status) {
    CHASQUI_ASSERT(status.ok(), "the status is available in any state of the cluster");
    owner_.gather([this, respond, cluster = *status](Metrics::Stats stats) {
      stats.push_back(read_process_stats(false));
      api::JsonObject bundle;
      bundle.set_text(
          boost::json::serialize(diagnostic_bundle(api::to_json(cluster), config_, Metrics::families(stats))));
      respond(bundle);
    });
  });
}

void ClusterAdmin::start_verification(const api::Empty& request, const Respond<api::ClusterVerification>& respond) {
  nodes_.first().step_now(VerifyCall{});
  get_verification(request, respond);
}

void ClusterAdmin::get_verification(const api::Empty& /*request*/, const Respond<api::ClusterVerification>& respond) {
  constexpr int problems_listed_max = 500;
  const VerificationStatus status = nodes_.first().verification();
  if (status.shards == 0)
    return respond(absl::NotFoundError("no verification is running: the server has restarted, so see its log"));
  api::ClusterVerification verification;
  verification.set_done(status.shards_done == status.shards && status.disks_done == status.disks);
  verification.set_shards(status.shards);
  verification.set_shards_done(status.shards_done);
  verification.set_disks(status.disks);
  verification.set_disks_done(status.disks_done);
  verification.set_problem_count(status.problems.size());
  for (const VerificationStatus::Problem& problem : status.problems) {
    if (verification.problems_size() < problems_listed_max)
      *verification.add_problems() = verification_problem(problem);
  }
  explain_bucket_findings(owner_.current_reports(), nodes_.peers() + 1, verification);
  respond(std::move(verification));
}

void ClusterAdmin::confirm_clock(const api::Empty& /*request*/, const Respond<api::ClockConfirmation>& respond) {
  const auto confirm = [](Reactor& reactor) { reactor.step_now(ConfirmClockCall{}); };
  nodes_.at_each(confirm, [this, respond] {
    if (!nodes_.first().watch().permit.is_clock_confirmed) {
      return respond(absl::FailedPreconditionError(
          "this node's clock differs from its peers' by more than 10 s: correct the wrong clock"));
    }
    api::ClockConfirmation confirmation;
    confirmation.set_done(true);
    confirmation.set_time_ms(now().wall.ms);
    respond(confirmation);
  });
}

void ClusterAdmin::get_backup_info(const api::Empty& /*request*/, const Respond<api::NodeBackup>& respond) {
  backup_.describe(false, respond);
}

void ClusterAdmin::create_checkpoints(const api::Empty& /*request*/, const Respond<api::NodeBackup>& respond) {
  backup_.describe(true, respond);
}

}  // namespace chasqui
