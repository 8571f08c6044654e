// Blobs from other nodes: wanted ones are pulled piece by piece, and others' pulls are answered.
//
// What a peer sends is believed once it hashes to what was asked for. If one has nothing to say, the next is asked; if
// none has, again later and later: a blob that the log calls stored is held by somebody who will come back. A pull
// that keeps failing ends if no row needs the blob, which has then been deleted or has moved to the object store. One
// thread (the reactor's) but for the disk.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "core/io.h"
#include "proto/peer.pb.h"
#include "runtime/base/worker.h"
#include "runtime/media/file_store.h"

namespace chasqui {

class BlobPuller {
 public:
  struct Owner {
    NodeId node;
    std::function<void(PeerSend)> send;
    std::function<void(const std::string& hash)> here;
    std::chrono::milliseconds piece_timeout = std::chrono::seconds(5);
    std::function<bool(const std::string& hash)> is_needed = {};  // It is called on the disk's thread.
  };
  BlobPuller(boost::asio::io_context& io, FileStore& files, Owner owner);
  void stop() { disk_.stop(); }

  void want(BlobWanted wanted);
  void take(const BlobFrame& frame);
  [[nodiscard]] std::size_t waiting() const { return pulls_.size(); }

 private:
  struct Pull {
    explicit Pull(boost::asio::io_context& io) : timer(io) {}
    BlobWanted wanted;
    std::shared_ptr<storage::PartialBlob> part;  // open: it is its turn
    std::uint64_t taken_bytes = 0;               // handed to the disk
    std::uint64_t asked_bytes = 0;
    std::optional<peer::BlobPiece> early;  // the window's second piece, if it has overtaken the first
    std::size_t asks_of = 0;               // which of `wanted.at`
    unsigned failures = 0;                 // in a row
    bool is_running = false;               // it is counted in `running_`
    boost::asio::steady_timer timer;
  };
  using Pulls = std::map<std::string, Pull>;  // by hash

  template <class Job, class Then>
  void on_disk(Job job, Then then);
  void begin_next();
  void begin(const std::string& hash);
  void end_turn(Pull& pull);
  void ask(Pull& pull);
  void watch(Pull& pull);
  void take_piece(const peer::BlobPiece& piece);
  void finish(Pull& pull);
  void fail(Pull& pull);
  void review(const std::string& hash, bool reports);
  void answer(NodeId to, const peer::BlobPull& asked);
  [[nodiscard]] std::string piece_of(const peer::BlobPull& asked, const storage::BlobReader* reader);
  [[nodiscard]] std::shared_ptr<const storage::BlobReader> reader_of(const std::string& hash);

  boost::asio::io_context& io_;
  FileStore& files_;
  Owner owner_;
  Pulls pulls_;
  std::deque<std::string> queue_;  // hashes of those that wait for their turn
  std::size_t running_ = 0;
  std::string last_read_;  // on the disk's thread: what was asked for last is asked for again
  std::shared_ptr<const storage::BlobReader> last_reader_;
  Worker disk_;
};

}  // namespace chasqui
