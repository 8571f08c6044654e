#include "runtime/media/file_pieces.h"

#include <gtest/gtest.h>

#include <chrono>
#include <filesystem>
#include <fstream>
#include <thread>

#include "storage/testing.h"
#include "storage/uploads.h"

namespace chasqui::file_pieces_test {
namespace {

struct Stored {
  storage::testing::TempDir folder;
  std::unique_ptr<storage::BlobFiles> blobs = *storage::BlobFiles::open(folder / "files");
  std::unique_ptr<storage::Uploads> uploads = *storage::Uploads::open(folder / "uploads", *blobs);

  std::string store(const std::string& bytes) {
    const std::string id = *uploads->begin({UserId(5), ConversationId::direct(UserId(5), UserId(6)), bytes.size()});
    const auto writing = *uploads->write(id);
    EXPECT_TRUE(writing->append(bytes).ok());
    return *writing->finish();
  }
};

TEST(FilePieces, who_fetches_the_same_at_once_shares_it) {
  Stored stored;
  const std::string hash = stored.store(std::string(100'000, 'a') + std::string(100'000, 'b'));
  const auto reader = *stored.blobs->read(hash);
  const FilePieces pieces;
  const FilePieces::Piece first = *pieces.read(hash, *reader, 65'536, 65'536);
  EXPECT_EQ(*first, std::string(34'464, 'a') + std::string(31'072, 'b'));
  EXPECT_EQ(pieces.read(hash, *reader, 65'536, 65'536)->get(), first.get());
  EXPECT_NE(pieces.read(hash, *reader, 65'536, 65'535)->get(), first.get());
}

TEST(FilePieces, one_that_is_held_keeps_its_bytes_while_buffers_are_used_again) {
  Stored stored;
  const std::string hash = stored.store(std::string(70'000, 'a') + std::string(70'000, 'b'));
  const auto reader = *stored.blobs->read(hash);
  FilePieces::Piece held;
  {
    const FilePieces pieces;
    held = *pieces.read(hash, *reader, 0, 70'000);
    EXPECT_EQ(**pieces.read(hash, *reader, 70'000, 70'000), std::string(70'000, 'b'));
    EXPECT_EQ(**pieces.read(hash, *reader, 139'990, 70'000), std::string(10, 'b'));
    EXPECT_EQ(**pieces.read(hash, *reader, 140'000, 70'000), "");
    EXPECT_EQ(**pieces.read(hash, *reader, 70'001, 69'999), std::string(69'999, 'b'));
  }
  EXPECT_EQ(*held, std::string(70'000, 'a'));
}

TEST(FilePieces, a_byte_that_changes_right_after_a_check_is_noticed_by_the_next) {
  Stored stored;
  const std::string hash = stored.store(std::string(200'000, 'a'));
  const auto reader = *stored.blobs->read(hash);
  const FilePieces pieces;
  EXPECT_TRUE(pieces.check(hash, *reader, 0, 200'000).ok());
  EXPECT_TRUE(pieces.check(hash, *reader, 0, 200'000).ok());
  std::string path;
  for (const auto& file : std::filesystem::recursive_directory_iterator(stored.folder / "files")) {
    if (file.is_regular_file() && file.file_size() == 200'000) path = file.path().string();
  }
  std::this_thread::sleep_for(std::chrono::milliseconds(20));  // the file system's clock stands still for some
  std::fstream(path, std::ios::in | std::ios::out | std::ios::binary).seekp(100'000).put('b');
  EXPECT_TRUE(absl::IsDataLoss(pieces.check(hash, *reader, 0, 200'000)));
}

}  // namespace
}  // namespace chasqui::file_pieces_test
