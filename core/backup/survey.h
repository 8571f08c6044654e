// Builds the Inventory of a history from what its destination really holds.
//
// A command runs update() once. A server runs it in every round: it then reads the catalog and the heads again, caches
// what cannot change, and lists a few older folders in turn to notice lost objects. A failed update keeps what it has
// read, so the next one continues.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "core/backup/bundle_survey.h"
#include "core/backup/listings.h"
#include "core/backup/operations.h"
#include "core/backup/segment_survey.h"

namespace chasqui::backup {

class Survey {
 public:
  struct Options {
    // Lists the whole archive, uses bundles that no head announces, and leaves the extents unmerged.
    bool is_exhaustive = false;
    // How far back to look. 0: to the newest backup that is complete and intact.
    std::uint64_t oldest_backup = 0;
    ShardCount shards{0};  // of cell 0; 0: as many as the newest backup has
    bool ignores_recorded_damage = false;
  };
  explicit Survey(const Options& options) : options_(options) {}

  // `written_shards` are kept exact even in Layout::Segments, where the others can lag by a few rounds.
  Job update(Lane& lane, Layout layout, std::set<ShardId> written_shards = {});
  // The state after the last successful update, and the writes that were reported since.
  [[nodiscard]] Inventory inventory() const;
  // Drops all that is cached, because the destination may be another one.
  void forget();

  // For a server: the cells of its cluster. Returns true if the inventory lacks one, which the next update adds.
  [[nodiscard]] bool add_cells(const std::vector<state::Cell>& cells);

  // For a writer to report what it has just stored.
  [[nodiscard]] SegmentSurvey& segments() { return segments_; }
  Job add_head(Lane& lane, StreamName name, const format::StreamHead& head);

  [[nodiscard]] const BundleSurvey& bundles() const { return bundles_; }
  [[nodiscard]] const wire::Cells& cells() const { return cells_; }
  void check_invariants() const;

 private:
  using Manifests = std::map<ShardId, std::optional<format::ShardManifest>>;  // nullopt: unreadable

  Job read_catalog(Lane& lane);
  [[nodiscard]] bool is_listed(const std::string& path) const;
  Job cache_markers(Lane& lane, std::vector<std::string>& paths);
  Job read_markers(Lane& lane);
  void collect_cells();
  Job read_snapshots(Lane& lane, Backup backup);
  [[nodiscard]] bool is_older_than_cell(const Backup& backup, ShardId shard) const;
  [[nodiscard]] std::optional<ShardSnapshot> snapshot_of(const Backup& backup, ShardId shard) const;
  [[nodiscard]] std::vector<std::uint64_t> lowest_snapshot_indexes() const;

  const Options options_;
  ArchiveScope scope_;
  Listings listings_;
  std::vector<std::string> catalog_;
  std::map<std::string, format::Marker> markers_;  // by path
  std::map<std::uint64_t, Manifests> manifests_;   // by backup
  std::vector<Backup> backups_;
  std::vector<state::Cell> own_cells_;
  wire::Cells cells_;
  std::vector<ShardId> shards_;  // of `cells_`; empty if not even the size of cell 0 is known
  std::vector<Fault> faults_;
  format::Damage damage_;
  std::vector<std::vector<ShardSnapshot>> snapshots_;  // by shard
  SegmentSurvey segments_;
  BundleSurvey bundles_;
};

}  // namespace chasqui::backup
