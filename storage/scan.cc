#include "storage/scan.h"

#include <rocksdb/version.h>
#include <memory>

#include "storage/rocks_db.h"

namespace chasqui::storage {
namespace {

constexpr bool iterators_drop_errors = ROCKSDB_MAJOR * 100 + ROCKSDB_MINOR < 807;

// The library drops the error in the code that applies range deletions. An iterator that ignores range deletions does
// not run that code, so it reports every read error. It must return the same rows, plus those that were range-deleted.
class CrossCheck {
 public:
  CrossCheck(rocksdb::DB& db, rocksdb::ColumnFamilyHandle* family, const rocksdb::ReadOptions& options, bool backwards)
      : db_(db), family_(family), options_(options), backwards_(backwards) {
    rocksdb::ReadOptions unfiltered = options;
    unfiltered.ignore_range_deletions = true;
    all_.reset(db.NewIterator(unfiltered, family));
    backwards_ ? all_->SeekToLast() : all_->SeekToFirst();
  }

  // Checks the current row of `rows`, or its end, and that no row was skipped on the way there.
  rocksdb::Status follow(const rocksdb::Iterator& rows) {
    for (; all_->Valid() && !(rows.Valid() && all_->key() == rows.key()); advance()) {
      rocksdb::PinnableSlice value;
      const rocksdb::Status found = db_.Get(options_, family_, all_->key(), &value);
      if (!found.IsNotFound()) return found.ok() ? mismatch() : found;
    }
    if (!all_->status().ok() || !rows.Valid()) return all_->status();
    if (!all_->Valid() || all_->value() != rows.value()) return mismatch();
    advance();
    return rocksdb::Status::OK();
  }

 private:
  static rocksdb::Status mismatch() { return rocksdb::Status::Corruption("a scan skipped part of a table file"); }
  void advance() { backwards_ ? all_->Prev() : all_->Next(); }

  rocksdb::DB& db_;
  rocksdb::ColumnFamilyHandle* family_;
  const rocksdb::ReadOptions& options_;
  bool backwards_;
  std::unique_ptr<rocksdb::Iterator> all_;
};

}  // namespace

std::string rocksdb_version() {
  return rocksdb::GetRocksVersionAsString();
}

rocksdb::Status scan(rocksdb::DB& db, rocksdb::ColumnFamilyHandle* family, rocksdb::ReadOptions options,
                     const ScanRange& range, const RowVisitor& visit) {
  const rocksdb::Slice lower = slice(range.begin);
  const rocksdb::Slice upper = slice(range.end);
  options.iterate_lower_bound = &lower;
  options.iterate_upper_bound = &upper;
  const std::unique_ptr<rocksdb::Iterator> rows(db.NewIterator(options, family));
  const auto check =
      iterators_drop_errors ? std::make_unique<CrossCheck>(db, family, options, range.backwards) : nullptr;
  range.backwards ? rows->SeekToLast() : rows->SeekToFirst();
  while (true) {
    rocksdb::Status status = rows->status();
    if (status.ok() && check) status = check->follow(*rows);
    if (!status.ok() || !rows->Valid() || !visit(view_of(rows->key()), view_of(rows->value()))) return status;
    range.backwards ? rows->Prev() : rows->Next();
  }
}

}  // namespace chasqui::storage
