// The part of ProcessNodes that connects the BucketMonitor to the backup, the verification and the metrics.
#include <atomic>
#include <boost/asio/post.hpp>
#include <chrono>
#include <memory>
#include <utility>

#include "runtime/backup/binding.h"
#include "runtime/backup/reader.h"
#include "runtime/base/status_macros.h"
#include "runtime/process/process_nodes.h"

namespace chasqui {
namespace {

// Any history will do, because the caller checks the hash. After a recovery, only an earlier one may have the file.
absl::Status read_backup_copy(const backup::Repository& root, const FileRow& row, const FileSink& sink) {
  CHASQUI_ASSIGN(names, root.histories());
  const backup::FileRef file{row.shard, row.stored.value(), row.hash, row.size_bytes};
  std::uint64_t supplied_parts = 0;
  for (const std::string& name : names) {
    std::uint64_t part = 0;
    const absl::Status status =
        backup::read_file_parts(root.unchecked_history(name), file, [&](std::string_view bytes) {
          if (part++ < supplied_parts) return absl::OkStatus();  // Another history had the beginning.
          CHASQUI_TRY(sink(bytes));
          ++supplied_parts;
          return absl::OkStatus();
        });
    if (!absl::IsNotFound(status) && !absl::IsDataLoss(status)) return status;
  }
  return absl::NotFoundError("the backup has no intact copy");
}

}  // namespace

void ProcessNodes::start_bucket_monitor() {
  if (!files_.objects) return;
  repair_source_ = absl::FailedPreconditionError("backup.destination is not set");
  if (!config_.backup_destination.empty()) repair_source_ = backup::Repository::open(backup::location_of(config_));
  ObjectAudit::Owner owner;
  owner.is_reader = [this, own = plan_.nodes](std::size_t node, ShardId shard) {
    const std::vector<NodeId> replicas = placement_.get()->nodes_of(shard);
    return replicas.empty() || replicas.front() == own[node];
  };
  owner.read_backup = [this](const FileRow& row, const FileSink& sink) {
    return repair_source_.ok() ? read_backup_copy(*repair_source_, row, sink) : repair_source_.status();
  };
  const auto is_admitted = [this] { return identity_->for_storage().has_value(); };
  bucket_monitor_ =
      std::make_unique<BucketMonitor>(config_, files_, *file_rows_, std::move(owner), is_admitted,
                                      [this] { boost::asio::post(reactors_[0]->io(), [this] { update_report(); }); });
}

void ProcessNodes::stop_bucket_monitor() {
  if (repair_source_.ok()) repair_source_->cancel();
  bucket_monitor_->stop();
}

AttachmentCheck ProcessNodes::check_attachments(IoThrottle& throttle) {
  // The checks read the stores, and the newest rows are still in the core nodes' memory.
  const auto are_rows_written = std::make_shared<std::atomic<bool>>(false);
  nodes_.at_each([](Reactor& reactor) { reactor.write_rows(); }, [are_rows_written] { *are_rows_written = true; });
  while (!*are_rows_written) {
    if (!throttle.sleep(std::chrono::milliseconds(5))) return {0, false};
  }
  const BucketMonitor::Report bucket = bucket_monitor_ ? bucket_monitor_->verify(throttle) : BucketMonitor::Report();
  return {file_keeper_->check_all(throttle) + bucket.lost(), bucket.verification().failure().empty()};
}

void ProcessNodes::add_bucket_stats(boost::json::object& stats) const {
  const BucketMonitor::Report& bucket = report_.object_store();
  stats["object_store_failing"] = bucket.failure().empty() && bucket.direct_url_problem().empty() ? 0 : 1;
  stats["object_store_lost"] = bucket.lost();
}

}  // namespace chasqui
