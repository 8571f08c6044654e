#include "runtime/backup/server_operations.h"

#include <algorithm>
#include <future>

#include "absl/strings/str_cat.h"
#include "runtime/backup/binding.h"
#include "runtime/backup/catalog.h"
#include "runtime/backup/members.h"
#include "runtime/backup/object_operations.h"
#include "runtime/backup/verifier.h"
#include "runtime/backup/writer.h"
#include "runtime/base/logging.h"
#include "storage/export.h"

namespace chasqui::backup {
namespace {

absl::Status stopping() {
  return absl::CancelledError("the server is stopping");
}

}  // namespace

ServerOperations::ServerOperations(const Config& config, Repository root, const Server& server, format::Binding binding)
    : config_(config),
      root_(std::move(root)),
      server_(server),
      throttle_(config.backup_bytes_per_s),
      binding_(std::move(binding)) {}

// Without the history's marker, every operation fails, except the reads with which the guard looks for its remains.
Result ServerOperations::perform(LaneId lane, Operation operation) {
  const bool is_read = std::holds_alternative<ListObjects>(operation) || std::holds_alternative<GetObjects>(operation);
  if (lane == LaneId::Archive && !has_marker_ && is_read)
    return perform_on_objects(root_.unmarked_history(history_name()), operation).value();
  const bool is_about_marker =
      std::holds_alternative<OpenHistory>(operation) || std::holds_alternative<PutHistoryMarker>(operation);
  Result result = dispatch(std::move(operation));
  if (lane == LaneId::Archive && is_about_marker) has_marker_ = result.status.ok();
  return result;
}

Result ServerOperations::dispatch(Operation operation) {
  if (throttle_.cancelled()) return {stopping()};
  if (const auto* open = std::get_if<OpenHistory>(&operation)) return open_history(open->name);
  if (const auto* put = std::get_if<PutHistoryMarker>(&operation))
    return {root_.put_history_marker(history_name(), put->layout)};
  if (std::holds_alternative<RememberHistory>(operation)) return {remember_history()};
  if (std::holds_alternative<ReadAllHeads>(operation)) {
    auto heads = read_all_heads(root_);
    return heads.ok() ? Result{.status = absl::OkStatus(), .heads = *std::move(heads)} : Result{heads.status()};
  }
  if (std::holds_alternative<ListSuccessors>(operation)) {
    auto names = root_.list(successors_folder(history_name()));
    return names.ok() ? Result{.status = absl::OkStatus(), .names = *std::move(names)} : Result{names.status()};
  }
  if (std::holds_alternative<ConfirmReplicas>(operation)) return confirm_replicas();
  if (const auto* read = std::get_if<ReadLog>(&operation)) return read_log(*read);
  if (const auto* put = std::get_if<PutFiles>(&operation)) return put_files(*put);
  if (const auto* put = std::get_if<PutSnapshot>(&operation)) return put_snapshot(*put);
  if (const auto* request = std::get_if<ReadObjects>(&operation))
    return read_objects(root_.unchecked_history(history_name()), *request, 1, progress(true));
  if (const auto* request = std::get_if<PruneBackups>(&operation)) return {prune_backups(*request)};
  if (const auto* put = std::get_if<PutBundle>(&operation)) {
    for (const std::string& segment : put->segments) bytes_ += segment.size();
  }
  return perform_on_objects(root_.unchecked_history(history_name()), operation).value();
}

void ServerOperations::set_final_replicas(Server::Replicas replicas) {
  const std::lock_guard lock(mutex_);
  final_replicas_ = std::move(replicas);
}

void ServerOperations::cancel() {
  throttle_.cancel();
  root_.cancel();
  uploads_.stop();
}

bool ServerOperations::expects_history() const {
  const std::lock_guard lock(mutex_);
  return !binding_.history().empty();
}

std::string ServerOperations::history_name() const {
  const std::lock_guard lock(mutex_);
  return history_name_;
}

Progress ServerOperations::progress(bool is_throttled) {
  return [this, is_throttled](std::uint64_t bytes) {
    bytes_ += bytes;
    return throttle_.pay(is_throttled ? bytes : 0) ? absl::OkStatus() : stopping();
  };
}

Result ServerOperations::open_history(const std::string& name) {
  {
    const std::lock_guard lock(mutex_);
    history_name_ = name;
  }
  const absl::StatusOr<Repository> history = root_.open_history(name);
  if (history.ok()) return {absl::OkStatus(), history->layout()};
  if (!fault_of(history.status()).is_missing) return {history.status()};
  const absl::Status epoch = root_.get(absl::StrCat("epochs/", leading_number(name))).status();
  if (!epoch.ok() && !absl::IsDataLoss(epoch)) return {epoch};
  absl::StatusOr<std::vector<std::string>> all = root_.histories();
  if (!all.ok()) return {all.status()};
  return {absl::NotFoundError(history.status().message()), Layout::Segments, epoch.ok(), *std::move(all)};
}

absl::Status ServerOperations::remember_history() {
  std::unique_lock lock(mutex_);
  binding_.set_history(history_name_);
  const format::Binding binding = binding_;
  lock.unlock();
  return write_binding(config_.data_dir, binding);
}

absl::StatusOr<Server::Replicas> ServerOperations::read_replicas(bool confirms) {
  const auto promise = std::make_shared<std::promise<Server::Replicas>>();
  std::future<Server::Replicas> replicas = promise->get_future();
  for (bool has_asked = false; !throttle_.cancelled(); has_asked = true) {
    if (const std::lock_guard lock(mutex_); final_replicas_) return *final_replicas_;
    if (!has_asked)
      server_.read_replicas(confirms, [promise](Server::Replicas read) { promise->set_value(std::move(read)); });
    if (replicas.wait_for(std::chrono::milliseconds(20)) == std::future_status::ready) return replicas.get();
  }
  return stopping();
}

// A busy shard is confirmed with its next entry, and an idle one after a heartbeat.
Result ServerOperations::confirm_replicas() {
  const auto is_unconfirmed = [](const ReplicaPosition& replica) { return replica.leads && !replica.confirmation; };
  absl::StatusOr<Server::Replicas> replicas = read_replicas(true);
  for (const int wait_ms : {30, 120, 250, 600}) {
    if (!replicas.ok() || std::ranges::none_of(*replicas, is_unconfirmed)) break;
    if (!throttle_.sleep(std::chrono::milliseconds(wait_ms))) return {stopping()};
    replicas = read_replicas(false);
  }
  return {.status = replicas.status(),
          .replicas = replicas.value_or(Server::Replicas()),
          .cells = server_.founded_cells().all()};
}

Result ServerOperations::read_log(const ReadLog& read) const {
  absl::StatusOr<storage::LogSlice> slice =
      storage::read_log_slice(server_.stores.at(read.node)->rocks(), read.shard, RaftIndex(read.range.first),
                              RaftIndex(read.range.last), read.bytes_max);
  if (!slice.ok()) return {slice.status()};
  return {.status = absl::OkStatus(), .log_first = slice->first.value(), .entries = std::move(slice->entries)};
}

Result ServerOperations::put_files(const PutFiles& put) {
  const auto upload = [this, history = root_.unchecked_history(history_name())](const PutFiles::File& file) {
    Writer writer(history, *server_.files, progress(false), true, 0);
    absl::Status status = writer.write_file(file.ref, {}, file.gives_up);
    lost_files_ += writer.lost_files();
    return status;
  };
  constexpr std::uint64_t patience_s_max = 5;
  return uploads_.put(put, upload, std::chrono::seconds(std::min(config_.backup_archive_interval_s, patience_s_max)));
}

Result ServerOperations::put_snapshot(const PutSnapshot& put) {
  const Repository history = root_.unchecked_history(history_name());
  Writer writer(history, *server_.files, progress(true), true);
  absl::Status status = writer.write_snapshot(put.backup, server_.stores.at(put.node)->store(), put.shard, put.time_ms,
                                              put.damaged_paths);
  lost_files_ += writer.lost_files();
  return {.status = status, .file_error = is_unreadable_file(status) ? std::string(status.message()) : ""};
}

absl::Status ServerOperations::prune_backups(const PruneBackups& request) {
  const absl::StatusOr<Repository> history = root_.open_history(history_name());
  if (!history.ok()) return absl::UnavailableError(history.status().message());  // this says nothing about the backups
  CHASQUI_ASSIGN(removed, prune(*history, request.oldest, false));
  logging::log(logging::Level::Info, "a backup is complete and verified",
               {{"backup", request.verified}, {"pruned_objects", removed}});
  return absl::OkStatus();
}

}  // namespace chasqui::backup
