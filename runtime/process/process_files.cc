// The files of a process, and who looks after them: ProcessNodes, where it is about these.
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <memory>
#include <utility>
#include <vector>

#include "net/clock.h"
#include "runtime/config/object_config.h"
#include "runtime/media/owned_store.h"
#include "runtime/media/s3/open_object_store.h"
#include "runtime/process/process_nodes.h"
#include "storage/durable_file.h"

namespace chasqui {
namespace {

SweepSchedule::Replicas replicas_on(const std::vector<NodeId>& nodes, const meta::Placement& placement) {
  SweepSchedule::Replicas replicas;
  for (const ShardId shard : placement.cells().shards()) {
    for (const NodeId node : nodes) {
      if (placement.holds(node, shard)) replicas.emplace(node, shard);
    }
  }
  return replicas;
}

}  // namespace

absl::Status ProcessNodes::open_files() {
  auto blobs = storage::BlobFiles::open(config_.data_dir + "/files", &stores_[0]->disk());
  if (!blobs.ok()) {
    return blobs.status();
  }
  files_.blobs = *std::move(blobs);
  auto uploads = storage::Uploads::open(config_.data_dir + "/uploads", *files_.blobs);
  if (!uploads.ok()) {
    return uploads.status();
  }
  files_.uploads = *std::move(uploads);
  files_.pulled = config_.data_dir + "/uploads/pulled";
  if (absl::Status status = storage::make_directory(files_.pulled); !status.ok()) {
    return status;
  }
  auto objects = open_object_store(config_);
  if (objects.ok() && *objects) {
    const S3Address bucket = S3Address::parse(config_.object_store).value();
    const auto period_ms =
        static_cast<std::int64_t>(std::clamp<std::uint64_t>(config_.limits.file_sweep_ms, 1'000, 20'000));
    auto owned = std::make_unique<OwnedStore>(
        *std::move(objects), *identity_,
        OwnedStore::Options{bucket.origin + bucket.path, objects_folder(), plan_.process, milliseconds(period_ms)});
    files_.objects = std::make_unique<ObjectFiles>(std::move(owned), *files_.blobs, files_.pulled, objects_folder());
    std::optional<ClientAccess> access;
    if (const auto address = direct_address(config_)) access = {*address, config_.direct_url_rewrites_host};
    files_.direct = std::make_unique<DirectObjects>(*files_.objects, objects_folder(), std::move(access));
  }
  return objects.status();
}

void ProcessNodes::begin_to_keep_files() {
  std::vector<FileKeeper::Kept> kept;
  std::vector<storage::NodeStore*> stores;
  for (std::size_t place = 0; place < reactors_.size(); place++) {
    stores.push_back(stores_[place].get());
    Reactor& reactor = *reactors_[place];
    kept.push_back({plan_.nodes[place], [&reactor](BlobWanted wanted) { reactor.want(std::move(wanted)); },
                    [&reactor](ShardId shard) { reactor.tell(BlobsHere{shard}); }});
  }
  file_rows_ = std::make_unique<FileRows>(std::move(stores));
  if (files_.objects) {
    FileMover::Options options{plan_.nodes, &placement_, config_.keep_local_h, config_.keep_objects_h};
    options.marker_kept = std::clamp(limit_ms(config_.limits.file_sweep_ms), seconds(10), options.marker_kept);
    options.record = [this](std::size_t node, BlobsMoved moved) { reactors_[node]->tell(std::move(moved)); };
    file_mover_ = std::make_unique<FileMover>(files_, *file_rows_, std::move(options));
    files_.objects->on_missing_object([this](const std::string& hash) { return file_mover_->learn(hash).ok(); });
  }
  file_keeper_ =
      std::make_unique<FileKeeper>(files_, *file_rows_, file_mover_.get(), std::move(kept), placement_, config_.limits);
}

void ProcessNodes::keep_files() {
  constexpr std::int64_t hour_ms = 3'600'000;
  // The nodes of a process share its files, so each of them must permit a deletion.
  const auto permit = std::make_shared<ErasurePermit>(ErasurePermit{now().wall, true, true});
  const auto narrow = [permit](Reactor& reactor) {
    const ErasurePermit own = reactor.watch().permit;
    permit->time = std::min(permit->time, own.time);
    permit->is_clock_confirmed &= own.is_clock_confirmed;
    permit->are_replicas_current &= own.are_replicas_current;
  };
  nodes_.at_each(narrow, [this, permit] {
    const auto work = sweep_schedule_.next(replicas_on(plan_.nodes, *placement_.get()), permit->are_replicas_current);
    if (work == SweepSchedule::Work::Sweep) file_keeper_->begin_sweep(*permit);
    if (work == SweepSchedule::Work::FullCheck)
      file_keeper_->look(static_cast<std::uint64_t>(now().wall.ms / hour_ms), *permit);
  });
  files_timer_->expires_after(std::chrono::milliseconds(sweep_schedule_.tick_ms()));
  files_timer_->async_wait([this](boost::system::error_code cancelled) {
    if (!cancelled) {
      keep_files();
    }
  });
}

}  // namespace chasqui
