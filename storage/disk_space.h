// The disk a store lives on: how full it is, and a file of ballast that is thrown out when it matters.
//
// Invariant: while the ballast is released, its size is taken off what counts as free, so that releasing it never looks
// like room for new messages: it is room for RocksDB to finish what it has begun.
// The ballast grows with the store: a small one needs little to finish, and takes little of the disk.
// Thread-safe. observe() is one system call: cheap enough for every batch.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/io.h"
#include "storage/disk_thresholds.h"

namespace chasqui::storage {

class DiskSpace {
 public:
  struct Options {
    std::uint64_t ballast_bytes_max = std::uint64_t{2} << 30;  // 0: none
    std::uint64_t disk_bytes_max = 0;                          // the size to plan for; 0: that of the disk
    // Nodes of this process whose stores are on the same disk: each counts on its share of what is there, and of what
    // is free, or all would count on the same last bytes.
    std::uint64_t sharers = 1;
  };

  // `directory` is there. Throws the ballast of an earlier run out if the disk is too full to open a store.
  static absl::StatusOr<std::unique_ptr<DiskSpace>> open(const std::string& directory, const Options& options);

  // What RocksDB may still need once writes are refused: known only when its buffers are. Before start().
  void set_room_needed(std::uint64_t bytes);

  // ResourceExhausted: not even what RocksDB needs to open is there. Otherwise makes the ballast if there is room, and
  // takes over the one of an earlier run: what it has too much is given back.
  absl::Status start();

  // Looks at the disk. Releases the ballast at the threshold of NoWrites, makes it again above that of NoUploads, and
  // lets it grow as the store does.
  absl::StatusOr<Pressure::Disk> observe();
  // Call it when the store has shrunk, because an idle store is not observed.
  absl::Status shrink_ballast();
  // Before a file grows by `bytes`: ResourceExhausted if no uploads are taken any more, or would not be after it.
  absl::Status room_for_file(std::uint64_t bytes);
  // Before a write to the WAL: ResourceExhausted if `bytes` and a little more do not fit, even without the ballast.
  absl::Status room_for(std::uint64_t bytes);

  [[nodiscard]] std::uint64_t disk_bytes() const { return disk_bytes_; }
  [[nodiscard]] Pressure::Disk level() const;
  [[nodiscard]] std::uint64_t inodes() const;  // of the file system; 0 if it has no limit
  [[nodiscard]] std::uint64_t free_inodes() const;
  [[nodiscard]] std::uint64_t free_bytes() const;     // as last seen, the missing ballast taken off
  [[nodiscard]] std::uint64_t ballast_bytes() const;  // that stand on the disk now
  [[nodiscard]] DiskThresholds thresholds() const;

 private:
  DiskSpace(std::string directory, const Options& options);
  absl::Status look();  // all of these: with mutex_ held
  void measure_store();
  absl::Status fit_ballast();
  absl::Status reserve(std::uint64_t bytes);
  absl::Status give_back_ballast();
  void release_ballast();
  [[nodiscard]] std::uint64_t ballast_needed() const;
  [[nodiscard]] std::uint64_t free_for_new() const;
  [[nodiscard]] Pressure::Disk decide_level(Pressure::Disk before) const;

  const std::string directory_;
  const std::string ballast_path_;
  const Options options_;
  std::atomic<std::uint64_t> disk_bytes_ = 0;  // read without the mutex
  mutable std::mutex mutex_;
  DiskThresholds thresholds_;
  std::uint64_t room_needed_bytes_ = 0;
  std::uint64_t inodes_ = 0;
  std::uint64_t free_inodes_ = 0;
  std::uint64_t available_bytes_ = 0;                // as the file system says
  std::chrono::steady_clock::time_point looked_at_;  // when it said so
  std::uint64_t ballast_bytes_ = 0;                  // on the disk
  std::uint64_t ballast_missing_ = 0;                // released, to be made again
  bool can_reserve_ = true;                          // else the file system has refused it once
  std::uint64_t store_bytes_ = 0;                    // of RocksDB's files, as last measured
  std::uint64_t looks_ = 0;                          // by observe()
  Pressure::Disk level_ = Pressure::Disk::Ok;
};

}  // namespace chasqui::storage
