// The objects in the exchange, besides the uploaded shards:
//
//   entered/NODE-REQUEST-POINT-SUM-NONCE  a node's entry, with its Coverage; a new start replaces it
//   RUN/load/NODE, RUN/upload/NODE        the nodes' summaries
//   RUN/STEP/NODE                         the reports of a recovery
//   RUN/plan/NODE                         the coordinator's plan
//   RUN/ROUND/TO/FROM-PART[-last]         updates
//   result/NODE                           the plan and the counts of the run that has succeeded
//   finished/NODE                         the result from which the node has written its stores
#include "core/restore/exchange.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "core/base/digest.h"

namespace chasqui::restore::parallel {
namespace {

constexpr Duration retry_time_max = seconds(30);
constexpr Duration first_notice_delay = seconds(3);

std::uint64_t leading_number(std::string_view name) {
  std::uint64_t number = 0;
  return std::from_chars(name.data(), name.data() + name.size(), number).ec == std::errc() ? number : 0;
}

std::set<ProcessId> writers_of(const std::vector<std::string>& names) {
  std::set<ProcessId> writers;
  for (const std::string& name : names) writers.emplace(leading_number(name));
  return writers;
}

// A listing is not atomic, so a sender is complete only if its parts are all there.
std::set<ProcessId> complete_senders(const std::vector<std::string>& names) {
  std::map<ProcessId, std::uint64_t> parts;
  std::set<ProcessId> senders;
  for (const std::string& name : names) {
    const ProcessId sender(leading_number(name));
    const std::uint64_t earlier = parts[sender]++;
    if (name.ends_with("-last") && leading_number(name.substr(name.find('-') + 1)) == earlier) senders.insert(sender);
  }
  return senders;
}

std::string describe_nodes(const std::vector<ProcessId>& nodes) {
  constexpr std::size_t named_max = 10;
  std::vector<std::uint64_t> named;
  for (std::size_t i = 0; i < std::min(nodes.size(), named_max); ++i) named.push_back(nodes[i].value());
  return absl::StrCat(nodes.size() == 1 ? "node " : "nodes ", absl::StrJoin(named, ", "),
                      nodes.size() > named_max ? absl::StrCat(" and ", nodes.size() - named_max, " more") : "");
}

absl::Status other_request(ProcessId node) {
  return absl::FailedPreconditionError(absl::StrCat(
      "node ", node.value(),
      " has used this exchange folder for another restore. All nodes need the same version, --history, --at, "
      "--backup, --skip-deletions, cluster.peers and cluster.nodes_per_process. If you have changed one of these on "
      "all nodes, begin again"));
}

absl::Status lost_entry(ProcessId node) {
  return absl::UnavailableError(
      absl::StrCat("the exchange folder has lost the entry of node ", node.value(),
                   ": if it is a mount point, mount it, and check that no other machine uses this node.id"));
}

absl::Status run_ended() {
  return absl::AbortedError("this run has ended");
}

bool is_temporary(const absl::Status& status) {
  return absl::IsUnavailable(status) || absl::IsDataLoss(status) || absl::IsNotFound(status) ||
         absl::IsInternal(status);
}

}  // namespace

absl::Status resumable(const absl::Status& status) {
  if (status.ok()) return status;
  const char* advice = ". If the exchange folder has lost data, begin again on all nodes with an empty one";
  return absl::UnavailableError(absl::StrCat(status.message(), absl::IsDataLoss(status) ? advice : ""));
}

Exchange::Exchange(const Settings& settings, Channel& channel)
    : settings_(settings),
      channel_(channel),
      request_(absl::StrCat(absl::Hex(xxh3_64(settings.request), absl::kZeroPad16))),
      entry_(absl::StrCat(settings.self.value(), "-", request_, "-", settings.coverage.point_ms, "-",
                          settings.coverage.index_sum, "-", absl::BytesToHexString(settings.nonce))) {
  CHASQUI_ASSERT(settings.all.contains(settings.self), "a node is a member of the cluster that it restores");
  CHASQUI_ASSERT(!settings.nonce.empty(), "each start has its own entry");
}

Step Exchange::retry(const Operation& operation, const std::string* expected) {
  const MonoTime deadline = channel_.now() + retry_time_max;
  const Operation backoff = Pause{milliseconds(500)};
  for (bool is_first = true;; is_first = false) {
    absl::Status status = co_await channel_.perform(operation);
    if (status.ok() && expected != nullptr && !std::ranges::binary_search(channel_.result().names, *expected))
      status = lost_entry(settings_.self);
    if (!is_temporary(status) || channel_.now() >= deadline) co_return resumable(status);
    const Operation notice = ShowNotice{absl::StrCat(status.message(), "; retrying")};
    if (is_first) CHASQUI_AWAIT_STEP(channel_.perform(notice));
    CHASQUI_AWAIT_STEP(channel_.perform(backoff));
  }
}

Step Exchange::list(const std::string& folder, Names& names) {
  const Operation operation = ListObjects{folder};
  CHASQUI_AWAIT_STEP(retry(operation));
  names = std::move(channel_.result().names);
  co_return absl::OkStatus();
}

Step Exchange::put(const std::string& path, const google::protobuf::MessageLite& message) {
  const Object object{path, message.SerializeAsString()};
  const Operation operation = PutObjects{{&object, 1}, entry_path()};
  CHASQUI_AWAIT_STEP(retry(operation));
  co_return absl::OkStatus();
}

Step Exchange::read(const std::string& path, google::protobuf::MessageLite& message) {
  const Operation operation = GetObject{path};
  CHASQUI_AWAIT_STEP(retry(operation));
  if (message.ParseFromString(channel_.result().content)) co_return absl::OkStatus();
  co_return resumable(absl::DataLossError(absl::StrCat("the exchanged file ", path, " cannot be decoded")));
}

Step Exchange::refuse_repetition() {
  if (settings_.resumes) co_return absl::OkStatus();
  const std::string folder = "finished/";
  Names names;
  CHASQUI_AWAIT_STEP(list(folder, names));
  if (!writers_of(names).contains(settings_.self)) co_return absl::OkStatus();
  co_return absl::FailedPreconditionError(
      absl::StrCat("node ", settings_.self.value(),
                   " has already finished a restore through this exchange folder. To restore all nodes again, "
                   "use an empty one. If only this node has lost its data directory, start chasquid on an empty "
                   "directory after the other nodes. If it has run before, also run `chasqui cluster replace ",
                   settings_.self.value(), "` on one of them"));
}

// The write is not retried. If the exchange were mounted between two attempts, the entry could exist in the bare mount
// point too, and would no longer tell the two apart.
Step Exchange::enter() {
  const Object entry{entry_path(), ""};
  const Operation operation = PutObjects{{&entry, 1}, ""};
  const absl::Status status = co_await channel_.perform(operation);
  co_return resumable(status);
}

// Every listing removes this node's earlier entries, because a removal can be lost and a write can arrive late.
Step Exchange::list_entries(Names& names) {
  const Operation listing = ListObjects{"entered/"};
  CHASQUI_AWAIT_STEP(retry(listing, &entry_));
  const Names found = std::move(channel_.result().names);
  names.clear();
  for (const std::string& name : found) {
    const ProcessId node(leading_number(name));
    if (node == settings_.self && name != entry_) {
      const Operation removal = RemoveObject{"entered/" + name};
      CHASQUI_AWAIT_STEP(retry(removal));
    } else if (settings_.all.contains(node)) {
      names.push_back(name);
    }
  }
  co_return absl::OkStatus();
}

absl::Status Exchange::note_entries(const Names& names) {
  std::map<ProcessId, Names> entries;
  for (const std::string& name : names) entries[ProcessId(leading_number(name))].push_back(name);
  entered_.clear();
  dissenters_.clear();
  for (const auto& [node, own] : entries) {
    if (own.size() > 1) continue;  // it is starting again
    const Names parts = absl::StrSplit(own.front(), '-');
    Coverage coverage;
    if (parts.size() == 5 && parts[1] == request_ && absl::SimpleAtoi(parts[2], &coverage.point_ms) &&
        absl::SimpleAtoi(parts[3], &coverage.index_sum)) {
      entered_[node] = coverage;
    } else if (node == coordinator() && !settings_.is_recovery) {
      return other_request(node);
    } else {
      dissenters_.insert(node);
    }
  }
  if (entered_.size() == settings_.all.size()) newest_run_ = 1 + (xxh3_64(absl::StrJoin(names, " ")) >> 17);
  return absl::OkStatus();
}

Step Exchange::poll() {
  CHASQUI_ASSERT(!published_, "no run follows the published one");
  Names entries;
  CHASQUI_AWAIT_STEP(list_entries(entries));
  const std::string folder = "result/";
  Names results;
  CHASQUI_AWAIT_STEP(list(folder, results));
  if (results.empty()) co_return note_entries(entries);
  const ProcessId writer =
      writers_of(results).contains(coordinator()) ? coordinator() : ProcessId(leading_number(results.front()));
  const std::string path = absl::StrCat(folder, writer.value());
  Summary result;
  CHASQUI_AWAIT_STEP(read(path, result));
  if (result.request() != request_ && !settings_.is_recovery) co_return other_request(writer);
  published_ = std::move(result);
  co_return absl::OkStatus();
}

Step Exchange::pause(Wait& wait, const std::set<ProcessId>& wanted, const std::set<ProcessId>& found) {
  std::vector<ProcessId> missing;
  std::ranges::set_difference(wanted, found, std::back_inserter(missing));
  if (channel_.now() >= wait.notice_at && !missing.empty()) {
    wait.notice_at = channel_.now() + seconds(60);
    std::string text = absl::StrCat("waiting for ", describe_nodes(missing), " to ", wait.activity,
                                    "; if the command has ended there, run it again");
    if (!dissenters_.empty())
      absl::StrAppend(&text, ". It was started with other options on ",
                      describe_nodes({dissenters_.begin(), dissenters_.end()}));
    const Operation notice = ShowNotice{std::move(text)};
    CHASQUI_AWAIT_STEP(channel_.perform(notice));
  }
  const Operation backoff = Pause{wait.pause};
  wait.pause = std::min(Duration{wait.pause.ns * 3 / 2}, seconds(2));
  CHASQUI_AWAIT_STEP(channel_.perform(backoff));
  co_return absl::OkStatus();
}

Step Exchange::wait_in_run(const char* activity, const std::set<ProcessId>& wanted, const std::string& folder,
                           Present present, Names& names) {
  CHASQUI_ASSERT(run_ != 0, "a run has begun");
  for (Wait wait{activity, channel_.now() + first_notice_delay};;) {
    CHASQUI_AWAIT_STEP(poll());
    if (has_run_ended()) co_return run_ended();
    CHASQUI_AWAIT_STEP(list(folder, names));
    const std::set<ProcessId> found = present(names);
    if (std::ranges::includes(found, wanted)) co_return absl::OkStatus();
    CHASQUI_AWAIT_STEP(pause(wait, wanted, found));
  }
}

Step Exchange::begin_run() {
  const char* activity = settings_.is_recovery
                             ? "start this recovery with the same version, --survivors, backup and shared folder"
                             : "start this restore with the same cluster.id, backup and options";
  for (Wait wait{activity, channel_.now() + first_notice_delay};;) {
    CHASQUI_AWAIT_STEP(poll());
    if (published_) co_return run_ended();
    if (entered_.size() == settings_.all.size() && newest_run_ != run_) break;
    std::set<ProcessId> found;
    for (const auto& entry : entered_) found.insert(entry.first);
    CHASQUI_AWAIT_STEP(pause(wait, settings_.all, found));
  }
  run_ = newest_run_;
  round_ = 0;
  for (const ProcessId node : settings_.all) {
    if (node != settings_.self) outboxes_[node] = {};
  }
  co_return absl::OkStatus();
}

Step Exchange::gather(Phase phase, const Summary& own, std::vector<Summary>& parts) {
  const char* activity = phase == Phase::Loaded ? "load the backup" : "upload the restored shards";
  if (settings_.is_recovery) activity = "prepare the new stores";
  const std::string folder = absl::StrCat(run_, phase == Phase::Loaded ? "/load/" : "/upload/");
  const std::string own_path = absl::StrCat(folder, settings_.self.value());
  CHASQUI_AWAIT_STEP(put(own_path, own));
  Names names;
  CHASQUI_AWAIT_STEP(wait_in_run(activity, settings_.all, folder, writers_of, names));
  if (!is_coordinator()) co_return absl::OkStatus();
  for (const ProcessId node : settings_.all) {
    const std::string path = absl::StrCat(folder, node.value());
    Summary& part = parts.emplace_back();
    CHASQUI_AWAIT_STEP(read(path, part));
  }
  co_return absl::OkStatus();
}

Step Exchange::share(const std::string& step, const exchange::Report& own, std::map<ProcessId, exchange::Report>& all) {
  const std::string folder = absl::StrCat(run_, "/", step, "/");
  const std::string own_path = absl::StrCat(folder, settings_.self.value());
  CHASQUI_AWAIT_STEP(put(own_path, own));
  Names names;
  CHASQUI_AWAIT_STEP(wait_in_run("continue the recovery", settings_.all, folder, writers_of, names));
  for (const ProcessId node : settings_.all) {
    const std::string path = absl::StrCat(folder, node.value());
    exchange::Report& report = all[node];
    CHASQUI_AWAIT_STEP(read(path, report));
  }
  co_return absl::OkStatus();
}

Step Exchange::share_plan(Summary& plan) {
  const std::string folder = absl::StrCat(run_, "/plan/");
  const std::string path = absl::StrCat(folder, coordinator().value());
  if (is_coordinator()) {
    plan.set_run(run_);
    plan.set_request(request_);
    CHASQUI_AWAIT_STEP(put(path, plan));
    co_return absl::OkStatus();
  }
  const std::set<ProcessId> wanted{coordinator()};
  Names names;
  CHASQUI_AWAIT_STEP(wait_in_run("coordinate", wanted, folder, writers_of, names));
  CHASQUI_AWAIT_STEP(read(path, plan));
  co_return absl::OkStatus();
}

Step Exchange::publish(const Summary& result) {
  if (is_coordinator()) {
    CHASQUI_ASSERT(result.run() == run_ && !has_run_ended(), "only the current run is published");
    const std::string path = absl::StrCat("result/", coordinator().value());
    CHASQUI_AWAIT_STEP(put(path, result));
    published_ = result;
    co_return absl::OkStatus();
  }
  const std::set<ProcessId> wanted{coordinator()};
  const std::set<ProcessId> nobody;
  for (Wait wait{"coordinate", channel_.now() + first_notice_delay};;) {
    CHASQUI_AWAIT_STEP(poll());
    if (has_run_ended()) co_return run_ended();
    CHASQUI_AWAIT_STEP(pause(wait, wanted, nobody));
  }
}

std::string Exchange::inbox_of(ProcessId process) const {
  return absl::StrCat(run_, "/", round_, "/", process.value(), "/");
}

Object Exchange::take_part(ProcessId to, bool is_last) {
  Outbox& outbox = outboxes_.at(to);
  const std::uint64_t part = std::exchange(outbox.parts, is_last ? 0 : outbox.parts + 1);
  const char* suffix = is_last ? "-last" : "";
  return {absl::StrCat(inbox_of(to), settings_.self.value(), "-", absl::Dec(part, absl::kZeroPad9), suffix),
          std::exchange(outbox.bytes, {})};
}

void Exchange::send(ProcessId to, const exchange::Update& update) {
  if (!send_status_.ok()) return;
  std::string& bytes = outboxes_.at(to).bytes;
  exchange::Updates one;
  *one.add_updates() = update;
  one.AppendToString(&bytes);  // concatenated Updates messages are one Updates
  if (bytes.size() < settings_.outbox_bytes_max) return;
  const Object part = take_part(to, false);
  send_status_ = settings_.put_now({{&part, 1}, entry_path()});
}

Step Exchange::end_round(const Receive& receive) {
  if (!send_status_.ok()) co_return resumable(send_status_);
  std::set<ProcessId> others = settings_.all;
  others.erase(settings_.self);
  std::vector<Object> last_parts;
  for (const ProcessId node : others) last_parts.push_back(take_part(node, true));
  const Operation operation = PutObjects{last_parts, entry_path()};
  CHASQUI_AWAIT_STEP(retry(operation));
  last_parts.clear();
  const std::string inbox = inbox_of(settings_.self);
  ++round_;
  Names names;
  CHASQUI_AWAIT_STEP(wait_in_run("reconcile the shards", others, inbox, complete_senders, names));
  for (const std::string& name : names) {
    const std::string path = inbox + name;
    exchange::Updates part;
    CHASQUI_AWAIT_STEP(read(path, part));
    for (const exchange::Update& update : part.updates()) receive(update);
  }
  co_return absl::OkStatus();
}

Step Exchange::finish() {
  CHASQUI_ASSERT(published_.has_value(), "stores are written from a published result");
  const std::string folder = "finished/";
  const std::string own_path = absl::StrCat(folder, settings_.self.value());
  CHASQUI_AWAIT_STEP(put(own_path, *published_));
  for (Wait wait{"write the stores", channel_.now() + first_notice_delay};;) {
    Names names;
    CHASQUI_AWAIT_STEP(list(folder, names));
    const std::set<ProcessId> found = writers_of(names);
    if (std::ranges::includes(found, settings_.all)) break;
    CHASQUI_AWAIT_STEP(list_entries(names));  // fails if the exchange is gone
    CHASQUI_AWAIT_STEP(pause(wait, settings_.all, found));
  }
  // There can be two results if the exchange has lost the first one.
  for (const ProcessId node : settings_.all) {
    const std::string path = absl::StrCat(folder, node.value());
    Summary used;
    CHASQUI_AWAIT_STEP(read(path, used));
    if (used.run() != published_->run()) co_return other_request(node);
  }
  co_return absl::OkStatus();
}

void Exchange::check_invariants() const {
  CHASQUI_ASSERT(run_ == 0 || outboxes_.size() + 1 == settings_.all.size(), "a run has an outbox for each other node");
  CHASQUI_ASSERT(!published_ || published_->request() == request_ || settings_.is_recovery,
                 "the result of another request is refused");
  for (const auto& [node, outbox] : outboxes_) {
    CHASQUI_ASSERT(outbox.bytes.size() < settings_.outbox_bytes_max, "a full outbox is written immediately");
    CHASQUI_ASSERT(!published_ || published_->run() != run_ || (outbox.bytes.empty() && outbox.parts == 0),
                   "no update of the last round has an answer");
  }
}

}  // namespace chasqui::restore::parallel
