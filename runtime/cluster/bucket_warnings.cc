#include "runtime/cluster/bucket_warnings.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/number_list.h"

namespace chasqui {
namespace {

std::string describe_lost_objects(const peer::NodeReport::ObjectStore& bucket) {
  return absl::StrCat("The bucket has lost ", bucket.lost(), bucket.lost() == 1 ? " attachment" : " attachments",
                      bucket.first_loss().empty() ? "" : ": ", bucket.first_loss(),
                      ". Once backup.destination has a readable copy, `chasqui cluster verify` puts it back. See "
                      "docs/operating/object_storage.md.");
}

}  // namespace

void add_bucket_warnings(const NodeReports& reports, StatusWarnings& warnings) {
  std::map<std::pair<std::string_view, std::string>, std::vector<std::uint64_t>> nodes_by_problem;
  for (const auto& [process, report] : reports) {
    const auto add = [&nodes_by_problem, node = process.value()](std::string_view code, const std::string& message) {
      nodes_by_problem[{code, message}].push_back(node);
    };
    const peer::NodeReport::ObjectStore& bucket = report->object_store();
    if (!bucket.failure().empty())
      add("object_store_failing",
          absl::StrCat("The attachments' bucket (media.object_store) does not work: ", bucket.failure(), "."));
    if (!bucket.direct_url_problem().empty()) add("direct_url_unusable", bucket.direct_url_problem() + ".");
    if (bucket.lost() > 0) add("objects_lost", describe_lost_objects(bucket));
  }
  for (const auto& [problem, nodes] : nodes_by_problem) {
    warnings.push_back({problem.first, "", nodes,
                        absl::StrCat(problem.second, " This was found by ", number_list("node", nodes), ".")});
  }
}

void explain_bucket_findings(const NodeReports& reports, std::size_t processes,
                             api::ClusterVerification& verification) {
  bool is_complete = verification.done() && reports.size() >= processes;
  for (api::VerificationProblem& problem : *verification.mutable_problems()) {
    const bool is_unchecked = problem.kind() == api::VerificationProblem::UNCHECKED_DISK;
    is_complete = is_complete && !is_unchecked;
    const auto report = reports.find(ProcessId(problem.process()));
    if (report == reports.end() || problem.store() != 1) continue;  // The first store's check covers the attachments.
    const peer::NodeReport::ObjectStore& bucket = report->second->object_store();
    if (is_unchecked && !bucket.verification().failure().empty()) {
      problem.set_detail(absl::StrCat("The attachments in the bucket could not be checked: ",
                                      bucket.verification().failure(), ". Verify again when it works."));
    } else if (problem.kind() == api::VerificationProblem::BAD_FILES && bucket.lost() > 0) {
      problem.set_detail(describe_lost_objects(bucket));
    }
  }
  for (const auto& [process, report] : reports) is_complete = is_complete && report->object_store().has_verification();
  if (!is_complete) return;
  for (const auto& [process, report] : reports) {
    const auto& counts = report->object_store().verification();
    verification.set_objects(verification.objects() + counts.listed());
    verification.set_objects_read(verification.objects_read() + counts.read());
    verification.set_object_repairs(verification.object_repairs() + counts.repaired());
  }
}

}  // namespace chasqui
