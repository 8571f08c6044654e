#include "runtime/operations/backup_driver.h"

#include <algorithm>
#include <boost/asio/post.hpp>
#include <boost/json.hpp>
#include <filesystem>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/meta/wishes.h"
#include "net/clock.h"
#include "runtime/backup/binding.h"
#include "runtime/backup/members.h"
#include "runtime/base/logging.h"
#include "runtime/base/status_macros.h"
#include "runtime/operations/store_layout.h"
#include "storage/export.h"

namespace chasqui {
namespace {

std::string absolute_path(const std::string& path) {
  std::error_code ignored;
  return path.empty() ? "" : std::filesystem::absolute(path, ignored).string();
}

void add_to_round(const Reactor& reactor, backup::RoundRequest& request) {
  std::ranges::move(reactor.replica_positions(), std::back_inserter(request.replicas));
  request.is_disk_low = request.is_disk_low || reactor.is_disk_low();
}

}  // namespace

absl::Status BackupDriver::open(const FileStore& files, const backup::format::Binding& binding, const OwnIdentity& own,
                                std::string objects_folder) {
  identity_ = &own;
  objects_folder_ = std::move(objects_folder);
  place_warning_ = backup::place_warning(backup::location_of(config_), config_.data_dir);
  if (config_.backup_destination.empty()) return absl::OkStatus();
  CHASQUI_ASSIGN(root, backup::Repository::open(backup::location_of(config_)));
  const ClusterPlan& plan = nodes_.plan();
  backup::Server server;
  for (std::size_t place = 0; place < nodes_.stores().size(); ++place)
    server.stores[plan.nodes[place]] = nodes_.stores()[place].get();
  server.files = &files;
  server.seat = own.seat();
  server.hold = holds_.emplace(config_.data_dir, binding.destination(), nodes_.format().store).hold();
  data_state_ = server.hold ? DataState::Held : DataState::Checking;
  server.read_replicas = [this](bool confirms, std::function<void(backup::Server::Replicas)> done) {
    const auto replicas = std::make_shared<backup::Server::Replicas>();
    const auto visit = [replicas, confirms](Reactor& reactor) {
      if (confirms) reactor.step_now(ConfirmLeadership{});
      reactor.write_rows();
      std::ranges::move(reactor.replica_positions(), std::back_inserter(*replicas));
    };
    nodes_.at_each(visit, [replicas, done = std::move(done)] { done(std::move(*replicas)); });
  };
  server.set_progress = [this](const ArchiveProgress& progress) {
    for (const auto& reactor : nodes_.reactors()) reactor->tell(progress);
    if (data_state_.exchange(progress.data) != progress.data)
      boost::asio::post(nodes_.first().io(), [this] { save_hold(); });
  };
  server.founded_cells = [this] { return nodes_.placement()->cells().founded(); };
  continuous_ =
      std::make_unique<backup::ContinuousBackup>(config_, root, plan.process.value(), std::move(server), binding);
  return absl::OkStatus();
}

void BackupDriver::start(bool has_new_stores) {
  is_new_server_ = has_new_stores && nodes_.plan().others.empty();
  if (continuous_) run_rounds(0);
}

// A node that is being drained or has been removed is not expected to take part.
std::set<std::uint64_t> BackupDriver::members() const {
  std::set<std::uint64_t> all{nodes_.plan().process.value()};
  for (const PeerProcess& other : nodes_.plan().others) all.insert(other.process.value());
  for (const state::Process& process : nodes_.map().processes()) {
    if (process.standing() != state::Process::SERVES) all.erase(process.number());
  }
  return all;
}

bool BackupDriver::is_newcomer() const {
  const ProcessId self = nodes_.plan().process;
  const state::Process* own = meta::find_process(nodes_.map(), self.value());
  const auto is_own = [self](const state::ReplacedStore& store) { return process_of(NodeId(store.node())) == self; };
  return (own != nullptr && !own->is_founder()) || std::ranges::any_of(nodes_.map().stores(), is_own);
}

void BackupDriver::complete(backup::RoundRequest& request) const {
  request.members = members();
  request.is_newcomer = is_newcomer();
  request.identity = identity_->for_storage();
  request.accepted_losses = holds_->accepted();
}

void BackupDriver::gather_request(std::function<void(backup::RoundRequest)> done) {
  const auto request = std::make_shared<backup::RoundRequest>();
  request->has_all_leaders = hooks_.is_ready();
  nodes_.at_each([request](Reactor& reactor) { add_to_round(reactor, *request); },
                 [this, request, done = std::move(done)] {
                   complete(*request);
                   done(std::move(*request));
                 });
}

void BackupDriver::request_round() {
  gather_request([this](backup::RoundRequest request) {
    request.confirmed_time = nodes_.first().watch().permit.time;
    request.urgent = std::exchange(archive_wanted_, {});
    continuous_->request_round(std::move(request));
  });
}

void BackupDriver::watch_data() {
  if (!continuous_) return;
  std::set<std::uint64_t> accepted;
  for (const auto& [process, report] : hooks_.reports())
    accepted.insert(report->accepted_losses().begin(), report->accepted_losses().end());
  if (!std::ranges::includes(holds_->accepted(), accepted)) accept_losses(accepted).IgnoreError();  // It is retried.
  if (data_state_ != DataState::Checking) return nodes_.after(seconds(2), [this] { watch_data(); });
  gather_request([this](backup::RoundRequest request) {
    continuous_->check_data(std::move(request));
    nodes_.after(milliseconds(50), [this] { watch_data(); });
  });
}

void BackupDriver::save_hold() {
  if (const absl::Status status = holds_->set_hold(continuous_->hold()); !status.ok())
    logging::log(logging::Level::Error, "cannot write the file HOLD: check the disk",
                 {{"reason", std::string(status.message())}});
  hooks_.on_change();
}

absl::Status BackupDriver::accept_losses(const std::set<std::uint64_t>& tokens) {
  if (!holds_)
    return absl::FailedPreconditionError(
        "this node has no backup.destination: run the command on a node that is waiting");
  CHASQUI_TRY(holds_->accept(tokens));
  if (data_state_ == DataState::Held)
    logging::log(logging::Level::Warn, "the operator has accepted the loss of what only the backup has");
  hooks_.on_change();
  request_round();
  return absl::OkStatus();
}

void BackupDriver::add_to(peer::NodeReport& report) const {
  if (!continuous_) return;
  for (const std::uint64_t token : holds_->accepted()) report.add_accepted_losses(token);
  if (const std::optional<backup::format::Hold> hold = continuous_->hold()) {
    report.mutable_hold()->set_token(hold->token());
    report.mutable_hold()->set_evidence(hold->evidence());
  }
}

void BackupDriver::run_rounds(std::int64_t check) {
  record_empty_start_if_due();
  const bool wants_extra_round = continuous_->wants_extra_round();
  if (check == 0 || wants_extra_round) request_round();
  const std::int64_t next = (check + 1) % backup::RoundPace::checks_per_interval;
  nodes_.after(continuous_->between_checks(), [this, next] { run_rounds(next); });
}

// The delay gathers the shards that change their leader together, and limits the extra rounds to one a second.
void BackupDriver::on_archive_wanted(ShardId shard) {
  boost::asio::post(nodes_.first().io(), [this, shard] {
    const bool is_scheduled = !archive_wanted_.empty();
    archive_wanted_.insert(shard);
    if (is_scheduled) return;
    nodes_.after(seconds(1), [this] {
      if (!archive_wanted_.empty()) request_round();
    });
  });
}

void BackupDriver::finish(bool is_alone) {
  checkpoints_.reset();
  if (!continuous_) return;
  backup::RoundRequest request;
  complete(request);
  for (const auto& reactor : nodes_.reactors()) {
    reactor->write_rows();
    add_to_round(*reactor, request);
  }
  // Only a server without peers knows, after it has stopped, that nobody else leads its shards.
  const WallTime time = now().wall;
  for (ReplicaPosition& replica : request.replicas) {
    if (replica.confirmation && is_alone) {
      replica.confirmation = Confirmation{replica.applied, time, replica.confirmation->is_clock_behind};
    } else {
      replica.confirmation.reset();
    }
  }
  continuous_->finish(std::move(request));
  record_empty_start_if_due();
  continuous_.reset();
}

void BackupDriver::cancel() {
  checkpoints_.reset();
  continuous_.reset();
}

std::optional<boost::json::object> BackupDriver::status() const {
  if (!continuous_) return std::nullopt;
  return continuous_->describe();
}

void BackupDriver::add_warnings(StatusWarnings& warnings) const {
  for (const auto& [process, report] : hooks_.reports()) {
    if (!report->has_hold()) continue;
    const backup::HoldText text = backup::describe_hold(report->hold().token());
    warnings.push_back(
        {"wrong_data",
         text.subject,
         {process.value()},
         absl::StrCat(process == nodes_.plan().process ? "This node" : absl::StrCat("Node ", process.value()),
                      " does not serve, because ", report->hold().evidence(), ". ", text.advice)});
  }
  if (config_.is_rehearsal) {
    warnings.push_back({"rehearsal",
                        "",
                        {},
                        absl::StrCat("This server is a rehearsal, so it sends no webhooks or push notifications, and "
                                     "has no continuous backup. To put it into production, delete ",
                                     config_.data_dir, "/", rehearsal_file, " and restart it.")});
  }
  if (!place_warning_.empty())
    warnings.push_back({"backup_in_data_directory", "backup.destination", {}, place_warning_});
  if (!nodes_.plan().others.empty()) return;
  if (std::string warning = backup::empty_start_warning(config_.data_dir); !warning.empty())
    warnings.push_back({"started_empty", "backup.destination", {}, std::move(warning)});
}

void BackupDriver::record_empty_start_if_due() {
  if (!is_new_server_ || !holds_->accepted().empty() || continuous_->other_backups() <= backup::OtherBackups::None)
    return;
  is_new_server_ = !backup::record_empty_start(config_.data_dir).ok();
}

bool BackupDriver::must_await_all_nodes() const {
  return continuous_ && !identity_->has_id() &&
         backup::must_await_all_nodes(identity_->get(), continuous_->other_backups());
}

void BackupDriver::add_stats(boost::json::object& stats) const {
  if (continuous_) continuous_->add_stats(stats);
}

void BackupDriver::describe(bool with_checkpoints, Described done) {
  const auto replicas = std::make_shared<backup::Server::Replicas>();
  const auto behind = std::make_shared<std::uint64_t>(0);
  const auto visit = [replicas, behind](Reactor& reactor) {
    reactor.write_rows();
    std::ranges::move(reactor.replica_positions(), std::back_inserter(*replicas));
    *behind += reactor.watch().replicas_behind;
  };
  nodes_.at_each(visit, [this, replicas, behind, with_checkpoints, done = std::move(done)] {
    if (data_state_ == DataState::Held)
      return done(absl::FailedPreconditionError("this node has the wrong data: see `chasqui cluster status`"));
    if (replicas->empty() || !hooks_.is_ready() || (with_checkpoints && *behind > 0)) {
      return done(
          absl::UnavailableError("this node has no up-to-date replicas: wait until it is ready, or use another node"));
    }
    if (with_checkpoints) return create_checkpoints(description(*replicas), done);
    done(description(*replicas));
  });
}

api::NodeBackup BackupDriver::description(const backup::Server::Replicas& replicas) const {
  const backup::Location location = backup::location_of(config_);
  api::NodeBackup info;
  info.set_history(backup::history_name(replicas.front().epoch, nodes_.format().cluster));
  info.set_shards(nodes_.format().shards.value);
  info.set_peers(nodes_.peers());
  info.set_member(absl::BytesToHexString(backup::describe_member(config_).SerializeAsString()));
  state::ClusterMap cells;
  nodes_.placement()->cells().founded().copy_to(*cells.mutable_cells());
  if (!cells.cells().empty()) info.set_cells(absl::BytesToHexString(cells.SerializeAsString()));
  info.set_destination(backup::canonical_destination(location));
  info.set_key_file(absolute_path(location.key_file));
  info.set_s3_keys(absolute_path(location.s3_keys));
  info.set_s3_ca(absolute_path(location.s3_ca));
  info.set_s3_proxy(location.s3_proxy);
  info.set_s3_region(location.s3_region);
  info.set_object_store(config_.object_store);
  info.set_object_store_keys(absolute_path(config_.object_store_keys));
  info.set_object_store_ca(absolute_path(config_.object_store_ca));
  info.set_object_store_proxy(config_.object_store_proxy);
  info.set_object_store_region(config_.object_store_region);
  if (!config_.object_store.empty()) info.set_object_names(objects_folder_);
  boost::json::object applied;
  for (const ReplicaPosition& replica : replicas)
    applied[absl::StrCat(replica.shard.value())] = replica.applied.value();
  info.mutable_applied()->set_text(boost::json::serialize(applied));
  if (continuous_) {
    info.set_expects_history(continuous_->expects_history() || is_newcomer());
    info.mutable_backup()->set_text(boost::json::serialize(continuous_->describe()));
  }
  return info;
}

// The command removes each checkpoint as soon as it has opened it, and a restart removes any that are left.
void BackupDriver::create_checkpoints(api::NodeBackup info, const Described& done) {
  const auto create = [this, info = std::move(info), done = done]() mutable {
    absl::Status failure;
    for (std::size_t place = 0; place < nodes_.stores().size(); ++place) {
      const std::string name = store_directory_in("", place) + "/staging/checkpoint";
      std::error_code ignored;
      std::filesystem::remove_all(config_.data_dir + name, ignored);
      const absl::Status created = storage::create_checkpoint(nodes_.stores()[place]->rocks(), config_.data_dir + name);
      if (!created.ok()) failure = absl::InternalError(created.message());
      info.mutable_checkpoints()->add_array(name);
    }
    absl::StatusOr<api::NodeBackup> result = std::move(info);
    if (!failure.ok()) result = failure;
    boost::asio::post(nodes_.first().io(), [done = std::move(done), result = std::move(result)] { done(result); });
  };
  if (!checkpoints_) checkpoints_ = std::make_unique<Worker>(1, 1);
  if (!checkpoints_->submit(create)) done(absl::UnavailableError("another backup is starting: try again"));
}

}  // namespace chasqui
