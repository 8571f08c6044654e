// A shard's rows in memory: what was read and written lately, ahead of the store (design_reference.md, Data).
//
// Commands read and write here; the owner carries what has changed to the store every now and then, as one batch. So a
// conversation in use is neither read nor parsed again, and what comes and goes in between is never written.
//
// Invariants: (1) the store, with take_changes() written to it, holds the rows as they are here; (2) a row is parsed
// once while it stays here, and serialized once for each entry that changes it; (3) what an entry has changed is told
// in the order of its keys, each once; (4) a pointer from find() is good until that row is borrowed or changed, or
// entry_ends().
//
// A row that does not parse is not ours: the store's checksums have caught what rots on a disk, and its format version
// what another program wrote, so it is the author's error, and asserted.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "core/base/check.h"
#include "core/base/digest.h"
#include "core/base/hash_index.h"
#include "core/store.h"
#include "proto/state.pb.h"

namespace chasqui::shard {

// What a row may hold; a plain string is an event or a picture, which is written as bytes, and read by find_bytes().
using RowValue =
    std::variant<std::string, state::Header, state::Account, state::Device, state::Index, state::Version, state::Handle,
                 state::Feed, state::Parked, state::Hidden, state::Group, state::GroupMarks, state::FormerMember,
                 state::SenderRow, state::MemberCounts, state::Gate, state::Blob, state::ClusterMap, state::Floor>;

class Overlay {
 public:
  // `store` outlives it.
  explicit Overlay(const Store& store) : store_(&store) {}

  // nullptr: no such row. Each key is always asked for with the same type.
  template <class Message>
  [[nodiscard]] const Message* find(const std::string& key) {
    return row_of<Message>(at(key));
  }
  // The row itself instead of a copy, for who changes it: it is put() again before anybody asks for it, and within the
  // entry. nullopt: no such row.
  template <class Message>
  [[nodiscard]] std::optional<Message> borrow(const std::string& key) {
    Cell& cell = at(key);
    auto* row = row_of<Message>(cell);
    if (row == nullptr) return std::nullopt;
    if (is_dry_run_) return *row;
    cell.is_borrowed = true;
    ++rows_borrowed_;
    return std::move(*row);
  }
  // A row that the store cannot have, since only the entry under way can have begun it; it is not looked for there.
  template <class Message>
  [[nodiscard]] const Message* find_begun(const std::string& key) {
    return index_.find(key) == nullptr ? nullptr : find<Message>(key);
  }
  // The bytes of a row that is put as a string; nullptr: there is none.
  [[nodiscard]] const std::string* find_bytes(const std::string& key);
  // Brings the row, or its absence, into the overlay. Returns false if that would have to wait for the disk.
  [[nodiscard]] bool load_cached(const std::string& key);
  // Calls `read`, which may read and borrow rows but must not change any. Borrowed rows are copies. If `read` needs a
  // row from the disk, it is abandoned at that point by an exception, and the row's key is returned. It therefore never
  // sees an incomplete state.
  [[nodiscard]] std::optional<std::string> dry_run(const std::function<void()>& read);

  // Whether there is such a row. Only a dry run keeps the row here.
  [[nodiscard]] bool has(const std::string& key);
  // Returns a copy of the row, and does not cache it. Returns nullopt instead of waiting for the disk.
  [[nodiscard]] std::optional<CachedRow> peek(const std::string& key) const;

  // `is_new`: the store certainly has no row under this key, nor ever had under this name.
  void put(std::string key, RowValue&& row, bool is_new = false);
  void remove(const std::string& key);

  struct Changed {
    std::string_view key;
    const std::string* bytes;  // nullptr: removed
    std::uint64_t hash;        // xxh3_64() of `bytes`
  };
  using Changes = absl::InlinedVector<Changed, 16>;
  // What the entry under way has changed, good until the next change here.
  // Also applies these changes to `sums`, if given; that reads any row which was overwritten without being read.
  [[nodiscard]] Changes entry_changes(state::Checksums* sums = nullptr);
  void entry_ends();

  // Appends what the store lacks; it has it from now on. Then at most `kept_bytes_max` stay here, those used last.
  void take_changes(WriteBatch& batch, std::uint64_t kept_bytes_max);
  [[nodiscard]] bool has_changes() const { return !ahead_.empty(); }
  // Of keys in [begin, end).
  [[nodiscard]] bool has_changes(std::string_view begin, std::string_view end);
  [[nodiscard]] std::uint64_t changed_bytes() const { return changed_bytes_; }
  [[nodiscard]] std::uint64_t bytes() const { return bytes_; }  // of all that is here, roughly

 private:
  enum class Stored : std::uint8_t { Unknown, No, Yes };  // is there a row of this key in the store?
  struct Cell {
    std::string key;
    std::optional<std::string> bytes;  // as read, or as it has to be written
    std::optional<RowValue> row;       // as it is now; nullopt and parsed: there is none
    bool parsed = false;               // `row` is current; else `bytes` is
    Stored stored = Stored::Unknown;
    bool is_hashed = false;             // `hash` is known
    std::optional<std::uint64_t> hash;  // of the value before the current entry; nullopt: there was no row
    std::uint64_t size = 0;             // counted in bytes_, and while the store lacks it in changed_bytes_
    bool is_ahead = false;              // changed since take_changes(), and so in ahead_
    bool is_in_entry = false;           // in in_entry_
    bool is_borrowed = false;           // `row` is hollow
  };
  using Cells = std::list<Cell>;  // used last first
  struct KeyHash {
    std::size_t operator()(std::string_view key) const { return xxh3_64(key); }
  };

  template <class Message>
  [[nodiscard]] static Message* row_of(Cell& cell) {
    if (!cell.parsed && cell.bytes) {
      auto& row = std::get<Message>(cell.row.emplace(std::in_place_type<Message>));
      CHASQUI_ASSERT(row.ParseFromString(*cell.bytes), "a row of the store is one that this machine wrote");
      cell.bytes.reset();
    }
    cell.parsed = true;
    return cell.row ? &std::get<Message>(*cell.row) : nullptr;
  }
  [[nodiscard]] Cell& at(const std::string& key);  // reads it if it is not here
  [[nodiscard]] Cell& cell_of(std::string key);    // without reading
  void load_or_abandon(const std::string& key);    // in a dry run
  Cell& add_stored(const std::string& key, std::optional<std::string> bytes);
  void change(Cell& cell);
  void sort_ahead();
  static void set_hash(Cell& cell, const std::optional<std::string>& bytes);
  void resize(Cell& cell, std::uint64_t bytes);
  void drop(Cells::iterator cell);
  void check_invariants() const;  // before each write to the store, in dev, simulator and fuzz builds

  const Store* store_;
  Cells cells_;
  HashIndex<std::string_view, Cells::iterator, KeyHash> index_;  // keys are those of the cells
  std::vector<Cell*> in_entry_;                                  // changed by the entry under way; a subset of ahead_
  std::vector<Cell*> ahead_;         // changed and not yet given to the store; never evicted
  std::ptrdiff_t ahead_sorted_ = 0;  // this many cells at the front of ahead_ are ordered by key
  std::uint64_t bytes_ = 0;          // the sum of Cell::size over cells_
  std::uint64_t changed_bytes_ = 0;  // the same over ahead_
  std::size_t rows_borrowed_ = 0;
  bool is_dry_run_ = false;
};

// Equal messages give equal bytes.
[[nodiscard]] std::string serialize(const google::protobuf::MessageLite& message);

}  // namespace chasqui::shard
