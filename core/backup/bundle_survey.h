// The part of a Survey that reads Layout::Bundles.
//
// Each stream's head describes its open page, and an index describes each closed one. Every page also states the
// highest entries in the pages before it, so the walk from the newest page ends as soon as no snapshot needs more. An
// extent counts only if its bundle is listed. Without a head or an index, the bundles' own tables are read.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/backup/archive_scope.h"
#include "core/backup/listings.h"

namespace chasqui::backup {

class BundleSurvey {
 public:
  // Call both in this order.
  Job read_heads(Lane& lane, const std::vector<std::string>& catalog);
  Job update(Lane& lane, Listings& listings, const ArchiveScope& scope);
  // True if a head was older than when it was last read. Nothing that is cached can be trusted then.
  [[nodiscard]] bool has_regressed() const { return has_regressed_; }
  // After a loss, the nodes write heads that announce bundles which are gone. The next rounds therefore take none on
  // trust. Eight of them last longer than an interval, even at the fastest pace.
  void distrust_heads() { distrusting_rounds_ = 8; }
  void add_to(Inventory& inventory) const;
  void add_cells_to(wire::Cells& cells) const;  // those of the heads

  // The number for a new run of that node.
  [[nodiscard]] std::uint64_t next_run(std::uint64_t node) const;
  // This node has stored the head, and the bundles that it announces. It takes effect with the next update.
  void set_head(const StreamName& name, const format::StreamHead& head);
  [[nodiscard]] bool has_head(const StreamName& name, std::uint64_t next_bundle) const;
  [[nodiscard]] const format::StreamHead* newest_head(std::uint64_t node) const;  // null if it has none
  void check_invariants() const;

 private:
  struct Summary {  // of a page
    std::map<ShardId, std::vector<Extent>> extents;
    std::optional<format::Heads> before;     // nullopt: the index is unreadable
    std::map<std::uint64_t, bool> presence;  // of the bundles whose tables are known
    std::vector<std::uint64_t> unreadable;   // listed bundles without a valid table
    std::uint64_t listing_version = 0;       // 0: no snapshot needed the page, so its folder was not listed
    bool is_closed = false;

    [[nodiscard]] bool is_needed(const ArchiveScope& scope) const;
  };
  struct Listed {
    std::uint64_t version = 0;
    std::uint64_t next_bundle = 0;  // when the folder was listed; later bundles are taken on trust until its next turn
  };
  struct Stream {
    std::optional<format::StreamHead> head;
    bool has_head_object = false;
    bool is_superseded = false;  // its node has begun another stream, and its head was read after that
    std::map<std::uint64_t, Summary> pages;
    std::map<std::uint64_t, Listed> folders;
    std::set<std::uint64_t> listed_pages;  // in an exhaustive survey
  };
  struct Walk {
    Lane& lane;
    Listings& listings;
    const ArchiveScope& scope;
    StreamName name;
    Stream& stream;
    std::map<std::uint64_t, absl::StatusOr<std::string>> indexes;  // read ahead, by page

    [[nodiscard]] bool is_present(std::uint64_t bundle) const;
  };

  Job list_all(Lane& lane, Listings& listings);
  Job walk_pages(Walk& walk);
  static Job refresh(Walk& walk, std::uint64_t page);
  static Job list_folder(Walk& walk, std::uint64_t folder);
  static Job read_index(Walk& walk, std::uint64_t page, std::optional<format::Page>& index);
  static Job summarize(Walk& walk, std::uint64_t page, std::optional<format::Page> index);
  static void add_table(const Walk& walk, const format::BundleTable& table, Summary& summary);
  void find_obsolete(const Walk& walk, std::uint64_t lowest_page);

  std::map<StreamName, Stream> streams_;
  int distrusting_rounds_ = 0;
  std::string damage_;  // with which the summaries were made
  std::vector<Fault> faults_;
  std::vector<std::string> obsolete_;
  std::vector<std::uint64_t> floors_;
  bool has_regressed_ = false;
};

}  // namespace chasqui::backup
