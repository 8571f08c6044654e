#include "runtime/operations/dependency_monitor.h"

#include <algorithm>
#include <boost/asio/post.hpp>
#include <map>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/number_list.h"
#include "net/clock.h"
#include "runtime/base/logging.h"

namespace chasqui {
namespace {

constexpr std::uint64_t looks_per_disk_probe = 3;
constexpr std::uint64_t looks_per_sign_on_probe = 12;
constexpr std::ptrdiff_t reported_parts_max = 8;  // of each dependency
constexpr std::size_t reported_reason_bytes_max = 400;

// A report's strings must be valid UTF-8, but a reason can quote a path or another server.
std::string printable_reason(std::string reason) {
  reason.resize(std::min(reason.size(), reported_reason_bytes_max));
  std::ranges::replace_if(reason, [](unsigned char c) { return c < ' ' || c > '~'; }, '?');
  return reason;
}

}  // namespace

void DependencyMonitor::look() {
  ++looks_;
  health_.record(Dependency::Log, logging::check(), mono_now());
  const bool lacks_leaders = hooks_.expects_leaders() && nodes_.first().watch().shards_without_leader > 0;
  health_.record(Dependency::Majority,
                 lacks_leaders ? absl::UnavailableError("some shards have no reachable leader") : absl::OkStatus(),
                 mono_now());
  probe_attachments();
  if (looks_ % looks_per_sign_on_probe == 0 || health_.is_suspect(Dependency::SignOn)) hooks_.probe_sign_on();
  publish();
  nodes_.after(seconds(5), [this] { look(); });
}

void DependencyMonitor::probe_attachments() {
  if (is_probing_disk_) {
    health_.record(Dependency::Attachments, absl::UnavailableError("their disk does not respond"), mono_now());
    return;
  }
  const bool is_suspect = health_.is_suspect(Dependency::Attachments);
  if (!is_suspect && looks_ % looks_per_disk_probe != 1) return;
  is_probing_disk_ = disk_.submit([this, is_suspect] {
    const absl::Status outcome = hooks_.probe_attachments(is_suspect);
    // A failure may have been recorded since, which only a thorough probe can disprove.
    if (is_suspect || !outcome.ok()) health_.record(Dependency::Attachments, outcome, mono_now());
    boost::asio::post(nodes_.first().io(), [this] {
      is_probing_disk_ = false;
      publish();
    });
  });
}

void DependencyMonitor::publish() {
  peer::NodeReport current;
  for (const DependencyHealth::Failing& failing : health_.failing(mono_now())) {
    const std::string name(dependency_kinds.at(static_cast<std::size_t>(failing.dependency)).name);
    if (std::ranges::count(current.failing(), name, &peer::NodeReport::Failing::dependency) == reported_parts_max)
      continue;
    peer::NodeReport::Failing& added = *current.add_failing();
    added.set_dependency(name);
    added.set_reason(printable_reason(failing.reason));
  }
  if (current.SerializeAsString() == report_.SerializeAsString()) return;
  for (const peer::NodeReport::Failing& before : report_.failing()) {
    if (std::ranges::count(current.failing(), before.dependency(), &peer::NodeReport::Failing::dependency) == 0)
      logging::log(logging::Level::Info, "a dependency has stopped failing", {{"subject", before.dependency()}});
  }
  report_ = std::move(current);
  hooks_.changed();
}

void DependencyMonitor::add_stats(boost::json::object& stats) const {
  boost::json::object& failing = stats["dependency_failing"].emplace_object();
  for (const DependencyKind& kind : dependency_kinds) failing[std::string(kind.name)] = 0;
  for (const peer::NodeReport::Failing& one : report_.failing()) failing[one.dependency()] = 1;
}

void add_dependency_warnings(const NodeReports& reports, StatusWarnings& warnings) {
  std::map<std::pair<std::string, std::string>, std::vector<std::uint64_t>> nodes_by_failure;
  for (const auto& [process, report] : reports) {
    for (const peer::NodeReport::Failing& failing : report->failing()) {
      std::vector<std::uint64_t>& nodes = nodes_by_failure[{failing.dependency(), printable_reason(failing.reason())}];
      if (nodes.empty() || nodes.back() != process.value()) nodes.push_back(process.value());
    }
  }
  for (const auto& [failure, nodes] : nodes_by_failure) {
    const auto& [name, reason] = failure;
    const auto* kind = std::ranges::find(dependency_kinds, std::string_view(name), &DependencyKind::name);
    if (kind == dependency_kinds.end()) continue;  // A later version reports it by itself.
    warnings.push_back(
        {.code = "dependency_failing",
         .subject = name,
         .nodes = nodes,
         .message = absl::StrCat(number_list("Node", nodes), " ", kind->problem, ": ", reason, ". ", kind->advice)});
  }
}

}  // namespace chasqui
