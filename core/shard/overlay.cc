#include "core/shard/overlay.h"

#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>

#include <algorithm>
#include <exception>
#include <iterator>
#include <utility>

#include "core/base/check.h"
#include "core/shard/row_rules.h"
#include "core/wire/row_checksums.h"

namespace chasqui::shard {
namespace {

#if defined(CHASQUI_SLOW_ASSERTS) || defined(CHASQUI_SIMULATED)
constexpr bool are_rows_checked = true;
#else
constexpr bool are_rows_checked = false;
#endif

// Ends a dry run. It never leaves Overlay::dry_run().
struct RowNotCached : std::exception {
  explicit RowNotCached(std::string row_key) : key(std::move(row_key)) {}
  std::string key;
};

std::string to_bytes(const RowValue& row) {
  return std::visit(
      [](const auto& value) -> std::string {
        if constexpr (std::is_same_v<std::decay_t<decltype(value)>, std::string>) {
          return value;
        } else {
          return serialize(value);
        }
      },
      row);
}

}  // namespace

Overlay::Cell& Overlay::at(const std::string& key) {
  if (is_dry_run_) load_or_abandon(key);
  if (const Cells::iterator* found = index_.find(key)) {
    CHASQUI_ASSERT(!(*found)->is_borrowed, "nobody reads a row that is borrowed");
    cells_.splice(cells_.begin(), cells_, *found);
    return cells_.front();
  }
  return add_stored(key, store_->get(key));
}

bool Overlay::load_cached(const std::string& key) {
  if (index_.contains(key)) return true;
  std::optional<CachedRow> row = store_->get_cached(key);
  if (row) add_stored(key, std::move(row->value));
  return row.has_value();
}

void Overlay::load_or_abandon(const std::string& key) {
  if (!load_cached(key)) throw RowNotCached(key);
}

std::optional<std::string> Overlay::dry_run(const std::function<void()>& read) {
  CHASQUI_ASSERT(!is_dry_run_ && in_entry_.empty(), "a dry run happens between entries");
  std::optional<std::string> missing;
  is_dry_run_ = true;
  try {
    read();
  } catch (const RowNotCached& row) {
    missing = row.key;
  }
  is_dry_run_ = false;
  CHASQUI_ASSERT(in_entry_.empty() && rows_borrowed_ == 0, "a dry run changes no row");
  return missing;
}

Overlay::Cell& Overlay::add_stored(const std::string& key, std::optional<std::string> bytes) {
  Cell& cell = cell_of(key);
  cell.bytes = std::move(bytes);
  cell.stored = cell.bytes ? Stored::Yes : Stored::No;
  set_hash(cell, cell.bytes);
  resize(cell, cell.bytes ? cell.bytes->size() : 0);
  return cell;
}

Overlay::Cell& Overlay::cell_of(std::string key) {
  if (const Cells::iterator* found = index_.find(key)) {
    cells_.splice(cells_.begin(), cells_, *found);
    return cells_.front();
  }
  cells_.emplace_front().key = std::move(key);
  Cell& cell = cells_.front();
  index_[cell.key] = cells_.begin();
  resize(cell, 0);
  return cell;
}

const std::string* Overlay::find_bytes(const std::string& key) {
  const Cell& cell = at(key);
  if (cell.parsed) return cell.row ? &std::get<std::string>(*cell.row) : nullptr;
  return cell.bytes ? &*cell.bytes : nullptr;
}

bool Overlay::has(const std::string& key) {
  if (is_dry_run_) load_or_abandon(key);
  const Cells::iterator* found = index_.find(key);
  if (found == nullptr) return store_->get(key).has_value();
  const Cell& cell = **found;
  return cell.parsed ? cell.row.has_value() : cell.bytes.has_value();
}

std::optional<CachedRow> Overlay::peek(const std::string& key) const {
  const Cells::iterator* found = index_.find(key);
  if (found == nullptr) return store_->get_cached(key);
  const Cell& cell = **found;
  return CachedRow{cell.row && !cell.bytes ? to_bytes(*cell.row) : cell.bytes};
}

void Overlay::put(std::string key, RowValue&& row, bool is_new) {
  Cell& cell = cell_of(std::move(key));
  if (is_new && cell.stored == Stored::Unknown) cell.stored = Stored::No;
  if (are_rows_checked) check_row(row);
  cell.row = std::move(row);
  change(cell);
}

void Overlay::remove(const std::string& key) {
  Cell& cell = cell_of(key);
  cell.row.reset();
  change(cell);
}

void Overlay::change(Cell& cell) {
  if (std::exchange(cell.is_borrowed, false)) --rows_borrowed_;
  cell.parsed = true;
  cell.bytes.reset();
  if (!std::exchange(cell.is_in_entry, true)) in_entry_.push_back(&cell);
  if (std::exchange(cell.is_ahead, true)) return;
  ahead_.push_back(&cell);
  changed_bytes_ += cell.size;
}

// What a cell costs: its key, its row as bytes and about as much parsed, and what holds them.
void Overlay::resize(Cell& cell, std::uint64_t bytes) {
  constexpr std::uint64_t holders = 200;
  const std::uint64_t size = cell.key.size() + 2 * bytes + holders;
  bytes_ += size - cell.size;
  if (cell.is_ahead) changed_bytes_ += size - cell.size;
  cell.size = size;
}

void Overlay::set_hash(Cell& cell, const std::optional<std::string>& bytes) {
  cell.is_hashed = true;
  cell.hash = bytes ? std::optional(xxh3_64(*bytes)) : std::nullopt;
}

Overlay::Changes Overlay::entry_changes(state::Checksums* sums) {
  Changes changes;
  changes.reserve(in_entry_.size());
  std::ranges::sort(in_entry_, {}, &Cell::key);
  for (Cell* cell : in_entry_) {
    const std::string_view key = cell->key;
    if (cell->row && !cell->bytes) {
      cell->bytes = to_bytes(*cell->row);
      resize(*cell, cell->bytes->size());
    }
    if (sums != nullptr && !cell->is_hashed && cell->stored != Stored::No) set_hash(*cell, store_->get(key));
    if (sums != nullptr && cell->hash) wire::count_row(key, *cell->hash, -1, *sums);
    set_hash(*cell, cell->bytes);
    if (sums != nullptr && cell->hash) wire::count_row(key, *cell->hash, 1, *sums);
    changes.push_back({key, cell->bytes ? &*cell->bytes : nullptr, cell->hash.value_or(0)});
  }
  return changes;
}

void Overlay::entry_ends() {
  CHASQUI_ASSERT(rows_borrowed_ == 0, "what a command has borrowed is among its effects");
  for (Cell* cell : in_entry_) cell->is_in_entry = false;
  in_entry_.clear();
}

void Overlay::take_changes(WriteBatch& batch, std::uint64_t kept_bytes_max) {
  CHASQUI_ASSERT(in_entry_.empty(), "an entry is written wholly or not at all");
  if (are_rows_checked) check_invariants();
  sort_ahead();  // the store inserts ordered keys faster
  for (Cell* cell : ahead_) {
    cell->is_ahead = false;
    if (cell->row) {
      CHASQUI_ASSERT(cell->bytes.has_value(), "a changed row was serialized when its entry ended");
      batch.put(cell->key, std::move(*cell->bytes));
    } else if (cell->stored != Stored::No) {  // or it came and went
      batch.remove(cell->key);
    }
    cell->bytes.reset();
    cell->stored = Stored::Yes;
    // Nobody asks for an event again, nor for what is gone.
    if (!cell->row || std::holds_alternative<std::string>(*cell->row)) drop(*index_.find(cell->key));
  }
  ahead_.clear();
  ahead_sorted_ = 0;
  changed_bytes_ = 0;
  while (bytes_ > kept_bytes_max) drop(std::prev(cells_.end()));
}

void Overlay::sort_ahead() {
  const auto unsorted = ahead_.begin() + std::exchange(ahead_sorted_, std::ssize(ahead_));
  std::ranges::sort(unsorted, ahead_.end(), {}, &Cell::key);
  std::ranges::inplace_merge(ahead_, unsorted, {}, &Cell::key);
}

bool Overlay::has_changes(std::string_view begin, std::string_view end) {
  sort_ahead();
  const auto first = std::ranges::lower_bound(ahead_, begin, std::less<>(), &Cell::key);
  return first != ahead_.end() && (*first)->key < end;
}

void Overlay::drop(Cells::iterator cell) {
  CHASQUI_ASSERT(!cell->is_ahead, "a row that the store lacks is never evicted");
  CHASQUI_ASSERT(cell->size <= bytes_, "each cell is counted");
  bytes_ -= cell->size;
  index_.erase(cell->key);
  cells_.erase(cell);
}

void Overlay::check_invariants() const {
  CHASQUI_ASSERT(index_.size() == cells_.size(), "each cell is found by its key");
  CHASQUI_ASSERT(cells_.empty() == (bytes_ == 0), "only cells are counted");
  std::uint64_t changed_bytes = 0;
  for (const Cell* cell : ahead_) {
    CHASQUI_ASSERT(cell->is_ahead && cell->parsed, "a cell that is to be written was changed");
    changed_bytes += cell->size;
  }
  CHASQUI_ASSERT(changed_bytes == changed_bytes_ && changed_bytes <= bytes_, "what the store lacks is counted");
}

std::string serialize(const google::protobuf::MessageLite& message) {
  std::string bytes(message.ByteSizeLong(), '\0');
  {
    google::protobuf::io::ArrayOutputStream stream(bytes.data(), static_cast<int>(bytes.size()));
    google::protobuf::io::CodedOutputStream coded(&stream);
    coded.SetSerializationDeterministic(true);
    message.SerializeWithCachedSizes(&coded);
  }
  return bytes;
}

}  // namespace chasqui::shard
