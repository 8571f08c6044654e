#include "cli/admin/cluster_wait.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <thread>
#include <utility>

#include "absl/strings/str_cat.h"
#include "cli/format/json_members.h"
#include "cli/format/outcome.h"
#include "cli/format/printable.h"
#include "net/admin_client.h"

namespace chasqui::cli {
namespace {

// Queries the admin socket and paces the attempts, within one deadline. It also bounds a query to a frozen server.
class AdminPoller {
 public:
  using Clock = std::chrono::steady_clock;

  explicit AdminPoller(const Options& options)
      : options_(options),
        timeout_(options.has_timeout ? options.timeout_s : 600),
        deadline_(Clock::now() + timeout_) {}

  // Unavailable means that a later attempt may succeed, and its message says what is missing.
  [[nodiscard]] absl::StatusOr<boost::json::object> query(const std::string& command) const {
    // The last attempt gets a little time too, so that the error names the cluster's state instead of this query.
    const auto left_s =
        std::max<std::int64_t>(2, std::chrono::ceil<std::chrono::seconds>(deadline_ - Clock::now()).count());
    auto response = query_admin_socket(options_.data_directory, command, static_cast<std::uint32_t>(left_s));
    if (response.ok() && response->contains("why")) return absl::UnavailableError(string_at(*response, "why"));
    if (!absl::IsUnavailable(response.status())) return response;
    return absl::UnavailableError(absl::StrCat(
        "no node responds at ", admin_socket_path(options_.data_directory), " (", response.status().message(),
        "). Make sure that it runs on this --data-dir, and that you are root or the server's user"));
  }

  // Repeats `attempt` until it returns anything but Unavailable.
  template <class Attempt>
  [[nodiscard]] absl::StatusOr<boost::json::object> repeat(const Attempt& attempt) const {
    std::string printed;
    for (Clock::time_point next_notice = Clock::now() + std::chrono::seconds(1);;) {
      absl::StatusOr<boost::json::object> result = attempt();
      if (!absl::IsUnavailable(result.status())) return result;
      const std::string reason(result.status().message());
      if (Clock::now() >= deadline_) {
        return absl::DeadlineExceededError(
            absl::StrCat("still waiting after ", timeout_.count(), " s: ", reason,
                         ". If it only needs more time, repeat the command or raise --timeout"));
      }
      if (Clock::now() >= next_notice && std::exchange(printed, reason) != reason) {
        print_notice("waiting: " + reason);
        next_notice = Clock::now() + std::chrono::seconds(5);
      }
      // In a large cluster, each query makes the node connect to all others, so a long wait asks less often.
      const Clock::duration left = deadline_ - Clock::now();
      std::this_thread::sleep_for(std::clamp<Clock::duration>(
          std::min((timeout_ - left) / 10, left), std::chrono::milliseconds(500), std::chrono::seconds(10)));
    }
  }

 private:
  const Options& options_;
  std::chrono::seconds timeout_;
  Clock::time_point deadline_;
};

// Accepts a success only if it still holds two seconds later. A node's copy of the cluster map can lag for a moment,
// and a cluster looks settled between a new node's first connection and the first move to it.
template <class Attempt>
absl::StatusOr<boost::json::object> confirmed(const Attempt& attempt) {
  auto status = attempt();
  if (!status.ok() || objects_at(*status, "processes").size() == 1) return status;
  std::this_thread::sleep_for(std::chrono::seconds(2));
  return attempt();
}

std::string unreachable_reason(const boost::json::object& status) {
  for (const boost::json::object& warning : objects_at(status, "warnings")) {
    if (string_at(warning, "code") == "refused_by_peer") return printable(string_at(warning, "message"));
  }
  for (const boost::json::object& node : objects_at(status, "processes")) {
    const std::string state = string_at(node, "state");
    if (state == "here" || state == "linked" || string_at(node, "standing") == "drains") continue;
    return absl::StrCat(
        "node ", number_at(node, "process"),
        state == "new_store" ? " has a new or damaged disk (see chasqui cluster status)" : " cannot be reached");
  }
  return "";
}

std::string draining_reason(const boost::json::object& node) {
  const std::uint64_t holds = number_at(node, "holds");
  return absl::StrCat("node ", number_at(node, "process"), " still holds ",
                      holds == 0 ? "the cluster map" : absl::StrCat(holds, " of its shards"));
}

absl::Status drain_delayed(const std::string& progress, const boost::json::object& status) {
  const std::string obstacle = unreachable_reason(status);
  return absl::UnavailableError(absl::StrCat(progress, obstacle.empty() ? "" : "; ", obstacle));
}

// `incomplete` covers only this node's shards, and a node that has just joined has none yet.
bool awaits_first_replicas(const boost::json::object& status) {
  const boost::json::value* places = status.if_contains("places");
  return places != nullptr && objects_at(status, "processes").size() >= 3 &&
         std::ranges::any_of(places->as_array(), [](const auto& holders) { return holders.as_array().size() == 1; });
}

// Returns the first reason why the cluster is not fully replicated and at rest, or "" if there is none.
std::string unsettled_reason(const boost::json::object& status) {
  if (std::string reason = unreachable_reason(status); !reason.empty()) return reason;
  if (flag_at(status, "store_damaged") || flag_at(status, "store_rebuilding"))
    return "this node's store is damaged or being rebuilt";
  if (const std::uint64_t count = number_at(status, "without_leader"); count > 0)
    return absl::StrCat("shards without a leader: ", count);
  for (const boost::json::object& node : objects_at(status, "processes")) {
    if (string_at(node, "standing") == "drains" && !is_drained(status, node)) return draining_reason(node);
  }
  if (const std::uint64_t count = number_at(status, "moving"); count > 0) return absl::StrCat("moving shards: ", count);
  if (awaits_first_replicas(status))
    return "some shards have one replica, and get more once three nodes run and are not drained";
  if (number_at(status, "incomplete") > 0) return "some shards lack a full set of replicas";
  return "";
}

}  // namespace

bool is_drained(const boost::json::object& status, const boost::json::object& node) {
  return string_at(node, "standing") == "drains" && number_at(node, "holds") == 0 &&
         std::ranges::count(numbers_at(status, "map_at"), number_at(node, "process")) == 0;
}

absl::StatusOr<boost::json::object> await_settled_cluster(const Options& options) {
  const AdminPoller poller(options);
  const auto settled_status = [&]() -> absl::StatusOr<boost::json::object> {
    auto status = poller.query("cluster");
    if (!status.ok()) return status;
    if (const std::string reason = unsettled_reason(*status); !reason.empty()) return absl::UnavailableError(reason);
    auto stats = poller.query("stats");
    if (!stats.ok()) return stats;
    if (!flag_at(*stats, "ready")) return absl::UnavailableError("this node is not ready");
    return status;
  };
  return poller.repeat([&] { return confirmed(settled_status); });
}

absl::StatusOr<boost::json::object> drain_and_wait(const Options& options, const std::string& command) {
  if (options.is_trial || options.is_undone) return usage_error("--wait cannot be combined with --dry-run or --undo");
  const AdminPoller poller(options);
  auto response = poller.repeat([&]() -> absl::StatusOr<boost::json::object> {
    auto result = poller.query(command);
    if (!absl::IsUnavailable(result.status())) return result;
    auto status = poller.query("cluster");
    if (!status.ok()) return status;
    return drain_delayed("the cluster has not confirmed the drain", *status);
  });
  if (!response.ok()) return response;
  const std::uint64_t id = number_at(*response, "process");
  bool has_begun = false;  // This node's copy of the cluster map can be older than the response.
  const auto drained_status = [&]() -> absl::StatusOr<boost::json::object> {
    auto status = poller.query("cluster");
    if (!status.ok()) return status;
    const auto nodes = objects_at(*status, "processes");
    const auto node = std::ranges::find(nodes, id, [](const auto& one) { return number_at(one, "process"); });
    const std::string standing = node == nodes.end() ? "removed" : string_at(*node, "standing");
    if (standing == "removed" || is_drained(*status, *node)) return status;  // Only a drained node can be removed.
    if (std::exchange(has_begun, standing == "drains") && !has_begun)
      return absl::FailedPreconditionError(absl::StrCat("the drain of node ", id, " was cancelled with --undo"));
    return drain_delayed(draining_reason(*node), *status);
  };
  const auto status = poller.repeat([&] { return confirmed(drained_status); });
  return status.ok() ? response : status;
}

}  // namespace chasqui::cli
