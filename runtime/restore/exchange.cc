// The objects in the folder:
//
//   entered/NODE-REQUEST-POINT-SUM-NONCE
//                                      one for each process, with its Coverage; a new start replaces it
//   RUN/STEP/NODE, RUN/plan/NODE       summaries, and the first process's outcome
//   RUN/ROUND/TO/FROM-PART[-last]      updates
//   result/NODE                        the outcome of the run that has succeeded
//   finished/NODE
#include "runtime/restore/exchange.h"

#include <algorithm>
#include <chrono>
#include <thread>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "core/base/digest.h"
#include "runtime/backup/object_operations.h"
#include "runtime/base/parallel.h"
#include "storage/format.h"

namespace chasqui::restore {
namespace {

using exchange::Summary;

constexpr std::size_t outboxes_bytes_max = 64 << 20;

std::string name_of(ProcessId process) {
  return absl::StrCat(process.value());
}

std::string describe_nodes(const std::vector<ProcessId>& nodes) {
  constexpr std::size_t named_max = 10;
  std::vector<std::string> names;
  for (std::size_t i = 0; i < std::min(nodes.size(), named_max); ++i) names.push_back(name_of(nodes[i]));
  return absl::StrCat(nodes.size() == 1 ? "node " : "nodes ", absl::StrJoin(names, ", "),
                      nodes.size() > named_max ? absl::StrCat(" and ", nodes.size() - named_max, " more") : "");
}

absl::Status other_request(ProcessId first) {
  return absl::FailedPreconditionError(absl::StrCat(
      "node ", first.value(),
      " has used this --parallel location for another restore. All nodes need the same version, --history, --at, "
      "--backup, --skip-deletions, cluster.peers and cluster.nodes_per_process. If you have changed one of these on "
      "all nodes, use an empty location"));
}

}  // namespace

Exchange::Exchange(Job& job, backup::Repository folder, ProcessId self, std::set<ProcessId> all,
                   const std::string& request)
    : job_(job),
      folder_(std::move(folder)),
      self_(self),
      all_(std::move(all)),
      request_(absl::StrCat(absl::Hex(xxh3_64(request), absl::kZeroPad16))) {}

absl::Status Exchange::enter(bool resumes, const Coverage& coverage) {
  CHASQUI_ASSIGN(finished, listed("finished/"));
  if (finished.contains(self_) && !resumes) {
    return absl::FailedPreconditionError(
        absl::StrCat("node ", self_.value(),
                     " has already finished a restore through this --parallel location. To restore all nodes again, "
                     "use an empty one. If only this node has lost its data directory, start chasquid on an empty "
                     "directory after the other nodes. If it has run before, also run `chasqui cluster replace ",
                     self_.value(), "` on one of them"));
  }
  CHASQUI_ASSIGN(earlier, folder_.list("entered/"));
  const std::string nonce = absl::BytesToHexString(storage::random_store_id());
  CHASQUI_TRY(folder_.put(absl::StrCat("entered/", self_.value(), "-", request_, "-", coverage.point_ms, "-",
                                       coverage.index_sum, "-", nonce),
                          ""));
  for (const std::string& name : earlier) {
    if (backup::leading_number(name) == self_.value()) CHASQUI_TRY(folder_.remove("entered/" + name));
  }
  return entered(run_).status();
}

absl::StatusOr<std::set<ProcessId>> Exchange::entered(std::uint64_t& run) const {
  CHASQUI_ASSIGN(names, folder_.list("entered/"));
  std::erase_if(names,
                [this](const std::string& name) { return !all_.contains(ProcessId(backup::leading_number(name))); });
  std::map<ProcessId, std::vector<bool>> starts;  // whether each has this request
  for (const std::string& name : names)
    starts[ProcessId(backup::leading_number(name))].push_back(name.find("-" + request_ + "-") != std::string::npos);
  if (starts[*all_.begin()] == std::vector{false}) return other_request(*all_.begin());
  std::set<ProcessId> present;
  for (const auto& [process, matches] : starts) {
    if (matches == std::vector{true}) present.insert(process);
  }
  run = xxh3_64(absl::StrJoin(names, " ")) >> 16;
  return present;
}

absl::StatusOr<std::map<ProcessId, Coverage>> Exchange::coverages() const {
  CHASQUI_ASSIGN(names, folder_.list("entered/"));
  std::map<ProcessId, Coverage> found;
  for (const std::string& name : names) {
    const std::vector<std::string> parts = absl::StrSplit(name, '-');
    Coverage coverage;
    if (parts.size() == 5 && parts[1] == request_ && absl::SimpleAtoi(parts[2], &coverage.point_ms) &&
        absl::SimpleAtoi(parts[3], &coverage.index_sum))
      found[ProcessId(backup::leading_number(name))] = coverage;
  }
  return found;
}

absl::StatusOr<std::set<ProcessId>> Exchange::listed(const std::string& folder) const {
  CHASQUI_ASSIGN(names, folder_.list(folder));
  std::set<ProcessId> processes;
  for (const std::string& name : names) processes.emplace(backup::leading_number(name));
  return processes;
}

absl::StatusOr<std::optional<Summary>> Exchange::result() const {
  CHASQUI_ASSIGN(writers, listed("result/"));
  if (writers.empty()) return std::nullopt;
  CHASQUI_ASSIGN(summary, folder_.read<Summary>("result/" + name_of(*writers.begin())));
  if (summary.request() != request_) return other_request(*writers.begin());
  return std::optional(std::move(summary));
}

absl::Status Exchange::check_run() const {
  std::uint64_t current = 0;
  CHASQUI_TRY(entered(current).status());
  CHASQUI_ASSIGN(published, listed("result/"));
  return current == run_ && published.empty() ? absl::OkStatus() : absl::AbortedError("this run has ended");
}

absl::Status Exchange::wait_for(const char* step, const std::set<ProcessId>& wanted, const Present& present) {
  using namespace std::chrono_literals;
  auto next_notice = std::chrono::steady_clock::now() + 3s;
  for (auto pause = 20ms;; pause = std::min(pause * 3 / 2, 2'000ms)) {
    CHASQUI_ASSIGN(found, present());
    std::vector<ProcessId> missing;
    std::ranges::set_difference(wanted, found, std::back_inserter(missing));
    if (missing.empty()) return absl::OkStatus();
    if (std::chrono::steady_clock::now() >= next_notice) {
      job_.notice(absl::StrCat("waiting for ", describe_nodes(missing), " to ", step,
                               "; if the command has ended there, run it again"));
      next_notice += 60s;
    }
    std::this_thread::sleep_for(pause);
  }
}

absl::Status Exchange::wait_in_run(const char* step, const std::set<ProcessId>& wanted, const Present& present) {
  return wait_for(step, wanted, [&]() -> absl::StatusOr<std::set<ProcessId>> {
    CHASQUI_TRY(check_run());
    return present();
  });
}

absl::Status Exchange::begin_run() {
  round_ = 0;
  outboxes_.clear();
  for (const ProcessId process : all_) {
    if (process != self_) outboxes_[process] = {};
  }
  return wait_for("start this restore with the same --parallel location and cluster.id", all_,
                  [this] { return entered(run_); });
}

absl::StatusOr<Summary> Exchange::gather(const char* step, const std::string& outcome_folder, const Summary& own,
                                         const Combine& combine) {
  const std::string parts = absl::StrCat(run_, "/", std::string(step, std::string_view(step).find(' ')), "/");
  const std::string outcome_path = outcome_folder + name_of(*all_.begin());
  CHASQUI_TRY(folder_.put(parts + name_of(self_), own.SerializeAsString()));
  CHASQUI_TRY(wait_in_run(step, all_, [&] { return listed(parts); }));
  if (!is_first()) {
    CHASQUI_TRY(wait_in_run("coordinate", {*all_.begin()}, [&] { return listed(outcome_folder); }));
    return folder_.read<Summary>(outcome_path);
  }
  std::vector<Summary> summaries;
  for (const ProcessId process : all_) {
    CHASQUI_ASSIGN(summary, folder_.read<Summary>(parts + name_of(process)));
    summaries.push_back(std::move(summary));
  }
  CHASQUI_ASSIGN(outcome, combine(summaries));
  outcome.set_run(run_);
  outcome.set_request(request_);
  CHASQUI_TRY(folder_.put(outcome_path, outcome.SerializeAsString()));
  return std::move(outcome);
}

absl::StatusOr<Summary> Exchange::agree(const Summary& own, const Combine& combine) {
  return gather("load the backup", absl::StrCat(run_, "/plan/"), own, combine);
}

absl::Status Exchange::publish(const Summary& own, const Combine& combine) {
  return gather("upload the restored shards", "result/", own, combine).status();
}

std::string Exchange::inbox_of(ProcessId process, std::uint64_t round) const {
  return absl::StrCat(run_, "/", round, "/", process.value(), "/");
}

absl::Status Exchange::flush(ProcessId to, Outbox& outbox, bool is_last) const {
  const std::string name =
      absl::StrCat(self_.value(), "-", absl::Dec(outbox.parts++, absl::kZeroPad9), is_last ? "-last" : "");
  return folder_.put(inbox_of(to, round_) + name, std::exchange(outbox.bytes, {}));
}

void Exchange::send(ProcessId to, const exchange::Update& update) {
  if (!send_status_.ok()) return;
  Outbox& outbox = outboxes_.at(to);
  exchange::Updates one;
  *one.add_updates() = update;
  one.AppendToString(&outbox.bytes);  // concatenated Updates messages are one Updates
  if (outbox.bytes.size() >= std::min(backup::chunk_bytes, outboxes_bytes_max / outboxes_.size()))
    send_status_ = flush(to, outbox, false);
}

absl::Status Exchange::end_round(const std::function<void(const exchange::Update&)>& receive) {
  CHASQUI_TRY(std::exchange(send_status_, {}));
  std::vector<ProcessId> others;
  for (const auto& [process, outbox] : outboxes_) others.push_back(process);
  CHASQUI_TRY(for_each_in_parallel(others.size(), backup::parallel_requests,
                                   [&](std::size_t i) { return flush(others[i], outboxes_.at(others[i]), true); }));
  for (auto& [process, outbox] : outboxes_) outbox.parts = 0;
  const std::string inbox = inbox_of(self_, round_++);
  std::vector<std::string> names;
  // A listing is not atomic, so a sender is complete only if its parts are all there.
  const auto complete = [&]() -> absl::StatusOr<std::set<ProcessId>> {
    CHASQUI_ASSIGN(found, folder_.list(inbox));
    names = std::move(found);
    std::map<ProcessId, std::uint64_t> parts;
    std::set<ProcessId> senders;
    for (const std::string& name : names) {
      const ProcessId sender(backup::leading_number(name));
      const std::uint64_t earlier = parts[sender]++;
      if (name.ends_with("-last") && backup::leading_number(name.substr(name.find('-') + 1)) == earlier)
        senders.insert(sender);
    }
    return senders;
  };
  CHASQUI_TRY(wait_in_run("reconcile the shards", {others.begin(), others.end()}, complete));
  for (const std::string& name : names) {
    CHASQUI_ASSIGN(part, folder_.read<exchange::Updates>(inbox + name));
    for (const exchange::Update& update : part.updates()) receive(update);
  }
  return absl::OkStatus();
}

absl::Status Exchange::finish() {
  CHASQUI_TRY(folder_.put("finished/" + name_of(self_), ""));
  return wait_for("write the stores", all_, [this] { return listed("finished/"); });
}

}  // namespace chasqui::restore
