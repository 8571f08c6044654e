// The part of ProcessNodes that drives the continuous backup and serves `chasquid backup create`.
#include <boost/asio/post.hpp>
#include <boost/json.hpp>
#include <filesystem>

#include "absl/strings/str_cat.h"
#include "net/clock.h"
#include "runtime/base/status_macros.h"
#include "runtime/process/process_nodes.h"
#include "storage/export.h"

namespace chasqui {
namespace {

std::string absolute_path(const std::string& path) {
  std::error_code ignored;
  return path.empty() ? "" : std::filesystem::absolute(path, ignored).string();
}

}  // namespace

absl::Status ProcessNodes::open_backup() {
  if (config_.backup_destination.empty()) return absl::OkStatus();
  CHASQUI_ASSIGN(root, backup::Repository::open(backup::location_of(config_)));
  std::vector<storage::NodeStore*> stores;
  for (const auto& store : stores_) stores.push_back(store.get());
  backup_ = std::make_unique<backup::ContinuousBackup>(config_, root, plan_.process.value(), std::move(stores), files_);
  return absl::OkStatus();
}

void ProcessNodes::add_replica_positions(Reactor& reactor, std::vector<backup::ReplicaPosition>& replicas) const {
  storage::NodeStore& store =
      *stores_[static_cast<std::size_t>(std::ranges::find(plan_.nodes, reactor.node_id()) - plan_.nodes.begin())];
  reactor.write_rows();
  for (std::uint32_t number = 0; number < store.format().shards.value; ++number) {
    const ShardId shard(number);
    const ShardStanding standing = reactor.standing(shard);
    if (standing.replicas.empty()) continue;
    const absl::StatusOr<state::Shard> numbers = store.store().numbers(shard);
    if (!numbers.ok()) continue;
    replicas.push_back({&store, shard, RaftIndex(numbers->applied_index()), HistoryEpoch(numbers->history_epoch()),
                        standing.leader == reactor.node_id()});
  }
}

void ProcessNodes::run_backup_round() {
  const auto replicas = std::make_shared<std::vector<backup::ReplicaPosition>>();
  at_each([this, replicas](Reactor& reactor) { add_replica_positions(reactor, *replicas); },
          [this, replicas] {
            backup_->start_round(*replicas, reactors_[0]->watch().permit.time);
            after(seconds(static_cast<std::int64_t>(config_.backup_archive_interval_s)),
                  [this] { run_backup_round(); });
          });
}

void ProcessNodes::finish_backup() {
  checkpoints_.reset();
  if (!backup_) return;
  std::vector<backup::ReplicaPosition> replicas;
  for (const auto& reactor : reactors_) add_replica_positions(*reactor, replicas);
  backup_->start_round(replicas, WallTime());
  backup_.reset();
}

void ProcessNodes::describe_for_backup(bool with_checkpoints, std::function<void(std::string)> done) {
  namespace json = boost::json;
  const auto replicas = std::make_shared<std::vector<backup::ReplicaPosition>>();
  const auto behind = std::make_shared<std::uint64_t>(0);
  const auto visit = [this, replicas, behind](Reactor& reactor) {
    add_replica_positions(reactor, *replicas);
    *behind += reactor.watch().replicas_behind;
  };
  at_each(visit, [=, this] {
    if (replicas->empty() || !are_all_ready() || (with_checkpoints && *behind > 0)) {
      return done(R"({"error":"this node has no up-to-date replicas: wait until it is ready, or use another node"})");
    }
    const storage::Format& format = stores_[0]->format();
    const backup::Location location = backup::location_of(config_);
    json::object info{{"history", backup::history_name(replicas->front().epoch, format.cluster)},
                      {"shards", format.shards.value},
                      {"peers", peers()},
                      {"destination", location.is_s3() ? location.url : absolute_path(location.url)},
                      {"key_file", absolute_path(location.key_file)},
                      {"s3_keys", absolute_path(location.s3_keys)},
                      {"s3_ca", absolute_path(location.s3_ca)},
                      {"s3_region", location.s3_region},
                      {"object_store", config_.object_store},
                      {"object_store_keys", absolute_path(config_.object_store_keys)},
                      {"object_store_ca", absolute_path(config_.object_store_ca)},
                      {"object_store_region", config_.object_store_region}};
    if (!with_checkpoints) return done(json::serialize(info));

    // The command removes each checkpoint as soon as it has opened it, and a restart removes any that are left.
    const auto create = [=, this]() mutable {
      json::array checkpoints;
      for (std::size_t place = 0; place < stores_.size(); ++place) {
        const std::string name = store_directory_in("", place) + "/staging/checkpoint";
        std::error_code ignored;
        std::filesystem::remove_all(config_.data_dir + name, ignored);
        const absl::Status status = storage::create_checkpoint(stores_[place]->rocks(), config_.data_dir + name);
        if (!status.ok()) info["error"] = std::string(status.message());
        checkpoints.emplace_back(name);
      }
      info["checkpoints"] = std::move(checkpoints);
      boost::asio::post(reactors_[0]->io(), [done = std::move(done), line = json::serialize(info)] { done(line); });
    };
    if (!checkpoints_) checkpoints_ = std::make_unique<Worker>(1, 1);
    if (!checkpoints_->submit(create)) done(R"({"error":"another backup is starting: try again"})");
  });
}

}  // namespace chasqui
