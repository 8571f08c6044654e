#include "runtime/media/file_keeper.h"

#include <gtest/gtest.h>

#include <chrono>
#include <filesystem>
#include <fstream>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "absl/strings/escaping.h"
#include "core/base/keys.h"
#include "storage/testing.h"

namespace chasqui::file_keeper_test {
namespace {

constexpr ShardId shard{1};

// The first of three nodes, with files that each conversation of one user has.
struct Keeping {
  storage::testing::TempDir folder;
  std::unique_ptr<storage::NodeStore> store = storage::testing::open_store(folder / "store");
  FileStore files;
  FileRows rows{{store.get()}};
  std::mutex mutex;
  std::vector<std::string> wanted;
  std::uint64_t index = 0;

  Keeping() {
    files.blobs = *storage::BlobFiles::open(folder / "files");
    files.uploads = *storage::Uploads::open(folder / "uploads", *files.blobs);
  }
  std::string keep(const std::string& bytes) {
    const auto part = *storage::PartialBlob::open(folder / "part");
    EXPECT_TRUE(part->append(bytes).ok());
    EXPECT_TRUE(files.blobs->keep(*part).ok());
    state::Blob blob;
    blob.set_size_bytes(bytes.size());
    WriteBatch batch = storage::testing::applied(shard.value(), ++index, 1);
    batch.put(keys::blob(shard, part->hash(), ConversationId::direct(UserId(1), UserId(2))), blob.SerializeAsString());
    store->store().write(batch);
    return part->hash();
  }
  [[nodiscard]] std::string path_of(const std::string& hash) const {
    const std::string name = absl::BytesToHexString(hash);
    return folder / ("files/" + name.substr(0, 2) + "/" + name);
  }
  // What a look at that hour wants from the others.
  std::vector<std::string> look(std::uint64_t hour) {
    SharedPlacement placement;
    placement.set(meta::Placement({{NodeId(1), 1}, {NodeId(2), 2}, {NodeId(3), 3}}));
    const auto want = [this](const BlobWanted& blob) {
      const std::lock_guard lock(mutex);
      wanted.push_back(blob.hash);
    };
    FileKeeper keeper(files, rows, nullptr, {{NodeId(1), want, [](ShardId) {}}}, placement);
    wanted.clear();
    keeper.look(hour);
    // The next job comes after it.
    keeper.look_at(0, shard);
    for (int i = 0; i < 50; ++i) {
      std::this_thread::sleep_for(std::chrono::milliseconds(10));
      const std::lock_guard lock(mutex);
      if (!wanted.empty()) break;
    }
    keeper.stop();
    return wanted;
  }
};

std::uint64_t hour_of(const std::string& hash) {
  return (static_cast<std::uint8_t>(hash[0]) * 256U + static_cast<std::uint8_t>(hash[1])) % (6 * 24);
}

TEST(FileKeeper, what_rots_unread_is_found_within_six_days_and_taken_from_others) {
  Keeping t;
  const std::string hash = t.keep(std::string(200'000, 'x'));
  std::fstream(t.path_of(hash), std::ios::in | std::ios::out | std::ios::binary).seekp(150'000).put('y');
  EXPECT_EQ(t.look(hour_of(hash) + 1), std::vector<std::string>()) << "its turn comes at another hour";
  EXPECT_EQ(t.look(hour_of(hash) + 6 * 24), std::vector{hash});
  EXPECT_FALSE(t.files.blobs->has(hash));
}

TEST(FileKeeper, a_file_with_right_sums_and_another_name_is_damaged) {
  Keeping t;
  const std::string hash = t.keep("hello");
  const std::string other = t.keep("jello");
  for (const char* end : {"", ".sums"}) {
    std::filesystem::copy_file(t.path_of(other) + end, t.path_of(hash) + end,
                               std::filesystem::copy_options::overwrite_existing);
  }
  EXPECT_EQ(t.look(hour_of(hash)), std::vector{hash});
}

TEST(FileKeeper, a_large_shard_is_compared_one_share_per_hour_and_where_a_file_was_missing) {
  Keeping t;
  const std::string popular = t.keep("forwarded");
  state::Blob blob;
  blob.set_size_bytes(9);
  WriteBatch batch = storage::testing::applied(shard.value(), ++t.index, 1);
  for (std::uint64_t user = 3; user < 3 + media::undivided_rows_max; ++user)
    batch.put(keys::blob(shard, popular, ConversationId::direct(UserId(1), UserId(user))), blob.SerializeAsString());
  t.store->store().write(batch);
  const std::string hash = t.keep("hello");
  const std::uint64_t turn = media::share_count + static_cast<std::uint8_t>(hash[0]) / (256 / media::share_count);

  SharedPlacement placement;
  placement.set(meta::Placement({{NodeId(1), 1}, {NodeId(2), 2}, {NodeId(3), 3}}));
  FileKeeper keeper(t.files, t.rows, nullptr, {{NodeId(1), [](const BlobWanted&) {}, [](ShardId) {}}}, placement);
  EXPECT_EQ(keeper.compare_due(turn - 2), 0U);
  std::filesystem::remove(t.path_of(hash));
  EXPECT_EQ(keeper.compare_due(turn - 1), 0U);
  EXPECT_EQ(keeper.compare_due(turn), 1U);
  EXPECT_EQ(keeper.compare_due(turn + 1), 1U);
  std::filesystem::remove(t.path_of(popular));
  EXPECT_EQ(keeper.compare_due(turn + 1), 1U) << "a lost file must not cause a scan of the whole shard";
  EXPECT_EQ(keeper.compare_due(turn + 1 + media::share_count), 2 + media::undivided_rows_max);
  keeper.stop();
}

}  // namespace
}  // namespace chasqui::file_keeper_test
