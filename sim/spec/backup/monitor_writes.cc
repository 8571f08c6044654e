// The part of Monitor that requires each write to be true and necessary.
#include "core/base/levels.h"
#include "sim/spec/backup/monitor.h"
#include "sim/spec/compare.h"
#include "sim/spec/mismatch.h"

namespace chasqui::sim::spec::archive {

void Monitor::check_extent(const backup::format::BundleTable::Extent& extent, const std::string& segment,
                           bool is_early) {
  const ShardId shard(extent.shard());
  const Log& log = cluster_.logs.at(shard);
  const std::string name =
      absl::StrCat("the entries ", extent.first(), "-", extent.last(), " of shard ", extent.shard());
  require(log.leader == node_ || !is_steady(), name, " come from a follower");
  // In the first layout, a node learns of another's segments some rounds later.
  if (cluster_.level < levels::archive_bundles && extent.first() <= timeline_.written[shard] &&
      cluster_.processes.size() > 1)
    timeline_.uninformed_until_ms =
        std::max(timeline_.uninformed_until_ms, now_ms() + (std::ssize(cluster_.logs) + 1) * interval_ms);
  if ((is_early || extent.first() <= timeline_.written[shard]) && is_informed() && timeline_.harmed_ms == 0 &&
      cluster_.level >= levels::archive_bundles) {
    const Contents contents(cluster_);
    const StoredShard& stored = contents.shards.at(shard);
    const bool is_in_snapshot = !stored.snapshots.empty() && extent.first() <= stored.snapshots.back().index;
    for (const StoredRange& range : is_early ? stored.early_ranges : stored.ranges)
      require((is_early && is_in_snapshot) || range.is_gap != extent.is_gap() || range.last < extent.first() ||
                  range.first > extent.last(),
              name, " are already in ", range.path);
  }
  if (!is_early) timeline_.written[shard] = std::max(timeline_.written[shard], extent.last());
  if (extent.is_gap()) {
    ++gaps_;
    return require(extent.last() < cluster_.processes[node_ - 1].log_first.at(shard) && extent.time_ms() == 0, name,
                   " are a wrong gap");
  }
  backup::format::Segment expected;
  for (std::uint64_t index = extent.first(); index <= extent.last(); ++index) {
    backup::format::Segment::Entry& entry = *expected.add_entries();
    entry.set_term(1);
    if (const std::string& command = log.entries.at(index - 1).command; !command.empty()) entry.set_command(command);
  }
  require(segment == expected.SerializeAsString(), name, " differ from the log");
  std::vector<backup::FileRef> files;
  if (!is_early) files = log.files_in(extent.first(), extent.last());
  for (const backup::FileRef& file : files)
    require(!cluster_.destination.read(backup::ReadFile{file}).fault, name, " are written before their attachments");
  if (cluster_.level < levels::archive_bundles) return;
  std::vector<backup::FileRef> listed;
  for (const auto& file : extent.files())
    listed.push_back({shard, file.stored_index(), file.hash(), file.size_bytes()});
  require(listed == files, name, " list the wrong attachments");
  std::int64_t time_ms =
      log.time_at(extent.last()) > log.time_at(extent.first() - 1) ? log.time_at(extent.last()) - 1 : 0;
  if (log.leader == node_ && extent.last() == log.entries.size()) time_ms = now_ms();
  require(extent.time_ms() == (is_early ? 0 : time_ms), name, " are dated ", extent.time_ms(), " instead of ", time_ms);
}

void Monitor::check_write(const backup::PutBundle& put) {
  require(cluster_.destination.marker == backup::Layout::Bundles, "older versions would not refuse ", put.path);
  require(!cluster_.destination.versions.contains(put.path), "it reuses the name ", put.path);
  const bool is_early = put.table.extents().empty();
  require(is_early != put.table.early_extents().empty(), put.path, " is empty");
  std::size_t segments = 0;
  std::uint64_t bytes = 0;
  for (const auto& extent : is_early ? put.table.early_extents() : put.table.extents()) {
    require(bytes < cluster_.settings.bundle_bytes, put.path, " is too large");
    const std::string segment = extent.is_gap() ? "" : put.segments.at(segments++);
    bytes += segment.size();
    check_extent(extent, segment, is_early);
  }
}

void Monitor::check_write(const backup::PutObject& put) {
  const bool is_new = !cluster_.destination.get(put.path).ok();
  if (put.path.starts_with("log/")) {
    require(cluster_.level < levels::archive_bundles, "it still writes the first layout");
    const std::vector<std::uint64_t> numbers = numbers_in(put.path);
    backup::format::BundleTable::Extent extent;
    extent.set_shard(static_cast<std::uint32_t>(numbers.at(0)));
    extent.set_first(numbers.at(1));
    extent.set_last(numbers.at(2));
    extent.set_is_gap(put.path.ends_with(".gap"));
    return check_extent(extent, put.content, false);
  }
  if (put.path.starts_with("catalog/head-") || put.path.starts_with("heads/")) {
    check_head(put);
  } else if (put.path.starts_with("checks/")) {
    check_share_report(put);
  } else if (put.path == backup::damage_path) {
    // The record also changes when the objects that it lists are pruned or replaced.
    require(!is_informed() || (!is_new && cluster_.destination.objects.at(put.path).content != put.content),
            "it records damage");
  } else if (is_informed()) {
    require(is_new || unconfirmed_puts_.contains(put.path), "it writes ", put.path, " again");
    if (put.path.starts_with("catalog/")) check_marker(put);
  }
  if (is_new) timeline_.disturbed_ms = now_ms();
}

void Monitor::check_share_report(const backup::PutObject& put) {
  lane_.reports_share = true;
  backup::format::ShareReport report;
  require(cluster_.level >= levels::shared_checks && report.ParseFromString(put.content) && report.node() == node_,
          put.path, " is malformed, or comes too early");
  lane_.share_checked_ms = report.checked_ms();
  for (const std::uint32_t shard : report.intact_snapshots()) {
    require(timeline_.read_snapshots.contains({report.backup(), ShardId(shard)}), put.path,
            " vouches for the unread snapshot of shard ", shard);
  }
}

void Monitor::check_head(const backup::PutObject& put) {
  ++lane_.head_writes;
  const bool is_of_stream = put.path.starts_with("catalog/");
  require(is_of_stream == (cluster_.level >= levels::archive_bundles), put.path, " belongs to the other layout");
  backup::format::StreamHead head;
  require(is_of_stream ? head.ParseFromString(put.content) : head.mutable_watermarks()->ParseFromString(put.content),
          put.path, " does not parse");
  require(head.watermarks().interval_ms() == interval_ms, put.path, " has the wrong interval");
  for (const auto& watermark : head.watermarks().heads()) {
    const std::vector<Entry>& entries = cluster_.logs.at(ShardId(watermark.shard())).entries;
    require(entries.at(watermark.index() - 1).time_ms <= watermark.time_ms() &&
                (watermark.index() == entries.size() || entries[watermark.index()].time_ms > watermark.time_ms()),
            put.path, " has a wrong watermark for shard ", watermark.shard());
  }
  lane_.reports_file_error = !head.watermarks().file_error().empty();
  if (!is_of_stream) return;
  if (first_head_ms_ == 0) first_head_ms_ = now_ms();
  backup::format::StreamHead expected;
  expected.set_time_ms(now_ms());
  expected.set_seat(cluster_.settings.seat.current);
  expected.set_identity(cluster_.identity.id());
  for (const Process& member : cluster_.processes) {
    expected.add_members(member.node);
    expected.add_members_since_ms(first_head_ms_);
  }
  // The surveys depend on the other fields.
  const auto& tables = head.page().tables();
  require(tables.size() < 2 ||
              head.page().ByteSizeLong() <= cluster_.settings.page_bytes + tables.rbegin()->ByteSizeLong() + 4,
          put.path, " is too large");
  head.clear_page();
  head.clear_next_bundle();
  head.clear_watermarks();
  head.clear_cells();
  if (head.SerializeAsString() != expected.SerializeAsString()) throw Mismatch{put.path + difference(expected, head)};
  const auto versions = cluster_.destination.versions.find(put.path);
  const bool is_new = versions == cluster_.destination.versions.end();
  require(is_new || versions->second <= cluster_.settings.head_writes_max, put.path, " has too many versions");
}

void Monitor::check_marker(const backup::PutObject& put) const {
  const Contents contents(cluster_);
  const std::uint64_t id = numbers_in(put.path).at(0);
  backup::format::Marker marker;
  require(marker.ParseFromString(put.content) && marker.shards() == cluster_.settings.shards.value, put.path,
          " is malformed");
  if (put.path.ends_with(".started")) {
    require(
        marker.time_ms() == now_ms() && std::cmp_equal(std::max(marker.cells_size(), 1), cluster_.cells.all().size()),
        put.path, " has the wrong time or cells");
    if (contents.backups.empty()) return;
    const StoredBackup& previous = contents.backups.rbegin()->second;

    const bool is_old = milliseconds(now_ms() - previous.started_ms) >= cluster_.settings.snapshot_interval;
    return require(previous.is_complete && (contents.is_broken() || is_old), put.path, " is not due");
  }
  std::uint64_t size_bytes = 0;
  for (const auto& [shard, stored] : contents.shards) {
    if (std::cmp_greater_equal(cluster_.cells.find(shard)->number(), contents.backups.at(id).cells)) continue;
    const auto snapshot = std::ranges::find(stored.snapshots, id, &StoredSnapshot::backup);
    require(snapshot != stored.snapshots.end() && snapshot->is_intact, put.path, " lacks shard ", shard.value());
    require(put.path.ends_with(".complete") || timeline_.read_snapshots.contains({id, shard}), put.path,
            " comes before anybody has read the snapshot of shard ", shard.value());
    size_bytes += snapshot_bytes;
  }
  require(marker.time_ms() == contents.backups.at(id).started_ms && marker.size_bytes() == size_bytes, put.path,
          " has the wrong time or size");
  require(put.path.ends_with(".complete") || lane_.verifies, put.path, " follows no verification");
}

// A leader waits three intervals for a file that it does not have. A follower leaves that decision to the leader.
void Monitor::check_write(const backup::PutFiles& put) {
  for (const backup::PutFiles::File& file : put.files) {
    Upload& upload = uploads_.try_emplace(file.ref, Upload{now_ms(), rounds_}).first->second;
    const std::int64_t waited_ms = now_ms() - upload.first_ms;
    const bool is_tried_in_every_round = upload.next_round++ == rounds_;
    const bool leads = cluster_.logs.at(file.ref.shard).leader == node_;
    require(!file.gives_up || (leads && waited_ms >= 3 * interval_ms), "it gives up an attachment after ", waited_ms,
            " ms");
    const bool is_overdue = leads && is_tried_in_every_round && waited_ms >= 3 * interval_ms &&
                            now_ms() - waited_ms > timeline_.faults_changed_ms && failures_ == 0 &&
                            !cluster_.faults.is_bucket_down && is_informed();
    require(file.gives_up || !is_overdue, "it still waits for an attachment after ", waited_ms, " ms");
  }
}

void Monitor::check_write(const backup::PutSnapshot& put) const {
  const Log& log = cluster_.logs.at(put.shard);
  timeline_.written[put.shard] = log.entries.size();
  const std::string path = absl::StrCat("shards/", put.backup, "/", put.shard.value());
  require(!is_informed() || !cluster_.destination.objects.contains(path), "it writes ", path, " again");
  require(log.leader != 0, path, " comes from a replica that may be stale");
  require(log.leader == node_ || !is_informed() || timeline_.is_fault_active ||
              now_ms() <= timeline_.faults_changed_ms + 2 * interval_ms,
          path, " comes from a follower");
  require(
      put.time_ms == (log.leader == node_ ? now_ms() : std::max<std::int64_t>(log.time_at(log.entries.size()) - 1, 0)),
      path, " has the wrong time");
}

// The newest verified backup from before the retention period stays, and no older one.
void Monitor::check_write(const backup::PruneBackups& prune) const {
  const Contents contents(cluster_);
  std::uint64_t oldest = 0;
  for (const auto& [id, stored] : contents.backups) {
    if (stored.is_verified && stored.started_ms <= now_ms() - cluster_.settings.keep_ms) oldest = id;
  }
  require(prune.oldest == oldest || (prune.oldest < oldest && timeline_.harmed_ms != 0) || !is_informed(),
          "it prunes below backup ", prune.oldest, " instead of ", oldest);
  timeline_.pruned_ms = timeline_.disturbed_ms = now_ms();
}

}  // namespace chasqui::sim::spec::archive
