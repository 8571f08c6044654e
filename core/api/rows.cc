#include "core/api/rows.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/base/address.h"
#include "core/base/check.h"
#include "core/base/digest.h"

namespace chasqui::api {
namespace {

constexpr int listings_max = 4;

wire::Cells cells_to_list(Call& call) {
  call.listed_cells = call.cells().added_and_founded();
  return call.cells().founded();
}

// A node that has been cut off can reach the shards again before it has the newest cluster map.
bool omits_cell(const Call& call, const Result& scanned) {
  return call.listed_cells && scanned.rows.added_cells() > *call.listed_cells;
}
constexpr const char* cell_omitted = "this list would omit a cell that has just been added: try again";

// Usernames and the tables that are placed by hash are stored only in cell 0.
wire::Cells cells_with_prefix(Call& call, const std::string& prefix) {
  const auto is_of = [&](Table table) { return prefix.starts_with(shard::record_key(ShardId(), table, "")); };
  const bool is_in_first_cell = prefix.starts_with(keys::handle(ShardId(), "")) || is_of(Table::Invitations) ||
                                is_of(Table::Reports) || is_of(Table::ResolvedReports);
  return is_in_first_cell ? wire::Cells(call.shards()) : cells_to_list(call);
}

// It sorts after every name. Only the ID of a record from before 1970 could begin like this.
constexpr std::string_view marker_prefix = "\xff\xff\xff\xff\xff\xff\xff\xff";

std::string section_marker(std::uint32_t cell) {
  const std::uint32_t section = cell / section_cells;
  return section == 0 ? std::string() : std::string(marker_prefix) + static_cast<char>(section);
}

struct Section {
  std::string marker;
  std::vector<ShardId> shards;
  std::optional<std::string> next_marker;
};

Section section_at(const std::string& position, const wire::Cells& cells) {
  Section section;
  if (position.starts_with(marker_prefix)) section.marker = position.substr(0, marker_prefix.size() + 1);
  for (const state::Cell& cell : cells.all()) {
    std::string marker = section_marker(cell.number());
    if (marker == section.marker) std::ranges::copy(cells.shards_of(cell), std::back_inserter(section.shards));
    if (marker > section.marker && !section.next_marker) section.next_marker = std::move(marker);
  }
  return section;
}

class ListingSlot {
 public:
  explicit ListingSlot(Context& context) : context_(context) {
    CHASQUI_ASSERT(context_.listings < listings_max, "a listing has waited for a free slot");
    ++context_.listings;
  }
  ListingSlot(const ListingSlot&) = delete;
  ListingSlot& operator=(const ListingSlot&) = delete;
  ~ListingSlot() { --context_.listings; }

 private:
  Context& context_;
};

// A listing reads every shard of a section. Many at once would use up the reads that chat needs.
Task<> wait_for_listing_slot(Call& call) {
  const MonoTime deadline = call.now().mono + seconds(2);
  while (call.context.listings >= listings_max) {
    if (call.now().mono >= deadline)
      co_await call.fail(client::UNAVAILABLE, "too many lists are being read: try again");
    co_await call.sleep(10);
  }
}

}  // namespace

ShardId shard_of_key(const std::string& key) {
  return keys::shard_of(key).value_or(ShardId());
}

Task<std::string> get_row(Call& call, const std::string& key) {
  Query query(shard_of_key(key));
  query.body.mutable_get()->add_keys(key);
  Result result = co_await call.ask(std::move(query));
  if (result.rows.rows().empty()) co_return std::string();
  co_return std::move(*result.rows.mutable_rows(0)->mutable_value());
}

Task<RowMap> get_rows(Call& call, const std::vector<std::string>& keys, bool is_optional,
                      std::set<ShardId>* unreachable) {
  constexpr int keys_per_query = 64;
  std::vector<std::string> sorted = keys;
  std::ranges::sort(sorted);
  sorted.erase(std::unique(sorted.begin(), sorted.end()), sorted.end());
  std::vector<Query> queries;
  for (std::string& key : sorted) {
    const ShardId shard = shard_of_key(key);
    if (queries.empty() || queries.back().shard != shard || queries.back().body.get().keys_size() == keys_per_query)
      queries.emplace_back(shard);
    queries.back().body.mutable_get()->add_keys(std::move(key));
  }
  std::vector<ShardId> shards(queries.size());
  std::ranges::transform(queries, shards.begin(), &Query::shard);
  const std::int64_t timeout_ms = is_optional ? 1'000 : 0;
  std::vector<Result> results = co_await call.try_ask_all(std::move(queries), timeout_ms);
  RowMap rows;
  for (std::size_t i = 0; i < results.size(); ++i) {
    Result& result = results[i];
    if (!result.ok() && !is_optional) co_await call.fail(result.frame.error());
    if (!result.ok() && unreachable != nullptr) unreachable->insert(shards[i]);
    for (peer::StateRow& row : *result.rows.mutable_rows()) rows[row.key()] = std::move(*row.mutable_value());
  }
  co_return rows;
}

Query range_query(const std::string& begin, const std::string& end, std::uint32_t rows_max) {
  Query query(shard_of_key(begin));
  query.body.mutable_scan()->set_begin(begin);
  query.body.mutable_scan()->set_end(end);
  query.body.mutable_scan()->set_rows_max(rows_max);
  return query;
}

void Scan::skip_to(const std::string& key) {
  from_ = std::max(from_, key);
  is_done_ = is_done_ || from_ >= end_;
}

Task<peer::ApiRows> Scan::next(Call& call) {
  CHASQUI_ASSERT(!is_done_ && from_ < end_, "a finished scan is not continued");
  Result result = co_await call.ask(range_query(from_, end_, page_rows_));
  if (omits_cell(call, result)) co_await call.fail(client::UNAVAILABLE, cell_omitted);
  is_done_ = !result.rows.more() || result.rows.rows().empty();
  if (!is_done_) skip_to(result.rows.rows().rbegin()->key() + '\0');
  co_return std::move(result.rows);
}

std::vector<ShardId> shards_from(Call& call, const std::string& position) {
  std::vector<ShardId> shards = cells_to_list(call).shards();
  shards.erase(shards.begin(), std::ranges::lower_bound(shards, shard_of_key(position)));
  return shards;
}

Task<Listing> list_range(Call& call, const std::string& prefix, const std::string& position, const NameRange& names,
                         std::uint32_t limit) {
  CHASQUI_ASSERT(prefix.starts_with(keys::shard_begin(ShardId(0))), "a listing is named by a prefix in shard 0");
  CHASQUI_ASSERT(limit > 0, "the limit has been checked");
  const std::string& end = names.end;
  if (!end.empty() && names.begin >= end) co_return Listing();
  const Section section = section_at(position, cells_with_prefix(call, prefix));
  const std::string start = std::max(names.begin, position.substr(section.marker.size()));
  co_await wait_for_listing_slot(call);
  const ListingSlot slot(call.context);
  std::map<std::uint32_t, std::string> unread;  // for each shard that may have more rows, where they begin
  for (const ShardId shard : section.shards) {
    if (end.empty() || start < end) unread[static_cast<std::uint32_t>(shard.value())] = start;
  }
  const auto shard_count = static_cast<std::uint32_t>(unread.size());
  Listing listing;
  listing.section = section.marker;
  listing.next_section = section.next_marker;
  std::optional<std::string> next;  // the page ends before this name
  const auto end_before = [&](const std::string& name) {
    if (!next || name < *next) next = name;
    listing.rows.erase(listing.rows.lower_bound(*next), listing.rows.end());
  };
  // The first round suffices if the rows are spread evenly. The second reads on in the shards that have more.
  for (int round = 0; round < 2 && !unread.empty(); ++round) {
    const std::uint32_t rows_max = round == 0 ? std::min(limit, 2 * limit / shard_count + 4) : limit;
    std::vector<Query> queries;
    std::vector<std::uint32_t> shards;
    for (const auto& [shard, from] : unread) {
      if (next && from >= *next) continue;
      const std::string own = keys::shard_begin(ShardId(shard)) + prefix.substr(2);
      queries.push_back(range_query(own + from, end.empty() ? keys::prefix_end(own) : own + end, rows_max));
      shards.push_back(shard);
    }
    const std::vector<Result> results = co_await call.ask_all(std::move(queries));
    CHASQUI_ASSERT(results.size() == shards.size(), "each queried shard has one result");
    for (std::size_t i = 0; i < results.size(); ++i) {
      if (omits_cell(call, results[i])) co_await call.fail(client::UNAVAILABLE, cell_omitted);
      for (const peer::StateRow& row : results[i].rows.rows()) {
        const std::string name = row.key().substr(std::min(prefix.size(), row.key().size()));
        if (!next || name < *next) listing.rows[name] = row.value();
        unread[shards[i]] = name + '\0';
      }
      if (!results[i].rows.more()) unread.erase(shards[i]);
    }
    if (listing.rows.size() > limit) end_before(std::next(listing.rows.begin(), limit - 1)->first + '\0');
  }
  for (const auto& [shard, from] : unread) end_before(from);
  CHASQUI_ASSERT(listing.rows.size() <= limit, "a page respects its limit");
  CHASQUI_ASSERT(!next || listing.rows.empty() || listing.rows.rbegin()->first < *next, "the next page repeats no row");
  CHASQUI_ASSERT(next || unread.empty(), "the last page leaves no shard unread");
  listing.next = next ? section.marker + *next : section.next_marker;
  if (listing.next) listing.next_cursor = encode_cursor(*listing.next);
  co_return listing;
}

Task<Listing> list_rows(Call& call, const std::string& prefix, const std::string& cursor, std::uint32_t limit) {
  const std::string start = co_await decode_cursor(call, cursor);
  const NameRange all;
  Listing listing = co_await list_range(call, prefix, start, all, limit);
  co_return listing;
}

Task<Listing> list_table(Call& call, Table table, const std::string& cursor, std::uint32_t limit) {
  Listing listing = co_await list_rows(call, shard::record_key(ShardId(), table, ""), cursor, limit);
  co_return listing;
}

Listing merge_listings(Listing first, Listing second, std::uint32_t limit) {
  CHASQUI_ASSERT(limit > 0, "the limit was checked when the listings were read");
  first.rows.merge(second.rows);
  first.section = std::max(first.section, second.section);  // a listing that was not read has none
  if (second.next && (!first.next || *second.next < *first.next)) first.next = second.next;
  std::erase_if(first.rows, [&](const auto& row) { return first.next && first.section + row.first >= *first.next; });
  if (first.rows.size() > limit) {
    const auto end = std::next(first.rows.begin(), limit);
    first.next = first.section + std::prev(end)->first + '\0';
    first.rows.erase(end, first.rows.end());
  }
  if (first.next) first.next_cursor = encode_cursor(*first.next);
  return first;
}

// A checksum tells a damaged cursor from a position that has no rows after it.
std::string encode_cursor(const std::string& position) {
  return absl::WebSafeBase64Escape(shard::big_endian_64(xxh3_64(position)).substr(0, 3) + position);
}

Task<std::string> decode_cursor(Call& call, const std::string& cursor) {
  std::string position;
  if (cursor.empty()) co_return position;
  if (!absl::WebSafeBase64Unescape(cursor, &position) || encode_cursor(position.erase(0, 3)) != cursor) {
    co_await call.invalid("the cursor is not valid: pass the next_cursor of the previous page");
  }
  co_return position;
}

std::string new_record_id(Context& context, WallTime now) {
  ++context.last_id_sequence;
  if (std::exchange(context.last_id_time, now) != now) context.last_id_sequence = 0;
  return shard::time_ordered_prefix(now.ms, context.last_id_sequence) + context.random.bytes(8);
}

std::string new_record_id(Call& call) {
  return new_record_id(call.context, call.now().wall);
}

Query write_record(const std::string& key, const std::string& value, const std::string* expected) {
  Query transaction(shard_of_key(key));
  add_write(transaction, key, value, expected);
  return transaction;
}

void add_write(Query& transaction, const std::string& key, const std::string& value, const std::string* expected) {
  CHASQUI_ASSERT(!transaction.body.has_command() || transaction.body.command().has_transaction(),
                 "a write does not replace another command");
  log::RecordWrite& write = *transaction.body.mutable_command()->mutable_transaction()->add_writes();
  write.set_key(key);
  write.set_value(value);
  if (expected != nullptr) write.set_expected(*expected);
}

std::string audit_record(const Call& call, const char* action, const std::string& target, const std::string& detail) {
  CHASQUI_ASSERT(call.input.is_operator || call.caller.id, "an audited action has an actor");
  records::Record record;
  records::Audit& entry = *record.mutable_audit();
  entry.set_time_ms(call.now().wall.ms);
  entry.set_actor(call.caller.row.handle());
  entry.set_action(action);
  entry.set_target(target);
  entry.set_detail(detail);
  if (!call.input.is_operator && call.caller.id != server_user) entry.set_network(network_of(call.input.address));
  return record.SerializeAsString();
}

void add_audit(Call& call, Query& transaction, const char* action, const std::string& target,
               const std::string& detail) {
  add_write(transaction, shard::record_key(transaction.shard, Table::Audit, new_record_id(call)),
            audit_record(call, action, target, detail));
}

Query frame_query(const Call& call, ShardId shard, const client::ClientFrame& frame) {
  Query query(shard);
  query.body.set_user(call.caller.id.value());
  query.body.set_confined_to(call.confined_to.value());
  query.body.set_frame(frame.SerializeAsString());
  return query;
}

}  // namespace chasqui::api
