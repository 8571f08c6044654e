// chasqui cluster: what operators ask and do.
#include <unistd.h>

#include <cstdio>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/text.h"
#include "net/cluster_certificates.h"
#include "runtime/chasqui/admin_line.h"
#include "runtime/chasqui/channel.h"
#include "runtime/chasqui/commands.h"
#include "runtime/chasqui/outcome.h"

namespace chasqui::cli {
namespace {

namespace json = boost::json;

constexpr int tries_max = 60;  // a second apart

int refuse(const absl::Status& status) {
  report(status);
  return exit_code(status);
}

int make_certificates(const Options& options) {
  if (options.cluster.empty() || options.nodes.empty() || options.out.empty()) {
    return refuse(usage_error("say --cluster NAME, --node N for each node, and --out DIR"));
  }
  std::vector<ProcessId> processes;
  for (const std::uint64_t node : options.nodes) processes.emplace_back(node);
  if (absl::Status status = make_cluster_certificates(options.cluster, processes, options.out); !status.ok()) {
    return refuse(absl::IsInvalidArgument(status) ? usage_error(std_view(status.message())) : status);
  }
  const char* out = options.out.c_str();
  std::printf("%s/ca.pem is the authority of cluster %s; keep %s/ca.key away from the nodes\n", out,
              options.cluster.c_str(), out);
  for (const ProcessId process : processes) {
    std::printf("for node %llu: %s/ca.pem, %s/node-%llu.pem and .key, good for %d days; the same call renews them\n",
                static_cast<unsigned long long>(process.value()), out, out,
                static_cast<unsigned long long>(process.value()), node_certificate_days);
  }
  return exit_done;
}

// One line for each process, then how the shards stand.
void print_status(const json::object& status) {
  for (const json::value& one : status.at("processes").as_array()) {
    const json::object& process = one.as_object();
    const std::string state = string_at(process, "state");
    const auto number = static_cast<unsigned long long>(number_at(process, "process"));
    const std::string leads = absl::StrCat("leads ", number_at(process, "leads"), " shards");
    const std::string zone = process.contains("zone") ? " in " + string_at(process, "zone") : "";
    std::printf("node %llu  %s%s  %s\n", number, string_at(process, "address").c_str(), zone.c_str(),
                state == "here"        ? absl::StrCat("this one, ", leads).c_str()
                : state == "linked"    ? absl::StrCat("up, ", leads).c_str()
                : state == "new_store" ? absl::StrCat("has a new disk: if the old one is lost for good, say chasqui "
                                                      "cluster replace ",
                                                      number)
                                             .c_str()
                                       : "cannot be reached");
  }
  std::printf("%llu shards, %llu without a leader; of the %llu that this node holds %llu lack a whole replica\n",
              static_cast<unsigned long long>(number_at(status, "shards")),
              static_cast<unsigned long long>(number_at(status, "without_leader")),
              static_cast<unsigned long long>(number_at(status, "held_here")),
              static_cast<unsigned long long>(number_at(status, "incomplete")));
}

// In a cluster that was just upgraded, or is short of a leader, it takes a moment until that can be done.
absl::StatusOr<json::object> ask_until_done(const std::string& data_directory, const std::string& line) {
  for (int tries = 0;; ++tries) {
    absl::StatusOr<json::object> answer = ask_admin(data_directory, line);
    const json::value* is_done = answer.ok() ? answer->if_contains("replaced") : nullptr;
    if (is_done == nullptr || flag_at(*answer, "replaced")) return answer;
    if (tries == tries_max) return absl::UnavailableError(string_at(*answer, "why"));
    ::sleep(1);
  }
}

int ask(const Options& options, const std::string& line) {
  const absl::StatusOr<json::object> answer = ask_until_done(options.data_directory, line);
  if (!answer.ok()) return refuse(answer.status());
  if (options.json) {
    std::printf("%s\n", json::serialize(*answer).c_str());
  } else if (options.who == "status") {
    print_status(*answer);
  } else {
    const auto node = static_cast<unsigned long long>(options.replaced);
    std::printf(options.is_trial ? "node %llu has a new disk, and can be taken in with it: what only the old one had "
                                   "is given up then\n"
                                 : "node %llu is taken in with its new disk; it copies what it lacks from the others "
                                   "(chasqui cluster status)\n",
                node);
  }
  return exit_done;
}

}  // namespace

int run_cluster(const Options& options) {
  if (options.who == "init-certs") return make_certificates(options);
  if (options.who == "status") return ask(options, "cluster");
  if (options.replaced == 0) return refuse(usage_error("say which node: chasqui cluster replace N"));
  return ask(options, absl::StrCat("replace ", options.replaced, options.is_trial ? " dry-run" : ""));
}

}  // namespace chasqui::cli
