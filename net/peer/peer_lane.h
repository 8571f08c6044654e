// One lane of an established peer link: an authenticated connection that one thread reads and writes.
//
// PeerLinks creates, starts and closes a lane on its own thread. The connection lives only in the handlers of the
// lane's event loop, so the last reference to a lane may be dropped on any thread once close() has been called.
#pragma once

#include <boost/asio/io_context.hpp>
#include <cstddef>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "net/peer/detached_connection.h"
#include "net/peer/link_outbox.h"
#include "net/peer/peer_link.h"

namespace chasqui {

class PeerLane final : public std::enable_shared_from_this<PeerLane>, private PeerLinkOwner {
 public:
  struct Options {
    std::size_t number = 0;  // from 1
    std::size_t thread = 0;
    ProcessId self;
    ProcessId peer;
    PeerTimes times;
    std::shared_ptr<LinkOutbox> outbox;
    // Both are called on the lane's thread, and must not call the lane.
    std::function<void(const wire::PeerAddress&, std::string)> on_frame;
    std::function<void(const absl::Status&, const peer::PeerClosing&)> on_end;
  };
  // `io` is the event loop of `options.thread`. It must exist until close() has returned.
  PeerLane(boost::asio::io_context& io, Options options) : io_(io), options_(std::move(options)) {}

  // Starts to read, and writes what is queued.
  void start(DetachedConnection connection);
  // Writes what is queued: immediately if `calling_thread` is the lane's thread, and otherwise soon.
  void flush(std::size_t calling_thread);
  // When this returns, no callback is running and none will be called. `closing` is sent to the peer, if given.
  void close(const std::optional<peer::PeerClosing>& closing);

  [[nodiscard]] MonoTime last_received_frame() const;

 private:
  void open(DetachedConnection& connection);
  void write();
  void report_end(const absl::Status& why, const peer::PeerClosing& closing);

  void on_link_frame(PeerLink& link, const wire::PeerAddress& address, std::string frame) override;
  void on_link_writable(PeerLink& /*link*/) override { write(); }
  void on_link_end(PeerLink& /*link*/, const absl::Status& why, const peer::PeerClosing& closing) override {
    report_end(why, closing);
  }

  boost::asio::io_context& io_;
  const Options options_;
  std::weak_ptr<PeerLink> link_;  // used only on the lane's thread

  mutable std::mutex mutex_;  // held during callbacks
  bool is_closed_ = false;
  MonoTime last_received_;
};

}  // namespace chasqui
