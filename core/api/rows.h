// How handlers read rows and write records, on any shard.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/api/call.h"
#include "core/base/keys.h"
#include "core/shard/records.h"

namespace chasqui::api {

[[nodiscard]] ShardId shard_of_key(const std::string& key);

using shard::Table;

inline constexpr char first_group_byte = '\x80';  // Group IDs have the top bit set, so they sort after all direct ones.

// Returns an empty message if the bytes do not parse.
template <class Message>
[[nodiscard]] Message decode(const std::string& bytes) {
  Message message;
  if (!message.ParseFromString(bytes)) message.Clear();
  return message;
}

// Returns an empty string if the row does not exist.
Task<std::string> get_row(Call& call, const std::string& key);

// Returns the rows that exist. With `is_optional`, it also omits those whose shard does not respond within a second,
// and adds those shards to `unreachable`.
using RowMap = std::map<std::string, std::string>;
Task<RowMap> get_rows(Call& call, const std::vector<std::string>& keys, bool is_optional = false,
                      std::set<ShardId>* unreachable = nullptr);

// The result has the first rows from `begin` to before `end`, which are in one shard.
[[nodiscard]] Query range_query(const std::string& begin, const std::string& end, std::uint32_t rows_max);

// Reads the rows with a common prefix in one shard, a page at a time.
class Scan {
 public:
  Scan(std::string prefix, std::uint32_t page_rows)
      : from_(prefix), end_(keys::prefix_end(std::move(prefix))), page_rows_(page_rows) {}

  [[nodiscard]] bool is_done() const { return is_done_; }
  [[nodiscard]] const std::string& position() const { return from_; }
  void skip_to(const std::string& key);
  Task<peer::ApiRows> next(Call& call);

 private:
  std::string from_;
  std::string end_;
  std::uint32_t page_rows_;
  bool is_done_ = false;
};

// The shards of all cells that a scan has yet to read when it has reached the key `position`, which may be empty.
// From then on, a Scan fails the call with UNAVAILABLE if its shard's leader knows more cells.
[[nodiscard]] std::vector<ShardId> shards_from(Call& call, const std::string& position);

// A page reads the shards of one section, which is a range of this many cell numbers. A list is sorted within each
// section, and the sections follow each other.
inline constexpr std::uint32_t section_cells = 16;

// A position in a list is a section's marker followed by a row's name. The first section's marker is empty.
struct Listing {
  RowMap rows;                              // by name, which is the part of the key after the prefix
  std::string section;                      // the marker of these rows
  std::string next_cursor;                  // empty on the last page
  std::optional<std::string> next;          // the position that the cursor encodes
  std::optional<std::string> next_section;  // the position at which the following section begins
};

// An empty `end` sets no bound.
struct NameRange {
  std::string begin;
  std::string end;
};

// One page of the rows of all shards that start with `prefix`, a key of shard 0. The cost depends on `limit`, but not
// on the number of rows or cells. A page that has a next one can be short or empty.
Task<Listing> list_rows(Call& call, const std::string& prefix, const std::string& cursor, std::uint32_t limit);
Task<Listing> list_table(Call& call, Table table, const std::string& cursor, std::uint32_t limit);
// The same from a position on, for the rows whose names are in `names`.
Task<Listing> list_range(Call& call, const std::string& prefix, const std::string& position, const NameRange& names,
                         std::uint32_t limit);
// One page of the union of two listings that were read with the same cursor and limit.
[[nodiscard]] Listing merge_listings(Listing first, Listing second, std::uint32_t limit);

[[nodiscard]] std::string encode_cursor(const std::string& position);
Task<std::string> decode_cursor(Call& call, const std::string& cursor);

// 16 unique bytes that sort newest first.
[[nodiscard]] std::string new_record_id(Call& call);
[[nodiscard]] std::string new_record_id(Context& context, WallTime now);

// A transaction that writes one record. An empty `value` removes it.
[[nodiscard]] Query write_record(const std::string& key, const std::string& value,
                                 const std::string* expected = nullptr);
void add_write(Query& transaction, const std::string& key, const std::string& value,
               const std::string* expected = nullptr);
// The value of an audit entry whose actor is the caller.
[[nodiscard]] std::string audit_record(const Call& call, const char* action, const std::string& target,
                                       const std::string& detail);
// Adds an audit entry, which also makes the transaction idempotent.
void add_audit(Call& call, Query& transaction, const char* action, const std::string& target,
               const std::string& detail = {});

// A request of the WebSocket protocol, on behalf of the caller.
[[nodiscard]] Query frame_query(const Call& call, ShardId shard, const client::ClientFrame& frame);

}  // namespace chasqui::api
