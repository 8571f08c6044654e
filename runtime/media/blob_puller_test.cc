#include "runtime/media/blob_puller.h"

#include <gtest/gtest.h>

#include <boost/asio/executor_work_guard.hpp>
#include <chrono>
#include <cstdint>
#include <filesystem>
#include <string>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

#include "core/base/digest.h"
#include "storage/testing.h"

namespace chasqui::blob_puller_test {
namespace {

FileStore empty_store(const storage::testing::TempDir& folder) {
  FileStore files;
  files.blobs = *storage::BlobFiles::open(folder / "files");
  files.pulled = folder / "pulled";
  std::filesystem::create_directory(files.pulled);
  return files;
}

// A peer reads the pieces of a moved file from the object store on several threads.
TEST(BlobPuller, pieces_that_overtake_each_other_are_requested_only_once) {
  constexpr std::uint64_t piece_bytes = std::uint64_t{256} * 1'024;
  const std::string bytes = std::string(piece_bytes, 'a') + "the second piece";
  const std::string hash(view(blake2b_256(bytes)));
  const storage::testing::TempDir folder;
  FileStore files = empty_store(folder);

  boost::asio::io_context io;
  const auto keeps_running = boost::asio::make_work_guard(io);
  int requests = 0;
  bool is_here = false;
  BlobPuller puller(io, files,
                    {NodeId(1), [&](const PeerSend&) { ++requests; }, [&](const std::string&) { is_here = true; }});
  puller.want({hash, bytes.size(), {NodeId(2)}});
  while (requests < 2) ASSERT_EQ(io.run_one_for(std::chrono::seconds(60)), 1U);

  for (const std::uint64_t offset : {piece_bytes, std::uint64_t{0}}) {
    peer::PeerFrame frame;
    peer::BlobPiece& piece = *frame.mutable_blob_piece();
    piece.set_hash(hash);
    piece.set_offset(offset);
    piece.set_bytes(bytes.substr(offset, piece_bytes));
    piece.set_crc(crc32c(piece.bytes()));
    puller.take({NodeId(2), frame.SerializeAsString()});
  }
  while (!is_here && requests == 2) ASSERT_EQ(io.run_one_for(std::chrono::seconds(60)), 1U);
  puller.stop();
  EXPECT_TRUE(is_here);
  EXPECT_EQ(requests, 2);
}

// A paused process or a slow disk lets the timeout expire while the complete file is being stored.
TEST(BlobPuller, a_timeout_during_the_last_write_does_not_stop_later_pulls) {
  const storage::testing::TempDir folder;
  FileStore files = empty_store(folder);

  boost::asio::io_context io;
  const auto keeps_running = boost::asio::make_work_guard(io);
  constexpr std::chrono::milliseconds timeout(200);
  bool is_requested = false;
  std::string stored;
  BlobPuller puller(io, files,
                    {NodeId(1), [&](const PeerSend&) { is_requested = true; },
                     [&](const std::string& hash) { stored = hash; }, timeout});
  for (const std::string_view bytes : {"first", "second"}) {
    const std::string hash(view(blake2b_256(bytes)));
    peer::PeerFrame frame;
    frame.mutable_blob_piece()->set_hash(hash);
    frame.mutable_blob_piece()->set_bytes(std::string(bytes));
    frame.mutable_blob_piece()->set_crc(crc32c(bytes));
    puller.want({hash, bytes.size(), {NodeId(2)}});
    for (bool stalls = true; stored != hash;) {
      ASSERT_EQ(io.run_one_for(std::chrono::seconds(20)), 1U) << "the pull of the " << bytes << " file is stuck";
      if (!std::exchange(is_requested, false)) continue;
      puller.take({NodeId(2), frame.SerializeAsString()});
      if (std::exchange(stalls, false)) std::this_thread::sleep_for(2 * timeout);
    }
  }
  puller.stop();
}

}  // namespace
}  // namespace chasqui::blob_puller_test
