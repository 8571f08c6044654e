#include "runtime/commands/takeover.h"

#include <boost/asio/connect.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <filesystem>
#include <mutex>
#include <thread>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/base/number_list.h"
#include "net/clock.h"
#include "runtime/backup/binding.h"
#include "runtime/backup/members.h"
#include "runtime/base/call_with_timeout.h"
#include "runtime/base/parallel.h"
#include "storage/durable_file.h"
#include "storage/format.h"

namespace chasqui::restore {
namespace {

constexpr const char* attempt_file = "RECOVERY";  // has the ID of the Successor that is being installed

// A paused process accepts connections too, and may resume at any time.
bool accepts_connections(const PeerEndpoint& endpoint) {
  using boost::asio::ip::tcp;
  boost::asio::io_context io;
  tcp::socket socket(io);
  boost::system::error_code ignored;
  bool is_connected = false;
  boost::asio::async_connect(socket, tcp::resolver(io).resolve(endpoint.host, endpoint.port, ignored),
                             [&](boost::system::error_code error, const tcp::endpoint&) { is_connected = !error; });
  io.run_for(std::chrono::seconds(3));
  return is_connected;
}

std::vector<std::uint64_t> answering_nodes(const std::vector<PeerProcess>& nodes) {
  std::mutex mutex;
  std::set<std::uint64_t> answering;
  const auto probe = [&](std::size_t i) {
    const bool answers = accepts_connections(nodes[i].endpoint);
    const std::lock_guard lock(mutex);
    if (answers) answering.insert(nodes[i].process.value());
    return absl::OkStatus();
  };
  for_each_in_parallel(nodes.size(), 32, probe).IgnoreError();
  return {answering.begin(), answering.end()};
}

}  // namespace

Takeover::Takeover(Job& job, Plan plan) : job_(job), plan_(std::move(plan)) {
  own_.set_id(plan_.attempts.empty() ? storage::random_store_id() : *plan_.attempts.begin());
  own_.set_is_restore(!plan_.is_recovery);
  if (!plan_.is_restored_cluster) own_.mutable_nodes()->Assign(plan_.kept_nodes.begin(), plan_.kept_nodes.end());
}

absl::Status Takeover::refuse_running(const std::vector<std::uint64_t>& nodes, const char* evidence) const {
  return absl::FailedPreconditionError(
      absl::StrCat("nothing was changed, because the cluster is still running: ", number_list("node", nodes, 10), " ",
                   evidence, ". Run `chasqui cluster status` there. ",
                   own_.is_restore() ? "To try the backup out, restore into another directory with --rehearsal"
                                     : "For a recovery, stop all nodes, and name each one that has its data",
                   ". To discard what the running nodes have accepted, pass --discard-running-nodes"));
}

absl::Status Takeover::check_others_are_stopped() {
  if (job_.args.discards_running_nodes) return absl::OkStatus();
  if (const std::vector<std::uint64_t> answering = answering_nodes(plan_.discarded); !answering.empty())
    return refuse_running(answering, "accepted a connection");
  for (bool is_first = true; plan_.root; is_first = false) {
    CHASQUI_ASSIGN(heads, backup::read_newest_heads(plan_.root->unmarked_history(plan_.history)));
    for (const std::uint64_t node : plan_.kept_nodes) heads.erase(node);
    const backup::WriterWatch::Verdict verdict = writers_.observe(now(), heads);
    if (!verdict.running.empty()) return refuse_running(verdict.running, "wrote to the backup just now");
    if (verdict.unknown.empty()) break;
    if (is_first) {
      job_.notice(absl::StrCat(
          number_list("node", verdict.unknown, 10), " wrote to the backup recently, so the command ",
          job_.args.is_dry_run ? "would wait" : "waits", " for two archive intervals to see whether that has ended"));
    }
    if (job_.args.is_dry_run) break;
    std::this_thread::sleep_for(std::chrono::seconds(1));
  }
  return absl::OkStatus();
}

absl::StatusOr<std::string> Takeover::find_rival() const {
  CHASQUI_ASSIGN(names, plan_.root->list(folder()));
  for (const std::string& name : names) {
    const auto other = plan_.root->read<backup::format::Successor>(folder() + name);
    if (absl::IsDataLoss(other.status())) continue;  // A command that is refused removes its record.
    CHASQUI_TRY(other.status());
    if (plan_.replaces_attempts && plan_.attempts.contains(other->id())) continue;
    if (!backup::is_rival(own_, plan_.attempts, *other)) continue;
    if (other->nodes().empty()) return "restored at " + format_time(other->time_ms());
    return absl::StrCat(other->is_restore() ? "restored on " : "recovered from ",
                        number_list("node", {other->nodes().begin(), other->nodes().end()}, 10), " at ",
                        format_time(other->time_ms()));
  }
  if (own_.is_restore()) return "";
  // A recovery by an older version, or without the backup, shows only in the history that it has begun.
  CHASQUI_ASSIGN(histories, plan_.root->histories());
  for (const std::string& name : histories) {
    const auto found = backup::read_owner(plan_.root->unchecked_history(name));
    if (!found.ok() || !found->claim || name == plan_.history) continue;
    if (identity::continues(found->claim->owner(), plan_.ancestor)) return "recovered into the history " + name;
  }
  return "";
}

absl::Status Takeover::check_is_only_successor() const {
  if (job_.args.allows_second_cluster || !plan_.root) return absl::OkStatus();
  CHASQUI_ASSIGN(rival, find_rival());
  if (rival.empty()) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(
      "nothing was changed, because this cluster was already ", rival,
      ", and a second copy would be a separate cluster. Let this machine join that one with an empty data directory. "
      "If that one is stopped and will never run again, pass --allow-second-cluster"));
}

absl::Status Takeover::announce() {
  if (!plan_.root) return absl::OkStatus();
  own_.set_time_ms(now().wall.ms);
  const std::string path = folder() + absl::BytesToHexString(own_.id());
  if (const absl::Status stored = plan_.root->put(path, own_.SerializeAsString()); !stored.ok()) {
    job_.warn(absl::StrCat("the backup cannot record this command, so nothing stops another node from repeating it: ",
                           stored.message()));
  }
  absl::Status status = check_is_only_successor();
  if (!status.ok()) plan_.root->remove(path).IgnoreError();  // a record that stays only makes others refuse
  return status;
}

absl::Status Takeover::note_attempt(const std::string& survivor, const std::string& id) {
  return storage::write_file(survivor, attempt_file, id);
}

std::string Takeover::read_attempt(const std::string& survivor) {
  return storage::read_file(survivor + "/" + attempt_file, 64).value_or("");
}

void Takeover::forget_attempt(const std::vector<std::string>& survivors) {
  for (const std::string& directory : survivors) std::filesystem::remove(directory + "/" + attempt_file);
}

absl::StatusOr<backup::Repository> probe_destination(const backup::Location& location, const std::string& history,
                                                     const identity::Identity& owner) {
  if (location.url.empty()) return absl::NotFoundError("there is no backup.destination");
  CHASQUI_ASSIGN(root, backup::Repository::open(location));
  const auto checked = call_with_timeout(std::chrono::seconds(10), [root = root, history, owner]() -> absl::Status {
    CHASQUI_ASSIGN(opened, root.open_history(history));
    CHASQUI_ASSIGN(found, backup::read_owner(opened));
    return found.claim ? identity::check_storage(owner, found) : absl::OkStatus();
  });
  if (!checked) {
    root.cancel();
    return absl::UnavailableError(location.url + " does not respond");
  }
  CHASQUI_TRY(*checked);
  return root;
}

}  // namespace chasqui::restore
