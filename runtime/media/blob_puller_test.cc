#include "runtime/media/blob_puller.h"

#include <gtest/gtest.h>

#include <boost/asio/executor_work_guard.hpp>
#include <chrono>
#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

#include "core/base/digest.h"
#include "storage/testing.h"

namespace chasqui::blob_puller_test {
namespace {

// A peer reads the pieces of a moved file from the object store on several threads.
TEST(BlobPuller, pieces_that_overtake_each_other_are_requested_only_once) {
  constexpr std::uint64_t piece_bytes = std::uint64_t{256} * 1'024;
  const std::string bytes = std::string(piece_bytes, 'a') + "the second piece";
  const std::string hash(view(blake2b_256(bytes)));
  const storage::testing::TempDir folder;
  FileStore files;
  files.blobs = *storage::BlobFiles::open(folder / "files");
  files.pulled = folder / "pulled";
  std::filesystem::create_directory(files.pulled);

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

}  // namespace
}  // namespace chasqui::blob_puller_test
