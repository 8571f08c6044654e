#include "core/backup/bundle_survey.h"

#include <algorithm>

#include "core/base/bounds.h"

namespace chasqui::backup {
namespace {

constexpr std::uint64_t bundles_max = std::uint64_t{1} << 48;  // keeps the arithmetic on stored numbers in range
// A server stops walking back after this many pages of which nothing is left. It then sees a gap, and closes it.
constexpr int lost_pages_max = 16;

bool is_valid(const format::StreamHead& head) {
  return is_time(head.time_ms()) && head.next_bundle() < bundles_max &&
         head.page().number() <= head.next_bundle() / bundles_per_page;
}

bool is_valid(const format::BundleTable::Extent& extent) {
  return extent.first() > 0 && extent.first() <= extent.last() && extent.last() < UINT64_MAX &&
         is_time(extent.time_ms()) && (extent.is_gap() || extent.size_bytes() > 0);
}

std::optional<std::uint64_t> bundle_named(const std::string& name) {
  const std::uint64_t number = leading_number(name);
  return name == std::to_string(number) && number < bundles_max ? std::optional(number) : std::nullopt;
}

std::optional<std::uint64_t> page_of_object(const std::string& name) {
  if (const std::optional<std::uint64_t> bundle = bundle_named(name)) return *bundle / bundles_per_page;
  return name.ends_with(".index") ? bundle_named(name.substr(0, name.rfind('.'))) : std::nullopt;
}

}  // namespace

bool BundleSurvey::Summary::is_needed(const ArchiveScope& scope) const {
  return !before || std::ranges::any_of(extents, [&](const auto& shard) {
    return std::ranges::any_of(shard.second,
                               [&](const Extent& extent) { return scope.needs(shard.first.value(), extent.last); });
  });
}

bool BundleSurvey::Walk::is_present(std::uint64_t bundle) const {
  const std::uint64_t folder = bundle / bundles_per_folder;
  return bundle >= stream.folders.at(folder).next_bundle ||
         listings.contains(name.folder_path(folder), name.bundle_path(bundle));
}

Job BundleSurvey::read_heads(Lane& lane, const std::vector<std::string>& catalog) {
  if (distrusting_rounds_ > 0) --distrusting_rounds_;
  std::set<StreamName> listed;
  for (const std::string& name : catalog) {
    if (const std::optional<StreamName> stream = StreamName::of_head(name)) listed.insert(*stream);
  }
  std::erase_if(streams_, [&](const auto& stream) { return !listed.contains(stream.first); });
  std::vector<StreamName> names;
  std::vector<std::string> paths;
  for (const StreamName& name : listed) {
    if (streams_[name].is_superseded) continue;
    names.push_back(name);
    paths.push_back(name.head_path());
  }
  if (paths.empty()) co_return absl::OkStatus();
  CHASQUI_AWAIT(got, lane.get(paths));
  for (std::size_t i = 0; i < names.size(); ++i) {
    Stream& stream = streams_.at(names[i]);
    std::optional<format::StreamHead> head(std::in_place);
    if (!got.contents[i].ok() || !head->ParseFromString(*got.contents[i]) || !is_valid(*head)) head.reset();
    // The head of an idle stream changes only its time. A clock that is set back just costs one full survey.
    if (head && stream.head &&
        (head->next_bundle() < stream.head->next_bundle() || head->time_ms() < stream.head->time_ms()))
      has_regressed_ = true;
    // An open page is final once its stream is superseded, so it must not be older than this head.
    std::erase_if(stream.pages, [](const auto& page) { return !page.second.is_closed; });
    stream.head = std::move(head);
    stream.has_head_object = true;
    stream.is_superseded = next_run(names[i].node) > names[i].run + 1;
  }
  co_return absl::OkStatus();
}

std::uint64_t BundleSurvey::next_run(std::uint64_t node) const {
  const auto after = streams_.upper_bound({node, UINT64_MAX, UINT64_MAX});
  return after == streams_.begin() || std::prev(after)->first.node != node ? 1 : std::prev(after)->first.run + 1;
}

Job BundleSurvey::update(Lane& lane, Listings& listings, const ArchiveScope& scope) {
  faults_.clear();
  obsolete_.clear();
  floors_ = scope.floors;
  const std::string damage = scope.damage.SerializeAsString();
  if (std::exchange(damage_, damage) != damage) {
    for (auto& [name, stream] : streams_) stream.pages.clear();
  }
  if (scope.is_exhaustive) CHASQUI_AWAIT_JOB(list_all(lane, listings));
  for (auto stream = streams_.begin(); stream != streams_.end(); ++stream) {
    const std::optional<format::StreamHead>& head = stream->second.head;
    for (const auto& [folder, listed] : stream->second.folders) {
      if (distrusting_rounds_ > 0 && head &&
          listed.next_bundle < std::min(head->next_bundle(), (folder + 1) * bundles_per_folder))
        listings.expire(stream->first.folder_path(folder));
    }
    Walk walk{lane, listings, scope, stream->first, stream->second, {}};
    CHASQUI_AWAIT_JOB(walk_pages(walk));
  }
  co_return absl::OkStatus();
}

Job BundleSurvey::list_all(Lane& lane, Listings& listings) {
  CHASQUI_AWAIT(listed, lane.list("archive/"));
  std::map<std::string, std::vector<std::string>> folders;
  for (const std::string& path : listed.names) {
    const std::optional<StreamName> name = StreamName::parse(path.substr(0, path.find('/')));
    const std::string leaf = path.substr(path.rfind('/') + 1);
    const std::optional<std::uint64_t> page = page_of_object(leaf);
    if (!name || !page || name->folder_path(*page / pages_per_folder) + leaf != "archive/" + path) continue;
    streams_[*name].listed_pages.insert(*page);
    folders[name->folder_path(*page / pages_per_folder)].push_back(leaf);
  }
  for (auto& [folder, names] : folders) listings.set(folder, std::move(names));
  if (std::ranges::all_of(streams_, [](const auto& stream) { return stream.second.has_head_object; }))
    co_return absl::OkStatus();
  // A stream that has begun since the catalog was read has not lost its head.
  CHASQUI_AWAIT(catalog, lane.list(catalog_folder));
  for (const std::string& name : catalog.names) {
    const auto stream = streams_.find(StreamName::of_head(name).value_or(StreamName()));
    if (stream != streams_.end() && !stream->second.has_head_object) streams_.erase(stream);
  }
  co_return absl::OkStatus();
}

Job BundleSurvey::walk_pages(Walk& walk) {
  Stream& stream = walk.stream;
  std::uint64_t page = stream.listed_pages.empty() ? 0 : *stream.listed_pages.rbegin();
  if (stream.head) page = std::max(page, stream.head->page().number());
  const std::uint64_t newest = page;
  bool is_needed = false;
  for (int lost_pages = 0; stream.head || !stream.listed_pages.empty();) {
    CHASQUI_AWAIT_JOB(refresh(walk, page));
    const Summary& summary = stream.pages.at(page);
    is_needed = is_needed || summary.is_needed(walk.scope);
    for (const std::uint64_t bundle : summary.unreadable) faults_.push_back({walk.name.bundle_path(bundle), false});
    // A page without any bundle may have been pruned. If its entries are needed, they show as a hole.
    if (!summary.before && summary.is_closed && !summary.presence.empty()) {
      const std::string path = walk.name.index_path(page);
      faults_.push_back({path, !walk.listings.contains(walk.name.folder_path(page / pages_per_folder), path)});
    }
    const auto is_above_floor = [&](const format::Heads::Head& one) {
      return walk.scope.needs(one.shard(), one.index());
    };
    if (page == 0 || (summary.before && std::ranges::none_of(summary.before->heads(), is_above_floor))) break;
    const bool is_lost = !summary.before && summary.presence.empty();
    if (is_lost && walk.scope.is_exhaustive) {
      const auto above = stream.listed_pages.lower_bound(page);
      if (above == stream.listed_pages.begin()) break;
      page = *std::prev(above);
    } else if (is_lost && ++lost_pages == lost_pages_max) {
      break;
    } else {
      --page;
    }
  }
  std::erase_if(stream.pages, [&](const auto& cached) { return cached.first < page || cached.first > newest; });
  stream.folders.erase(stream.folders.begin(), stream.folders.lower_bound(page / pages_per_folder));
  if (!stream.head && is_needed) faults_.push_back({walk.name.head_path(), !stream.has_head_object});
  if (walk.scope.is_exhaustive) find_obsolete(walk, page);
  co_return absl::OkStatus();
}

// Makes the summary of a page current.
Job BundleSurvey::refresh(Walk& walk, std::uint64_t page) {
  const std::uint64_t folder = page / pages_per_folder;
  const auto cached = walk.stream.pages.find(page);
  const bool is_final = cached != walk.stream.pages.end() && (cached->second.is_closed || walk.stream.is_superseded);
  if (is_final && walk.stream.head && cached->second.is_closed == (page < walk.stream.head->page().number())) {
    Summary& summary = cached->second;
    if (!summary.is_needed(walk.scope)) co_return absl::OkStatus();
    CHASQUI_AWAIT_JOB(list_folder(walk, folder));
    const std::uint64_t version = walk.stream.folders.at(folder).version;
    const auto is_unchanged = [&](const auto& bundle) { return walk.is_present(bundle.first) == bundle.second; };
    if (std::exchange(summary.listing_version, version) == version) co_return absl::OkStatus();
    if (summary.before && std::ranges::all_of(summary.presence, is_unchanged)) co_return absl::OkStatus();
    walk.stream.pages.erase(cached);
  }
  std::optional<format::Page> index;
  if (walk.stream.head && page == walk.stream.head->page().number()) {
    index = walk.stream.head->page();
  } else {
    CHASQUI_AWAIT_JOB(read_index(walk, page, index));
  }
  CHASQUI_AWAIT_JOB(summarize(walk, page, index));
  co_return absl::OkStatus();
}

Job BundleSurvey::list_folder(Walk& walk, std::uint64_t folder) {
  const std::string path = walk.name.folder_path(folder);
  if (walk.scope.is_exhaustive && !walk.listings.has(path)) walk.listings.set(path, {});
  CHASQUI_AWAIT_JOB(walk.listings.update(walk.lane, path));
  Listed& listed = walk.stream.folders[folder];
  const std::uint64_t version = walk.listings.version(path);
  if (listed.version != version) listed = {version, walk.stream.head ? walk.stream.head->next_bundle() : UINT64_MAX};
  co_return absl::OkStatus();
}

// The older indexes of the folder are read with it, so that a start needs fewer round trips.
Job BundleSurvey::read_index(Walk& walk, std::uint64_t page, std::optional<format::Page>& index) {
  if (!walk.indexes.contains(page)) {
    std::vector<std::uint64_t> pages;
    std::vector<std::string> paths;
    for (std::uint64_t older = page - page % pages_per_folder; older <= page; ++older) {
      if (older != page && walk.stream.pages.contains(older)) continue;
      pages.push_back(older);
      paths.push_back(walk.name.index_path(older));
    }
    CHASQUI_AWAIT(got, walk.lane.get(paths));
    walk.indexes.clear();
    for (std::size_t i = 0; i < pages.size(); ++i) walk.indexes[pages[i]] = std::move(got.contents[i]);
  }
  const absl::StatusOr<std::string>& content = walk.indexes.at(page);
  if (!content.ok() || !index.emplace().ParseFromString(*content) || index->number() != page) index.reset();
  co_return absl::OkStatus();
}

Job BundleSurvey::summarize(Walk& walk, std::uint64_t page, std::optional<format::Page> index) {
  const std::uint64_t folder = page / pages_per_folder;
  std::map<std::uint64_t, format::BundleTable> tables;
  bool is_needed = !index || walk.scope.is_exhaustive;
  Summary summary;
  if (index) {
    summary.before = index->before();
    summary.before->MergeFrom(index->early_before());
    for (format::BundleTable& table : *index->mutable_tables()) {
      const auto needs = [&](const auto& extent) { return walk.scope.needs(extent.shard(), extent.last()); };
      is_needed =
          is_needed || std::ranges::any_of(table.extents(), needs) || std::ranges::any_of(table.early_extents(), needs);
      const std::uint64_t number = table.number();
      if (number / bundles_per_page == page) tables[number] = std::move(table);
    }
  }
  if (is_needed) {
    CHASQUI_AWAIT_JOB(list_folder(walk, folder));
    summary.listing_version = walk.stream.folders.at(folder).version;
  }
  std::vector<std::string> names;
  if (!index || walk.scope.is_exhaustive) names = walk.listings.names(walk.name.folder_path(folder));
  for (const std::string& name : names) {
    const std::optional<std::uint64_t> bundle = bundle_named(name);
    if (!bundle || *bundle / bundles_per_page != page || tables.contains(*bundle)) continue;
    GetBundleTable get{walk.name.bundle_path(*bundle)};
    Result got = co_await walk.lane.perform(get);
    if (!got.status.ok() && !absl::IsDataLoss(got.status)) co_return got.status;
    if (got.status.ok() && got.table.number() == *bundle) {
      tables[*bundle] = std::move(got.table);
    } else {
      summary.unreadable.push_back(*bundle);
    }
  }
  for (const auto& [number, table] : tables) add_table(walk, table, summary);
  for (auto& [shard, extents] : summary.extents) {
    if (!walk.scope.is_exhaustive) merge_extents(extents);
  }
  const Stream& stream = walk.stream;
  summary.is_closed = page < (stream.head ? stream.head->page().number() : *stream.listed_pages.rbegin());
  walk.stream.pages[page] = std::move(summary);
  co_return absl::OkStatus();
}

void BundleSurvey::add_table(const Walk& walk, const format::BundleTable& table, Summary& summary) {
  const std::string path = walk.name.bundle_path(table.number());
  const bool is_present = summary.listing_version == 0 || walk.is_present(table.number());
  summary.presence[table.number()] = is_present;
  for (int i = 0; i < table.extents_size() + table.early_extents_size(); ++i) {
    const bool is_early = i >= table.extents_size();
    const auto& stored = is_early ? table.early_extents(i - table.extents_size()) : table.extents(i);
    if (!is_valid(stored) || (is_early && stored.is_gap())) continue;
    const ShardId shard(stored.shard());
    Extent& extent = summary.extents[shard].emplace_back();
    extent.first = extent.stored_first = stored.first();
    extent.last = stored.last();
    extent.is_gap = stored.is_gap();
    extent.is_early = is_early;
    if (extent.is_gap) continue;
    extent.watermark = {stored.last(), stored.time_ms()};
    extent.fault = is_present ? walk.scope.recorded_fault(shard, path) : Fault{path, true};
    extent.path = path;
    extent.offset = stored.offset();
    extent.size_bytes = stored.size_bytes();
    for (const format::BundleTable::File& file : stored.files()) {
      if (walk.scope.is_exhaustive && file.hash().size() == bounds::digest_bytes)
        extent.files.push_back({shard, file.stored_index(), file.hash(), file.size_bytes()});
    }
  }
}

// The head goes last, so an interrupted prune leaves a stream that can still be walked.
void BundleSurvey::find_obsolete(const Walk& walk, std::uint64_t lowest_page) {
  std::set<std::string> needed;
  for (const auto& [page, summary] : walk.stream.pages) {
    for (const auto& [shard, extents] : summary.extents) {
      for (const Extent& extent : extents) {
        if (walk.scope.needs(shard.value(), extent.last)) needed.insert(extent.path);
      }
    }
    for (const std::uint64_t bundle : summary.unreadable) needed.insert(walk.name.bundle_path(bundle));
  }
  // Even without a bundle, a head proves how long its shards were idle. The next stream may begin behind a gap.
  const auto is_above_floor = [&](const format::Heads::Head& one) {
    return walk.scope.needs(one.shard(), one.index());
  };
  const bool has_needed_watermark =
      walk.stream.head && std::ranges::any_of(walk.stream.head->watermarks().heads(), is_above_floor);
  const bool is_over = needed.empty() && !has_needed_watermark && next_run(walk.name.node) > walk.name.run + 1;
  std::set<std::uint64_t> folders;
  for (const std::uint64_t page : walk.stream.listed_pages) folders.insert(page / pages_per_folder);
  for (const std::uint64_t folder : folders) {
    for (const std::string& name : walk.listings.names(walk.name.folder_path(folder))) {
      const std::string path = walk.name.folder_path(folder) + name;
      const bool is_walked_index = !bundle_named(name) && page_of_object(name) >= lowest_page;
      if (is_over || (!needed.contains(path) && !is_walked_index)) obsolete_.push_back(path);
    }
  }
  if (is_over && walk.stream.has_head_object) obsolete_.push_back(walk.name.head_path());
}

bool BundleSurvey::has_head(const StreamName& name, std::uint64_t next_bundle) const {
  const auto found = streams_.find(name);
  return found != streams_.end() && found->second.head && found->second.head->next_bundle() == next_bundle;
}

void BundleSurvey::set_head(const StreamName& name, const format::StreamHead& head) {
  streams_[name].head = head;
  streams_[name].has_head_object = true;
}

void BundleSurvey::add_cells_to(wire::Cells& cells) const {
  for (const auto& [name, stream] : streams_) {
    if (stream.head) cells.merge(stream.head->cells());
  }
}

void BundleSurvey::add_to(Inventory& inventory) const {
  const auto note_archived = [&](std::uint64_t shard, std::uint64_t index) {
    if (shard < inventory.shards.size() && index < UINT64_MAX)
      inventory.shards[shard].archived = std::max(inventory.shards[shard].archived, index);
  };
  std::int64_t members_time_ms = -1;
  for (const auto& [name, stream] : streams_) {  // a node's later runs come later
    for (const auto& [page, summary] : stream.pages) {
      for (const auto& [shard, extents] : summary.extents) {
        if (!inventory.cells.contains(shard)) inventory.unlisted_shards.insert(shard);
        if (shard.value() >= std::min(inventory.shards.size(), floors_.size())) continue;
        ShardInventory& target = inventory.shards[shard.value()];
        for (const Extent& extent : extents) {
          if (!extent.is_early) note_archived(shard.value(), extent.last);
          if (extent.last >= floors_[shard.value()])
            (extent.is_early ? target.early_extents : target.extents).push_back(extent);
        }
      }
    }
    if (!stream.head) continue;
    for (const format::Heads::Head& one : stream.head->page().before().heads()) note_archived(one.shard(), one.index());
    WriterState& writer = inventory.writers[name.node] = writer_state(stream.head->watermarks());
    writer.time_ms = stream.head->time_ms();
    writer.members_since_ms = members_since_ms(*stream.head);
    for (const auto& [shard, watermark] : writer.watermarks) {
      if (shard.value() < inventory.shards.size()) inventory.shards[shard.value()].watermarks.push_back(watermark);
    }
    if (next_run(name.node) > name.run + 1 || writer.time_ms <= members_time_ms) continue;
    members_time_ms = writer.time_ms;
    inventory.members = {stream.head->members().begin(), stream.head->members().end()};
  }
  inventory.faults.insert(inventory.faults.end(), faults_.begin(), faults_.end());
  inventory.obsolete.insert(inventory.obsolete.end(), obsolete_.begin(), obsolete_.end());
}

const format::StreamHead* BundleSurvey::newest_head(std::uint64_t node) const {
  const format::StreamHead* newest = nullptr;
  for (const auto& [name, stream] : streams_) {
    if (name.node == node && stream.head) newest = &*stream.head;
  }
  return newest;
}

void BundleSurvey::check_invariants() const {
  for (const auto& [name, stream] : streams_) {
    CHASQUI_ASSERT(!stream.is_superseded || stream.has_head_object, "a head is final only after it has been read");
    for (const auto& [page, summary] : stream.pages) {
      for (const auto& [bundle, is_present] : summary.presence)
        CHASQUI_ASSERT(bundle / bundles_per_page == page, "a summary has only the bundles of its page");
    }
  }
}

}  // namespace chasqui::backup
