#include "storage/disk_space.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <rapidcheck.h>
#include <rapidcheck/gtest.h>
#include <sys/stat.h>

#include "storage/durable_file.h"
#include "storage/sizing.h"
#include "storage/testing.h"
#include "storage/units.h"

namespace chasqui::storage {
namespace {

using Disk = Pressure::Disk;
using testing::TempDir;

TEST(DiskThresholds, are_the_smaller_of_a_share_and_a_size) {
  EXPECT_EQ(disk_thresholds(100 * gib, 0).no_uploads_bytes, 2 * gib);
  EXPECT_EQ(disk_thresholds(100 * gib, 0).no_writes_bytes, gib);
  EXPECT_EQ(disk_thresholds(512 * mib, 0).no_uploads_bytes, 512 * mib / 10);
  EXPECT_EQ(disk_thresholds(512 * mib, 0).no_writes_bytes, 512 * mib / 20);
  EXPECT_EQ(disk_thresholds(100 * mib, 20 * mib).no_writes_bytes, 20 * mib);
  EXPECT_EQ(disk_thresholds(100 * mib, 20 * mib).no_uploads_bytes, 20 * mib);
}

TEST(DiskThresholds, a_lack_of_inodes_stops_uploads_and_then_writes) {
  using enum Pressure::Disk;
  EXPECT_EQ(decide_by_inodes(Ok, 0, 0), Ok) << "the file system has no limit";
  EXPECT_EQ(decide_by_inodes(Ok, 122'000'000, 20'000), Ok);
  EXPECT_EQ(decide_by_inodes(Ok, 122'000'000, 19'999), NoUploads);
  EXPECT_EQ(decide_by_inodes(NoUploads, 122'000'000, 999), NoWrites);
  EXPECT_EQ(decide_by_inodes(Ok, 5'000, 501), Ok);
}

TEST(DiskThresholds, uploads_go_first_and_all_comes_back_a_quarter_above) {
  const DiskThresholds thresholds{.no_uploads_bytes = 200, .no_writes_bytes = 100};
  EXPECT_EQ(decide(thresholds, Disk::Ok, 200), Disk::Ok);
  EXPECT_EQ(decide(thresholds, Disk::Ok, 199), Disk::NoUploads);
  EXPECT_EQ(decide(thresholds, Disk::NoUploads, 249), Disk::NoUploads);
  EXPECT_EQ(decide(thresholds, Disk::NoUploads, 250), Disk::Ok);
  EXPECT_EQ(decide(thresholds, Disk::NoUploads, 100), Disk::NoUploads);
  EXPECT_EQ(decide(thresholds, Disk::NoUploads, 99), Disk::NoWrites);
  EXPECT_EQ(decide(thresholds, Disk::NoWrites, 124), Disk::NoWrites);
  EXPECT_EQ(decide(thresholds, Disk::NoWrites, 125), Disk::NoUploads);
  EXPECT_EQ(decide(thresholds, Disk::NoWrites, 250), Disk::Ok);
  EXPECT_EQ(decide(thresholds, Disk::Ok, 0), Disk::NoWrites);
}

RC_GTEST_PROP(DiskThresholdsLaw, more_room_never_means_more_refusals, ()) {
  const auto size = *rc::gen::inRange<std::uint64_t>(0, 1000 * gib);
  const DiskThresholds thresholds = disk_thresholds(size, *rc::gen::inRange<std::uint64_t>(0, gib));
  const auto before = *rc::gen::element(Disk::Ok, Disk::NoUploads, Disk::NoWrites);
  const auto less = *rc::gen::inRange<std::uint64_t>(0, 3 * gib);
  const auto more = less + *rc::gen::inRange<std::uint64_t>(0, 3 * gib);
  RC_ASSERT(decide(thresholds, before, less) >= decide(thresholds, before, more));
  // Steady: asked again with the same room, it says the same.
  const Disk once = decide(thresholds, before, less);
  RC_ASSERT(decide(thresholds, once, less) == once);
}

RC_GTEST_PROP(SizingLaw, what_rocksdb_still_needs_fits_below_the_mark, ()) {
  const auto size = *rc::gen::inRange<std::uint64_t>(512 * mib, 20'000 * gib);
  const Sizing sizing = sizing_for(size);
  RC_ASSERT(sizing.room_needed_bytes() <= disk_thresholds(size, 0).no_writes_bytes);
}

RC_GTEST_PROP(BallastLaw, leaves_the_disk_above_the_first_mark, ()) {
  const auto size = *rc::gen::inRange<std::uint64_t>(mib, 1000 * gib);
  const auto free = *rc::gen::inRange<std::uint64_t>(0, size);
  const auto store = *rc::gen::inRange<std::uint64_t>(0, size);
  const DiskThresholds thresholds = disk_thresholds(size, sizing_for(size).room_needed_bytes());
  const std::uint64_t bytes = ballast_bytes(ballast_needed_bytes(size, store, 2 * gib), free, thresholds);
  RC_ASSERT(bytes <= size / 50 && bytes <= 2 * gib);
  RC_ASSERT(bytes == 0 || decide(thresholds, Disk::Ok, free - bytes) == Disk::Ok);
}

RC_GTEST_PROP(BallastLaw, is_room_enough_to_finish_what_a_store_of_that_size_has_begun, ()) {
  const auto size = *rc::gen::inRange<std::uint64_t>(200 * gib, 20'000 * gib);
  const auto store = *rc::gen::inRange<std::uint64_t>(0, 200 * gib);
  const std::uint64_t room = room_to_finish_bytes(store, sizing_for(size).room_needed_bytes());
  RC_ASSERT(ballast_needed_bytes(size, store, 2 * gib) >= room);
}

TEST(Ballast, takes_little_of_the_disk_for_a_small_store_and_grows_with_it) {
  EXPECT_EQ(ballast_needed_bytes(1000 * gib, 0, 2 * gib), 40 * mib);
  EXPECT_EQ(ballast_needed_bytes(1000 * gib, mib, 2 * gib), 44 * mib);
  EXPECT_EQ(ballast_needed_bytes(1000 * gib, 100 * mib, 2 * gib), 440 * mib);
  EXPECT_EQ(ballast_needed_bytes(1000 * gib, 10 * gib, 2 * gib), 2 * gib);
  EXPECT_EQ(ballast_needed_bytes(gib, 10 * gib, 2 * gib), gib / 50);
  EXPECT_EQ(ballast_needed_bytes(1000 * gib, 10 * gib, 0), 0U);
}

class BallastFile : public ::testing::Test {
 protected:
  void SetUp() override {
    const Fd file(::open((directory / "probe").c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
    const bool can_reserve = ::fallocate(file.get(), 0, 0, 1 << 20) == 0;
    if (!can_reserve || std::filesystem::space(directory.path()).available < 16 * gib) {
      GTEST_SKIP() << "this disk is too small, or cannot reserve room";
    }
  }
  // A file of that size that is all there, as an earlier run leaves it.
  void reserve(const std::string& name, std::uint64_t bytes) const {
    const Fd file(::open((directory / name).c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
    ASSERT_EQ(::fallocate(file.get(), 0, 0, static_cast<off_t>(bytes)), 0);
  }
  [[nodiscard]] std::uint64_t on_disk() const {
    struct stat info{};
    return ::stat((directory / "BALLAST").c_str(), &info) == 0 ? static_cast<std::uint64_t>(info.st_blocks) * 512 : 0;
  }
  [[nodiscard]] std::unique_ptr<DiskSpace> started(std::uint64_t bytes_max) const {
    auto space = DiskSpace::open(directory.path(), {.ballast_bytes_max = bytes_max});
    EXPECT_TRUE(space.ok() && (*space)->start().ok());
    return *std::move(space);
  }

  TempDir directory;
};

TEST_F(BallastFile, is_of_the_size_allowed_and_found_again) {
  EXPECT_EQ(started(3 * mib)->level(), Disk::Ok);
  EXPECT_EQ(std::filesystem::file_size(directory / "BALLAST"), 3 * mib);
  EXPECT_EQ(started(3 * mib)->ballast_bytes(), 3 * mib);
  EXPECT_EQ(started(0)->ballast_bytes(), 0U);
  EXPECT_EQ(on_disk(), 0U) << "0: none";
}

TEST_F(BallastFile, of_two_gigabytes_beside_a_small_store_is_given_back) {
  reserve("BALLAST", 2 * gib);
  const auto space = started(2 * gib);
  EXPECT_EQ(space->ballast_bytes(), 40 * mib);
  EXPECT_GE(on_disk(), 40 * mib);
  EXPECT_LT(on_disk(), 41 * mib);
}

TEST_F(BallastFile, that_is_nothing_but_a_hole_is_made_anew) {
  std::ofstream(directory / "BALLAST").close();
  std::filesystem::resize_file(directory / "BALLAST", 64 * mib);
  const auto space = started(2 * gib);
  EXPECT_GE(on_disk(), 40 * mib) << "a backup keeps no reserved room";
}

TEST_F(BallastFile, grows_while_the_store_does) {
  const auto space = started(2 * gib);
  std::filesystem::create_directory(directory / "db");
  reserve("db/000009.sst", 50 * mib);
  for (int looks = 0; looks < 40; ++looks) ASSERT_EQ(*space->observe(), Disk::Ok);
  EXPECT_EQ(space->ballast_bytes(), 240 * mib);
  EXPECT_GE(on_disk(), 240 * mib);
}

TEST_F(BallastFile, shrinks_with_the_store) {
  std::filesystem::create_directory(directory / "db");
  reserve("db/000009.sst", 50 * mib);
  const auto space = started(2 * gib);
  ASSERT_GE(on_disk(), 240 * mib);
  std::filesystem::remove(directory / "db/000009.sst");
  ASSERT_TRUE(space->shrink_ballast().ok());
  EXPECT_LT(on_disk(), 41 * mib);
}

TEST(DiskSpace, nodes_that_share_a_disk_share_what_is_free) {
  const TempDir directory;
  const auto alone = DiskSpace::open(directory.path(), {.ballast_bytes_max = 0});
  const auto one_of_four = DiskSpace::open(directory.path(), {.ballast_bytes_max = 0, .sharers = 4});
  ASSERT_TRUE(alone.ok() && one_of_four.ok());
  EXPECT_EQ((*one_of_four)->disk_bytes(), (*alone)->disk_bytes() / 4);
  // Others write to this disk, too: about.
  EXPECT_LT((*one_of_four)->free_bytes(), (*alone)->free_bytes() / 3);
}

TEST(DiskSpace, a_disk_too_small_for_a_store_is_refused) {
  const TempDir directory;
  auto options = testing::small_options(directory.path());
  options.disk.disk_bytes_max = 16 * mib;
  const absl::Status status = NodeStore::open(options).status();
  EXPECT_TRUE(absl::IsFailedPrecondition(status)) << status;
  EXPECT_NE(status.message().find("16 MiB"), absl::string_view::npos) << status;
}

TEST(DiskSpace, a_file_leaves_the_room_that_messages_need) {
  const TempDir directory;
  auto space = DiskSpace::open(directory.path(), {.ballast_bytes_max = 0});
  ASSERT_TRUE((*space)->start().ok());
  const std::uint64_t kept = (*space)->thresholds().no_uploads_bytes;
  const std::uint64_t free = (*space)->free_bytes();
  if (free < 2 * kept) GTEST_SKIP() << "this disk is nearly full";
  // Others write to this disk, too: about.
  EXPECT_TRUE((*space)->room_for_file(free - kept - kept / 2).ok());
  const absl::Status status = (*space)->room_for_file(free - kept / 2);
  EXPECT_TRUE(absl::IsResourceExhausted(status)) << status;
}

TEST(DiskSpace, a_write_that_cannot_fit_is_refused_before) {
  const TempDir directory;
  auto space = DiskSpace::open(directory.path(), {.ballast_bytes_max = 0});
  ASSERT_TRUE((*space)->room_for(1).ok());
  const absl::Status status = (*space)->room_for(std::uint64_t{1} << 60);
  EXPECT_TRUE(absl::IsResourceExhausted(status)) << status;
  EXPECT_EQ(exit_code(status), exit_no_room);
}

}  // namespace
}  // namespace chasqui::storage
